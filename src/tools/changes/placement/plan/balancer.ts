/**
 * Evens out locations by moves and swaps that each lower the cost in `Shares`.
 *
 * Starting takes more than continuing: a location must be outside the tolerance, and a step must help even if the sizes are
 * a little different. The search ends when no step helps at all. So a second run finds nothing, although it has no
 * memory of the first one and the partitions have grown.
 */
import { firstIndex } from "../../../../common/core/lists.ts";
import { searchExactly, searchInGroups, type Admits } from "./exact-search.ts";
import { gainBound, PROBE, slopesOf, type Slopes } from "./gain-bounds.ts";
import { relieveOverfull } from "./overfull.ts";
import {
  COPY_COST,
  Grade,
  hasRoom,
  setLocations,
  Shares,
  type Location,
  type Item,
} from "./shares.ts";

/** The most passes over all replicas in one descent, and the most descents. */
const PASSES_MAX = 200;
const DESCENTS_MAX = 4;
const PASSES_WITHOUT_SWAPS = 2;
/** Revising planned moves saves ever fewer bytes, so it ends when the passes have covered this many pairs of a partition and a location. */
const REVISED_PAIRS_MAX = 500_000;
/** Up to this number of partitions, an exact search also looks for a plan that copies less. */
const SMALL_PARTITIONS_MAX = 16;
/** A smaller gain is a rounding error. */
const GAIN_MIN = 1e-12;

/** A step must help even if the loads of the locations and the sizes of the partitions are wrong by these fractions. */
interface Margin {
  readonly load: number;
  readonly size: number;
}
const TO_START: Margin = { load: 0.015, size: 0.025 };
const TO_CONTINUE: Margin = { load: 0.003, size: 0.01 };

type MoveFilter = (item: Item, from: Location, to: Location) => boolean;

/**
 * Changes the locations of the items. Replicas in other locations stay, and no partition gets fewer racks.
 * @param joining If given, only these locations are a reason to start, and they do not exceed their share to relieve others.
 */
export function balance(
  locations: readonly Location[],
  items: readonly Item[],
  admits: Admits,
  joining?: readonly Location[],
): void {
  relieveOverfull(locations, items, admits);
  if (locations.length > 1) new Balancer(locations, items, admits, joining).run();
}

class Balancer {
  readonly #shares: Shares;
  readonly #slopes = new Map<Location, Slopes>();
  readonly #items: readonly Item[];
  readonly #largestFirst: readonly Item[];
  readonly #smallestFirst: readonly Item[];
  readonly #admits: Admits;
  readonly #joining: readonly Location[] | undefined;
  /** The locations with a cost. A step between two other locations cannot improve the distribution. */
  #costly: ReadonlySet<Location> = new Set();
  #allTargets: readonly Slopes[] = [];
  #costlyTargets: readonly Slopes[] = [];
  #grade: number = Grade.EVEN;
  #margin = TO_START;
  #pairsLeft = REVISED_PAIRS_MAX;

  constructor(
    locations: readonly Location[],
    items: readonly Item[],
    admits: Admits,
    joining: readonly Location[] | undefined,
  ) {
    this.#shares = new Shares(locations, items.length);
    this.#items = items;
    this.#largestFirst = items.toSorted((a, b) => b.bytes - a.bytes);
    this.#smallestFirst = items.toSorted((a, b) => a.bytes - b.bytes);
    this.#admits = admits;
    this.#joining = joining;
  }

  run(): void {
    this.#assess();
    if (this.#costly.size === 0) return;
    this.#moveSurplus();
    this.#descend();
    const isSmall = this.#items.length <= SMALL_PARTITIONS_MAX;
    const mayOverfill = this.#joining !== undefined && this.#grade !== Grade.EVEN;
    if (isSmall && !mayOverfill && this.#margin === TO_CONTINUE && this.#search("cost"))
      this.#descend();
    for (let descent = 0; descent < DESCENTS_MAX; descent++) {
      if (this.#grade === Grade.EVEN || !this.#search("grade")) return;
      this.#descend();
    }
  }

  /** Moves that take no location across the mean come first, because no later move has to make up for them. */
  #moveSurplus(): void {
    const shares = this.#shares;
    const { meanBytes, meanCount } = shares;
    const isSurplus: MoveFilter = ({ bytes }, from, to) =>
      from.bytes - bytes >= meanBytes && to.bytes + bytes <= meanBytes;
    const isNeeded = (from: Location, to: Location): boolean =>
      shares.bytesCost(from.bytes) + shares.bytesCost(to.bytes) > 0;
    this.#moveEach(
      this.#items,
      (item, from, to) =>
        isSurplus(item, from, to) &&
        from.count > meanCount &&
        to.count < meanCount &&
        isNeeded(from, to),
    );
    this.#moveEach(
      this.#largestFirst,
      (item, from, to) => isSurplus(item, from, to) && isNeeded(from, to),
    );
    this.#moveEach(
      this.#smallestFirst,
      (_, from, to) => from.count > meanCount && to.count < meanCount,
    );
  }

  #descend(): void {
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const hasMoved = this.#moveEach(this.#smallestFirst, () => true);
      // Moves copy less than swaps. But if bytes and counts conflict, moves go back and forth for many passes.
      const hasSwapped = (!hasMoved || pass >= PASSES_WITHOUT_SWAPS) && this.#swapEach();
      if (!hasMoved && !hasSwapped) return;
      this.#pairsLeft -= this.#items.length * this.#slopes.size;
    }
  }

  #search(improves: "grade" | "cost"): boolean {
    const problem = {
      shares: this.#shares,
      largestFirst: this.#largestFirst,
      admits: this.#admits,
    };
    const hasFound =
      searchExactly(problem, improves) || (improves === "grade" && searchInGroups(problem));
    if (!hasFound) return false;
    this.#margin = TO_CONTINUE;
    this.#assess();
    return true;
  }

  #assess(changed = this.#shares.locations): void {
    const shares = this.#shares;
    const isCostly = (location: Location): boolean =>
      this.#margin === TO_START
        ? shares.grade([location]) !== Grade.EVEN && this.#joining?.includes(location) !== false
        : shares.costOf(location) > 0;
    this.#grade = shares.grade();
    this.#costly = new Set(shares.locations.filter(isCostly));
    for (const location of changed)
      this.#slopes.set(location, slopesOf(shares, location, this.#margin.load));
    this.#allTargets = [...this.#slopes.values()];
    this.#costlyTargets = this.#allTargets.filter(({ location }) => this.#costly.has(location));
  }

  /** Makes the best move of each partition, and returns whether there was any. */
  #moveEach(items: readonly Item[], filter: MoveFilter): boolean {
    let hasMoved = false;
    for (const item of items) {
      let best: readonly [Location, Location] | undefined;
      let bestGain = GAIN_MIN;
      for (const from of item.locations) {
        const source = this.#slopes.get(from);
        if (source === undefined) continue;
        // A move that is only planned may have become unnecessary.
        const triesAll = this.#costly.has(from) || !item.origins.includes(from);
        const bound = gainBound(source.giving, item) - this.#moveCostMin(item, from);
        const targets = triesAll ? this.#allTargets : this.#costlyTargets;
        for (const { location: to, taking } of targets) {
          if (bound + gainBound(taking, item) <= bestGain) continue;
          if (!filter(item, from, to) || !this.#allows(item, from, to)) continue;
          const gain = this.#gain(item, from, to, undefined);
          if (gain > bestGain) [best, bestGain] = [[from, to], gain];
        }
      }
      if (best === undefined) continue;
      this.#move(item, best[0], best[1]);
      hasMoved = true;
    }
    return hasMoved;
  }

  /** Swaps replicas between all pairs of locations, and returns whether it has swapped any. */
  #swapEach(): boolean {
    const held = new Map(
      this.#shares.locations.map((location): [Location, Item[]] => [location, []]),
    );
    for (const item of this.#smallestFirst)
      for (const location of item.locations) held.get(location)?.push(item);
    const movable = (
      from: Location,
      to: Location,
      { minBytes = 0, maxBytes = Infinity } = {},
    ): Item[] => {
      const items = held.get(from)!;
      return items
        .slice(firstAtLeast(items, minBytes), firstAtLeast(items, maxBytes))
        .filter((item) => item.locations.includes(from) && this.#allows(item, from, to));
    };
    const emptiestFirst = this.#shares.locations.toSorted((a, b) => a.bytes - b.bytes);
    let swaps = 0;
    for (const from of emptiestFirst.toReversed()) {
      for (const to of emptiestFirst) {
        if (!this.#costly.has(from) && !this.#costly.has(to)) continue;
        if (this.#isWorthShifting(from, to)) {
          // A swap shifts bytes only if the partner is smaller.
          const items = movable(from, to, { minBytes: held.get(to)![0]?.bytes ?? Infinity });
          const maxBytes = items.at(-1)?.bytes ?? 0;
          swaps += this.#swap(from, to, items, movable(to, from, { maxBytes }));
        }
        if (this.#shares.singlesExcess(from.singles) === 0) continue;
        const singles = movable(from, to).filter(({ isSingle }) => isSingle);
        swaps += this.#swap(
          from,
          to,
          singles,
          movable(to, from).filter(({ isSingle }) => !isSingle),
        );
      }
    }
    return swaps > 0;
  }

  /** The costs are convex, so if shifting a few bytes does not pay for their copy, no swap does. */
  #isWorthShifting(from: Location, to: Location): boolean {
    return this.#bytesGain(from, to, PROBE * this.#shares.scaleBytes) > PROBE * COPY_COST;
  }

  /** Swaps items for partners, which are sorted by size, and returns the number of swaps. */
  #swap(from: Location, to: Location, items: readonly Item[], partners: Item[]): number {
    const bestSwap = (item: Item): { item: Item; index: number; gain: number } => {
      const above = firstAtLeast(partners, item.bytes - (from.bytes - to.bytes) / 2);
      const best = { item, index: -1, gain: GAIN_MIN };
      for (let index = Math.max(0, above - 1); index <= above && index < partners.length; index++) {
        const gain = this.#gain(item, from, to, partners[index]);
        if (gain > best.gain) [best.index, best.gain] = [index, gain];
      }
      return best;
    };
    const useful = items.map(bestSwap).filter(({ index }) => index >= 0);
    let swaps = 0;
    for (const { item } of useful.sort((a, b) => b.gain - a.gain)) {
      const { index } = bestSwap(item);
      const partner = partners[index];
      if (partner === undefined || !hasRoom(to, item) || !hasRoom(from, partner)) continue;
      partners.splice(index, 1);
      this.#move(item, from, to);
      this.#move(partner, to, from);
      swaps++;
    }
    return swaps;
  }

  #allows(item: Item, from: Location, to: Location): boolean {
    if (item.isFixed || item.locations.includes(to) || !hasRoom(to, item)) return false;
    if (!item.origins.includes(to) && !this.#admits(to, item)) return false;
    if (from.rack === to.rack) return true;
    let gainsRack = true;
    for (const location of item.locations) {
      if (location !== from && location.rack === from.rack) return true;
      if (location.rack === to.rack) gainsRack = false;
    }
    return gainsRack;
  }

  /** How much the cost falls if `item` moves, and `partner` moves in the opposite direction. */
  #gain(item: Item, from: Location, to: Location, partner: Item | undefined): number {
    const shares = this.#shares;
    const bytes = item.bytes - (partner?.bytes ?? 0);
    const count = partner === undefined ? 1 : 0;
    const singles = Number(item.isSingle) - Number(partner?.isSingle ?? false);
    const errorBytes = this.#margin.size * (item.bytes + (partner?.bytes ?? 0));
    let gain = Math.min(
      this.#bytesGain(from, to, bytes - errorBytes),
      this.#bytesGain(from, to, bytes + errorBytes),
    );
    gain -= this.#moveCost(item, from, to);
    if (partner !== undefined) gain -= this.#moveCost(partner, to, from);
    gain += shares.countCost(from.count, from.singles) + shares.countCost(to.count, to.singles);
    if (gain <= 0) return 0;
    gain -= shares.countCost(from.count - count, from.singles - singles);
    gain -= shares.countCost(to.count + count, to.singles + singles);
    if (gain <= 0) return 0;
    if (this.#joining?.includes(to) === true) {
      const cost =
        shares.bytesCost(to.bytes + bytes) +
        shares.countCost(to.count + count, to.singles + singles);
      if (cost > shares.costOf(to)) return 0;
    }
    const grade = Math.max(
      shares.gradeOf(from.bytes - bytes, from.count - count, from.singles - singles),
      shares.gradeOf(to.bytes + bytes, to.count + count, to.singles + singles),
    );
    return grade > this.#grade ? 0 : gain;
  }

  #moveCost(item: Item, from: Location, to: Location | undefined): number {
    const copies =
      this.#pairsLeft > 0
        ? Number(item.origins.includes(from)) -
          Number(to !== undefined && item.origins.includes(to))
        : 1;
    return copies * this.#shares.copyCost(item);
  }

  /** A move back to an origin saves a copy. */
  #moveCostMin(item: Item, from: Location): number {
    const left = item.origins.find((origin) => !item.locations.includes(origin));
    return this.#moveCost(item, from, left);
  }

  #bytesGain(from: Location, to: Location, bytes: number): number {
    const shares = this.#shares;
    const errorBytes = Math.sign(bytes) * this.#margin.load * shares.scaleBytes;
    const source = from.bytes - errorBytes;
    const target = to.bytes + errorBytes;
    const before = shares.bytesCost(source) + shares.bytesCost(target);
    return before - shares.bytesCost(source - bytes) - shares.bytesCost(target + bytes);
  }

  #move(item: Item, from: Location, to: Location): void {
    setLocations(item, item.locations.with(item.locations.indexOf(from), to));
    const changed = this.#margin === TO_CONTINUE ? [from, to] : this.#shares.locations;
    this.#margin = TO_CONTINUE;
    this.#assess(changed);
  }
}

function firstAtLeast(smallestFirst: readonly Item[], bytes: number): number {
  return firstIndex(smallestFirst, (item) => item.bytes >= bytes);
}
