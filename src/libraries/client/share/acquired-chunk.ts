import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import {
  ConsumerRecord,
  setOrigin,
  type RecordOrigin,
  type RecordPlace,
} from "../reading/consumer-record.ts";
import { measureChunk, RecordChunk, type ChunkOwner } from "../reading/record-chunk.ts";
import { saveRecord } from "../reading/record-copy.ts";
import type { TakenFrom } from "../reading/record-taker.ts";
import type { TopicDecoder } from "../reading/topic-decoder.ts";
import { isTooLarge, unreadableRecords } from "../reading/unreadable-records.ts";
import type { KafkaError } from "../errors/errors.ts";
import { AcknowledgeType, type Acknowledgement } from "./acknowledgements.ts";
import type { LeaseSession } from "./share-lease.ts";
import type { SharePartition } from "./share-partition.ts";
import { ShareRecord, type Answered, type RecordHolder } from "./share-record.ts";

/** Neighbouring records that this member acquired, with the same delivery count. */
export interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** A session with a broker. Records stay locked only as long as their session exists. */
export interface Acquirer extends LeaseSession {
  /** Why the session has ended. */
  readonly ended: KafkaError | undefined;
  /** The end of a lock that starts now, by the monotonic clock. */
  lockedUntilMs(): number;
  /** Queues an acknowledgement for the broker. */
  add(partition: SharePartition, acknowledgement: Acknowledgement): void;
}

/** Learns how the jobs of a chunk end. */
export interface JobListener {
  finished(durationMs: number): void;
  /** Returns a promise if it takes care of the job, which the broker is then not told about. */
  failed(
    chunk: AcquiredChunk,
    record: ShareRecord,
    isRejected: boolean,
    cause: unknown,
  ): Promise<void> | undefined;
}

/** Locks are renewed after this share of their time. */
const RENEW_AFTER = 0.5;
/** The time that the acknowledgement of a job may need to reach the broker. */
const ACKNOWLEDGE_MS = 1_000;

export interface AcquiredOptions {
  readonly checkCrcs: boolean;
  readonly decompressedMaxBytes: number;
  readonly lockedUntilMs: number;
  readonly jobs?: JobListener | undefined;
  /** Whether the program gets copies, so that it cannot change the bytes of a retry or a dead letter. */
  readonly copiesRecords?: boolean;
  /** For a rerun, its request in the dead letter topic. */
  readonly request?: ConsumerRecord;
}

/**
 * Records of one partition that this member acquired with one response. Batches may have records that it did not
 * acquire, which are skipped. Acquired offsets without a record (compaction, markers) are acknowledged as gaps.
 */
export class AcquiredChunk
  extends RecordChunk<ShareRecord>
  implements TakenFrom, TopicPartition, RecordHolder
{
  readonly place: SharePartition;
  readonly seeks = 0;
  /** That of its first record. */
  readonly deliveryCount: number;
  readonly clock: Acquirer["clock"];
  readonly signal: AbortSignal;
  /** Whether its record is here again because it could not be moved to the dead letter topic. */
  isUnmovable = false;
  /** The end of the locks of records that were not taken, unless they are renewed. */
  lockedUntilMs: number;
  /** When {@link renew} is due. */
  renewAtMs: number;
  readonly #bytes: Buffer;
  readonly #options: AcquiredOptions;
  readonly #acquirer: Acquirer;
  readonly #ranges: readonly AcquiredRange[];
  /** Records that were taken and not acknowledged. */
  readonly #held = new Map<number, ShareRecord>();
  /** With `copiesRecords`, the records as they were received. */
  #originals: Map<number, ConsumerRecord> | undefined;
  /** The held records whose locks are not renewed: the body of the loop has ended, or the broker has refused. */
  #loose: Set<number> | undefined;
  /** Whether the broker has refused to renew the records that were not taken. */
  #isExpiring = false;
  #longestJobMs = 0;
  /** The current range, and the first offset in it that was not taken. */
  #at = 0;
  #from: number;
  /** Whether no more records may be taken. */
  #isDropped = false;

  constructor(
    place: SharePartition,
    bytes: Buffer,
    ranges: readonly AcquiredRange[],
    acquirer: Acquirer,
    options: AcquiredOptions,
  ) {
    const { topic, partition } = place;
    const firstOffset = ranges[0]?.firstOffset ?? 0;
    const lastOffset = ranges.at(-1)?.lastOffset ?? -1;
    const owner: ChunkOwner = {
      topic,
      partition,
      position: firstOffset,
      positionEpoch: -1,
      untilOffset: lastOffset + 1,
    };
    const measure = measureChunk(bytes, firstOffset);
    super(owner, bytes, measure, { ...options, aborted: undefined });
    this.place = place;
    this.deliveryCount = ranges[0]?.deliveryCount ?? 1;
    this.clock = acquirer.clock;
    this.signal = acquirer.signal;
    this.lockedUntilMs = options.lockedUntilMs;
    this.renewAtMs = renewalTime(
      acquirer.clock.monotonicMs(),
      acquirer.lockedUntilMs(),
      options.lockedUntilMs,
    );
    this.#bytes = bytes;
    this.#options = options;
    this.#acquirer = acquirer;
    this.#ranges = ranges;
    this.#from = firstOffset;
  }

  get topic(): string {
    return this.place.topic;
  }

  get partition(): number {
    return this.place.partition;
  }

  get decoder(): TopicDecoder | undefined {
    return this.place.decoder;
  }

  /** Set if the record of this chunk is a rerun. */
  get request(): ConsumerRecord | undefined {
    return this.#options.request;
  }

  get ended(): KafkaError | undefined {
    return this.#acquirer.ended;
  }

  get isGone(): boolean {
    return this.#acquirer.ended !== undefined;
  }

  /** Whether no more records can be taken, for any reason. */
  get isOver(): boolean {
    return this.#isDropped || this.isGone;
  }

  /** Whether all records are acknowledged, or their locks lost. */
  get isDone(): boolean {
    if (this.isGone) return true;
    return this.#held.size === 0 && !this.hasUntaken;
  }

  /** Whether there are locked records that were not taken. */
  get hasUntaken(): boolean {
    return !this.isOver && this.#at < this.#ranges.length;
  }

  /** Records that the program has and has not acknowledged. */
  get heldCount(): number {
    return this.#held.size;
  }

  nowMs(): number {
    return this.clock.monotonicMs();
  }

  /**
   * The next record, or `undefined` after the last one. For damaged bytes it rejects the acquired records and throws
   * `CORRUPT_MESSAGE`; the next call continues after them.
   */
  take(): ShareRecord | undefined {
    for (;;) {
      const record = this.#nextOfBatches();
      if (record === undefined) {
        this.#acknowledgeTo(this.nextOffset, AcknowledgeType.GAP);
        // The records after the last complete batch were not received.
        this.#acknowledgeTo(Infinity, AcknowledgeType.RELEASE);
        return undefined;
      }
      const { offset } = record;
      this.#acknowledgeTo(offset, AcknowledgeType.GAP);
      const range = this.#ranges[this.#at];
      if (range === undefined || offset < range.firstOffset) {
        this.owner.position = this.#from;
        continue;
      }
      record.delivered(range.deliveryCount, this.lockedUntilMs);
      this.#moveTo(offset + 1);
      this.owner.position = this.#from;
      this.#held.set(offset, record);
      return record;
    }
  }

  /** Releases all records that are not acknowledged. */
  releaseAll(): void {
    this.drop(true);
    for (const offset of this.#held.keys()) this.releaseAt(offset);
  }

  /** Releases records that were not taken, unless their locks have expired. */
  drop(isLocked: boolean): void {
    if (this.#isDropped) return;
    if (isLocked) this.#acknowledgeTo(Infinity, AcknowledgeType.RELEASE);
    this.#isDropped = true;
  }

  /**
   * Drops the records that were not taken if their locks have expired. If the locks cannot be renewed, releases them
   * as soon as a job might outlast its lock, because that job would run twice.
   */
  dropIfLate(): void {
    const leftMs = this.lockedUntilMs - this.nowMs();
    if (leftMs <= 0) this.drop(false);
    else if (this.#isExpiring && leftMs < this.#longestJobMs + ACKNOWLEDGE_MS) this.drop(true);
  }

  /** Renews the locks of records that were not taken, and of those that the loop works on. */
  renew(): void {
    const nowMs = this.nowMs();
    const lockedUntilMs = this.#acquirer.lockedUntilMs();
    this.renewAtMs = Infinity;
    if (this.isGone) return;
    const held = [...this.#held.values()].filter(({ offset }) => this.#loose?.has(offset) !== true);
    const hasUntaken = this.hasUntaken && !this.#isExpiring && this.lockedUntilMs > nowMs;
    if (held.length === 0 && !hasUntaken) return;
    this.renewAtMs = renewalTime(nowMs, lockedUntilMs, lockedUntilMs);
    for (const record of held) {
      const { offset, lockRemainingMs } = record;
      this.acknowledge(offset, AcknowledgeType.RENEW, nowMs + lockRemainingMs, (refusal) => {
        if (refusal === undefined) record.renewed(lockedUntilMs);
        else (this.#loose ??= new Set()).add(offset);
      });
    }
    if (hasUntaken) this.#renewUntaken(lockedUntilMs);
  }

  #renewUntaken(renewedUntilMs: number): void {
    const { lockedUntilMs } = this;
    const from = this.#from;
    // A refused range is sent again in parts, so this may be called several times.
    const answered = (refusal: KafkaError | undefined): void => {
      this.#isExpiring ||= refusal !== undefined;
      this.lockedUntilMs = this.#isExpiring ? lockedUntilMs : renewedUntilMs;
      for (const record of this.#held.values()) {
        if (record.offset >= from) record.renewed(this.lockedUntilMs);
      }
    };
    for (const range of this.#ranges.slice(this.#at)) {
      const offsets = {
        firstOffset: Math.max(from, range.firstOffset),
        lastOffset: range.lastOffset,
      };
      const type = AcknowledgeType.RENEW;
      this.#acquirer.add(this.place, { ...offsets, type, lockedUntilMs, answered });
    }
  }

  letGo(offset: number, durationMs: number): void {
    this.#longestJobMs = Math.max(this.#longestJobMs, durationMs);
    this.#options.jobs?.finished(durationMs);
    this.#loosen(offset);
  }

  /** No loop works on the held records any more. */
  letGoOfAll(): void {
    for (const offset of this.#held.keys()) this.#loosen(offset);
  }

  #loosen(offset: number): void {
    // A record that is held although it is acknowledged waits for its letter.
    if (this.#held.get(offset)?.isAcknowledged === false) (this.#loose ??= new Set()).add(offset);
  }

  failed(offset: number, isRejected: boolean, cause: unknown): Promise<void> | undefined {
    const record = this.#held.get(offset);
    return record && this.#options.jobs?.failed(this, record, isRejected, cause);
  }

  /** A held record without the changes of the program. */
  originalOf(record: ShareRecord): ConsumerRecord {
    return this.#originals?.get(record.offset) ?? record;
  }

  /** What a letter or a request copies: the job as it arrived, or the request of a rerun. */
  sourceOf(record: ShareRecord): ConsumerRecord {
    return this.request ?? this.originalOf(record);
  }

  /** Keeps a held record locked whatever the loop does. Returns the function that accepts it. */
  keep(record: ShareRecord): () => Promise<void> {
    const { offset } = record;
    this.#loose?.delete(offset);
    return () =>
      new Promise((resolve, reject) => {
        const lockedUntilMs = this.nowMs() + record.lockRemainingMs;
        this.acknowledge(offset, AcknowledgeType.ACCEPT, lockedUntilMs, (refusal) => {
          if (refusal === undefined) resolve();
          else reject(refusal);
        });
      });
  }

  /** Moves a held record with its lock to a chunk of its own, from which it can be taken again. */
  again({ offset, deliveryCount, lockRemainingMs }: ShareRecord): AcquiredChunk {
    this.forget(offset);
    const range = { firstOffset: offset, lastOffset: offset, deliveryCount };
    return new AcquiredChunk(this.place, this.#bytes, [range], this.#acquirer, {
      ...this.#options,
      checkCrcs: false,
      lockedUntilMs: this.nowMs() + lockRemainingMs,
    });
  }

  /** Moves the lock of a held request to a chunk with its job. Acknowledgements of the job go to the request. */
  asRerun(
    request: ShareRecord,
    place: SharePartition,
    job: { readonly batch: Buffer; readonly deliveryCount: number; readonly jobs: JobListener },
  ): AcquiredChunk {
    const { offset } = request.origin;
    const { batch, deliveryCount, jobs } = job;
    const range = { firstOffset: offset, lastOffset: offset, deliveryCount };
    const acquirer = redirected(this.#acquirer, this.place, request.offset);
    this.forget(request.offset);
    return new AcquiredChunk(place, batch, [range], acquirer, {
      ...this.#options,
      jobs,
      copiesRecords: true,
      lockedUntilMs: this.nowMs() + request.lockRemainingMs,
      request,
    });
  }

  /** Releases a record that has not reached the program. */
  releaseAt(offset: number): void {
    this.#held.get(offset)?.settle(AcknowledgeType.RELEASE);
  }

  acknowledge(
    offset: number,
    type: AcknowledgeType,
    lockedUntilMs: number,
    answered?: Answered,
  ): void {
    const acquirer = this.#acquirer;
    if (type !== AcknowledgeType.RENEW) this.forget(offset);
    acquirer.add(this.place, {
      firstOffset: offset,
      lastOffset: offset,
      type,
      lockedUntilMs,
      answered: answered && ((refusal) => answered(refusal, acquirer.lockedUntilMs())),
    });
  }

  protected record(origin: RecordOrigin, at: RecordPlace): ShareRecord {
    if (this.#options.copiesRecords !== true) return new ShareRecord(origin, at, this);
    const original = new ConsumerRecord(origin, at);
    (this.#originals ??= new Map()).set(original.offset, original);
    const copy = { ...saveRecord(original), hasCodecs: false };
    const record = new ShareRecord(copy, copy, this);
    if (this.request !== undefined) setOrigin(record, original.origin);
    return record;
  }

  /** No longer renews or releases a held record. */
  forget(offset: number): void {
    this.#held.delete(offset);
    this.#originals?.delete(offset);
  }

  #nextOfBatches(): ShareRecord | undefined {
    if (this.#at >= this.#ranges.length) return undefined;
    try {
      return this.next();
    } catch (thrown) {
      throw this.#damaged(thrown);
    }
  }

  /**
   * Records that are damaged on the broker's disk are rejected, because no member can read them. Batches that are too
   * large for the options of this member are released for others.
   */
  #damaged(cause: unknown): KafkaError {
    const offset = this.#from;
    const nextOffset = this.passOver() ?? Infinity;
    const type = isTooLarge(cause) ? AcknowledgeType.RELEASE : AcknowledgeType.REJECT;
    this.#acknowledgeTo(nextOffset > offset ? nextOffset : Infinity, type);
    this.owner.position = this.#from;
    const what = type === AcknowledgeType.RELEASE ? "released" : "rejected";
    const wayOn = `They were ${what}; the next loop continues after them.`;
    return unreadableRecords(this.place, offset, cause, wayOn);
  }

  /** Acknowledges all records before an offset that were not taken. */
  #acknowledgeTo(untilOffset: number, type: AcknowledgeType): void {
    for (;;) {
      const range = this.#ranges[this.#at];
      if (range === undefined || this.#from >= untilOffset) return;
      const lastOffset = Math.min(range.lastOffset, untilOffset - 1);
      const { lockedUntilMs } = this;
      const firstOffset = this.#from;
      const answered = undefined;
      const acknowledgement = { firstOffset, lastOffset, type, lockedUntilMs, answered };
      if (this.#acquirer.ended === undefined) this.#acquirer.add(this.place, acknowledgement);
      this.#moveTo(lastOffset + 1);
    }
  }

  #moveTo(offset: number): void {
    const range = this.#ranges[this.#at];
    this.#from = offset;
    if (range === undefined || offset <= range.lastOffset) return;
    this.#at++;
    this.#from = this.#ranges[this.#at]?.firstOffset ?? this.owner.untilOffset;
  }
}

/** A view of a session in which every acknowledgement is for one record. */
function redirected(session: Acquirer, partition: SharePartition, offset: number): Acquirer {
  return {
    get ended() {
      return session.ended;
    },
    signal: session.signal,
    lockedUntilMs: () => session.lockedUntilMs(),
    clock: session.clock,
    add: (_, one) => session.add(partition, { ...one, firstOffset: offset, lastOffset: offset }),
  };
}

/** When to renew a lock that ends at `lockedUntilMs`, if one that starts now would end at `freshUntilMs`. */
function renewalTime(nowMs: number, freshUntilMs: number, lockedUntilMs: number): number {
  return lockedUntilMs - (freshUntilMs - nowMs) * (1 - RENEW_AFTER);
}
