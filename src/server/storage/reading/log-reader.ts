import type { Semaphore } from "../../../common/core/semaphore.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { nextTurn } from "../../../common/platform/next-turn.ts";
import type { FileRegion } from "../../../common/platform/file-region.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  batchSizeAt,
  nextOffsetAt,
  BATCH_PEEK_BYTES,
} from "../../../common/records/record-batch.ts";
import { RegionReader, type Boundary } from "../regions/region-reader.ts";
import type { LogSegment } from "../segments/log-segment.ts";
import type { LogSegments } from "../segments/log-segments.ts";
import { PREFETCH_BYTES_MIN, type PrefetchedReads } from "./prefetched-reads.ts";
import type { AbortedTransaction } from "../indexes/transaction-index.ts";
import type { FileReads } from "./file-reads.ts";
import type { ReadBuffers } from "./read-buffers.ts";
import { DamagedFileError, noValidBatch } from "../storage-error.ts";
import { LogTail, TAIL_DISTANCE_BYTES, type TailCache } from "./tail-cache.ts";
import type { ReadVerifier } from "./read-verifier.ts";
import { hasUsableOffsets } from "../segments/batch-scan.ts";

export interface ReadOptions {
  /** The most bytes to read. */
  readonly maxBytes: number;
  /** A lower limit for a result that is no region. */
  readonly copiedBytesMax?: number;
  /** Reads only records below this offset: the high watermark, last stable offset or log end. */
  readonly upToOffset: number;
  /** Reads the first batch even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean;
  /** Also finds the aborted transactions among the records. */
  readonly withAborted?: boolean;
  /** Verifies the checksums even of records that this process has just written or verified. */
  readonly verifies?: boolean;
  /** Whether the result of `Log.fetch` may be a region. It is called only for a read that is large enough. */
  readonly acceptsRegion?: (() => boolean) | undefined;
}

export type CachedReadOptions = Pick<
  ReadOptions,
  "maxBytes" | "upToOffset" | "withAborted" | "acceptsRegion"
>;

/**
 * The result of a read: whole batches. The first may begin below the requested offset. If `release`
 * is set, calling it returns the memory of the chunks to the log. A caller that never does wastes
 * memory, and nothing else. The release of a region must be called, because its file stays open until then.
 */
export interface ReadResult {
  readonly errorCode:
    | typeof ErrorCode.NONE
    | typeof ErrorCode.OFFSET_OUT_OF_RANGE
    | typeof ErrorCode.CORRUPT_MESSAGE
    | typeof ErrorCode.KAFKA_STORAGE_ERROR;
  readonly chunks: readonly Buffer[];
  /** The batches, instead of chunks. */
  readonly region?: FileRegion;
  readonly sizeBytes: number;
  /** The offset after the last batch, or the requested offset if nothing was read. */
  readonly nextOffset: number;
  /** Set if `withAborted` asks for them and there are records. */
  readonly aborted?: AbortedTransaction[];
  readonly release?: () => void;
  /** Set far behind the log end. Calling it prepares the next read of the same size. */
  readonly prefetch?: () => void;
}

/** Committed batches that can be sent as a region. Their pages are cached, but their file is not pinned yet. */
export interface FoundRegion {
  readonly segment: LogSegment;
  readonly position: number;
  readonly end: Boundary;
  readonly prefetch: (() => void) | undefined;
}

interface ReadLog {
  readonly logEndOffset: number;
  readonly highWatermark: number;
}

/** The most bytes in one chunk. Larger reads have several. */
const CHUNK_BYTES_MAX = 1024 * 1024;
/** Positions that one log remembers, for as many readers. */
const PLACES_MAX = 8;
/** The largest read that is verified ahead. That takes one turn of about 4 ms. */
const VERIFIED_AHEAD_BYTES_MAX = 8 * 1024 * 1024;

/** The position of the batch with an offset. */
interface Place {
  readonly offset: number;
  readonly segment: LogSegment;
  readonly position: number;
  /** The state of the reader whose last region ended here. Its next read takes it away. */
  regions?: RegionReader | undefined;
}

/** The memory and the clock that the readers of all logs share. */
export interface ReaderMemory {
  readonly readBuffers: ReadBuffers;
  readonly tailCache: TailCache;
  readonly prefetched: PrefetchedReads;
  readonly coldReads: Semaphore;
  readonly clock: Clock;
}

const NO_CHUNKS: readonly Buffer[] = [];

export function emptyRead(errorCode: ReadResult["errorCode"], nextOffset: number): ReadResult {
  return { errorCode, chunks: NO_CHUNKS, sizeBytes: 0, nextOffset };
}

/** The most bytes of a result that is no region. */
export function copyLimitOf({ maxBytes, copiedBytesMax = maxBytes }: ReadOptions): number {
  return Math.max(0, Math.min(maxBytes, copiedBytesMax));
}

/**
 * Reads ranges of a log as they are in its files. It remembers where the last reads ended, so that
 * a sequential reader needs no search in the index.
 */
export class LogReader {
  readonly #log: ReadLog;
  readonly #segments: LogSegments;
  readonly #memory: ReaderMemory;
  readonly verifier: ReadVerifier;
  #tail: LogTail | undefined;
  #places: Place[] | undefined;
  #invalidations = 0;
  /** The number of verifications ahead that wait for their turn or their pages. */
  #waitingAhead = 0;
  #regionBytesMin: number | undefined;
  /** The prefetches under way, by their first offset. */
  #prefetching: Map<number, Promise<void>> | undefined;

  constructor(log: ReadLog, segments: LogSegments, memory: ReaderMemory, verifier: ReadVerifier) {
    this.verifier = verifier;
    this.#log = log;
    this.#segments = segments;
    this.#memory = memory;
  }

  get invalidations(): number {
    return this.#invalidations;
  }

  /** Resolves when the records from `offset` on are prefetched, if that is under way. */
  prefetching(offset: number): Promise<void> | undefined {
    return this.#prefetching?.get(offset);
  }

  /** Batches were written at `position`. */
  appended(segment: LogSegment, position: number, bytes: Buffer): void {
    this.#tail?.append(segment.baseOffset, position, bytes);
  }

  /** Forgets the positions, because the log was truncated or has lost segments. */
  invalidate(): void {
    this.#tail?.clear();
    this.#places = undefined;
    this.#memory.prefetched.drop(this);
    this.#invalidations++;
  }

  /**
   * Reads from the batch with `fromOffset` on. The offset must be within the log and below
   * `options.upToOffset`.
   */
  *read(
    fromOffset: number,
    options: ReadOptions,
    isRecent: boolean,
  ): FileReads<ReadResult | FoundRegion> {
    const start = yield* this.locate(fromOffset, isRecent);
    if (start === undefined) return emptyRead(ErrorCode.NONE, fromOffset);
    const hole =
      start.segment.loss && start.segment.file.holes.find((one) => one.position > start.position);
    const end =
      hole !== undefined && hole.fromOffset <= options.upToOffset
        ? { offset: hole.fromOffset, segment: start.segment, position: hole.position }
        : yield* this.#endWithin(start.segment, options.upToOffset, isRecent);
    // One batch may contain both offsets.
    if (end.position <= start.position) return emptyRead(ErrorCode.NONE, fromOffset);
    const whole = end.position - start.position;
    if (this.#mayBeRegion(start, Math.min(whole, options.maxBytes), options)) {
      const region = yield* this.#findRegion(start, end, { maxBytes: options.maxBytes, isRecent });
      if (region !== undefined) {
        const { position } = region.end;
        if (options.verifies === true || this.verifier.isDue(start, position))
          yield* this.verifier.verifyCached(start, position);
        return region;
      }
    }
    const maxBytes = copyLimitOf(options);
    const result =
      (whole <= maxBytes ? this.#readTail(start, end) : this.#readTailUpTo(start, maxBytes)) ??
      (yield* this.#readFile(start, end, options, isRecent));
    if (result.sizeBytes === 0) return emptyRead(ErrorCode.NONE, fromOffset);
    const { segment, position } = start;
    const endPosition = position + result.sizeBytes;
    this.#remember(result.nextOffset, segment, endPosition);
    if (this.#isNearEnd(start)) {
      this.#noteTailReader();
      return result;
    }
    const length = Math.min(maxBytes, CHUNK_BYTES_MAX);
    const isFarBehind = endPosition + length + TAIL_DISTANCE_BYTES <= end.position;
    if (!isFarBehind || length < PREFETCH_BYTES_MIN) return result;
    return {
      ...result,
      prefetch: this.#prefetchOf(
        { offset: result.nextOffset, segment, position: endPosition },
        length,
        isRecent,
      ),
    };
  }

  #mayBeRegion(
    { offset, segment }: Place,
    sizeBytes: number,
    { acceptsRegion }: CachedReadOptions,
  ): boolean {
    if (acceptsRegion === undefined || offset >= this.#log.highWatermark) return false;
    // The value is remembered, because asking opens the file, which a small read from the tail cache does not need.
    this.#regionBytesMin ??= segment.file.regions?.bytesMin ?? Infinity;
    return sizeBytes >= this.#regionBytesMin && acceptsRegion();
  }

  *#findRegion(
    start: Place,
    readEnd: Place,
    limits: { readonly maxBytes: number; readonly isRecent: boolean },
  ): FileReads<FoundRegion | undefined> {
    const { segment, position } = start;
    const isSequential = start.regions !== undefined;
    const regions = start.regions ?? new RegionReader(segment);
    start.regions = undefined;
    const end = yield* regions.endOf(start, readEnd, limits);
    // Ordinary truncations cut the records above the high watermark. If they were sent, each would have to copy a segment.
    if (end === undefined || end.offset > this.#log.highWatermark) return undefined;
    const hasMore = end.position < readEnd.position;
    const next = this.#remember(end.offset, segment, end.position, hasMore ? regions : undefined);
    const nextBytes = isSequential ? Math.min(limits.maxBytes, readEnd.position - end.position) : 0;
    return { segment, position, end, prefetch: this.#regionPrefetchOf(regions, next, nextBytes) };
  }

  /** Loads further pages, and verifies the `length` bytes that the reader will probably ask for next. */
  #regionPrefetchOf(regions: RegionReader, next: Place, length: number): (() => void) | undefined {
    const limit = next.position + length;
    const loads = regions.isLoadDue(next.position);
    const verifies =
      length > 0 && length <= VERIFIED_AHEAD_BYTES_MAX && !this.verifier.isTrusted(next, limit);
    if (!loads && !verifies) return undefined;
    const invalidations = this.#invalidations;
    return () => {
      // The segment may be truncated, deleted or closed by now.
      if (invalidations !== this.#invalidations) return;
      if (loads) regions.loadAhead(this.#memory.coldReads);
      if (verifies && this.#waitingAhead < PLACES_MAX) void this.#verifyAhead(next, limit);
    };
  }

  /** Takes a turn of its own, so that a response with many partitions does not hold the event loop. */
  async #verifyAhead(place: Place, limit: number): Promise<void> {
    const invalidations = this.#invalidations;
    this.#waitingAhead++;
    for (;;) {
      await nextTurn(this.#memory.clock);
      const { regions } = place;
      // The fetch has come first, or the position may no longer be that of the batch.
      if (regions === undefined || invalidations !== this.#invalidations) break;
      if (this.verifier.verifyAhead(place, limit) === "done") break;
      if (regions.loadingAhead === undefined) break;
      await regions.loadingAhead;
    }
    this.#waitingAhead--;
  }

  #prefetchOf(next: Place, length: number, isRecent: boolean): () => void {
    const { offset, segment, position } = next;
    const invalidations = this.#invalidations;
    return () => {
      // The segment may be truncated, deleted or closed by now.
      if (invalidations !== this.#invalidations) return;
      const underWay = (this.#prefetching ??= new Map<number, Promise<void>>());
      if (underWay.has(offset)) return;
      let verifies: boolean;
      try {
        // The fetch will find these pages cached, even if this read takes them from the disk.
        segment.noticeEviction(position, length, isRecent);
        verifies = !this.verifier.isTrusted(next, position + length);
      } catch (error) {
        // The fetch gets the same error.
        if (error instanceof DiskError) return;
        throw error;
      }
      const range = { file: segment.file, position, length };
      const done = this.#memory.prefetched.prefetch(this, range, { verifies });
      underWay.set(
        offset,
        done.then(() => void underWay.delete(offset)),
      );
    };
  }

  /** All batches between two offsets, if their positions are known, they are cached, and they are too few for a region. */
  readCached(fromOffset: number, options: CachedReadOptions): ReadResult | undefined {
    const { upToOffset, maxBytes } = options;
    const start = this.#places?.find((place) => place.offset === fromOffset);
    if (start === undefined || !this.#isNearEnd(start)) return undefined;
    const { segment } = start;
    const end =
      upToOffset === this.#log.logEndOffset
        ? { offset: upToOffset, segment, position: segment.sizeBytes }
        : this.#places?.find((place) => place.offset === upToOffset);
    if (end?.segment !== segment || segment.loss !== undefined) return undefined;
    const sizeBytes = end.position - start.position;
    if (sizeBytes <= 0 || sizeBytes > maxBytes || this.#mayBeRegion(start, sizeBytes, options))
      return undefined;
    const result = this.#readTail(start, end);
    if (result === undefined) return undefined;
    this.#remember(end.offset, segment, end.position);
    this.#noteTailReader();
    return result;
  }

  /** The position of the first batch that ends at `offset` or above; `undefined` if there is none. */
  *locate(offset: number, isRecent?: boolean): FileReads<Place | undefined> {
    const known = this.#places?.find((place) => place.offset === offset);
    // The end of a segment that has been rolled is the start of the next one.
    if (
      known !== undefined &&
      known.position < known.segment.sizeBytes &&
      known.segment.loss === undefined
    )
      return known;
    const first = Math.max(0, this.#segments.floorIndex(offset));
    for (let i = first; i < this.#segments.length; i++) {
      const segment = this.#segments.at(i)!;
      const batch = yield* segment.searchBatch(offset, isRecent);
      const from = Math.max(offset, segment.baseOffset);
      if (batch !== undefined) return { offset: from, segment, position: batch.position };
    }
    return undefined;
  }

  /** The end of the records below `upToOffset` in a segment, and the offset after them. */
  *#endWithin(segment: LogSegment, upToOffset: number, isRecent: boolean): FileReads<Place> {
    const next = this.#segments.at(this.#segments.floorIndex(segment.baseOffset) + 1);
    const nextBase = next === undefined ? this.#log.logEndOffset : next.baseOffset;
    const end = { offset: nextBase, segment, position: segment.sizeBytes };
    if (upToOffset >= nextBase) return end;
    const known = this.#places?.find((place) => place.offset === upToOffset);
    if (known !== undefined && known.segment === segment) return known;
    const batch = yield* segment.searchBatch(upToOffset, isRecent);
    if (batch === undefined) return end;
    if (batch.baseOffset === upToOffset) this.#remember(upToOffset, segment, batch.position);
    return { offset: Math.min(batch.baseOffset, upToOffset), segment, position: batch.position };
  }

  #readTail(start: Place, end: Place): ReadResult | undefined {
    const cached = this.#tail?.read(start.segment.baseOffset, start.position, end.position);
    if (cached === undefined) return undefined;
    const { views: chunks, release } = cached;
    const sizeBytes = end.position - start.position;
    return { errorCode: ErrorCode.NONE, chunks, sizeBytes, nextOffset: end.offset, release };
  }

  *#readFile(
    start: Place,
    end: Place,
    options: ReadOptions,
    isRecent: boolean,
  ): FileReads<ReadResult> {
    const { segment, position } = start;
    const maxBytes = copyLimitOf(options);
    segment.noticeEviction(position, Math.min(end.position - position, maxBytes + 1), isRecent);
    const reading = new Reading(this.#memory, segment, position);
    const result =
      end.position - position <= maxBytes
        ? yield* this.#readAll(reading, end)
        : yield* this.#readUpTo(reading, maxBytes, start.offset, options.minOneBatch);
    if (result.sizeBytes === 0) return result;
    const isDue =
      options.verifies === true || this.verifier.isDue(start, position + result.sizeBytes);
    const { verifiedBytes } = reading;
    yield* this.verifier.verifyChunks(start, result.chunks, { isDue, verifiedBytes });
    return result;
  }

  *#readAll(reading: Reading, end: Place): FileReads<ReadResult> {
    while (reading.position < end.position) {
      yield* reading.take(Math.min(CHUNK_BYTES_MAX, end.position - reading.position));
    }
    return reading.result(end.offset);
  }

  /** Reads whole batches of at most `maxBytes`, or with `minOneBatch` a larger first one. */
  *#readUpTo(
    reading: Reading,
    maxBytes: number,
    fromOffset: number,
    minOneBatch: boolean,
  ): FileReads<ReadResult> {
    let nextOffset = fromOffset;
    for (let left = maxBytes; ; left = maxBytes - reading.sizeBytes) {
      const batches = left < BATCH_PEEK_BYTES ? undefined : yield* reading.takeBatches(left);
      if (batches !== undefined) {
        nextOffset = batches.nextOffset;
        if (batches.mayGoOn) continue;
      } else if (reading.sizeBytes === 0 && minOneBatch) {
        nextOffset = yield* reading.takeOneBatch();
      }
      return reading.result(nextOffset);
    }
  }

  #readTailUpTo(start: Place, maxBytes: number): ReadResult | undefined {
    const end = start.position + maxBytes;
    const cached = this.#tail?.read(start.segment.baseOffset, start.position, end);
    if (cached === undefined) return undefined;
    const { views, release } = cached;
    const lastView = views.pop();
    if (lastView !== undefined) {
      const { end: cut } = walkBatches(lastView, 0, lastView.length);
      if (cut > 0) views.push(lastView.subarray(0, cut));
    }
    const view = views.at(-1);
    if (view === undefined) {
      release();
      return undefined;
    }
    const nextOffset = nextOffsetAt(view, walkBatches(view, 0, view.length).last);
    let sizeBytes = 0;
    for (const { length } of views) sizeBytes += length;
    return { errorCode: ErrorCode.NONE, chunks: views, sizeBytes, nextOffset, release };
  }

  #isNearEnd({ segment, position }: Place): boolean {
    const { active } = this.#segments;
    return segment === active && position + TAIL_DISTANCE_BYTES >= active.sizeBytes;
  }

  #noteTailReader(): void {
    this.#tail ??= new LogTail(this.#memory.tailCache);
    this.#tail.noteReader();
  }

  #remember(offset: number, segment: LogSegment, position: number, regions?: RegionReader): Place {
    this.#places ??= [];
    const places = this.#places;
    const known = places.findIndex((place) => place.offset === offset);
    // Positions are replaced and never changed, because the current read may use this one.
    const remembered = { offset, segment, position, regions };
    places[known >= 0 ? known : places.length] = remembered;
    if (places.length > PLACES_MAX) places.shift();
    return remembered;
  }
}

/** A read under way, with the part of a segment that is in memory. */
class Reading {
  readonly #buffers: ReadBuffers;
  readonly #prefetched: PrefetchedReads;
  readonly #segment: LogSegment;
  readonly #start: number;
  readonly #taken: Buffer[] = [];
  readonly #chunks: Buffer[] = [];
  position: number;
  /** The length of the batches in the first chunk whose checksums a prefetch has verified. */
  verifiedBytes = 0;

  constructor(memory: ReaderMemory, segment: LogSegment, start: number) {
    this.#buffers = memory.readBuffers;
    this.#prefetched = memory.prefetched;
    this.#segment = segment;
    this.#start = start;
    this.position = start;
  }

  get sizeBytes(): number {
    return this.position - this.#start;
  }

  /** Reads `length` more bytes. */
  *take(length: number): FileReads<void> {
    const buffer = yield* this.#read(length);
    this.#keep(buffer, length);
  }

  /**
   * Reads the whole batches in the next `maxBytes`, or some of them; `undefined` if the first is
   * larger.
   */
  *takeBatches(maxBytes: number): FileReads<{ nextOffset: number; mayGoOn: boolean } | undefined> {
    const length = Math.min(CHUNK_BYTES_MAX, maxBytes);
    const buffer = yield* this.#read(length);
    const { end, last } = walkBatches(buffer, 0, length);
    if (end > 0) {
      this.#keep(buffer, end);
      return { nextOffset: this.#nextOffsetAt(buffer, last), mayGoOn: maxBytes > CHUNK_BYTES_MAX };
    }
    const size = this.#checkedSize(batchSizeAt(buffer, 0));
    this.#buffers.give(buffer);
    if (size > maxBytes) return undefined;
    return { nextOffset: yield* this.#takeBatch(size), mayGoOn: true };
  }

  /** Reads the next batch, whatever its size. Returns the offset after it. */
  *takeOneBatch(): FileReads<number> {
    const header = Buffer.allocUnsafe(BATCH_PEEK_BYTES);
    yield {
      file: this.#segment.file,
      target: header,
      length: BATCH_PEEK_BYTES,
      position: this.position,
    };
    return yield* this.#takeBatch(this.#checkedSize(batchSizeAt(header, 0)));
  }

  result(nextOffset: number): ReadResult {
    const { sizeBytes } = this;
    if (sizeBytes === 0) return emptyRead(ErrorCode.NONE, nextOffset);
    const buffers = this.#buffers;
    const taken = this.#taken;
    const release = (): void => {
      for (const buffer of taken) buffers.give(buffer);
      taken.length = 0;
    };
    return { errorCode: ErrorCode.NONE, chunks: this.#chunks, sizeBytes, nextOffset, release };
  }

  *#takeBatch(size: number): FileReads<number> {
    const buffer = yield* this.#read(size);
    this.#keep(buffer, size);
    return this.#nextOffsetAt(buffer, 0);
  }

  #nextOffsetAt(buffer: Buffer, at: number): number {
    if (hasUsableOffsets(buffer, at)) return nextOffsetAt(buffer, at);
    throw noValidBatch(this.#segment.file.path, this.position);
  }

  #keep(buffer: Buffer, length: number): void {
    this.#taken.push(buffer);
    this.#chunks.push(buffer.length === length ? buffer : buffer.subarray(0, length));
    this.position += length;
  }

  *#read(length: number): FileReads<Buffer> {
    const prefetched = this.#prefetched.take(this.#segment.file, this.position, length);
    if (this.sizeBytes === 0) this.verifiedBytes = prefetched?.verifiedBytes ?? 0;
    if (prefetched !== undefined) return prefetched.buffer;
    const buffer = this.#buffers.take(length);
    const count = yield {
      file: this.#segment.file,
      target: buffer,
      length,
      position: this.position,
    };
    if (count === length) return buffer;
    throw this.#damaged(`ends at ${this.position + count}, before ${this.#segment.sizeBytes}`);
  }

  #checkedSize(size: number): number {
    if (size >= BATCH_PEEK_BYTES && size <= this.#segment.sizeBytes - this.position) return size;
    throw this.#damaged(`no valid batch at ${this.position}`);
  }

  #damaged(what: string): DamagedFileError {
    return new DamagedFileError(this.#segment.file.path, what);
  }
}

/** Where the last whole batch in `bytes[start, end)` begins and ends. */
function walkBatches(
  bytes: Buffer,
  start: number,
  end: number,
): { readonly end: number; readonly last: number } {
  let at = start;
  let last = start;
  while (end - at >= BATCH_PEEK_BYTES) {
    const size = batchSizeAt(bytes, at);
    if (size < BATCH_PEEK_BYTES || size > end - at) break;
    last = at;
    at += size;
  }
  return { end: at, last };
}
