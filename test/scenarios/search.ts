/** Seeds per process. The first ones are slow, until the code is compiled. */
const SEEDS_AT_ONCE = 250;

export interface Found {
  readonly seed: number;
  readonly checker: string;
}

export interface Search {
  /** Seeds to try first. */
  readonly hints: readonly number[];
  /** Only failures of these checkers count. If there is none, any failure counts. */
  readonly checkers?: readonly string[];
  /** The seeds to search, in rising order. */
  readonly seeds: () => readonly number[];
  /** Runs `count` of the seeds with the bug, from `first` on, and returns the first that fails. */
  readonly withBug: (first: number, count: number) => Promise<Found | undefined>;
  readonly passesWithoutBug: (seed: number) => Promise<boolean>;
}

/** Looks for a seed that fails with the bug and passes without it: among the hints, then among the others. */
export async function search(options: Search): Promise<Found | undefined> {
  const { hints, checkers = [], withBug, passesWithoutBug } = options;
  const counts = async ({ seed, checker }: Found): Promise<boolean> =>
    (checkers.length === 0 || checkers.includes(checker)) && passesWithoutBug(seed);
  for (const seed of hints) {
    const found = await withBug(seed, 1);
    if (found !== undefined && (await counts(found))) return found;
  }
  const seeds = options.seeds();
  for (let at = 0; at < seeds.length;) {
    const count = Math.min(SEEDS_AT_ONCE, seeds.length - at);
    const found = await withBug(seeds[at]!, count);
    if (found !== undefined && (await counts(found))) return found;
    at = found === undefined ? at + count : seeds.indexOf(found.seed) + 1;
  }
  return undefined;
}
