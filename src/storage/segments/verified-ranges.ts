/** How long bytes count as verified. Later their pages may have left the page cache and come back unnoticed. */
const VERIFIED_MS = 6 * 60_000;
/** A range grows for so long. It expires as a whole. */
const GROWING_MS = 60_000;
const RANGES_MAX = 32;
/** The largest page size of the supported systems. */
const PAGE_BYTES_MAX = 64 * 1024;
/** Linux evicts up to this much as one large page. */
export const LARGE_PAGE_BYTES = 2 * 1024 * 1024;
/** The system reads at most so far ahead of a read. That is twice a `read_ahead_kb` of 16 MiB; its default is 128 KiB. */
const READ_AHEAD_BYTES_MAX = 32 * 1024 * 1024;
/** The pause between two looks at the modification time of a file. */
const LOOK_PAUSE_MS = 100;
/** The file system's clock may be this far ahead. */
const CLOCK_ERROR_MS = 5;

interface VerifiedRange {
  readonly position: number;
  endPosition: number;
  readonly sinceMs: number;
}

export interface CachedPages {
  /** Whether these bytes, as far as the segment has them, are known to be in the page cache. */
  isCached(position: number, length: number): boolean;
}

/** The bytes of a segment that this process has lately written or verified, and so sends without a check. Times are monotonic. */
export class VerifiedRanges {
  #ranges: VerifiedRange[] = [];
  /** The ends of the gaps that evictions have left before trusted bytes, until they are verified again. */
  #gapEnds: number[] | undefined;
  #writtenAtMs = -Infinity;
  #lookedAtMs = -Infinity;
  #modifiedMs: number | undefined;

  written(position: number, endPosition: number, nowMs: number): void {
    this.#writtenAtMs = nowMs;
    this.add(position, endPosition, nowMs);
  }

  add(position: number, endPosition: number, nowMs: number): void {
    const ranges = this.#ranges;
    if (this.#gapEnds !== undefined) this.#closeGaps(position, endPosition);
    for (let i = ranges.length - 1; i >= 0 && nowMs - ranges[i]!.sinceMs < GROWING_MS; i--) {
      const range = ranges[i]!;
      if (position < range.position || position > range.endPosition) continue;
      range.endPosition = Math.max(range.endPosition, endPosition);
      return;
    }
    ranges.push({ position, endPosition, sinceMs: nowMs });
    if (ranges.length > RANGES_MAX || nowMs - ranges[0]!.sinceMs >= VERIFIED_MS) ranges.shift();
  }

  has(position: number, endPosition: number, nowMs: number): boolean {
    let reached = position;
    for (const range of this.#ranges) {
      if (range.position > reached || nowMs - range.sinceMs >= VERIFIED_MS) continue;
      reached = Math.max(reached, range.endPosition);
    }
    return reached >= endPosition;
  }

  clear(): void {
    this.#ranges = [];
    this.#gapEnds = undefined;
  }

  hasAnyFrom(position: number): boolean {
    return this.#ranges.some((range) => range.endPosition > position);
  }

  /**
   * The device will supply pages of this range again, and may return other bytes. The system also reads ahead, and reading those
   * pages makes it read further, so that no later read need find a page missing. Later bytes therefore stay trusted only if the
   * system has nothing to read ahead.
   */
  beforeDiskRead(position: number, endPosition: number, pages: CachedPages): void {
    const pageStart = position - (position % PAGE_BYTES_MAX);
    if (!this.hasAnyFrom(pageStart)) return;
    const keepsPage = pages.isCached(pageStart, position - pageStart);
    const gapEnd = endPosition + LARGE_PAGE_BYTES;
    const keepsRest =
      this.hasAnyFrom(gapEnd) &&
      (this.#gapEnds?.length ?? 0) < RANGES_MAX &&
      pages.isCached(gapEnd, READ_AHEAD_BYTES_MAX);
    this.#forget(keepsPage ? position : pageStart, keepsRest ? gapEnd : Infinity);
    if (keepsRest) (this.#gapEnds ??= []).push(gapEnd);
  }

  /** The last pages of a gap may have been read ahead. Reading them would bring back pages that were evicted since. */
  beforeCachedRead(position: number, endPosition: number, pages: CachedPages): void {
    if (this.#gapEnds === undefined) return;
    for (const gapEnd of this.#gapEnds) {
      const isWithin = position < gapEnd && endPosition > gapEnd - LARGE_PAGE_BYTES;
      if (isWithin && !pages.isCached(gapEnd, READ_AHEAD_BYTES_MAX)) this.#forget(gapEnd, Infinity);
    }
  }

  #forget(from: number, to: number): void {
    this.#ranges = this.#ranges
      .flatMap(({ position, endPosition, sinceMs }) =>
        [
          { position, endPosition: Math.min(endPosition, from), sinceMs },
          { position: Math.max(position, to), endPosition, sinceMs },
        ].filter((range) => range.position < range.endPosition),
      )
      .slice(-RANGES_MAX);
    this.#closeGaps(from, to);
  }

  #closeGaps(from: number, to: number): void {
    const open = this.#gapEnds?.filter((gapEnd) => gapEnd < from || gapEnd > to);
    this.#gapEnds = open?.length === 0 ? undefined : open;
  }

  isLookDue(nowMs: number): boolean {
    return nowMs - this.#lookedAtMs >= LOOK_PAUSE_MS;
  }

  /** Forgets all ranges if another program has written to the file. */
  look(modifiedMs: number, now: { readonly wallMs: number; readonly monotonicMs: number }): void {
    const writtenMs = now.wallMs - (now.monotonicMs - this.#writtenAtMs);
    if (modifiedMs !== this.#modifiedMs && modifiedMs > writtenMs + CLOCK_ERROR_MS) this.clear();
    this.#modifiedMs = modifiedMs;
    this.#lookedAtMs = now.monotonicMs;
  }
}
