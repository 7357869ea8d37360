import { assert } from "../../../common/core/assert.ts";
import { UnsafeIntegerError } from "../../../common/core/bytes.ts";
import {
  BATCH_HEADER_BYTES,
  BATCH_PEEK_BYTES,
  baseOffsetAt,
  batchSizeAt,
  lastOffsetAt,
  magicAt,
  maxTimestampAt,
  verifyChecksumAt,
  type RowEnd,
} from "../../../common/records/record-batch.ts";
import { LegacyBatchView } from "../../../common/records/legacy.ts";
import { readNow, type FileReads, type ReadableFile } from "../reading/file-reads.ts";
import { verifyJointlyIn } from "../reading/joint-checksum.ts";

/** The file that a scan reads. */
export interface ScanSource extends ReadableFile {
  readonly path: string;
  /** The scan skips them. */
  readonly holes?: readonly Hole[];
}

/** Damaged bytes of a segment, and the offsets that they had. Both ends are exclusive. */
export interface Hole {
  readonly position: number;
  readonly endPosition: number;
  readonly fromOffset: number;
  readonly toOffset: number;
}

/** Bytes of one read when the scan needs only headers. */
export const HEADER_WINDOW_BYTES = 8 * 1024;
/** Bytes of one read when the scan needs whole batches. */
export const WHOLE_WINDOW_BYTES = 1024 * 1024;

/**
 * Iterates over the batches in a range of a file, of any format. In `headers` mode it keeps the
 * first bytes of a batch in memory. In `whole` mode it keeps the whole batch, and has verified its
 * checksum. `joint` mode is the same, but faster for a long scan, because it first tries one checksum for all batches
 * of a read. The current batch begins at {@link at} in {@link bytes}.
 */
export class BatchScan {
  readonly #source: ScanSource;
  readonly #whole: boolean;
  readonly #isJoint: boolean;
  readonly #end: number;
  #windowStart: number;
  #windowLength = 0;
  /** The batches before this position in {@link bytes} have the right checksums. */
  #verifiedTo = 0;
  #scanEnd: RowEnd | undefined;
  /** Contains the current batch, or its header. */
  bytes: Buffer;
  /** The position of the current batch in {@link bytes}. */
  at = 0;
  /** The position of the current batch in the file; after the last batch, its end. */
  position: number;
  sizeBytes = 0;

  constructor(
    source: ScanSource,
    start: number,
    end: number,
    mode: "headers" | "whole" | "joint",
    buffer?: Buffer,
  ) {
    this.#source = source;
    this.#whole = mode !== "headers";
    this.#isJoint = mode === "joint";
    this.#end = end;
    this.#windowStart = start;
    this.position = start;
    const window = this.#whole ? WHOLE_WINDOW_BYTES : HEADER_WINDOW_BYTES;
    this.bytes =
      buffer ?? Buffer.allocUnsafe(Math.max(BATCH_HEADER_BYTES, Math.min(window, end - start)));
  }

  /** Why the scan ended. Known when {@link next} has returned false. */
  get scanEnd(): RowEnd {
    assert(this.#scanEnd !== undefined, "the scan must have ended");
    return this.#scanEnd;
  }

  /** Moves to the next batch. False at the end, and at a cut or damaged batch: see {@link scanEnd}. */
  next(): boolean {
    this.position = this.#nextPosition();
    this.sizeBytes = 0;
    const left = this.#end - this.position;
    if (left === 0) return this.#stop("whole");
    if (left < BATCH_PEEK_BYTES || !this.#fill(Math.min(left, BATCH_HEADER_BYTES))) {
      return this.#stop("cut");
    }
    const size = batchSizeAt(this.bytes, this.at);
    const magic = magicAt(this.bytes, this.at);
    if (size < smallestSize(magic) || magic > 2) return this.#stop("damaged");
    if (size > left) return this.#stop("cut");
    if (this.#whole && !this.#fill(size)) return this.#stop("cut");
    if (this.#whole && this.at >= this.#verifiedTo && !isSound(this.bytes, this.at, size))
      return this.#stop("damaged");
    if (!hasUsableOffsets(this.bytes, this.at)) return this.#stop("damaged");
    this.sizeBytes = size;
    return true;
  }

  /** Like {@link next} in `headers` mode, but yields its read. */
  *nextHeader(): FileReads<boolean> {
    const position = this.#nextPosition();
    const length = Math.min(this.#end - position, BATCH_HEADER_BYTES);
    if (length > 0 && !this.#has(position, length)) yield* this.#load(position, length);
    return this.next();
  }

  /** Like {@link next} in `whole` mode, but yields its reads. */
  *nextWhole(): FileReads<boolean> {
    // The first read gives the size of the batch.
    for (let reads = 0; reads < 2 && !this.isNextLoaded; reads++)
      yield* this.#load(this.#nextPosition(), this.#neededBytes(this.#nextPosition()));
    return this.next();
  }

  /** Whether {@link next} needs no read. That spares a loop over small batches a generator for each. */
  get isNextLoaded(): boolean {
    const position = this.#nextPosition();
    return position >= this.#end || this.#has(position, this.#neededBytes(position));
  }

  #neededBytes(position: number): number {
    const left = this.#end - position;
    const header = Math.min(left, BATCH_HEADER_BYTES);
    if (!this.#whole || left < BATCH_PEEK_BYTES || !this.#has(position, header)) return header;
    const size = batchSizeAt(this.bytes, position - this.#windowStart);
    return size > left ? header : Math.max(size, header);
  }

  #nextPosition(): number {
    let position = this.position + this.sizeBytes;
    const { holes } = this.#source;
    if (holes === undefined || holes.length === 0) return position;
    for (const hole of holes)
      if (hole.position <= position && position < hole.endPosition) position = hole.endPosition;
    return Math.min(position, this.#end);
  }

  get lastOffset(): number {
    return lastOffsetAt(this.bytes, this.at);
  }

  /**
   * For a compressed batch of the old formats this is the last offset; they do not have the first.
   */
  get baseOffset(): number {
    return baseOffsetAt(this.bytes, this.at);
  }

  get maxTimestamp(): number {
    return greatestTimestampAt(this.bytes, this.at);
  }

  #stop(scanEnd: RowEnd): false {
    this.#scanEnd = scanEnd;
    return false;
  }

  /**
   * Reads until `length` bytes from {@link position} on are in memory. False if the file is
   * shorter.
   */
  #fill(length: number): boolean {
    if (!this.#has(this.position, length)) readNow(this.#load(this.position, length));
    this.at = this.position - this.#windowStart;
    return this.#has(this.position, length);
  }

  #has(position: number, length: number): boolean {
    const at = position - this.#windowStart;
    return at >= 0 && at + length <= this.#windowLength;
  }

  *#load(position: number, lengthMin: number): FileReads<void> {
    if (lengthMin > this.bytes.length) this.bytes = Buffer.allocUnsafe(lengthMin);
    // A hole may be a bad sector.
    const hole = this.#source.holes?.find((one) => one.position >= position + lengthMin);
    const length = Math.min(
      this.bytes.length,
      Math.min(this.#end, hole?.position ?? Infinity) - position,
    );
    this.#windowStart = position;
    this.#windowLength = yield { file: this.#source, target: this.bytes, length, position };
    if (this.#isJoint) this.#verifiedTo = verifyJointlyIn(this.bytes, 0, this.#windowLength);
  }
}

/** The position of the timestamp in format v1. Format v0 has none. */
const LEGACY_TIMESTAMP = 18;
const LEGACY_SIZES_MIN = [26, 34] as const;

function smallestSize(magic: number): number {
  return LEGACY_SIZES_MIN[magic] ?? BATCH_HEADER_BYTES;
}

/** The greatest timestamp of a batch of any format, −1 without timestamps. */
export function greatestTimestampAt(bytes: Uint8Array, at: number): number {
  const magic = magicAt(bytes, at);
  if (magic >= 2) return maxTimestampAt(bytes, at);
  return magic === 1 ? baseOffsetAt(bytes, at + LEGACY_TIMESTAMP) : -1;
}

function isSound(bytes: Buffer, at: number, size: number): boolean {
  if (magicAt(bytes, at) === 2) return verifyChecksumAt(bytes, at);
  return new LegacyBatchView(bytes, at, at + size).verifyChecksum();
}

export function hasUsableOffsets(bytes: Buffer, at: number): boolean {
  try {
    const baseOffset = baseOffsetAt(bytes, at);
    greatestTimestampAt(bytes, at);
    return baseOffset >= 0 && lastOffsetAt(bytes, at) >= baseOffset;
  } catch (error) {
    if (error instanceof UnsafeIntegerError) return false;
    throw error;
  }
}
