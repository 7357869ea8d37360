/** `npm run bench -- compaction`: the CPU time of the cleaner, and the latency of a producer meanwhile, beside Apache Kafka. */
import { existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../../test/interop/cache.ts";
import { TITLES, type Contestant } from "../broker/contestant.ts";
import { enterOwnNetwork } from "../broker/network.ts";
import { Nodes } from "../broker/nodes.ts";
import { untilCompiled } from "../broker/warm-up.ts";
import { median, printConditions, printTable, saveTable, summary, type Table } from "../report.ts";
import { WireConnection } from "../wire.ts";
import { makeInputs, Rounds, type Inputs } from "./rounds.ts";

const KEYS = 100_000;
const ROUNDS = 3;
const WARM_UP_MS_MAX = 60_000;
const settings = { "log.cleaner.backoff.ms": "50" };

const FLAGS = {
  quick: { type: "boolean", default: false },
  save: { type: "boolean", default: false },
  target: { type: "string", default: "both" },
  baseline: { type: "string" },
} as const;

type Figures = ReadonlyMap<string, readonly number[]>;

function refuse(problem: string): never {
  console.error(`${problem}
usage: npm run bench -- compaction [--quick] [--target kafka|moldau|both] [--baseline PATH] [--save]`);
  process.exit(2);
}

function contestantsOf(target: string, baseline: string | undefined): Contestant[] {
  const contestants: Contestant[] = (["kafka", "moldau"] as const)
    .filter((product) => target === "both" || target === product)
    .map((product) => ({ name: product, product, settings }));
  if (contestants.length === 0) refuse(`there is no target ${target}`);
  if (baseline === undefined) return contestants;
  const bin = join(resolve(baseline), "dist", "cli", "bin.js");
  if (!existsSync(bin)) refuse(`${bin} does not exist; run "npm run build" in ${baseline}`);
  return [...contestants, { name: "baseline", product: "moldau", bin, settings }];
}

async function measure(contestant: Contestant, inputs: Inputs, isQuick: boolean): Promise<Figures> {
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const nodes = await Nodes.start(contestant, mkdtempSync(join(base, "compaction-")), 1);
  try {
    const wire = await WireConnection.open(nodes.brokers[0]!.port);
    const rounds = new Rounds(nodes, wire, inputs);
    const isWarm = await untilCompiled(async () => {
      const round = await rounds.warmUp();
      const share = Math.round(round.compilerShare * 100);
      if (contestant.product === "kafka")
        console.log(`# warm-up of Kafka: the JIT compilers took ${share} %`);
      return round;
    }, WARM_UP_MS_MAX);
    console.log(
      `# measuring ${TITLES[contestant.name]}${isWarm ? "" : ", whose warm-up has reached its time limit"}`,
    );
    await rounds.measure(isQuick ? 1 : ROUNDS);
    wire.close();
    return rounds.figures;
  } finally {
    await nodes.stop({ keepData: false });
  }
}

function tableOf(columns: ReadonlyMap<string, Figures>): Table {
  const all = [...columns.values()];
  const moldau = columns.get(TITLES.moldau);
  const peers = moldau === undefined ? [] : [...columns].filter(([, peer]) => peer !== moldau);
  const rows = [...all[0]!.keys()].map((row) => [
    row,
    ...all.map((figures) => summary(figures.get(row)!)),
    ...peers.map(
      ([, peer]) => `${(median(moldau!.get(row)!) / median(peer.get(row)!)).toFixed(2)}×`,
    ),
  ]);
  return [["measured", ...columns.keys(), ...peers.map(([title]) => `Moldau ÷ ${title}`)], ...rows];
}

export async function measureCompaction(args: readonly string[]): Promise<void> {
  const { quick, save, target, baseline } = parseArgs({ args: [...args], options: FLAGS }).values;
  if (save && (quick || target !== "both")) refuse("--save needs both products, without --quick");
  const contestants = contestantsOf(target, baseline);
  await enterOwnNetwork();
  printConditions();
  const inputs = makeInputs(quick ? KEYS / 4 : KEYS);
  const columns = new Map<string, Figures>();
  for (const contestant of contestants)
    columns.set(TITLES[contestant.name], await measure(contestant, inputs, quick));
  printTable(tableOf(columns));
  columns.delete(TITLES.baseline);
  if (save) saveTable("compaction", tableOf(columns));
}
