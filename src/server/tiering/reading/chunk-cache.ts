import { MoldauError } from "../../../common/core/errors.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { nextTurn } from "../../../common/platform/next-turn.ts";
import type { RemoteSegment } from "../catalogue/remote-segment.ts";
import { capacityFor, ChunkBuffers, type ChunkBuffer } from "./chunk-buffers.ts";
import { ChunkMemory, type Reservation } from "./chunk-memory.ts";
import type { Downloads } from "./downloads.ts";
import { LruCache } from "./lru-cache.ts";
import type { PendingRead } from "./pending-read.ts";
import type { ReadJobs } from "./read-jobs.ts";
import {
  OFFSET_ENTRY_BYTES,
  SegmentLayout,
  type CheckedSpan,
  type Chunk,
  type Span,
} from "./segment-layout.ts";

/**
 * The default of `max.partition.fetch.bytes`, so that one fetch consumes a whole span, however many
 * partitions take turns.
 */
const SPAN_BYTES_MAX = 1024 * 1024;
/** The bounds of `chunk.size` for downloads. */
const CHUNK_BYTES_MIN = 1024;
const CHUNK_BYTES_MAX = 16 * 1024 * 1024;
/** Maximum number of spans in all cached layouts. Each takes about 150 bytes. */
const SPANS_MAX = 100_000;
/** The memory of a layout without its spans, measured in spans. */
const LAYOUT_WEIGHT = 4;
/**
 * How long a chunk is kept for its reader when memory is short. The time doubles whenever the reader came too
 * late.
 */
const HOLD_MS_MIN = 2000;
const HOLD_MS_MAX = 64_000;
/** The layout of a damaged segment is reloaded after this time. */
const RELOAD_MS = 10_000;

export interface ChunkCacheOptions {
  readonly clock: Clock;
  readonly downloads: Downloads;
  readonly jobs: ReadJobs;
  readonly chunkBytes: number;
  readonly cacheBytes: number;
}

/** Downloads and caches the batches of tiered segments. No method waits. */
export class ChunkCache {
  readonly memory: ChunkMemory;
  /** Maximum size of one download, unless a single batch is larger. */
  readonly chunkBytes: number;
  readonly #options: ChunkCacheOptions;
  readonly #buffers = new ChunkBuffers();
  readonly layouts = new LruCache<SegmentLayout>(SPANS_MAX);

  constructor(options: ChunkCacheOptions) {
    const { clock, chunkBytes, cacheBytes } = options;
    this.#options = options;
    this.memory = new ChunkMemory(clock, cacheBytes);
    this.chunkBytes = Math.max(
      CHUNK_BYTES_MIN,
      Math.min(chunkBytes, CHUNK_BYTES_MAX, Math.floor(cacheBytes / 4)),
    );
  }

  layoutOf(segment: RemoteSegment, mayDownload: boolean): SegmentLayout | PendingRead {
    const { jobs } = this.#options;
    const known = this.layouts.get(segment.id);
    return (
      known ??
      (mayDownload ? jobs.start(segment.id, () => this.#loadLayout(segment)) : jobs.pause())
    );
  }

  chunkOf(
    layout: SegmentLayout,
    span: Span,
    offset: number,
    mayDownload: boolean,
  ): Chunk | PendingRead {
    const { clock, jobs } = this.#options;
    span.askedOffset = span.content === undefined ? offset : Math.min(offset, span.askedOffset);
    span.askedAtMs = clock.monotonicMs();
    return span.content ?? (mayDownload ? this.#start(layout, [span]) : jobs.pause());
  }

  /**
   * Downloads the spans from `index` on that fit into `maxBytes`, and at least one. Returns false if there is
   * no memory to spare.
   */
  readAhead(layout: SegmentLayout, index: number, maxBytes: number): boolean {
    const first = layout.spans[index]!;
    const endPosition = first.position + Math.min(maxBytes, this.chunkBytes);
    const spans = [first];
    for (;;) {
      const next = layout.spans[index + spans.length];
      if (next === undefined || next.content !== undefined || next.endPosition > endPosition) break;
      spans.push(next);
    }
    first.askedOffset = 0;
    first.askedAtMs = this.#options.clock.monotonicMs();
    return (
      this.memory.canSpare(capacityFor(this.#downloadLength(spans))) &&
      this.#start(layout, spans).isRunning
    );
  }

  async #loadLayout(segment: RemoteSegment): Promise<void> {
    const { downloads } = this.#options;
    const spanBytes = Math.min(SPAN_BYTES_MAX, this.chunkBytes);
    const layout = new SegmentLayout(segment, spanBytes);
    // Only the manifest tells whether the plugin compressed or encrypted the object, which makes it
    // unreadable.
    await downloads.manifest(segment);
    if (segment.sizeBytes > spanBytes) {
      for await (const page of downloads.pages(segment, "offset", OFFSET_ENTRY_BYTES))
        layout.addEntries(page);
    }
    const spans = Math.max(layout.spans.length, Math.ceil(segment.sizeBytes / SPAN_BYTES_MAX));
    this.layouts.set(segment.id, layout, LAYOUT_WEIGHT + spans);
  }

  #downloadLength(spans: readonly Span[]): number {
    const { position, firstBatchBytes = 0 } = spans[0]!;
    return Math.min(
      spans.at(-1)!.endPosition - position,
      Math.max(this.chunkBytes, firstBatchBytes),
    );
  }

  #start(layout: SegmentLayout, spans: readonly Span[]): PendingRead {
    const { clock, downloads, jobs } = this.#options;
    const first = spans[0]!;
    return jobs.start(`${layout.segment.id} ${first.position}`, async (pending) => {
      for (const span of spans) span.content = pending;
      const range = { position: first.position, length: this.#downloadLength(spans) };
      const holdMs = Math.min(HOLD_MS_MAX, HOLD_MS_MIN * 2 ** first.misses);
      const isWanted = (): boolean =>
        pending.wakeup.hasWaiting || clock.monotonicMs() - first.askedAtMs < holdMs;
      const reservation = await this.memory.reserve(capacityFor(range.length), isWanted);
      try {
        if (reservation === undefined) {
          first.misses++;
          return;
        }
        const buffer = this.#buffers.take(range.length);
        const bytes = await downloads.get(layout.segment, "log", range, buffer.bytes);
        const checked = await this.#check(layout, spans, bytes);
        if (checked.length > 0)
          this.#cacheChunk(spans.slice(0, checked.length), {
            checked,
            bytes,
            buffer,
            reservation,
            holdMs,
          });
      } finally {
        if (reservation !== undefined && first.content === pending)
          this.memory.release(reservation);
        for (const span of spans) if (span.content === pending) span.content = undefined;
      }
    });
  }

  /**
   * Checks one span per turn of the event loop, and stops at the first incomplete span. Corruption fails only
   * the readers that reach it.
   */
  async #check(
    layout: SegmentLayout,
    spans: readonly Span[],
    bytes: Buffer,
  ): Promise<CheckedSpan[]> {
    const start = spans[0]!.position;
    const checked: CheckedSpan[] = [];
    try {
      for (const span of spans) {
        if (checked.length > 0) await nextTurn(this.#options.clock);
        const { position, endPosition } = span;
        const result = layout.check(span, bytes.subarray(position - start, endPosition - start));
        if (result === undefined) break;
        checked.push(result);
        if (span.endPosition < endPosition) break;
      }
    } catch (error) {
      if (checked.length > 0 && error instanceof MoldauError) return checked;
      this.#noteCorruption(layout);
      throw error;
    }
    return checked;
  }

  /** The index itself may be corrupt, so it is downloaded again if the errors persist. */
  #noteCorruption(layout: SegmentLayout): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - (layout.damagedAtMs ??= nowMs) < RELOAD_MS) return;
    this.layouts.delete(layout.segment.id);
    this.#options.downloads.forget(layout.segment);
  }

  #cacheChunk(
    spans: readonly Span[],
    { checked, bytes, buffer, reservation, holdMs }: DownloadedChunk,
  ): void {
    const first = spans[0]!;
    const chunk: Chunk = {
      position: first.position,
      bytes: bytes.subarray(0, spans.at(-1)!.endPosition - first.position),
      firstOffset: first.offset,
      nextOffset: checked.at(-1)!.nextOffset,
      hasTransactions: checked.some((result) => result.hasTransactions),
      retain: buffer.retain,
      noteRead: (isFinished) => {
        first.misses = 0;
        this.memory.noteUse(reservation, isFinished);
      },
    };
    first.misses++;
    for (const span of spans) span.content = chunk;
    const release = buffer.retain();
    this.memory.hold(reservation, holdMs, () => {
      for (const span of spans) span.content = undefined;
      release();
      if (this.memory.usedBytes === 0) this.#buffers.clear();
    });
    // The requested offset turned out to be in a later span, so this chunk can be evicted.
    if (first.askedOffset >= chunk.nextOffset) chunk.noteRead(true);
  }
}

interface DownloadedChunk {
  readonly checked: readonly CheckedSpan[];
  readonly bytes: Buffer;
  readonly buffer: ChunkBuffer;
  readonly reservation: Reservation;
  readonly holdMs: number;
}
