/** Tries all placements of the largest partitions, because single moves and swaps miss solutions if partitions are few. */
import {
  addLoad,
  Grade,
  hasRoom,
  rackCount,
  setBins,
  sumOf,
  type Bin,
  type Item,
  type Shares,
} from "./shares.ts";

/** The search takes as many partitions as have at most this number of placements together. */
const PLACEMENTS_MAX = 600_000;
const PLACEMENTS_PER_PARTITION_MAX = 500;
/** The bounds of the search in groups. If bins have more replicas than this on average, moves and swaps suffice. */
const GROUP_REPLICAS_MAX = 30;
const GROUP_PARTNERS_MAX = 7;
const GROUP_PLACEMENTS_MAX = 20_000;

export type Admits = (bin: Bin, item: Item) => boolean;

interface Choice {
  readonly item: Item;
  readonly placements: readonly (readonly Bin[])[];
}

export interface Problem {
  readonly shares: Shares;
  readonly largestFirst: readonly Item[];
  readonly admits: Admits;
}

/**
 * Applies the placement with the best grade and then the lowest cost, if its bytes are even. Returns whether it has
 * found one that improves the grade or, if `improves` allows that, only the cost.
 */
export function searchExactly(problem: Problem, improves: "grade" | "cost"): boolean {
  const { shares } = problem;
  return applyBest(shares, shares.bins, choicesOf(problem, shares.bins, PLACEMENTS_MAX), improves);
}

/** Shares the partitions of each of the worst bins anew with one or two other bins. Changes nothing unless all improve. */
export function searchInGroups(problem: Problem): boolean {
  const { shares, largestFirst } = problem;
  if (shares.meanCount > GROUP_REPLICAS_MAX) return false;
  const grade = shares.grade();
  const present = largestFirst.map(({ bins }) => [...bins]);
  for (const bin of shares.bins) {
    if (shares.grade([bin]) < grade) continue;
    const distance = (other: Bin): number =>
      Math.abs(grade === Grade.UNEVEN_BYTES ? other.bytes - bin.bytes : other.count - bin.count);
    const partners = shares.bins
      .filter((other) => other !== bin)
      .sort((a, b) => distance(b) - distance(a))
      .slice(0, GROUP_PARTNERS_MAX);
    const hasImproved = [...subsets(partners, 1), ...subsets(partners, 2)]
      .map((others) => [bin, ...others])
      .some((group) =>
        applyBest(shares, group, choicesOf(problem, group, GROUP_PLACEMENTS_MAX), "grade"),
      );
    if (hasImproved) continue;
    for (const [index, item] of largestFirst.entries()) setBins(item, present[index]!);
    return false;
  }
  return true;
}

function applyBest(
  shares: Shares,
  group: readonly Bin[],
  choices: readonly Choice[],
  improves: "grade" | "cost",
): boolean {
  const copyCost = (item: Item, bins: readonly Bin[]): number =>
    sumOf(bins, (bin) => (item.homes.includes(bin) ? 0 : shares.copyCost(item)));
  let bestGrade = shares.grade(group);
  let bestCost =
    improves === "grade" || bestGrade === Grade.UNEVEN_BYTES
      ? -Infinity
      : sumOf(group, (bin) => shares.costOf(bin)) +
        sumOf(choices, ({ item }) => copyCost(item, item.bins));
  const present = choices.map(({ item }): readonly Bin[] => [...item.bins]);
  const tried = [...present];
  let best = present;

  const visit = (index: number, bytesLeft: number, copied: number): void => {
    // No completion is better than one that brings each bin as near to the mean as the remaining partitions allow.
    let grade: number = Grade.EVEN;
    let cost = copied;
    for (const bin of group) {
      const bytes = nearest(shares.meanBytes, bin.bytes, bytesLeft);
      const count = nearest(shares.meanCount, bin.count, choices.length - index);
      grade = Math.max(grade, shares.gradeOf(bytes, count, bin.singles));
      cost += shares.bytesCost(bytes) + shares.countCost(count, bin.singles);
      if (grade > bestGrade || (grade === bestGrade && cost >= bestCost)) return;
    }
    if (index === choices.length) {
      [best, bestGrade, bestCost] = [[...tried], grade, cost];
      return;
    }
    const { item, placements } = choices[index]!;
    for (const bins of placements) {
      if (!bins.every((bin) => hasRoom(bin, item))) continue;
      tried[index] = bins;
      for (const bin of bins) addLoad(bin, item, 1);
      visit(index + 1, bytesLeft - item.bytes, copied + copyCost(item, bins));
      for (const bin of bins) addLoad(bin, item, -1);
    }
  };

  for (const { item } of choices) setBins(item, []);
  visit(
    0,
    sumOf(choices, ({ item }) => item.bytes),
    0,
  );
  for (const [index, { item }] of choices.entries()) setBins(item, best[index]!);
  return best !== present;
}

function nearest(wanted: number, low: number, range: number): number {
  return Math.min(Math.max(wanted, low), low + range);
}

function choicesOf(
  { largestFirst, admits }: Problem,
  bins: readonly Bin[],
  placementsMax: number,
): Choice[] {
  const choices: Choice[] = [];
  let product = 1;
  for (const item of largestFirst) {
    const outside = item.bins.filter((bin) => !bins.includes(bin));
    const size = item.bins.length - outside.length;
    let count = 1;
    for (let taken = 0; taken < size; taken++)
      count = (count * (bins.length - taken)) / (taken + 1);
    // Fixed partitions count too, so that a search during the moves tries nothing that the first search has not tried.
    product *= count;
    if (product > placementsMax || count > PLACEMENTS_PER_PARTITION_MAX) break;
    if (item.isFixed || count === 1) continue;
    const admitted = bins.filter((bin) => item.homes.includes(bin) || admits(bin, item));
    const placements = subsets(admitted, size)
      .map((chosen) => [...outside, ...chosen])
      .filter((chosen) => rackCount(chosen) >= rackCount(item.bins));
    // An early cheap solution lets the search skip most of the others.
    const copies = (chosen: readonly Bin[]): number =>
      sumOf(chosen, (bin) => Number(!item.homes.includes(bin)));
    choices.push({ item, placements: placements.sort((a, b) => copies(a) - copies(b)) });
  }
  return choices;
}

function subsets(bins: readonly Bin[], size: number): Bin[][] {
  if (size === 0) return [[]];
  if (size > bins.length) return [];
  return bins.flatMap((bin, index) =>
    subsets(bins.slice(index + 1), size - 1).map((rest) => [bin, ...rest]),
  );
}
