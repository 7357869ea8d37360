import { existsSync } from "node:fs";
import { totalmem } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import type { Contestant } from "./contestant.ts";
import type { Load } from "./load.ts";
import type { Suite } from "./suites.ts";

const ROUNDS = 3;
const WARM_UP_SECONDS = 120;
/** All replicas of the sustained load together write this multiple of the machine's memory. */
const SUSTAINED_MEMORY_FACTOR = 1.15;

export interface Options {
  readonly rounds: number;
  readonly quick: boolean;
  readonly keep: boolean;
  /** Whether the table goes into the manual. */
  readonly save: boolean;
  /** The limit of the first warm-up, for each node. */
  readonly warmUpMsMax: number;
  readonly sustainedBytes: number;
  /** In MB/s. */
  readonly sustainedRate: number | undefined;
  /** The memory that the run may use; `undefined` for all. */
  readonly memoryBytes: number | undefined;
  readonly isChosen: (load: Load) => boolean;
  /** Apache Kafka comes first, so that its long warm-up also warms the load generator. */
  readonly contestants: readonly Contestant[];
}

const FLAGS = {
  quick: { type: "boolean", default: false },
  keep: { type: "boolean", default: false },
  save: { type: "boolean", default: false },
  rounds: { type: "string" },
  "warm-up": { type: "string" },
  gigabytes: { type: "string" },
  rate: { type: "string" },
  memory: { type: "string" },
  target: { type: "string", default: "both" },
  baseline: { type: "string" },
  "baseline-on": { type: "string" },
  threads: { type: "string" },
  "threads-on": { type: "string" },
} as const;

function only(names: string | undefined): Pick<Contestant, "loadNames"> {
  return names === undefined ? {} : { loadNames: names.split(",") };
}

function refuse(problem: string, names: ReadonlySet<string>): never {
  console.error(`${problem}
usage: npm run bench [-- [cluster|everyday|catch-up|partitions|slow-consumers|slow-consumers-cluster|sustained|sustained-cluster] [OPTION…] [NAME…]]
options: ${Object.keys(FLAGS)
    .map((flag) => `--${flag}`)
    .join(" ")}
names: ${[...names].join(" ")}
bench/README.md describes them, and the other benchmarks.`);
  process.exit(2);
}

function countOf(given: string | number, usage: (problem: string) => never): number {
  const count = Number(given);
  return Number.isInteger(count) && count >= 1 ? count : usage(`${given} is not a count`);
}

function parseSustained(
  { gigabytes, memory, rate }: Partial<Record<"gigabytes" | "memory" | "rate", string>>,
  nodeCount: number,
  usage: (problem: string) => never,
): Pick<Options, "memoryBytes" | "sustainedBytes" | "sustainedRate"> {
  const memoryBytes = memory === undefined ? undefined : Number(memory) * 1e9;
  const sustainedBytes =
    gigabytes === undefined
      ? ((memoryBytes ?? totalmem()) * SUSTAINED_MEMORY_FACTOR) / nodeCount
      : Number(gigabytes) * 1e9;
  if (!(sustainedBytes > 0)) usage(`${gigabytes ?? memory} is not a number of gigabytes`);
  const sustainedRate = rate === undefined ? undefined : countOf(rate, usage);
  return { memoryBytes, sustainedBytes, sustainedRate };
}

export function parseOptions(suite: Suite, args: readonly string[]): Options {
  const names = new Set(suite.loads.flatMap((load) => load.names));
  const usage: (problem: string) => never = (problem) => refuse(problem, names);
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: FLAGS,
  });
  const { quick, keep, save, target, baseline, threads, gigabytes, memory, rate } = values;
  const rounds = countOf(values.rounds ?? (quick ? 1 : ROUNDS), usage);
  const warmUpMsMax = Number(values["warm-up"] ?? (save ? Infinity : WARM_UP_SECONDS)) * 1000;
  if (!(warmUpMsMax > 0)) usage(`--warm-up ${values["warm-up"]} is not a number of seconds`);
  if (target !== "kafka" && target !== "moldau" && target !== "both")
    usage(`there is no target ${target}`);
  const products = target === "both" ? (["kafka", "moldau"] as const) : ([target] as const);
  const contestants: Contestant[] = products.map((product) => ({ name: product, product }));
  if (baseline !== undefined) {
    const bin = join(resolve(baseline), "dist", "cli", "bin.js");
    if (!existsSync(bin)) usage(`${bin} does not exist; run "npm run build" in ${baseline}`);
    contestants.push({ name: "baseline", product: "moldau", bin, ...only(values["baseline-on"]) });
  }
  if (threads !== undefined) {
    const settings = { "num.network.threads": threads };
    contestants.push({
      name: "threads",
      product: "moldau",
      settings,
      ...only(values["threads-on"]),
    });
  }
  const named = [...positionals, ...contestants.flatMap(({ loadNames }) => loadNames ?? [])];
  const unknown = named.find((name) => !names.has(name));
  if (unknown !== undefined) usage(`there is no load ${unknown}`);
  const isComplete =
    !quick && rounds >= ROUNDS && target === "both" && (gigabytes ?? memory ?? rate) === undefined;
  if (save && suite.isUnsaved === true) usage(`--save has no table for ${suite.section}`);
  if (save && !isComplete)
    usage(
      `--save needs both products and ${ROUNDS} rounds or more, without --quick, --gigabytes, --memory or --rate`,
    );
  const isChosen = (load: Load): boolean =>
    positionals.length === 0
      ? load.isOptional !== true && (rate === undefined || load.findsRate !== true)
      : load.names.some((name) => positionals.includes(name));
  return {
    rounds,
    quick,
    keep,
    save,
    warmUpMsMax,
    ...parseSustained(values, suite.nodeCount, usage),
    isChosen,
    contestants,
  };
}
