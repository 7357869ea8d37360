import type { Cluster } from "../client/cluster/cluster.ts";
import { Consumer } from "../client/consumer/consumer.ts";
import { KafkaError } from "../client/errors.ts";
import { MIB } from "../client/options/kinds.ts";
import type { ConsumerRecord } from "../client/reading/consumer-record.ts";
import { pushAll } from "../core/lists.ts";
import { Turns } from "../platform/turns.ts";
import {
  lateRecordNotes,
  resolveRanges,
  unavailableNotes,
  type PartitionRange,
} from "./partition-ranges.ts";
import type { RecordDecoder } from "./record-decoder.ts";
import { RecordFilter } from "./record-filter.ts";
import type { Selection } from "./selection.ts";

/** A scan by timestamps leaves a partition after this many offsets in a row that are later than its range. */
export const LATE_OFFSETS_MAX = 10_000;
const POLL_MS = 50;
const POLL_RECORDS_MAX = 2000;
const PREFETCH_BYTES_MAX = 8 * MIB;

export interface ScanOptions {
  readonly decoder: RecordDecoder;
  /**
   * Takes the records whose own timestamp is in a range of times. By default a time stands for the offset of the first record
   * that has reached it, as in Kafka, so the range includes late records and lacks some of its own.
   */
  readonly isByTimestamp?: boolean;
  /** Ends the scan early. Its notes then say so. */
  readonly signal?: AbortSignal | undefined;
}

/** In offsets, so it includes markers and gaps. */
export interface ScanProgress {
  readonly read: number;
  readonly total: number;
}

interface OpenRange extends PartitionRange {
  next: number;
  until: number;
}

/** Reads the records of a selection once, topic by topic. */
export class SelectionScan {
  readonly #cluster: Cluster;
  readonly #selection: Selection;
  readonly #signal: AbortSignal | undefined;
  readonly #filter: RecordFilter;
  readonly #fromMs: number;
  readonly #untilMs: number;
  readonly #notes: string[] = [];
  #ranges: readonly OpenRange[] = [];

  constructor(cluster: Cluster, selection: Selection, options: ScanOptions) {
    const { from, until } = selection;
    const { decoder, isByTimestamp = false, signal } = options;
    this.#cluster = cluster;
    this.#selection = selection;
    this.#signal = signal;
    this.#filter = new RecordFilter(selection, decoder);
    this.#fromMs = isByTimestamp && from.kind === "time" ? from.timestampMs : -Infinity;
    this.#untilMs = isByTimestamp && until.kind === "time" ? until.timestampMs : Infinity;
  }

  get progress(): ScanProgress {
    const progress = { read: 0, total: 0 };
    for (const { from, next, until } of this.#ranges) {
      progress.read += Math.min(next, until) - from;
      progress.total += until - from;
    }
    return progress;
  }

  /** Says what the answer lacks, in whole sentences. */
  notes(): string[] {
    return [...this.#notes, ...this.#filter.notes()];
  }

  /** Yields the matches in the order of each partition. A batch may be empty, so that the caller can show the progress. */
  async *batches(): AsyncGenerator<readonly ConsumerRecord[], void, undefined> {
    try {
      const { ranges, notes } = await resolveRanges(this.#cluster, this.#selection, this.#signal);
      pushAll(this.#notes, notes);
      const lateOffsets = this.#untilMs < Infinity ? LATE_OFFSETS_MAX : 0;
      this.#ranges = ranges
        .map((range) => {
          const until = Math.min(range.stableEnd, range.until + lateOffsets);
          return { ...range, next: range.from, until };
        })
        .filter(({ from, until }) => from < until);
      for (const [topic, own] of Map.groupBy(this.#ranges, (range) => range.topic)) {
        this.#signal?.throwIfAborted();
        yield* this.#readTopic(topic, own);
      }
      const unfinished = this.#ranges.filter(({ until, stableEnd }) => until < stableEnd);
      if (lateOffsets > 0) pushAll(this.#notes, lateRecordNotes(unfinished));
    } catch (thrown) {
      const isStop = thrown instanceof KafkaError || thrown === this.#signal?.reason;
      if (this.#signal?.aborted !== true || !isStop) throw thrown;
      this.#notes.push("The search was stopped before its end.");
    }
  }

  async *#readTopic(
    topic: string,
    ranges: readonly OpenRange[],
  ): AsyncGenerator<readonly ConsumerRecord[], void, undefined> {
    const { clock } = this.#cluster.platform;
    const open = new Map(ranges.map((range) => [range.partition, range]));
    const consumer = new Consumer(this.#cluster, topic, {
      partitions: [...open.keys()],
      from: { offsets: ranges.map(({ partition, from }) => ({ topic, partition, offset: from })) },
      until: "end",
      isolation: this.#selection.withUncommitted === true ? "read_uncommitted" : "read_committed",
      // Records that retention deletes meanwhile no longer belong to the topic.
      onOutOfRange: "earliest",
      prefetchMaxBytes: PREFETCH_BYTES_MAX,
    });
    const turns = new Turns(clock);
    try {
      for (let silentMs = 0; open.size > 0 && silentMs < this.#cluster.requestTimeoutMs;) {
        this.#signal?.throwIfAborted();
        const startMs = clock.monotonicMs();
        const records = await consumer.poll(POLL_MS, { max: POLL_RECORDS_MAX });
        silentMs += clock.monotonicMs() - startMs;
        const found = await this.#select(records, open, turns);
        if (advance(consumer, open)) silentMs = 0;
        yield found;
      }
      pushAll(this.#notes, unavailableNotes([...open.values()]));
    } finally {
      await consumer.close();
    }
  }

  async #select(
    records: readonly ConsumerRecord[],
    open: ReadonlyMap<number, OpenRange>,
    turns: Turns,
  ): Promise<ConsumerRecord[]> {
    const found: ConsumerRecord[] = [];
    for (const record of records) {
      const { partition, offset, timestamp } = record;
      const range = open.get(partition);
      if (range === undefined || offset >= range.until || timestamp >= this.#untilMs) continue;
      if (this.#untilMs < Infinity) {
        const late = Math.min(range.stableEnd, offset + 1 + LATE_OFFSETS_MAX);
        range.until = Math.max(range.until, late);
      }
      if (timestamp < this.#fromMs) continue;
      const match = this.#filter.matches(record);
      if (typeof match === "boolean" ? match : await match) found.push(record);
      if (turns.isOverAfter(record.sizeBytes)) await turns.next();
    }
    return found;
  }
}

/** Closes the ranges that the consumer has passed. Returns whether it has moved in any. */
function advance(consumer: Consumer, open: Map<number, OpenRange>): boolean {
  let hasMoved = false;
  for (const range of open.values()) {
    const { topic, partition } = range;
    const isAssigned = consumer.assignment.length > 0;
    const next = (isAssigned ? consumer.position({ topic, partition }) : undefined) ?? range.next;
    hasMoved ||= next > range.next;
    range.next = next;
    if (next < range.until) continue;
    open.delete(partition);
    consumer.pause([{ topic, partition }]);
  }
  return hasMoved;
}
