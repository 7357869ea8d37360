/** `npm run bench -- console [--quick] [load|live|messages|topic|search|large|idle|recording|throughput]…`: measures the console. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildConsolePage } from "../../scripts/build/console-page.ts";
import { root } from "../../test/interop/cache.ts";
import { printConditions, printTable, summary } from "../report.ts";
import { bundleBroker } from "./console-broker.ts";
import { firstLoad, idle, large, liveness, messages, throughput, type Note } from "./figures.ts";
import { recording } from "./recording.ts";
import { search } from "./search.ts";
import { topicPage } from "./topic-page.ts";

const parts = [
  "load",
  "live",
  "messages",
  "topic",
  "search",
  "large",
  "idle",
  "recording",
  "throughput",
] as const;
type Part = (typeof parts)[number];

export async function measureConsole(args: readonly string[]): Promise<void> {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      quick: { type: "boolean", default: false },
    },
  });
  const unknown = positionals.find((name) => !parts.some((part) => part === name));
  if (unknown !== undefined) throw new Error(`no part ${unknown}: ${parts.join(" ")}`);
  const wants = (part: Part): boolean => positionals.length === 0 || positionals.includes(part);
  mkdirSync(join(root, ".cache", "bench"), { recursive: true });
  await buildConsolePage();
  await bundleBroker();
  printConditions();
  const samples = new Map<string, { readonly unit: string; readonly values: number[] }>();
  const note: Note = (name, value, unit) => {
    const figure = samples.get(name);
    if (figure === undefined) samples.set(name, { unit, values: [value] });
    else figure.values.push(value);
  };
  const { quick } = values;
  if (wants("load")) await firstLoad(note, quick ? 2 : 5);
  if (wants("live")) await liveness(note, quick ? 5 : 20);
  if (wants("messages")) await messages(note, quick ? 1e6 : 1e7);
  if (wants("topic")) await topicPage(note, quick ? 1e5 : 1e7);
  if (wants("search")) await search(note, quick ? 3 : 5);
  if (wants("large")) await large(note);
  if (wants("idle")) await idle(note, quick ? 2 : 8);
  if (wants("recording")) await recording(note, quick ? 20_000 : 60_000);
  if (wants("throughput")) await throughput(note, quick ? 1 : 3, quick ? 4000 : 16_000);
  const rows = [...samples].map(([name, figure]) => [name, figure.unit, summary(figure.values)]);
  const titles = ["figure", "unit", "value"];
  printTable([titles, ...rows]);
}
