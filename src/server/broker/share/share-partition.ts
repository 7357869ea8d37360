import type { WrittenState } from "../../coordinator/share/share-coordinator.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import { nextTurn } from "../../../common/platform/next-turn.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { batchesIn } from "../../../common/records/record-batch.ts";
import type { AbortedTransaction } from "../../storage/indexes/transaction-index.ts";
import type { ReadResult } from "../../storage/reading/log-reader.ts";
import { PendingRead } from "../../tiering/reading/pending-read.ts";
import { hasMovedToBucket, isOnlyInBucket } from "../../tiering/reading/tiered-partition.ts";
import type { TieredReader } from "../../tiering/reading/tiered-reader.ts";
import type { Partition } from "../partition/partition.ts";
import { WaitingFetches, type WaitingFetch } from "../partition/waiting-fetches.ts";
import { DeadLetterReason, type DeadLetter } from "./dead-letters.ts";
import {
  DeliveryState,
  type AcquiredRange,
  type Lock,
  type ShareRecords,
  type StateChange,
} from "./share-records.ts";

/** Settings of the group, which may change at any time. */
export interface ShareSettings {
  /** `share.record.lock.duration.ms` */
  readonly lockMs: number;
  /** `share.partition.max.record.locks` */
  readonly locksMax: number;
  /** `share.isolation.level` */
  readonly isCommittedOnly: boolean;
  /** `share.renew.acknowledge.enable` */
  readonly mayRenew: boolean;
  /** Whether records that are given up go to a dead letter queue. */
  readonly hasDeadLetters: boolean;
}

/** What a member wants of one partition. */
export interface WantedRecords {
  readonly memberId: string;
  readonly maxBytes: number;
  readonly maxRecords: number;
  /** Never more than `maxRecords`, instead of whole batches. */
  readonly isStrict: boolean;
  /** Batches of the log are joined to ranges of at least this size, which the member acknowledges together. */
  readonly batchSize: number;
  /** Asked after each wait, because a member that has left must not get locks. */
  readonly isStillWanted?: () => boolean;
  /** Asked after a wait for the disk, during which other responses may have taken the memory. */
  readonly hasMemoryFor?: (bytes: number) => boolean;
  /** False takes no first batch that is larger than `maxBytes`. */
  readonly minOneBatch?: boolean;
  /** False begins no download from the bucket. */
  readonly mayDownload?: boolean;
}

export interface AcquiredRecords {
  readonly errorCode: ErrorCode;
  readonly records: Buffer;
  readonly ranges: readonly AcquiredRange[];
  /** Set if the next records have to come from the bucket first. */
  readonly pending?: PendingRead;
}

/** Types of acknowledgements. */
export const AcknowledgeType = { GAP: 0, ACCEPT: 1, RELEASE: 2, REJECT: 3, RENEW: 4 } as const;

/** A range of records, and what the member did with each, or with all. */
export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly acknowledgeTypes: readonly number[];
}

interface AvailableRange {
  readonly fromOffset: number;
  readonly upToOffset: number;
}

interface PendingChange {
  readonly changes: readonly StateChange[];
  /** The changes that come from a release or from the end of a lock. */
  readonly released: readonly StateChange[];
  readonly done: (error: ErrorCode) => void;
}

export interface SharePartitionOptions {
  readonly clock: Clock;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly stateEpoch: number;
  readonly records: ShareRecords;
  readonly tieredReader?: TieredReader | undefined;
  readonly settings: () => ShareSettings;
  readonly store: (state: WrittenState) => Promise<ErrorCode>;
  readonly writeDeadLetters: (letters: readonly DeadLetter[]) => Promise<void>;
  /** Gets the offsets of records that have reached the delivery limit in a group without a dead letter queue. */
  readonly onDropped: (offsets: readonly number[]) => void;
}

/** A record whose letter is written and whose state could not be stored is tried again after this time. */
const ARCHIVE_RETRY_MS = 1000;
/** Offsets that compaction has removed take memory while a record before them is not done. This limits them. */
const WINDOW_WITH_GAPS_MAX = 20_000;
/** After so many bytes of records that no member gets, other events are handled. */
const SKIPPED_BYTES_PER_TURN = 16 * 1024;

/**
 * A partition as one share group reads it, at its leader: gives records to members under locks, and stores what they
 * acknowledge. Writes go one after the other; what is acknowledged meanwhile goes together with the next.
 */
export class SharePartition {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly #options: SharePartitionOptions;
  readonly #records: ShareRecords;
  readonly #waiting = new WaitingFetches();
  #pending: PendingChange[] = [];
  #isStoring = false;
  #isClosed = false;
  readonly #locks = new Map<Lock, Timer>();
  /** Records that members rejected, until they are in the dead letter queue. */
  readonly #rejected = new Set<number>();
  /** Writes of dead letters that are under way, each with the change of the state that follows it. */
  readonly #letterWrites = new Set<Promise<void>>();

  constructor(options: SharePartitionOptions) {
    this.partition = options.partition;
    this.leaderEpoch = options.leaderEpoch;
    this.#options = options;
    this.#records = options.records;
    this.#resumeDeadLetters();
  }

  /** Goes on with the records that the leader before has given up. */
  #resumeDeadLetters(): void {
    const archiving = this.#records.takeArchiving();
    if (archiving.length > 0) this.#beginDeadLetters(archiving);
  }

  /** Fetches that wait for records which other members give back. */
  addWaiting(fetch: WaitingFetch): void {
    this.#waiting.addWaiting(fetch);
  }

  removeWaiting(fetch: WaitingFetch): void {
    this.#waiting.removeWaiting(fetch);
  }

  /** Whether a member could get records now. */
  get hasRecords(): boolean {
    return this.#available() !== undefined;
  }

  /** Whether the next records for a member are at the end of the log. */
  get isAtRecent(): boolean {
    return this.partition.log.isRecent(this.#records.nextOffset());
  }

  /** The size of the log from the first record on that a member could get now. */
  get availableBytes(): number {
    const available = this.#available();
    if (available === undefined) return 0;
    if (isOnlyInBucket(this.partition.log, available.fromOffset)) return Infinity;
    return this.partition.log.bytesBetween(available.fromOffset, available.upToOffset);
  }

  /** The range of the log in which the next records are; `undefined` if there are none, or too many are locked. */
  #available(): AvailableRange | undefined {
    const { locksMax, isCommittedOnly } = this.#options.settings();
    const { highWatermark, lastStableOffset, log } = this.partition;
    this.#records.dropBefore(log.logStartOffset);
    const upToOffset = isCommittedOnly ? lastStableOffset : highWatermark;
    const fromOffset = this.#records.nextOffset();
    const isFull = this.#exceedsLocks(fromOffset, locksMax);
    return isFull || fromOffset >= upToOffset ? undefined : { fromOffset, upToOffset };
  }

  /** Whether the record would be a new one in a window that is full. The limit is passed by less than one batch. */
  #exceedsLocks(offset: number, locksMax: number): boolean {
    const { startOffset, endOffset } = this.#records;
    return offset >= endOffset && endOffset - startOffset >= locksMax;
  }

  /** Reads records and locks them for a member. Gives a promise if it waits for the disk, or has much to skip. */
  acquire(wanted: WantedRecords, skippedBytes = 0): AcquiredRecords | Promise<AcquiredRecords> {
    const available = this.#availableFor(wanted);
    if (available === undefined) return NOTHING;
    const { fromOffset, upToOffset } = available;
    const { clock, settings, tieredReader } = this.#options;
    const withAborted = settings().isCommittedOnly;
    const options = {
      maxBytes: wanted.maxBytes,
      upToOffset,
      minOneBatch: wanted.minOneBatch ?? true,
      withAborted,
      verifies: true,
    };
    const take = (read: ReadResult): AcquiredRecords | Promise<AcquiredRecords> => {
      const acquired = this.#lockRecords(wanted, read);
      if (acquired !== NOTHING || this.#records.nextOffset() <= fromOffset) return acquired;
      // Otherwise the stored offset would stay before a last marker, whose deletion would look like a loss.
      if (this.#records.startOffset >= upToOffset) void this.#store([]);
      // Only records that no member gets: what is behind them may be for this one.
      const skipped = skippedBytes + read.sizeBytes;
      if (skipped < SKIPPED_BYTES_PER_TURN) return this.acquire(wanted, skipped);
      return nextTurn(clock).then(() => this.acquire(wanted));
    };
    const { mayDownload = true } = wanted;
    const reading =
      tieredReader?.fetch(this.partition, fromOffset, { ...options, mayDownload }) ??
      this.partition.log.readCached(fromOffset, options) ??
      this.partition.log.fetch(fromOffset, options);
    if (reading instanceof PendingRead) return { ...NOTHING, pending: reading };
    if (!(reading instanceof Promise)) return take(reading);
    return reading.then((read) => {
      if (tieredReader !== undefined && hasMovedToBucket(this.partition.log, fromOffset, read))
        return this.acquire(wanted);
      // Other members may have taken or released records meanwhile.
      const next = this.#availableFor(wanted)?.fromOffset ?? -1;
      const hasNext = next === fromOffset || (next > fromOffset && next < read.nextOffset);
      const isLeader = this.partition.leaderEpoch === this.leaderEpoch;
      const mayTake = isLeader && wanted.hasMemoryFor?.(read.sizeBytes) !== false;
      if (hasNext && mayTake && withAborted === settings().isCommittedOnly) return take(read);
      read.release?.();
      return mayTake ? this.acquire(wanted) : NOTHING;
    });
  }

  #availableFor(wanted: WantedRecords): AvailableRange | undefined {
    // A closed one could not end its locks, and its successor would not know them.
    return this.#isClosed || wanted.isStillWanted?.() === false ? undefined : this.#available();
  }

  #lockRecords(wanted: WantedRecords, read: ReadResult): AcquiredRecords {
    if (read.errorCode !== ErrorCode.NONE) return { ...NOTHING, errorCode: read.errorCode };
    const { lockMs, locksMax } = this.#options.settings();
    const { memberId, maxRecords, isStrict } = wanted;
    const bytes = Buffer.concat(read.chunks);
    read.release?.();
    const isAborted = abortedAmong(read.aborted ?? []);
    const fromOffset = this.#records.nextOffset();
    const lock: Lock = { memberId };
    const windowMax = Math.max(locksMax, WINDOW_WITH_GAPS_MAX);
    const ranges: AcquiredRange[] = [];
    let count = 0;
    let start = 0;
    let end = 0;
    for (const batch of batchesIn(bytes)) {
      const { baseOffset, lastOffset } = batch;
      if (lastOffset < fromOffset) {
        start = batch.at + batch.sizeBytes;
        continue;
      }
      if (count >= maxRecords || (count > 0 && this.#exceedsLocks(baseOffset, locksMax))) break;
      // After an accepted loss, a batch without records can have millions of offsets.
      const gapEnd = batch.count === 0 ? lastOffset + 1 : baseOffset;
      if (gapEnd > this.#records.nextOffset() && !this.#records.skipGap(gapEnd, windowMax)) break;
      if (batch.count === 0) continue;
      end = batch.at + batch.sizeBytes;
      if (batch.isControl || isAborted(batch.producerId, baseOffset)) {
        this.#records.archive(baseOffset, lastOffset);
        continue;
      }
      const togetherMax = this.#records.togetherMax(baseOffset, lastOffset);
      if (togetherMax !== undefined && count > 0) break;
      const countMax = Math.min(isStrict ? maxRecords - count : Infinity, togetherMax ?? Infinity);
      for (const range of this.#records.acquire(baseOffset, lastOffset, lock, countMax)) {
        addRange(ranges, range, wanted.batchSize);
        count += range.lastOffset - range.firstOffset + 1;
      }
      if (togetherMax !== undefined) break;
    }
    this.#resumeDeadLetters();
    if (count === 0) return NOTHING;
    this.#startLock(lock, lockMs);
    const view = bytes.subarray(start, end);
    // A view would keep all that was read in memory until the response is sent.
    const records = 2 * view.length < bytes.length ? Buffer.from(view) : view;
    return { errorCode: ErrorCode.NONE, records, ranges };
  }

  /** Applies what a member did with its records, all or nothing. Resolves when it is stored. */
  acknowledge(
    memberId: string,
    batches: readonly AcknowledgementBatch[],
  ): Promise<ErrorCode> | ErrorCode {
    const changes: StateChange[] = [];
    const renewed: number[] = [];
    const { lockMs, mayRenew } = this.#options.settings();
    const givenUp = this.#givenUpState();
    const rejected: number[] = [];
    const released: StateChange[] = [];
    for (const { firstOffset, lastOffset, acknowledgeTypes } of batches) {
      if (lastOffset < this.#records.startOffset) continue;
      if (this.#records.isPastEnd(lastOffset)) return ErrorCode.INVALID_REQUEST;
      // The start of the log may have passed some records while the member had them.
      const from = Math.max(firstOffset, this.#records.startOffset);
      for (let offset = from; offset <= lastOffset; offset++) {
        if (this.#records.lockOf(offset, memberId) === undefined) {
          return ErrorCode.INVALID_RECORD_STATE;
        }
        const type = acknowledgeTypes[acknowledgeTypes.length === 1 ? 0 : offset - firstOffset]!;
        if (type === AcknowledgeType.RENEW) {
          if (!mayRenew) return ErrorCode.INVALID_RECORD_STATE;
          renewed.push(offset);
        } else if (type === AcknowledgeType.RELEASE) {
          const change = this.#records.released(offset, givenUp);
          changes.push(change);
          released.push(change);
        } else if (type === AcknowledgeType.REJECT) {
          changes.push({ offset, state: givenUp });
          rejected.push(offset);
        } else {
          const isAccepted = type === AcknowledgeType.ACCEPT;
          const state = isAccepted ? DeliveryState.ACKNOWLEDGED : DeliveryState.ARCHIVED;
          changes.push({ offset, state });
        }
      }
    }
    if (renewed.length > 0) {
      const lock: Lock = { memberId };
      this.#records.renew(renewed, lock);
      this.#startLock(lock, lockMs);
    }
    if (givenUp === DeliveryState.ARCHIVING) for (const one of rejected) this.#rejected.add(one);
    return changes.length === 0 ? ErrorCode.NONE : this.#store(changes, released);
  }

  /** A member is gone: its records go to others. */
  async releaseOf(memberId: string): Promise<void> {
    await this.#release(this.#records.held({ memberId }));
  }

  /** Resolves when the dead letters that are under way are written and their records are done; `undefined` without any. */
  pendingLetters(): Promise<unknown> | undefined {
    return this.#letterWrites.size === 0 ? undefined : Promise.all(this.#letterWrites);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** This broker leads the partition no more, or stops: another one has the state. */
  close(): void {
    this.#isClosed = true;
    for (const timer of this.#locks.values()) timer.cancel();
    this.#locks.clear();
    this.#waiting.end();
  }

  #startLock(lock: Lock, durationMs: number): void {
    if (this.#isClosed) return;
    this.#locks.get(lock)?.cancel();
    const timer = this.#options.clock.setTimer(durationMs, () => {
      this.#locks.delete(lock);
      void this.#release(this.#records.held({ lock }));
    });
    this.#locks.set(lock, timer);
  }

  async #release(offsets: readonly number[]): Promise<void> {
    if (offsets.length === 0) return;
    const givenUp = this.#givenUpState();
    const released = offsets.map((one) => this.#records.released(one, givenUp));
    await this.#store(released, released);
  }

  #givenUpState(): DeliveryState {
    const { hasDeadLetters } = this.#options.settings();
    return hasDeadLetters ? DeliveryState.ARCHIVING : DeliveryState.ARCHIVED;
  }

  #beginDeadLetters(offsets: readonly number[]): void {
    // The successor writes them.
    if (this.#isClosed) return;
    const write = this.#writeDeadLetters(offsets).finally(() => this.#letterWrites.delete(write));
    this.#letterWrites.add(write);
  }

  /** Records stay in the window until their letters are written: a later leader goes on with them. */
  async #writeDeadLetters(offsets: readonly number[]): Promise<void> {
    const letters = offsets.map((offset) => ({
      offset,
      deliveryCount: this.#records.deliveryCountOf(offset),
      reason: this.#rejected.has(offset)
        ? DeadLetterReason.REJECTED
        : DeadLetterReason.DELIVERED_TOO_OFTEN,
    }));
    await this.#options.writeDeadLetters(letters);
    for (const offset of offsets) this.#rejected.delete(offset);
    await this.#archive(offsets);
  }

  async #archive(offsets: readonly number[]): Promise<void> {
    if (this.#isClosed) return;
    const state = DeliveryState.ARCHIVED;
    // The start of the log may have passed some meanwhile.
    const left = offsets.filter((offset) => offset >= this.#records.startOffset);
    if (left.length === 0) return;
    const error = await this.#store(left.map((offset) => ({ offset, state })));
    if (error === ErrorCode.NONE || this.#isClosed) return;
    this.#options.clock.setTimer(ARCHIVE_RETRY_MS, () => void this.#archive(left));
  }

  #store(
    changes: readonly StateChange[],
    released: readonly StateChange[] = [],
  ): Promise<ErrorCode> {
    this.#records.begin(changes);
    return new Promise((done) => {
      this.#pending.push({ changes, released, done });
      if (!this.#isStoring) void this.#storeAll();
    });
  }

  async #storeAll(): Promise<void> {
    const { leaderEpoch, stateEpoch, store } = this.#options;
    this.#isStoring = true;
    while (this.#pending.length > 0) {
      const stored = this.#pending;
      this.#pending = [];
      const changes = stored.flatMap((one) => one.changes);
      const errorCode = await store({
        leaderEpoch,
        stateEpoch,
        ...this.#records.describe(changes),
      });
      this.#records.end(changes, errorCode === ErrorCode.NONE);
      if (errorCode !== ErrorCode.NONE) this.#keepLocks(changes);
      const givenUp = changes.filter(({ state }) => state === DeliveryState.ARCHIVING);
      if (errorCode === ErrorCode.NONE && givenUp.length > 0) {
        this.#beginDeadLetters(givenUp.map(({ offset }) => offset));
      }
      for (const { released, done } of stored) {
        if (errorCode === ErrorCode.NONE && released.length > 0) this.#reportDropped(released);
        done(errorCode);
      }
      // Most changes accept records, which gives the waiting members nothing.
      if (errorCode !== ErrorCode.NONE || this.hasRecords) this.#waiting.end();
    }
    this.#isStoring = false;
  }

  #reportDropped(released: readonly StateChange[]): void {
    const dropped = released.filter(({ state }) => state === DeliveryState.ARCHIVED);
    if (dropped.length > 0) this.#options.onDropped(dropped.map(({ offset }) => offset));
  }

  /** Members keep records whose changes could not be stored; their locks may have ended meanwhile. */
  #keepLocks(changes: readonly StateChange[]): void {
    const locks = new Set(changes.map(({ offset }) => this.#records.lockAt(offset)));
    const { lockMs } = this.#options.settings();
    for (const lock of locks) if (lock !== undefined) this.#startLock(lock, lockMs);
  }
}

/** Tells whether a batch belongs to one of the transactions. It must be asked in the order of the offsets. */
function abortedAmong(
  aborted: readonly AbortedTransaction[],
): (producerId: number, baseOffset: number) => boolean {
  const byProducer = Map.groupBy(aborted.toReversed(), ({ producerId }) => producerId);
  return (producerId, baseOffset) => {
    const left = byProducer.get(producerId);
    if (left === undefined) return false;
    while ((left.at(-1)?.lastOffset ?? Infinity) < baseOffset) left.pop();
    return (left.at(-1)?.firstOffset ?? Infinity) <= baseOffset;
  };
}

/** Adds a range, or joins it with the one before while that is smaller than `batchSize`. */
export function addRange(ranges: AcquiredRange[], range: AcquiredRange, batchSize: number): void {
  const last = ranges.at(-1);
  const isJoined =
    last?.lastOffset === range.firstOffset - 1 &&
    last.deliveryCount === range.deliveryCount &&
    last.lastOffset - last.firstOffset + 1 < batchSize;
  if (isJoined) ranges[ranges.length - 1] = { ...last, lastOffset: range.lastOffset };
  else ranges.push(range);
}

const NOTHING: AcquiredRecords = {
  errorCode: ErrorCode.NONE,
  records: Buffer.alloc(0),
  ranges: [],
};
