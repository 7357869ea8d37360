/** Seeds per process. The first ones are slow, until the code is compiled. */
const SEEDS_AT_ONCE = 250;

export interface Found {
  readonly seed: number;
  readonly checker: string;
}

export interface Search {
  /** Seeds to try first. */
  readonly hints: readonly number[];
  readonly seedsMax: number;
  /** Runs `count` seeds with the bug, and returns the first that fails. */
  readonly withBug: (first: number, count: number) => Promise<Found | undefined>;
  readonly passesWithoutBug: (seed: number) => Promise<boolean>;
}

/** Looks for a seed that fails with the bug and passes without it: among the hints, then from 1 on. */
export async function search(options: Search): Promise<Found | undefined> {
  const { hints, seedsMax, withBug, passesWithoutBug } = options;
  for (const seed of hints) {
    const found = await withBug(seed, 1);
    if (found !== undefined && (await passesWithoutBug(seed))) return found;
  }
  for (let first = 1; first <= seedsMax;) {
    const count = Math.min(SEEDS_AT_ONCE, seedsMax - first + 1);
    const found = await withBug(first, count);
    if (found !== undefined && (await passesWithoutBug(found.seed))) return found;
    first = found === undefined ? first + count : found.seed + 1;
  }
  return undefined;
}
