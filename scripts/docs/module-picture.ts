/** Draws `docs/images/modules.svg` from `scripts/layers.json` and the imports in `src/`. */
import { readLayers, readSources } from "../checks/check-layers.ts";
import {
  arrange,
  commonModules,
  moduleImports,
  reachable,
  without,
  type Place,
} from "./module-graph.ts";
import { box, colors, GRAY, svg, text } from "./svg.ts";

const COLUMN = 132;
const ROW = 68;
const WIDTH = 108;
const HEIGHT = 30;
const GAP = 12;
const MARGIN = 12;

const legend = [
  ["used by broker and client", colors.shared],
  ["broker and controller", colors.broker],
  ["client", colors.client],
  ["tools", colors.tools],
] as const;

export function modulePicture(): string {
  const imports = moduleImports(readLayers(), readSources());
  const common = commonModules(imports);
  const places = arrange(without(imports, common));
  const ofServer = reachable(imports, "server").add("server");
  const ofClient = reachable(imports, "client").add("client");
  const colorOf = (name: string): string => {
    if (ofServer.has(name)) return ofClient.has(name) ? colors.shared : colors.broker;
    return ofClient.has(name) ? colors.client : colors.tools;
  };
  const top = Math.max(...places.map(({ level }) => level));
  const graphWidth = Math.max(...places.map(({ x }) => x)) * COLUMN + WIDTH;
  const baseWidth = common.length * (WIDTH + GAP) - GAP;
  const width = Math.max(graphWidth, baseWidth) + 2 * MARGIN;
  const at = ({ x, level }: Place): Point => ({
    x: round((width - graphWidth + WIDTH) / 2 + x * COLUMN),
    y: MARGIN + HEIGHT / 2 + (top - level) * ROW,
  });
  const lines = places
    .filter(({ module }) => module !== undefined)
    .flatMap((from) => from.below.map((to) => arrow(from, to, at)));
  const boxes = places.flatMap((place) => {
    if (place.module === undefined) return [];
    const corner = { x: at(place).x - WIDTH / 2, y: at(place).y - HEIGHT / 2 };
    return [box({ ...corner, width: WIDTH, height: HEIGHT }, colorOf(place.module), place.module)];
  });
  const baseY = MARGIN + (top + 1) * ROW;
  const base = common.map((name, index) => {
    const x = (width - baseWidth) / 2 + index * (WIDTH + GAP);
    return box({ x, y: baseY + 22, width: WIDTH, height: HEIGHT }, colorOf(name), name);
  });
  const about = "The modules of src/. An arrow leads from a module to one that it imports.";
  return svg({ width, height: baseY + 110, about }, [
    ...lines,
    ...boxes,
    text(MARGIN, baseY + 12, "imported by many modules", { color: GRAY }),
    ...base,
    ...legendAt(baseY + 80),
  ]);
}

function legendAt(y: number): string[] {
  let x = MARGIN;
  return legend.flatMap(([label, color]) => {
    const key = box({ x, y, width: 18, height: 14 }, color, "");
    const entry = text(x + 26, y + 11, label, { color: GRAY });
    x += 50 + label.length * 7;
    return [key, entry];
  });
}

interface Point {
  readonly x: number;
  readonly y: number;
}

/** An arrow from a module to another one, in a smooth line through the places between them. */
function arrow(from: Place, to: Place, at: (place: Place) => Point): string {
  const points: Point[] = [{ x: at(from).x, y: at(from).y + HEIGHT / 2 }];
  let place: Place | undefined = to;
  for (; place !== undefined && place.module === undefined; [place] = place.below) {
    points.push(at(place));
  }
  if (place !== undefined) points.push({ x: at(place).x, y: at(place).y - HEIGHT / 2 - 5 });
  let path = `M${points[0]?.x} ${points[0]?.y}`;
  for (const [index, end] of points.entries()) {
    const start = points[index - 1];
    if (start === undefined) continue;
    const third = (end.y - start.y) / 3;
    const first = start.x + slopeAt(points, index - 1) * third;
    const second = end.x - slopeAt(points, index) * third;
    path += `C${round(first)} ${round(start.y + third)} ${round(second)} ${round(end.y - third)} ${end.x} ${end.y}`;
  }
  return `<path d="${path}" fill="none" stroke="${GRAY}" stroke-width="1.4" marker-end="url(#arrow)"/>`;
}

/** Horizontal distance per vertical one; lines leave and reach modules vertically. */
function slopeAt(points: readonly Point[], index: number): number {
  const [before, after] = [points[index - 1], points[index + 1]];
  if (before === undefined || after === undefined) return 0;
  return (after.x - before.x) / (after.y - before.y);
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
