import type { Uuid } from "../../../common/core/uuid.ts";
import { CorruptRecordsError } from "../../../common/records/errors.ts";
import { LegacyBatchView } from "../../../common/records/legacy.ts";
import {
  BATCH_CUT,
  BATCH_DAMAGED,
  BATCH_HEADER_BYTES,
  completeBatchSizeAt,
  leaderEpochAt,
  magicAt,
  nextOffsetAt,
  NO_LEADER_EPOCH,
  verifyChecksumAt,
  type RecordBatchView,
} from "../../../common/records/record-batch.ts";
import type { RecordCursor, RecordView } from "../../../common/records/record-cursor.ts";
import { WideBatchView } from "../../../common/records/wide-timestamps.ts";
import { legacyPlace, type RecordOrigin, type RecordPlace } from "./consumer-record.ts";

/** A transaction whose records `read_committed` consumers do not get. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** The partition of a chunk. Reading the chunk moves its position. */
export interface ChunkOwner {
  readonly topic: string;
  readonly topicId?: Uuid;
  readonly partition: number;
  /** Set if the topic has codecs. */
  readonly decoder?: unknown;
  /** Offset of the next record. Earlier records are skipped. */
  position: number;
  /** Leader epoch of the record before the position, -1 if it is not known (KIP-320). */
  positionEpoch: number;
  /** Reading stops before this offset. `Infinity` for no end. */
  readonly untilOffset: number;
  /** Called before the position moves through a batch. */
  onBatch?(leaderEpoch: number, nextOffset: number): void;
  /** Called before the position passes offsets whose records compaction has removed. They lie before `end`. */
  readonly onGap?: ((end: number) => void) | undefined;
}

export interface ChunkOptions {
  /** Whether the checksum of each batch is verified. */
  readonly checkCrcs: boolean;
  /** The largest size of a decompressed batch. */
  readonly decompressedMaxBytes: number;
  /** Aborted transactions in these bytes; `undefined` for `read_uncommitted`. */
  readonly aborted: readonly AbortedTransaction[] | undefined;
}

/** The result of {@link measureChunk}. */
export interface ChunkMeasure {
  /** The offset after the last complete batch; `from` without one. */
  readonly nextOffset: number;
  /** Leader epoch of the last complete batch, -1 without one. */
  readonly leaderEpoch: number;
  /** Bytes of complete batches. The rest is fetched again. */
  readonly wholeBytes: number;
}

const ABORT_MARKER_TYPE = 0;
/** Position of the type in the key of a control record, after the version. */
const CONTROL_TYPE_AT = 2;

/** Reads the headers of the batches. Stops at damaged ones, which cause an error when the records are read. */
export function measureChunk(bytes: Buffer, from: number): ChunkMeasure {
  let at = 0;
  let nextOffset = from;
  let leaderEpoch = NO_LEADER_EPOCH;
  for (;;) {
    const size = completeBatchSizeAt(bytes, at, bytes.length);
    const tooShort = size > 0 && magicAt(bytes, at) === 2 && size < BATCH_HEADER_BYTES;
    if (size === BATCH_CUT) return { nextOffset, leaderEpoch, wholeBytes: at };
    if (size === BATCH_DAMAGED || tooShort) {
      return { nextOffset, leaderEpoch, wholeBytes: bytes.length };
    }
    nextOffset = Math.max(nextOffset, nextOffsetAt(bytes, at));
    leaderEpoch = leaderEpochAt(bytes, at);
    at += size;
  }
}

/**
 * Reads the records of one partition in a response, one by one. Batches are verified and decompressed when reading
 * reaches them, so only one is held decompressed. Control records and aborted transactions are skipped.
 */
export abstract class RecordChunk<R> {
  readonly owner: ChunkOwner;
  /** The size of the received bytes. */
  readonly sizeBytes: number;
  /** The offset after its last batch. */
  readonly nextOffset: number;
  /** Records that were read, and bytes of their batches. */
  recordsRead = 0;
  bytesRead = 0;
  /** The batch of the last record that was read; `undefined` in the formats before 2. */
  batch: WideBatchView | undefined;
  /** The decompressed size of that batch. */
  batchBytes = 0;
  /** The first offset of a marker or an aborted record that was skipped; `Infinity` without one. */
  firstSkipped = Infinity;
  readonly #bytes: Buffer;
  readonly #end: number;
  readonly #checkCrcs: boolean;
  readonly #decompressedMaxBytes: number;
  readonly #aborted: readonly AbortedTransaction[] | undefined;
  #abortedAt = 0;
  readonly #aborting = new Set<number>();
  /** Position of the next batch. */
  #at = 0;
  /** The current batch, in format 2 or in an old one. */
  #cursor: RecordCursor | undefined;
  #legacy: readonly RecordView[] | undefined;
  #legacyAt = 0;
  #origin: RecordOrigin;
  #batchNext = 0;

  constructor(owner: ChunkOwner, bytes: Buffer, measure: ChunkMeasure, options: ChunkOptions) {
    this.owner = owner;
    this.sizeBytes = bytes.length;
    this.nextOffset = measure.nextOffset;
    this.#bytes = bytes;
    this.#end = measure.wholeBytes;
    this.#checkCrcs = options.checkCrcs;
    this.#decompressedMaxBytes = options.decompressedMaxBytes;
    this.#aborted =
      options.aborted === undefined || options.aborted.length === 0
        ? undefined
        : [...options.aborted].sort((a, b) => a.firstOffset - b.firstOffset);
    this.#origin = originOf(owner, bytes, 0, 0, "CreateTime", NO_LEADER_EPOCH);
  }

  /**
   * The next record, or `undefined` after the last one. Moves the owner's position. Throws `CorruptRecordsError`,
   * `CompressionError` or `UnsafeIntegerError` for damaged bytes.
   */
  next(): R | undefined {
    const { owner } = this;
    for (;;) {
      const cursor = this.#cursor;
      if (cursor !== undefined) {
        const origin = this.#origin;
        while (cursor.next()) {
          const offset = origin.baseOffset + cursor.offsetDelta;
          if (offset < owner.position) continue;
          if (offset >= owner.untilOffset) return this.#endHere();
          owner.position = offset + 1;
          owner.positionEpoch = origin.leaderEpoch;
          this.recordsRead++;
          return this.record(origin, cursor);
        }
        this.#closeBatch();
      } else if (this.#legacy !== undefined) {
        const record = this.#nextLegacy(this.#legacy);
        if (record !== undefined) return record;
        this.#closeBatch();
      }
      if (!this.#openBatch()) return undefined;
    }
  }

  /** Moves the owner's position past the markers and aborted records before the next record. Returns false if the chunk ends first. */
  skipToRecord(): boolean {
    const isOpen = this.#cursor !== undefined || this.#legacy !== undefined;
    if (isOpen && this.owner.position < this.#batchNext) return true;
    if (isOpen) this.#closeBatch();
    return this.#openBatch();
  }

  /** The timestamp of the record of format 2 that {@link next} has just returned. It is exact also beyond 2^53. */
  get exactTimestamp(): number | bigint {
    return this.batch!.timestampAt(this.#cursor!);
  }

  /** Creates the record at this position. */
  protected abstract record(origin: RecordOrigin, at: RecordPlace): R;

  /**
   * Skips the batch at which {@link next} threw. Returns the offset after it, or `undefined` if its header is damaged;
   * then reading ends.
   */
  passOver(): number | undefined {
    const isOpen = this.#cursor !== undefined || this.#legacy !== undefined;
    this.#cursor = undefined;
    this.#legacy = undefined;
    if (isOpen) return this.#batchNext;
    const at = this.#at;
    const size = completeBatchSizeAt(this.#bytes, at, this.#end);
    if (size < BATCH_HEADER_BYTES || magicAt(this.#bytes, at) < 2) {
      this.#at = this.#end;
      return undefined;
    }
    this.#at = at + size;
    return nextOffsetAt(this.#bytes, at);
  }

  #endHere(): undefined {
    const { owner } = this;
    owner.position = Math.max(owner.position, owner.untilOffset);
    this.#cursor = undefined;
    this.#legacy = undefined;
    this.#at = this.#end;
  }

  #closeBatch(): void {
    const { owner } = this;
    this.#cursor = undefined;
    this.#legacy = undefined;
    // Compaction and markers leave offsets without records: skip them.
    if (this.#batchNext > owner.position) {
      owner.position = Math.min(this.#batchNext, Math.max(owner.position, owner.untilOffset));
      owner.positionEpoch = this.#origin.leaderEpoch;
    }
  }

  /** Opens the next batch with records to read. Returns false at the end. */
  #openBatch(): boolean {
    const { owner } = this;
    const bytes = this.#bytes;
    while (this.#at < this.#end && owner.position < owner.untilOffset) {
      const at = this.#at;
      const size = completeBatchSizeAt(bytes, at, this.#end);
      if (size <= 0) throw new CorruptRecordsError(`no batch at byte ${at} of the fetched bytes`);
      if (this.#checkCrcs && !verifyChecksumAt(bytes, at)) {
        throw new CorruptRecordsError("the checksum of a batch does not match its bytes");
      }
      const isLegacy = magicAt(bytes, at) < 2;
      const opened = isLegacy ? this.#openLegacy(at) : this.#openCurrent(at);
      this.#at = at + size;
      this.bytesRead += size;
      if (this.#batchNext > owner.position)
        owner.onBatch?.(this.#origin.leaderEpoch, this.#batchNext);
      if (opened) return true;
      this.#closeBatch();
    }
    return false;
  }

  #openCurrent(at: number): boolean {
    const { owner } = this;
    const batch = new WideBatchView(this.#bytes, at, this.#end);
    const { partitionLeaderEpoch, timestampType } = batch;
    this.#batchNext = batch.nextOffset;
    if (owner.onGap !== undefined && batch.nextOffset > owner.position) {
      if (batch.count < batch.nextOffset - batch.baseOffset) owner.onGap(batch.nextOffset);
      else if (batch.baseOffset > owner.position) owner.onGap(batch.baseOffset);
    }
    const isWanted = this.#isWanted(batch) && batch.nextOffset > owner.position;
    if (!isWanted) {
      if (batch.nextOffset > owner.position && this.firstSkipped === Infinity) {
        this.firstSkipped = Math.max(batch.baseOffset, owner.position);
      }
      this.#origin = originOf(owner, this.#bytes, 0, 0, timestampType, partitionLeaderEpoch);
      return false;
    }
    const cursor = batch.cursor(this.#decompressedMaxBytes);
    const isAppendTime = timestampType === "LogAppendTime";
    const baseTimestamp = isAppendTime ? batch.maxTimestamp : batch.baseTimestamp;
    const { baseOffset } = batch;
    this.#origin = originOf(
      owner,
      cursor.bytes,
      baseOffset,
      baseTimestamp,
      timestampType,
      partitionLeaderEpoch,
    );
    this.#cursor = cursor;
    this.batch = batch;
    this.batchBytes = cursor.bytes === this.#bytes ? batch.sizeBytes : cursor.bytes.length;
    return true;
  }

  /** Whether the batch has records for programs. Tracks aborted transactions. */
  #isWanted(batch: RecordBatchView): boolean {
    if (this.#aborted === undefined) return !batch.isControl;
    const { lastOffset, producerId } = batch;
    for (;;) {
      const next = this.#aborted[this.#abortedAt];
      if (next === undefined || next.firstOffset > lastOffset) break;
      this.#aborting.add(next.producerId);
      this.#abortedAt++;
    }
    if (batch.isControl) {
      if (isAbortMarker(batch)) this.#aborting.delete(producerId);
      return false;
    }
    return !(batch.isTransactional && this.#aborting.has(producerId));
  }

  #openLegacy(at: number): boolean {
    const batch = new LegacyBatchView(this.#bytes, at, this.#end);
    this.#batchNext = batch.nextOffset;
    const { timestampType } = batch;
    this.#origin = originOf(this.owner, this.#bytes, 0, 0, timestampType, NO_LEADER_EPOCH);
    if (batch.nextOffset <= this.owner.position) return false;
    this.#legacy = batch.records(this.#decompressedMaxBytes);
    if (this.#legacy.length < batch.nextOffset - this.owner.position)
      this.owner.onGap?.(batch.nextOffset);
    this.#legacyAt = 0;
    this.batch = undefined;
    return true;
  }

  #nextLegacy(records: readonly RecordView[]): R | undefined {
    const { owner } = this;
    while (this.#legacyAt < records.length) {
      const view = records[this.#legacyAt++]!;
      if (view.offset < owner.position) continue;
      if (view.offset >= owner.untilOffset) return this.#endHere();
      owner.position = view.offset + 1;
      owner.positionEpoch = NO_LEADER_EPOCH;
      this.recordsRead++;
      // In format 1 each record of a compressed entry has its own timestamp, so each needs its own origin.
      const place = legacyPlace(view);
      const { timestampType } = this.#origin;
      const isAppendTime = timestampType === "LogAppendTime";
      const base = isAppendTime ? view.timestamp : 0;
      const origin = originOf(owner, place.bytes, 0, base, timestampType, NO_LEADER_EPOCH);
      return this.record(origin, place);
    }
    return undefined;
  }
}

function originOf(
  { topic, topicId, partition, decoder }: ChunkOwner,
  bytes: Buffer,
  baseOffset: number,
  baseTimestamp: number,
  timestampType: RecordOrigin["timestampType"],
  leaderEpoch: number,
): RecordOrigin {
  return {
    topic,
    topicId,
    partition,
    bytes,
    memory: bytes.buffer,
    memoryStart: bytes.byteOffset,
    baseOffset,
    baseTimestamp,
    timestampType,
    leaderEpoch,
    hasCodecs: decoder !== undefined,
    noHeaders: undefined,
    original: undefined,
  };
}

function isAbortMarker(batch: RecordBatchView): boolean {
  const [marker] = batch.records();
  const key = marker?.key ?? null;
  return (
    key !== null &&
    key.length >= CONTROL_TYPE_AT + 2 &&
    key.readInt16BE(CONTROL_TYPE_AT) === ABORT_MARKER_TYPE
  );
}
