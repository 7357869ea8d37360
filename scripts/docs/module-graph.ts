/** The modules of `src/` and their imports, arranged in levels for the picture in `docs/internals/architecture.md`. */
import { importsOf, moduleOf, type Layers, type SourceFile } from "../checks/check-layers.ts";

/** A place in a level: a module, or a bend of an arrow that crosses the level. */
export interface Place {
  readonly module: string | undefined;
  /** Horizontal position in columns, from 0. */
  x: number;
  /** 0 is the bottom. */
  readonly level: number;
  /** Places in the level below to which a line leads. */
  readonly below: Place[];
  readonly above: Place[];
}

type Graph = ReadonlyMap<string, ReadonlySet<string>>;

const SWEEPS = 40;
/** Columns between the centres of two modules, and of two lines. */
const MODULE_GAP = 1;
const LINE_GAP = 0.25;

/** Which modules each module imports, without tests. */
export function moduleImports(layers: Layers, sources: readonly SourceFile[]): Graph {
  const graph = new Map(Object.keys(layers.modules).map((name) => [name, new Set<string>()]));
  for (const file of sources) {
    if (/\.(?:test|fixture|fuzz|bench)\.ts$/.test(file.path)) continue;
    const from = moduleOf(file.path);
    for (const { target } of importsOf(file)) {
      const to = moduleOf(target);
      if (from !== undefined && to !== undefined && from !== to) graph.get(from)?.add(to);
    }
  }
  return graph;
}

/** Everything that a module imports, directly or through others. */
export function reachable(graph: Graph, from: string, found = new Set<string>()): Set<string> {
  for (const next of graph.get(from) ?? []) {
    if (found.has(next)) continue;
    found.add(next);
    reachable(graph, next, found);
  }
  return found;
}

/** Modules that at least a third of all modules import; arrows to them would hide the others. */
export function commonModules(graph: Graph): string[] {
  const users = (name: string): number =>
    [...graph.values()].filter((imported) => imported.has(name)).length;
  return [...graph.keys()].filter((name) => users(name) * 3 >= graph.size);
}

/** The graph without some of its modules. */
export function without(graph: Graph, names: readonly string[]): Graph {
  const kept = Array.from(graph).filter(([name]) => !names.includes(name));
  return new Map(
    kept.map(([name, targets]) => [
      name,
      new Set([...targets].filter((target) => !names.includes(target))),
    ]),
  );
}

/** Leaves out each import that follows from others: with a → b → c, a → c says nothing new. */
function withoutImplied(graph: Graph): Graph {
  return new Map(
    Array.from(graph, ([from, targets]) => {
      const implied = new Set([...targets].flatMap((next) => [...reachable(graph, next)]));
      return [from, new Set([...targets].filter((to) => !implied.has(to)))];
    }),
  );
}

/** Levels so that every import leads down, and arrows are short. */
function levelsOf(graph: Graph): ReadonlyMap<string, number> {
  const levels = new Map<string, number>();
  const lowest = (name: string): number => {
    const known = levels.get(name);
    if (known !== undefined) return known;
    const level = Math.max(-1, ...[...(graph.get(name) ?? [])].map(lowest)) + 1;
    levels.set(name, level);
    return level;
  };
  for (const name of graph.keys()) lowest(name);
  // A module with more users than imports moves up to them.
  for (let pass = 0; pass < graph.size; pass++) {
    for (const [name, targets] of graph) {
      const users = [...graph].filter(([, imported]) => imported.has(name)).map(([user]) => user);
      if (users.length <= targets.size) continue;
      levels.set(name, Math.min(...users.map((user) => levels.get(user) ?? 0)) - 1);
    }
  }
  return levels;
}

/** Places of all modules and of the lines between them, with few crossings. */
export function arrange(imports: Graph): Place[] {
  const graph = withoutImplied(imports);
  const levels = levelsOf(graph);
  const rows: Place[][] = Array.from({ length: Math.max(...levels.values()) + 1 }, () => []);
  const add = (module: string | undefined, level: number): Place => {
    const place: Place = { module, level, x: rows[level]?.length ?? 0, below: [], above: [] };
    rows[level]?.push(place);
    return place;
  };
  const byName = new Map(Array.from(levels, ([name, level]) => [name, add(name, level)]));
  for (const [name, targets] of graph) {
    for (const target of targets) {
      const end = byName.get(target);
      let place = byName.get(name);
      if (end === undefined || place === undefined) continue;
      while (place.level > end.level + 1) place = connect(place, add(undefined, place.level - 1));
      connect(place, end);
    }
  }
  const places = rows.flat();
  let best = { crossings: Number.POSITIVE_INFINITY, xs: places.map(({ x }) => x) };
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    const isDown = sweep % 2 === 0;
    for (const row of isDown ? rows.toReversed() : rows) order(row, isDown ? "above" : "below");
    const crossings = rows.reduce((sum, row) => sum + crossingsBelow(row), 0);
    if (crossings < best.crossings) best = { crossings, xs: places.map(({ x }) => x) };
  }
  for (const [index, place] of places.entries()) place.x = best.xs[index] ?? 0;
  for (const row of rows) row.sort((a, b) => a.x - b.x);
  for (let pass = 0; pass < SWEEPS; pass++) for (const row of rows) straighten(row);
  const left = Math.min(...places.map(({ x }) => x));
  for (const place of places) place.x -= left;
  return places;
}

function connect(from: Place, to: Place): Place {
  from.below.push(to);
  to.above.push(from);
  return to;
}

function mean(values: readonly number[], otherwise: number): number {
  return values.length === 0 ? otherwise : values.reduce((a, b) => a + b, 0) / values.length;
}

/** Orders a level by the mean position of the neighbours in the next one. */
function order(row: Place[], side: "above" | "below"): void {
  const wanted = new Map(
    row.map((place) => [
      place,
      mean(
        place[side].map(({ x }) => x),
        place.x,
      ),
    ]),
  );
  row.sort((a, b) => (wanted.get(a) ?? 0) - (wanted.get(b) ?? 0));
  for (const [index, place] of row.entries()) place.x = index;
}

function crossingsBelow(row: readonly Place[]): number {
  const lines = row.flatMap((from) => from.below.map((to) => [from.x, to.x] as const));
  let count = 0;
  for (const [index, [from, to]] of lines.entries()) {
    for (const [otherFrom, otherTo] of lines.slice(index + 1)) {
      if ((from - otherFrom) * (to - otherTo) < 0) count++;
    }
  }
  return count;
}

/** Moves places towards their neighbours above and below, and keeps their order and gaps. */
function straighten(row: readonly Place[]): void {
  const wanted = row.map((place) =>
    mean(
      [...place.above, ...place.below].map(({ x }) => x),
      place.x,
    ),
  );
  const gaps = row.map((place, index) => {
    const before = row[index - 1];
    if (before === undefined) return 0;
    return (
      ((place.module === undefined ? LINE_GAP : MODULE_GAP) +
        (before.module === undefined ? LINE_GAP : MODULE_GAP)) /
      2
    );
  });
  // Once from the left and once from the right; the mean of both keeps the gaps too.
  const fromLeft: number[] = [];
  for (const [index, x] of wanted.entries()) {
    fromLeft.push(
      Math.max(x, (fromLeft[index - 1] ?? Number.NEGATIVE_INFINITY) + (gaps[index] ?? 0)),
    );
  }
  const fromRight: number[] = [];
  for (let index = row.length - 1; index >= 0; index--) {
    const next = fromRight[index + 1] ?? Number.POSITIVE_INFINITY;
    fromRight[index] = Math.min(wanted[index] ?? 0, next - (gaps[index + 1] ?? 0));
  }
  for (const [index, place] of row.entries()) {
    place.x = ((fromLeft[index] ?? 0) + (fromRight[index] ?? 0)) / 2;
  }
}
