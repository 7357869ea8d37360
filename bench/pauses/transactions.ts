/** `npm run bench -- pauses transactions`: transactions that follow each other without a pause, on three nodes. */
import { join } from "node:path";
import { TITLES, type Contestant } from "../broker/contestant.ts";
import { Nodes } from "../broker/nodes.ts";
import { untilCompiled } from "../broker/warm-up.ts";
import { compilerCpuSeconds, cpuSeconds, v8WorkerCpuSeconds } from "../processes.ts";
import { printConditions, printTable, saveTable, summary, valueText } from "../report.ts";
import { parseOptions, type Options } from "./options.ts";
import {
  JavaChains,
  TRANSACTION_LOADS,
  type Round,
  type RoundContext,
  type TransactionLoad,
} from "./transaction-loads.ts";

const ROUNDS = 3;
const ROUND_MS = 2_000;
const BACKLOG_RECORDS = 30_000;
/** The warm-up of a cluster ends with the first round of all loads that passes this time. */
const WARM_UP_MS = { kafka: 90_000, moldau: 15_000 };

interface Turn {
  readonly context: RoundContext;
  readonly rounds: Map<TransactionLoad, Round[]>;
}

/** Also resolves with the share of the brokers' CPU time that their compilers took. */
async function compilerShareOf(nodes: Nodes, work: () => Promise<void>): Promise<number> {
  const compilers = nodes.contestant.product === "kafka" ? compilerCpuSeconds : v8WorkerCpuSeconds;
  const [cpu, compiler] = [nodes.sum(cpuSeconds), nodes.sum(compilers)];
  await work();
  return Math.max(0, nodes.sum(compilers) - compiler) / (nodes.sum(cpuSeconds) - cpu);
}

async function runRound(load: TransactionLoad, context: RoundContext): Promise<Round> {
  const round = await load.round(context);
  const seconds = String(Math.round(process.uptime())).padStart(4);
  const name = context.nodes.contestant.name.padEnd(8);
  console.log(`# ${seconds} s ${name} ${load.title}: ${valueText(round.perSecond)} a second`);
  return round;
}

async function warmUp(loads: readonly TransactionLoad[], context: RoundContext): Promise<void> {
  await untilCompiled(async () => {
    const startMs = performance.now();
    const compilerShare = await compilerShareOf(context.nodes, async () => {
      for (const load of loads) await runRound(load, context);
    });
    console.log(`# warm-up: compilers ${Math.round(100 * compilerShare)} %`);
    return { compilerShare, tookMs: performance.now() - startMs };
  }, WARM_UP_MS[context.nodes.contestant.product]);
}

function contestantsOf({ products, baseline }: Options): Contestant[] {
  const contestants = products.map((product): Contestant => ({ name: product, product }));
  if (baseline === undefined) return contestants;
  const bin = join(baseline, "dist", "cli", "bin.js");
  return [...contestants, { name: "baseline", product: "moldau", bin }];
}

function percentile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? NaN;
}

/** The percentiles are those of all rounds together, because one round has few unrelated writes. */
function rowsOf(load: TransactionLoad, turns: readonly Turn[]): string[][] {
  const columns = turns.map(({ rounds }) => rounds.get(load)!);
  const rates = columns.map((rounds) => summary(rounds.map(({ perSecond }) => perSecond)));
  const times = Object.keys(columns[0]![0]!.timesMs).flatMap((name) =>
    [50, 99].map((percent) => [
      `${load.title}: ${name}, p${percent}`,
      "ms",
      ...columns
        .map((rounds) => rounds.flatMap(({ timesMs }) => timesMs[name] ?? []))
        .map((timesMs) => valueText(percentile(timesMs, percent / 100))),
    ]),
  );
  return [[load.title, "transactions/s", ...rates], ...times];
}

export async function measureTransactions(args: readonly string[]): Promise<void> {
  const options = parseOptions(args, TRANSACTION_LOADS);
  const loads = TRANSACTION_LOADS.filter(options.isChosen);
  printConditions();
  const java = await JavaChains.start();
  const turns: Turn[] = [];
  for (const contestant of contestantsOf(options)) {
    const nodes = await Nodes.start(contestant, join(options.folder, contestant.name), 3);
    const backlog = await nodes.createTopic(1);
    const records = Array.from({ length: BACKLOG_RECORDS }, () => ({ value: "x".repeat(100) }));
    await nodes.client.producer().sendAll(backlog, records);
    const context = { nodes, java, backlog, durationMs: ROUND_MS };
    if (!options.quick) await warmUp(loads, context);
    turns.push({ context, rounds: new Map(loads.map((load) => [load, []])) });
  }
  const measure = async (): Promise<void> => {
    for (const load of loads) {
      for (let round = 0; round < (options.quick ? 1 : ROUNDS); round++) {
        for (const { context, rounds } of round % 2 === 0 ? turns : turns.toReversed())
          rounds.get(load)!.push(await runRound(load, context));
      }
    }
  };
  const first = turns[0]!.context.nodes;
  const share = Math.round(100 * (await compilerShareOf(first, measure)));
  const method = `The compilers of ${TITLES[first.contestant.name]} took ${share} % of its CPU time.`;
  const table = [
    ["figure", "unit", ...turns.map(({ context }) => TITLES[context.nodes.contestant.name])],
    ...loads.flatMap((load) => rowsOf(load, turns)),
  ];
  printTable(table);
  console.log(`# ${method}`);
  if (options.save) saveTable("chained-transactions", table, { method });
  java.close();
  await Promise.all(turns.map(({ context }) => context.nodes.stop({ keepData: true })));
}
