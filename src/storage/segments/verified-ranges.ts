/** How long bytes count as verified. Later their pages may have left the page cache and come back unnoticed. */
const VERIFIED_MS = 6 * 60_000;
/** A range grows for so long. It expires as a whole. */
const GROWING_MS = 60_000;
const RANGES_MAX = 32;
/** The largest page size of the supported systems. */
const PAGE_BYTES_MAX = 64 * 1024;
/** The pause between two looks at the modification time of a file. */
const LOOK_PAUSE_MS = 100;
/** The file system's clock may be this far ahead. */
const CLOCK_ERROR_MS = 5;

interface VerifiedRange {
  readonly position: number;
  endPosition: number;
  readonly sinceMs: number;
}

/** The bytes of a segment that this process has lately written or verified, and so sends without a check. Times are monotonic. */
export class VerifiedRanges {
  #ranges: VerifiedRange[] = [];
  #writtenAtMs = -Infinity;
  #lookedAtMs = -Infinity;
  #modifiedMs: number | undefined;

  written(position: number, endPosition: number, nowMs: number): void {
    this.#writtenAtMs = nowMs;
    this.add(position, endPosition, nowMs);
  }

  add(position: number, endPosition: number, nowMs: number): void {
    const ranges = this.#ranges;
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
  }

  /** The device will supply the page at `position` again, and any number of later pages because it reads ahead. */
  forgetFrom(position: number): void {
    const keptTo = position - (position % PAGE_BYTES_MAX);
    this.#ranges = this.#ranges.filter((range) => range.position < keptTo);
    for (const range of this.#ranges) range.endPosition = Math.min(range.endPosition, keptTo);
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
