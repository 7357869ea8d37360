/** Runs the loads of a suite on Apache Kafka and on Moldau. The manual's page on performance describes the method. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../test/interop/cache.ts";
import { compilerCpuSeconds, cpuSeconds, v8WorkerCpuSeconds } from "../processes.ts";
import { printConditions, saveTable, valueText } from "../report.ts";
import type { Contestant } from "./contestant.ts";
import { LoadGenerator } from "./load-generator.ts";
import type { Load, LoadContext, PreparedLoad } from "./load.ts";
import { occupyMemory, useFreeMemory } from "./memory.ts";
import { Nodes } from "./nodes.ts";
import { parseOptions, type Options } from "./options.ts";
import { Samples } from "./samples.ts";
import type { Suite } from "./suites.ts";
import { COMPILER_SHARE_MAX, untilCompiled, type WarmUpRound } from "./warm-up.ts";

const QUICK_FACTOR = 0.25;
/** A round writes about this much. */
const USED_BYTES = 2e9;

/** For each node. Moldau needs a limit even for saved figures, because the garbage collector may keep V8's threads busy. */
const MOLDAU_WARM_UP_MS_MAX = 20_000;

/** The warm-up of each load gets this share of the time of the suite's warm-up. */
const LOAD_WARM_UP_SHARE = 0.2;

interface Run {
  readonly options: Options;
  readonly context: LoadContext;
  readonly samples: Samples;
  readonly folder: string;
}

interface Turn {
  readonly load: Load;
  readonly nodes: Nodes;
  readonly prepared: PreparedLoad;
}

function takesPart({ loadNames }: Contestant, load: Load): boolean {
  return loadNames === undefined || load.names.some((name) => loadNames.includes(name));
}

/** Runs a round and prints its values. */
async function runRound({
  load,
  nodes,
  prepared,
}: Turn): Promise<WarmUpRound & { readonly values: readonly number[] }> {
  const compilers = nodes.contestant.product === "kafka" ? compilerCpuSeconds : v8WorkerCpuSeconds;
  const [cpu, compiler] = [nodes.sum(cpuSeconds), nodes.sum(compilers)];
  const startMs = performance.now();
  const values = await prepared.round();
  const compilerShare = (nodes.sum(compilers) - compiler) / (nodes.sum(cpuSeconds) - cpu);
  const seconds = String(Math.round(process.uptime())).padStart(4);
  const compiling =
    compilerShare > 0 && compilerShare <= 1
      ? `  (compilers ${Math.round(compilerShare * 100)} %)`
      : "";
  const text = values.map(valueText).join("  ");
  console.log(
    `# ${seconds} s ${nodes.contestant.name.padEnd(8)} ${load.metrics[0]!.name}: ${text}${compiling}`,
  );
  return { values, compilerShare, tookMs: performance.now() - startMs };
}

/** Resolves with `false` if Apache Kafka is still compiling at the limit. Nodes that share the cores compile more slowly. */
async function warmUp(turn: Turn, msMax: number): Promise<boolean> {
  const { contestant, brokers } = turn.nodes;
  const isKafka = contestant.product === "kafka";
  const limitMs = (isKafka ? msMax : Math.min(msMax, MOLDAU_WARM_UP_MS_MAX)) * brokers.length;
  return (await untilCompiled(() => runRound(turn), limitMs)) || !isKafka;
}

async function measure(load: Load, all: readonly Nodes[], run: Run): Promise<void> {
  const { options, samples, context } = run;
  const turns: Turn[] = [];
  for (const nodes of all.filter(({ contestant }) => takesPart(contestant, load))) {
    const turn = { load, nodes, prepared: await load.prepare(nodes, context) };
    turns.push(turn);
    if (options.quick || load.isCold === true || load.isLong === true) continue;
    if (!(await warmUp(turn, options.warmUpMsMax * LOAD_WARM_UP_SHARE)))
      for (const metric of load.metrics) samples.markCompiling(metric);
  }
  for (let round = 0; round < options.rounds; round++) {
    for (const turn of turns) {
      const { name } = turn.nodes.contestant;
      if (round > 0 && load.singleRoundFor?.includes(name) === true) continue;
      if (load.isCold !== true && options.memoryBytes === undefined) useFreeMemory(USED_BYTES);
      const { values, compilerShare } = await runRound(turn);
      samples.add(name, load.metrics, values);
      if (load.isLong === true && name === "kafka" && compilerShare > COMPILER_SHARE_MAX)
        for (const metric of load.metrics) samples.markCompiling(metric);
    }
    // The order alternates, so that a drift of the machine affects all contestants equally.
    turns.reverse();
  }
  for (const { prepared } of turns) await prepared.finish?.();
}

async function measureTogether(
  suite: Suite,
  contestants: readonly Contestant[],
  run: Run,
): Promise<void> {
  const { options, folder, context } = run;
  const all: Nodes[] = [];
  for (const contestant of contestants) {
    const configured = { ...contestant, settings: { ...suite.settings, ...contestant.settings } };
    all.push(await Nodes.start(configured, join(folder, contestant.name), suite.nodeCount));
  }
  let firstLoad = options.quick ? undefined : suite.warmUp;
  for (const load of suite.loads.filter(options.isChosen)) {
    if (firstLoad !== undefined && load.isCold !== true) {
      for (const nodes of all) {
        const prepared = await firstLoad.prepare(nodes, context);
        await warmUp({ load: firstLoad, nodes, prepared }, options.warmUpMsMax);
      }
      firstLoad = undefined;
    }
    await measure(load, all, run);
  }
  for (const nodes of all) await nodes.stop({ keepData: options.keep });
}

function save(suite: Suite, samples: Samples): void {
  const metrics = suite.loads
    .flatMap((load) => (load.isOptional === true ? [] : load.metrics))
    .filter(({ isDetail }) => isDetail !== true);
  saveTable(suite.section, samples.savedTable(metrics));
}

export async function compareBrokers(suite: Suite, args: readonly string[]): Promise<void> {
  const options = parseOptions(suite, args);
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "run-"));
  printConditions();
  if (options.keep) console.log(`# kept: ${folder}`);
  else process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const { contestants, sustainedBytes, sustainedRate, memoryBytes } = options;
  using _occupied = memoryBytes === undefined ? undefined : await occupyMemory(memoryBytes);
  const samples = new Samples();
  const context: LoadContext = {
    generator: await LoadGenerator.start(),
    factor: options.quick ? QUICK_FACTOR : 1,
    sustainedBytes,
    sustainedRate,
    referenceOf: (metric) => samples.medianOf(contestants[0]!.name, metric),
  };
  const groups = suite.needsWholeMachine === true ? contestants.map((one) => [one]) : [contestants];
  try {
    for (const group of groups)
      await measureTogether(suite, group, { options, context, samples, folder });
  } finally {
    context.generator.close();
    samples.print(contestants.map(({ name }) => name));
  }
  if (options.save) save(suite, samples);
}
