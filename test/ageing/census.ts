/** Counts of things, by a description of their kind. The count of the heap leaves this class out. */
export class Census {
  readonly #counts = new Map<string, number>();

  add(kind: string, count = 1): void {
    this.#counts.set(kind, this.of(kind) + count);
  }

  of(kind: string): number {
    return this.#counts.get(kind) ?? 0;
  }

  kinds(): string[] {
    return [...this.#counts.keys()].sort();
  }
}

/** One in each month of a quarter. */
const STEADY_GROWTH_MIN = 3;
/** Pools and requests in flight vary by less than this. */
const VARIATION_MAX = 100;

/** The kinds that have grown in every quarter, or have more than doubled since the first half of the year. */
export function growingKinds(quarters: readonly Census[]): Map<string, number[]> {
  const growing = new Map<string, number[]>();
  for (const kind of quarters.at(-1)?.kinds() ?? []) {
    const counts = quarters.map((census) => Math.round(census.of(kind)));
    const isSteady = counts
      .slice(1)
      .every((count, index) => count - counts[index]! >= STEADY_GROWTH_MIN);
    const hasJumped = counts.at(-1)! > 2 * Math.max(counts[0]!, counts[1]!) + VARIATION_MAX;
    if (isSteady || hasJumped) growing.set(kind, counts);
  }
  return growing;
}
