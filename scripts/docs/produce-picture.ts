/** Draws `docs/images/produce.svg`: the functions that a produce request runs through. */
import { moduleOf, readLayers, readSources, type SourceFile } from "../checks/check-layers.ts";
import { box, colors, GRAY, svg, text } from "./svg.ts";

interface Step {
  readonly module: string;
  /** `Class.method`, a function, or a file; it must exist in the module. */
  readonly name: string;
  readonly does: string;
}

const steps: readonly Step[] = [
  { module: "server", name: "ClientConnection.received", does: "receives the request" },
  { module: "server", name: "makeDispatcher", does: "decodes it, finds the handler" },
  { module: "broker", name: "handlers/produce.ts", does: "finds the partitions" },
  { module: "records", name: "validateInOneStep", does: "checks the batch in one pass" },
  { module: "broker", name: "Partition.appendAsLeader", does: "checks the in-sync replicas" },
  { module: "storage", name: "Log.appendAsLeader", does: "sets offsets, writes the batch" },
  { module: "broker", name: "Partition.#advance", does: "raises the high watermark" },
  { module: "server", name: "Exchange.respond", does: "sends responses in order" },
];

const lanes = ["server", "broker", "storage", "records"] as const;
const LANE = 216;
const ROW = 60;
const WIDTH = 204;
const HEIGHT = 40;
const MARGIN = 12;
const HEAD = 34;

export function producePicture(): string {
  const sources = readSources();
  const { modules } = readLayers();
  for (const step of steps) checkStep(step, modules, sources);
  const height = MARGIN + HEAD + steps.length * ROW;
  const width = MARGIN * 2 + (lanes.length - 1) * LANE + WIDTH;
  const left = (module: string): number =>
    MARGIN + lanes.findIndex((lane) => lane === module) * LANE;
  const top = (index: number): number => MARGIN + HEAD + index * ROW;
  const heads = lanes.map((lane) => {
    const style = { color: GRAY, anchor: "middle", weight: "bold" } as const;
    return text(left(lane) + WIDTH / 2, MARGIN + 14, `src/${lane}`, style);
  });
  const boxes = steps.flatMap(({ module, name, does }, index) => {
    const place = { x: left(module), y: top(index), width: WIDTH, height: HEIGHT };
    const color = module === "records" ? colors.shared : colors.broker;
    const middle = place.x + WIDTH / 2;
    const title = { anchor: "middle", weight: "bold", size: 12 } as const;
    return [
      box(place, color, ""),
      text(middle, place.y + 17, name, title),
      text(middle, place.y + 32, does, { anchor: "middle", size: 12 }),
    ];
  });
  const arrows = steps.slice(1).map(({ module }, index) => {
    const from = left(steps[index]?.module ?? module);
    const to = left(module);
    const [startY, endY] = [top(index) + HEIGHT, top(index + 1)];
    // Beside the middle, so that the way there and the way back are two lines.
    const startX = from + WIDTH / 2 + Math.sign(to - from) * 40;
    const endX = to + WIDTH / 2 - Math.sign(to - from) * 40;
    const middleY = (startY + endY) / 2;
    const path = `M${startX} ${startY}C${startX} ${middleY} ${endX} ${middleY} ${endX} ${endY - 5}`;
    return `<path d="${path}" fill="none" stroke="${GRAY}" stroke-width="1.4" marker-end="url(#arrow)"/>`;
  });
  const about = "The path of a produce request through the modules, from top to bottom.";
  return svg({ width, height, about }, [...heads, ...arrows, ...boxes]);
}

/** @throws Error for a step that the source no longer has */
function checkStep(
  { module, name }: Step,
  modules: Readonly<Record<string, readonly string[]>>,
  sources: readonly SourceFile[],
): void {
  const own = sources.filter(({ path }) => moduleOf(path) === module);
  const [owner = "", method] = name.split(".");
  const found = name.endsWith(".ts")
    ? own.some(({ path }) => path.endsWith(`/${name}`))
    : own.some(({ text: source }) =>
        method === undefined
          ? source.includes(`function ${owner}(`)
          : source.includes(`class ${owner} `) && source.includes(`\n  ${method}(`),
      );
  if (!found || modules[module] === undefined) {
    throw new Error(
      `src/${module} has no ${name}: bring the steps in scripts/docs/produce-picture.ts up to date`,
    );
  }
}
