/** `npm run bench -- kafkajs`: runs one program on kafkajs and on the drop-in, in turn on one broker. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { bundleLibrary } from "../../scripts/build/bundle-library.ts";
import type { Broker } from "../../test/interop/broker.ts";
import { root } from "../../test/interop/cache.ts";
import { run } from "../../test/interop/processes.ts";
import { startBroker } from "../client/compare.ts";
import { createTopic } from "../client/data.ts";
import { topOf } from "../client/profile.ts";
import { median, printConditions, printTable, saveTable, summary, valueText } from "../report.ts";

const RECORDS = 200_000;
const LOAD_TIMEOUT_MS = 180_000;
const USAGE =
  "usage: npm run bench -- kafkajs [--quick] [--save] [--profile] [--rounds N] [--target kafka|moldau]";

const libraries = {
  kafkajs: "kafkajs",
  "drop-in": pathToFileURL(join(root, "dist", "kafkajs", "index.js")).href,
} as const;
type Library = keyof typeof libraries;
type Load = "produce" | "consume";

/** The output of `program.mjs`. */
interface Figures {
  readonly cpuSeconds: number;
  readonly peakMegabytes: number;
  /** Only the consumer has this. */
  readonly disconnectSeconds?: number;
}

type Round = Record<Load, Figures>;

const rows: readonly (readonly [title: string, figure: (round: Round) => number])[] = [
  ["CPU time of `send`, s", ({ produce }) => produce.cpuSeconds],
  ["CPU time of `eachMessage`, s", ({ consume }) => consume.cpuSeconds],
  [
    "peak memory, MB",
    (round) => Math.max(round.produce.peakMegabytes, round.consume.peakMegabytes),
  ],
  ["`disconnect` of an idle consumer, s", ({ consume }) => consume.disconnectSeconds ?? Number.NaN],
];

interface Options {
  readonly target: "kafka" | "moldau";
  readonly rounds: number;
  readonly records: number;
  readonly save: boolean;
  readonly profile: boolean;
}

function parseOptions(args: readonly string[]): Options {
  const flag = { type: "boolean", default: false } as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: flag,
      save: flag,
      profile: flag,
      rounds: { type: "string" },
      target: { type: "string", default: "moldau" },
    },
  });
  const { quick, save, profile, target } = values;
  const rounds = Number(values.rounds ?? (quick ? 1 : 3));
  const isValid = Number.isInteger(rounds) && rounds > 0;
  if (!isValid || (target !== "kafka" && target !== "moldau")) usage(USAGE);
  if (save && (quick || profile)) usage("the figures of --quick and --profile cannot be saved");
  return { target, rounds, records: quick ? RECORDS / 4 : RECORDS, save, profile };
}

function usage(problem: string): never {
  console.error(problem);
  process.exit(2);
}

async function runLoad(
  { records, profile }: Options,
  library: Library,
  job: { readonly load: Load; readonly bootstrap: string; readonly topics: readonly string[] },
): Promise<Figures> {
  const folder = join(root, ".cache", "bench", "profiles");
  const name = `kafkajs-${job.load}.cpuprofile`;
  const isProfiled = profile && library === "drop-in";
  const flags = isProfiled
    ? ["--cpu-prof", `--cpu-prof-dir=${folder}`, `--cpu-prof-name=${name}`]
    : [];
  const program = join(import.meta.dirname, "program.mjs");
  const text = JSON.stringify({ ...job, records, library: libraries[library] });
  const { code, stdout, stderr } = await run(process.execPath, [...flags, program, text], {
    timeoutMs: LOAD_TIMEOUT_MS,
  });
  if (code !== 0) throw new Error(`${library} failed to ${job.load}:\n${stderr}`);
  const line = stdout.trim().split("\n").at(-1)!;
  console.log(`# ${library} ${job.load}: ${line}`);
  if (isProfiled) for (const top of topOf(join(folder, name))) console.log(`#   ${top}`);
  return JSON.parse(line) as Figures;
}

/** Each library consumes what the other one has produced, so that neither can hide its own mistake. */
async function runRound(
  options: Options,
  { port, bootstrap }: Broker,
  round: number,
): Promise<Record<Library, Round>> {
  const order = ["kafkajs", "drop-in"] as const;
  const [first, second] = round % 2 === 1 ? order : ([order[1], order[0]] as const);
  const topicsOf = (library: Library): string[] =>
    ["warm-up", "measured"].map((part) => `${library}-${round}-${part}`);
  const load = (name: Load, library: Library, writer = library): Promise<Figures> =>
    runLoad(options, library, { load: name, bootstrap, topics: topicsOf(writer) });
  for (const topic of order.flatMap(topicsOf)) await createTopic(port, topic);
  const produced = [await load("produce", first), await load("produce", second)] as const;
  const one = { produce: produced[0], consume: await load("consume", first, second) };
  const other = { produce: produced[1], consume: await load("consume", second, first) };
  return first === "kafkajs"
    ? { kafkajs: one, "drop-in": other }
    : { kafkajs: other, "drop-in": one };
}

/** Runs the comparison with the arguments after `kafkajs`. */
export async function compareWithKafkajs(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  await bundleLibrary();
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "kafkajs-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions(`, against ${options.target}`);
  const broker = await startBroker(options.target, folder);
  const rounds: Record<Library, Round>[] = [];
  try {
    for (let round = 1; round <= options.rounds; round++) {
      rounds.push(await runRound(options, broker, round));
    }
  } finally {
    await broker.stop();
  }
  const table = [
    ["figure", "kafkajs", "drop-in", "drop-in / kafkajs"],
    ...rows.map(([title, figure]) => {
      const theirs = rounds.map((round) => figure(round.kafkajs));
      const ours = rounds.map((round) => figure(round["drop-in"]));
      return [title, summary(theirs), summary(ours), valueText(median(ours) / median(theirs))];
    }),
  ];
  printTable(table);
  const product = options.target === "kafka" ? "Apache Kafka" : "Moldau";
  const method = `Median and range of ${options.rounds} rounds against ${product}.`;
  if (options.save) saveTable("kafkajs", table, { method });
}
