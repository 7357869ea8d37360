import type { Clock } from "../../platform/clock.ts";
import {
  BATCH_HEADER_BYTES,
  BATCH_PEEK_BYTES,
  baseOffsetAt,
  batchSizeAt,
  lastOffsetAt,
  magicAt,
  verifyChecksumAt,
} from "../../records/record-batch.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import { BatchScan, hasUsableOffsets, WHOLE_WINDOW_BYTES } from "../segments/batch-scan.ts";
import { addHeader } from "../segments/header-digest.ts";
import type { LogSegment } from "../segments/log-segment.ts";
import { UNKNOWN } from "../segments/segment-summary.ts";
import { noValidBatch } from "../storage-error.ts";
import { readNow, type FileReads } from "./file-reads.ts";
import type { ReadBuffers } from "./read-buffers.ts";

/** A client that asks for the same offset after this time may have refused the last response. */
const REPEATED_AFTER_MS = 500;
/** After this time another offset is watched for repetitions. */
const WATCHED_MS = 2000;
/** A smaller read from a file always verifies its checksums, which cost little beside its request. */
const ALWAYS_VERIFIED_BYTES = 64 * 1024;
/** The indexes bring a search by time close to its batch. */
const SEARCH_WINDOW_BYTES = 128 * 1024;

/** The first batch of a read, and the offset that was asked for. */
export interface ReadStart {
  readonly segment: LogSegment;
  readonly position: number;
  readonly offset: number;
}

/**
 * Verifies the batches of a log before they are served. Its `DamagedFileError` is only a suspicion, which `LogChecks` settles
 * by reading the whole segment.
 */
export class ReadVerifier {
  readonly #epochs: LeaderEpochCache;
  readonly #clock: Clock;
  readonly #buffers: ReadBuffers;
  #watchedOffset = -1;
  #watchedSinceMs = -Infinity;

  constructor(
    epochs: LeaderEpochCache,
    { clock, readBuffers }: { readonly clock: Clock; readonly readBuffers: ReadBuffers },
  ) {
    this.#epochs = epochs;
    this.#clock = clock;
    this.#buffers = readBuffers;
  }

  /** Whether a read must verify its checksums. */
  isDue({ segment, position, offset }: ReadStart, endPosition: number): boolean {
    const monotonicMs = this.#clock.monotonicMs();
    const { verified } = segment;
    if (verified.isLookDue(monotonicMs))
      verified.look(segment.modifiedMs(), { wallMs: this.#clock.nowMs(), monotonicMs });
    return (
      this.#isRepeated(offset, monotonicMs) || !verified.has(position, endPosition, monotonicMs)
    );
  }

  /** Verifies the headers of batches that are in memory, and their checksums too if they are few or with `isDue`. */
  *verifyChunks(start: ReadStart, chunks: readonly Buffer[], isDue: boolean): FileReads<void> {
    const endPosition = this.#walk(start, chunks, isDue);
    if (isDue) yield* this.#finish(start, endPosition);
  }

  /** Verifies batches whose pages are cached. Handing those reads to another thread would cost more than the reads. */
  *verifyCached(start: ReadStart, endPosition: number): FileReads<void> {
    readNow(this.#scan(start, endPosition, Infinity));
    yield* this.#finish(start, endPosition);
  }

  /** Reads batches and verifies them. It stops after the first batch that reaches `timestamp`, and returns that. */
  *verifyFile(
    start: ReadStart,
    endPosition: number,
    timestamp = Infinity,
  ): FileReads<Buffer | undefined> {
    const { found, reached } = yield* this.#scan(start, endPosition, timestamp);
    yield* this.#finish(start, reached);
    return found;
  }

  *#scan(
    start: ReadStart,
    endPosition: number,
    timestamp: number,
  ): FileReads<{ found: Buffer | undefined; reached: number }> {
    const { segment } = start;
    const windowBytes = timestamp === Infinity ? WHOLE_WINDOW_BYTES : SEARCH_WINDOW_BYTES;
    const buffer = this.#buffers.take(Math.min(windowBytes, endPosition - start.position));
    const scan = new BatchScan(segment.file, start.position, endPosition, "whole", buffer);
    let { offset } = start;
    let found: Buffer | undefined;
    while (found === undefined && (scan.isNextLoaded ? scan.next() : yield* scan.nextWhole())) {
      const { bytes, at, position, sizeBytes } = scan;
      offset = this.#follow(start, bytes, at, position, offset);
      if (scan.maxTimestamp >= timestamp) found = Buffer.from(bytes.subarray(at, at + sizeBytes));
    }
    this.#buffers.give(buffer);
    if (found === undefined && scan.scanEnd !== "whole")
      throw noValidBatch(segment.file.path, scan.position);
    return { found, reached: scan.position + scan.sizeBytes };
  }

  #isRepeated(offset: number, nowMs: number): boolean {
    const isSame = offset === this.#watchedOffset;
    if (nowMs - this.#watchedSinceMs < (isSame ? REPEATED_AFTER_MS : WATCHED_MS)) return false;
    this.#watchedOffset = offset;
    this.#watchedSinceMs = nowMs;
    return isSame;
  }

  /** Returns the position after the batches. A batch may continue in the next chunk. */
  #walk(start: ReadStart, chunks: readonly Buffer[], isDue: boolean): number {
    const { path } = start.segment.file;
    let { offset, position } = start;
    let endPosition = position;
    for (const { length } of chunks) endPosition += length;
    const checksAll = isDue || endPosition - position < ALWAYS_VERIFIED_BYTES;
    for (let i = 0, next = 0; i < chunks.length; next -= chunks[i++]!.length) {
      while (next < chunks[i]!.length) {
        let bytes = chunks[i]!;
        let at = next;
        if (at + BATCH_HEADER_BYTES > bytes.length)
          [bytes, at] = [join(chunks.slice(i), next, BATCH_HEADER_BYTES), 0];
        const size = batchSizeAt(bytes, at);
        const fits = size >= BATCH_PEEK_BYTES && position + size <= endPosition;
        if (!fits || magicAt(bytes, at) > 2 || !hasUsableOffsets(bytes, at))
          throw noValidBatch(path, position);
        if (checksAll && at + size > bytes.length)
          [bytes, at] = [join(chunks.slice(i), next, size), 0];
        if (checksAll && !verifyChecksumAt(bytes, at)) throw noValidBatch(path, position);
        offset = this.#follow(start, bytes, at, position, offset);
        position += size;
        next += size;
      }
    }
    return endPosition;
  }

  /** Checks that a batch continues at `offset`, and returns the offset after it. */
  #follow(start: ReadStart, bytes: Buffer, at: number, position: number, offset: number): number {
    const { digest, file } = start.segment;
    const baseOffset = baseOffsetAt(bytes, at);
    const nextOffset = lastOffsetAt(bytes, at) + 1;
    const overlaps = position === start.position ? nextOffset <= offset : baseOffset < offset;
    const mayBeIrregular = position >= digest.regularBytes && digest.sum !== UNKNOWN;
    const isIrregular =
      !mayBeIrregular && (baseOffset > offset || this.#epochs.contradicts(bytes, at));
    const isBeyond = digest.endOffset !== UNKNOWN && nextOffset > digest.endOffset;
    if (overlaps || isIrregular || isBeyond) throw noValidBatch(file.path, position);
    return nextOffset;
  }

  /** Compares the headers of irregular batches with their sum, and remembers that the range is verified. */
  *#finish({ segment, position }: ReadStart, endPosition: number): FileReads<void> {
    const { digest, file } = segment;
    if (endPosition > digest.regularBytes && digest.sum !== UNKNOWN) {
      const marks = digest.marksAround(position, endPosition);
      if (marks === undefined) throw noValidBatch(file.path, position);
      const [from, to] = marks;
      const buffer = this.#buffers.take(Math.min(WHOLE_WINDOW_BYTES, to.position - from.position));
      const scan = new BatchScan(file, from.position, to.position, "headers", buffer);
      let { sum } = from;
      while (scan.isNextLoaded ? scan.next() : yield* scan.nextHeader())
        sum = addHeader(sum, scan.bytes, scan.at);
      this.#buffers.give(buffer);
      if (sum !== to.sum) throw noValidBatch(file.path, position);
    }
    segment.verified.add(position, endPosition, this.#clock.monotonicMs());
  }
}

/** Copies `length` bytes from `at` in the first chunk on. */
function join([first, ...rest]: readonly Buffer[], at: number, length: number): Buffer {
  return Buffer.concat([first!.subarray(at), ...rest], length);
}
