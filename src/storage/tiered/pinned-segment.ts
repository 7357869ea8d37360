import { MoldauError } from "../../core/errors.ts";
import { DiskError } from "../../platform/disk.ts";
import { formatLeaderEpochs, type LeaderEpochEntry } from "../leader-epoch-cache.ts";
import { encodeProducerSnapshot } from "../producers/producer-snapshot.ts";
import type { FileReads } from "../reading/file-reads.ts";
import type { LogSegment } from "../segments/log-segment.ts";
import { DamagedFileError, FlushRefusedError } from "../storage-error.ts";
import type { PastProducers } from "./past-producers.ts";
import type { TieredLog } from "./tiered-log.ts";

/** The pinned records are gone or may have changed, so the copy must be given up. */
export class PinRevokedError extends MoldauError {
  override readonly name = "PinRevokedError";

  constructor(logName: string, baseOffset: number) {
    super(`segment ${baseOffset} of ${logName} was truncated, deleted or closed during its copy`, {
      code: "SEGMENT_CHANGED",
      retriable: true,
    });
  }
}

/** The pinned records, described as a finished segment. */
export interface SegmentContent {
  readonly sizeBytes: number;
  /** The largest timestamp. For records without timestamps, the time at which the file was last changed. */
  readonly maxTimestampMs: number;
  /** The epochs of the records that were not deleted, each with its first offset in the segment. */
  readonly leaderEpochs: readonly LeaderEpochEntry[];
  /** The content of Kafka's files. */
  readonly indexes: {
    readonly offset: Buffer;
    readonly timestamp: Buffer;
    /** The state after the last record. */
    readonly producerSnapshot: Buffer;
    /** From the log start to the last record. */
    readonly leaderEpoch: Buffer;
    /** `undefined` without aborted transactions. */
    readonly transaction: Buffer | undefined;
  };
}

interface PinOptions {
  readonly nextOffset: number;
  /** `undefined` if the segment has further records. */
  readonly sizeBytes: number | undefined;
  readonly producers: PastProducers;
  readonly isHeld: () => boolean;
  readonly release: () => void;
}

/** The records of a segment below {@link nextOffset}. They are read on other threads. Calls reject with {@link PinRevokedError}. */
export class PinnedSegment {
  readonly segment: LogSegment;
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly #log: TieredLog;
  readonly #options: PinOptions;

  constructor(log: TieredLog, segment: LogSegment, options: PinOptions) {
    this.segment = segment;
    this.baseOffset = segment.baseOffset;
    this.nextOffset = options.nextOffset;
    this.#log = log;
    this.#options = options;
  }

  get isValid(): boolean {
    return this.#options.isHeld() && !this.#log.isOffline;
  }

  release(): void {
    this.#options.release();
  }

  async load(): Promise<SegmentContent> {
    const { segment, baseOffset, nextOffset } = this;
    const producers = await this.#checked(() => this.#options.producers.at(nextOffset));
    if (producers === undefined) throw this.#revoked();
    await this.#checked(() => this.#flush());
    const sizeBytes = await this.positionOf(nextOffset);
    const greatest = await this.#run(
      segment.maxTimestampBelow({ offset: nextOffset, position: sizeBytes }),
    );
    const offset = await this.#run(segment.offsetIndex.bytesBelow(nextOffset));
    const timestamp = await this.#run(segment.timeIndex.bytesUpTo(greatest));
    const transaction = await this.#run(segment.transactionIndex.bytesBelow(nextOffset));
    this.#throwIfRevoked();
    const epochs = this.#log.leaderEpochs;
    return {
      sizeBytes,
      maxTimestampMs: greatest.timestamp >= 0 ? greatest.timestamp : segment.modifiedMs(),
      leaderEpochs: epochs.between(baseOffset, nextOffset),
      indexes: {
        offset,
        timestamp,
        producerSnapshot: encodeProducerSnapshot(producers),
        leaderEpoch: Buffer.from(formatLeaderEpochs(epochs.between(0, nextOffset))),
        transaction: transaction.length === 0 ? undefined : transaction,
      },
    };
  }

  /** Fills `target` with the bytes from `position` on. */
  async read(target: Uint8Array, position: number): Promise<void> {
    const { file } = this.segment;
    const count = await this.#checked(() => file.readAsync(target, target.length, position));
    if (count < target.length) throw new DamagedFileError(file.path, `ends at ${position + count}`);
  }

  /** The position of the first batch that ends at `offset` or above, else the end of the pinned records. */
  async positionOf(offset: number): Promise<number> {
    const { sizeBytes } = this.#options;
    if (offset >= this.nextOffset && sizeBytes !== undefined) return sizeBytes;
    const end = sizeBytes ?? this.segment.sizeBytes;
    const batch = await this.#run(this.segment.searchBatch(Math.min(offset, this.nextOffset)));
    return Math.min(batch?.position ?? end, end);
  }

  /** A loss of power must not take records from the log that the object store has, or new ones would get their offsets. */
  async #flush(): Promise<void> {
    try {
      if (this.#log.recoveryPoint < this.nextOffset) await this.#log.flush();
    } catch (error) {
      // The disk is full, and only copies can free it.
      if (!(error instanceof FlushRefusedError)) throw error;
      await this.segment.datasync();
    }
  }

  #run<T>(reads: FileReads<T>): Promise<T> {
    return this.#checked(async () => {
      let step = reads.next();
      while (step.done !== true) {
        const { file, target, length, position } = step.value;
        const count = await file.readAsync(target, length, position);
        this.#throwIfRevoked();
        step = reads.next(count);
      }
      return step.value;
    });
  }

  /** Checks before the work, because a read would create a deleted file again, and after it, because the bytes may be new ones. */
  async #checked<T>(work: () => Promise<T>): Promise<T> {
    this.#throwIfRevoked();
    try {
      const result = await work();
      this.#throwIfRevoked();
      return result;
    } catch (error) {
      this.#throwIfRevoked();
      if (error instanceof DiskError) this.#log.directory.survives(error);
      throw error;
    }
  }

  #throwIfRevoked(): void {
    if (!this.isValid) throw this.#revoked();
  }

  #revoked(): PinRevokedError {
    return new PinRevokedError(this.#log.name, this.baseOffset);
  }
}
