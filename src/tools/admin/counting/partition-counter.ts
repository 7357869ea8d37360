import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { ProducerState } from "../../../libraries/client/calls/transactions.ts";
import type { FetchedBatches } from "../../../libraries/client/admin/fetch-batches.ts";
import { markBatches } from "./mark-batches.ts";
import { OffsetKind, OffsetMap } from "./offset-map.ts";
import {
  ONLY_RECORDS,
  UNCOUNTED,
  type RecordCounts,
} from "../../../common/core/counts/record-counts.ts";
import type { TopicTraits } from "./topic-traits.ts";

/** Reading goes backwards from the end, where most groups are, in growing steps. */
const FIRST_STEP_OFFSETS = 1000;
const STEP_GROWTH = 4;
/** Only so many of the newest offsets are read from tiered storage. */
const TIERED_OFFSETS_MAX = 100;
/** How often a partition with new records is checked for its first transaction. */
const PRODUCERS_EVERY_MS = 2000;
const COMPACTED_EVERY_MS = 5 * 60_000;

/** A partition whose records are to be counted. */
export interface LogToCount extends TopicPartition {
  readonly topicId: string;
  /** -1 without a leader. */
  readonly leader: number;
  readonly leaderEpoch: number;
  /** The first offset of interest. */
  readonly startOffset: number;
  readonly endOffset: number;
  /** Whether a group reads the topic. Only its lag justifies a download from tiered storage. */
  readonly hasGroup: boolean;
}

/** Decides what to read of one partition, and keeps the result. It sends no requests. */
export class PartitionCounter {
  log: LogToCount;
  /** The first offset on the leader's disk. */
  localStartOffset = 0;
  readonly #map = new OffsetMap();
  #traits: TopicTraits | undefined;
  /** With `no producers` they may have expired, so the last offset is checked for a marker. */
  #writes: "unknown" | "no producers" | "plain" | "transactional" = "unknown";
  #producersChecked = { atMs: -Infinity, endOffset: 0 };
  #probedEnd = 0;
  #windowStart = 0;
  #recountedMs = -Infinity;
  /** The last stable offset, as of a fetch at which the log had this end. */
  #stable = { offset: 0, endOffset: 0 };
  /** Whether a transaction has stayed open while the log grew. */
  #isBlocked = false;
  #counts: RecordCounts | undefined;

  constructor(log: LogToCount) {
    this.log = log;
  }

  /** This is a new object whenever a count may have changed. */
  get counts(): RecordCounts {
    if (this.hasGaps) return (this.#counts ??= this.#newCounts());
    const isPlain = this.#writes === "plain" && this.#traits?.isCompacted === false;
    return isPlain || this.#isEmpty ? ONLY_RECORDS : UNCOUNTED;
  }

  get hasGaps(): boolean {
    return this.#writes === "transactional" || this.#traits?.isCompacted === true;
  }

  get hasOpenTransaction(): boolean {
    return this.#stable.offset < this.#stable.endOffset;
  }

  get needsLocalStart(): boolean {
    return this.#traits?.isTiered !== false && (this.hasGaps || this.#writes === "no producers");
  }

  learnTraits(traits: TopicTraits | undefined, nowMs: number): void {
    if (traits?.isCompacted !== this.#traits?.isCompacted) this.#counts = undefined;
    this.#traits = traits;
    if (traits?.isCompacted !== true || nowMs - this.#recountedMs < COMPACTED_EVERY_MS) return;
    this.#recountedMs = nowMs;
    this.#map.forgetRecords();
  }

  needsProducers(nowMs: number): boolean {
    const { atMs, endOffset } = this.#producersChecked;
    const isDue = endOffset !== this.log.endOffset && nowMs - atMs >= PRODUCERS_EVERY_MS;
    return isDue && this.#isReadable && !this.hasGaps;
  }

  learnProducers(
    producers: readonly Pick<ProducerState, "coordinatorEpoch" | "currentTransactionStartOffset">[],
    nowMs: number,
  ): void {
    this.#producersChecked = { atMs: nowMs, endOffset: this.log.endOffset };
    const isTransactional = producers.some(
      ({ coordinatorEpoch, currentTransactionStartOffset }) =>
        coordinatorEpoch !== null || currentTransactionStartOffset !== null,
    );
    if (isTransactional) this.#writes = "transactional";
    else if (producers.length > 0) this.#writes = "plain";
    else if (this.#writes === "unknown") this.#writes = "no producers";
  }

  /** Limits reading and memory to so many of the newest offsets. */
  keepNewest(offsets: number): void {
    const start = Math.max(this.log.startOffset, this.log.endOffset - offsets);
    if (start === this.#windowStart) return;
    this.#windowStart = start;
    this.#map.forgetBefore(start);
    this.#counts = undefined;
  }

  /** The last offset, if it is not known yet whether it holds a marker. */
  nextProbe(): number | undefined {
    const last = this.log.endOffset - 1;
    const mayBeMarker = this.hasGaps || this.#writes === "no producers";
    if (!mayBeMarker || !this.#isReadable || last < this.#floor) return undefined;
    return last >= this.#probedEnd && this.#map.kindAt(last) === OffsetKind.unread
      ? last
      : undefined;
  }

  learnProbe(offset: number, fetched: FetchedBatches): void {
    this.learnBatches(offset, fetched);
    // A local batch is missing if it is larger than a marker. A tiered one may come next time.
    if (offset < this.localStartOffset && this.#map.kindAt(offset) === OffsetKind.unread) return;
    this.#probedEnd = offset + 1;
    if (this.#writes !== "no producers") return;
    this.#writes = this.#map.kindAt(offset) === OffsetKind.gap ? "transactional" : "plain";
  }

  /** The offset to fetch next, or `undefined` if nothing more can be read. */
  nextFetch(): number | undefined {
    if (!this.hasGaps || !this.#isReadable) return undefined;
    const { endOffset } = this.log;
    // Only a marker moves the last stable offset, and a marker also moves the end.
    const isStableKnown = this.#stable.endOffset === endOffset;
    const end = isStableKnown ? Math.min(endOffset, this.#stable.offset) : endOffset;
    let offset = this.#map.lastUnread(this.#floor, end);
    if (offset === undefined) return undefined;
    const step = Math.max(FIRST_STEP_OFFSETS, (end - offset) * STEP_GROWTH);
    const lowest = Math.max(this.#floor, offset - step);
    while (offset > lowest && this.#map.kindAt(offset - 1) === OffsetKind.unread) offset--;
    return offset;
  }

  /** Returns whether the response has told anything new. */
  learnBatches(offset: number, fetched: FetchedBatches): boolean {
    const { endOffset } = this.log;
    const isNewEnd = endOffset !== this.#stable.endOffset;
    if (isNewEnd) {
      this.#isBlocked = this.hasOpenTransaction && fetched.lastStableOffset === this.#stable.offset;
    }
    this.#stable = { offset: fetched.lastStableOffset, endOffset };
    this.#counts = undefined;
    return markBatches(this.#map, fetched, { from: offset, to: endOffset }) > offset || isNewEnd;
  }

  get #isEmpty(): boolean {
    return this.log.startOffset >= this.log.endOffset;
  }

  get #isReadable(): boolean {
    return this.#traits?.mayRead === true && this.log.leader >= 0 && !this.#isEmpty;
  }

  /** The lowest offset that may be fetched. */
  get #floor(): number {
    const { endOffset, hasGroup } = this.log;
    const tieredStart = hasGroup ? endOffset - TIERED_OFFSETS_MAX : endOffset;
    return Math.max(this.#windowStart, Math.min(this.localStartOffset, tieredStart));
  }

  #newCounts(): RecordCounts {
    const map = this.#map;
    return {
      between: (from, to) => Math.max(0, to - from) - map.countGaps(from, to),
      isExact: (from, to) => {
        // Compaction removes records without changing an offset, so any count may be outdated.
        if (this.#traits?.isCompacted !== false) return false;
        // Nothing can be read after an open transaction. If that is brief, only its records follow.
        const { offset, endOffset } = this.#stable;
        const isBrief = !this.#isBlocked && to <= endOffset && to - offset <= FIRST_STEP_OFFSETS;
        return map.lastUnread(from, isBrief ? Math.min(to, offset) : to) === undefined;
      },
      nextRecord: (from) => {
        let offset = from;
        while (map.kindAt(offset) === OffsetKind.gap) offset++;
        return offset;
      },
    };
  }
}
