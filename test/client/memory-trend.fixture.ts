/** Memory of a process after a garbage collection, in bytes. */
export interface MemorySample {
  /** Milliseconds since the start. */
  readonly atMs: number;
  readonly rss: number;
  readonly heapUsed: number;
  /** Memory of buffers and native code, outside the heap. */
  readonly external: number;
}

/** Largest accepted growth from the first to the last sample, in bytes. */
export interface GrowthBounds {
  /** Heap and external memory together: what the program references. */
  readonly heldBytes: number;
  /** Memory of the process, which the allocator rounds up and releases late. */
  readonly rssBytes: number;
}

export interface MemoryTrend {
  /** Growth over the samples by their best-fitting line, in bytes. */
  readonly heldBytes: number;
  readonly rssBytes: number;
  readonly isFlat: boolean;
}

const SAMPLES_MIN = 5;

/** Computes the growth of memory over the samples after the warm-up. */
export function trendOf(
  samples: readonly MemorySample[],
  warmUpMs: number,
  bounds: GrowthBounds,
): MemoryTrend {
  const warm = samples.filter(({ atMs }) => atMs >= warmUpMs);
  if (warm.length < SAMPLES_MIN) throw new Error(`${warm.length} samples say nothing`);
  const heldBytes = growth(warm, ({ heapUsed, external }) => heapUsed + external);
  const rssBytes = growth(warm, ({ rss }) => rss);
  const isFlat = heldBytes <= bounds.heldBytes && rssBytes <= bounds.rssBytes;
  return { heldBytes, rssBytes, isFlat };
}

/**
 * The median of the slopes between all pairs of samples (Theil and Sen), times the time between the first and the last
 * sample: single outliers, such as a sample taken while a response was read, do not matter.
 */
function growth(samples: readonly MemorySample[], of: (sample: MemorySample) => number): number {
  const slopes: number[] = [];
  samples.forEach((one, index) => {
    for (const other of samples.slice(index + 1)) {
      slopes.push((of(other) - of(one)) / (other.atMs - one.atMs));
    }
  });
  slopes.sort((a, b) => a - b);
  const middle = slopes[Math.floor(slopes.length / 2)] ?? 0;
  return middle * ((samples.at(-1)?.atMs ?? 0) - (samples[0]?.atMs ?? 0));
}
