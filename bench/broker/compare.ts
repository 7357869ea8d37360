/** Runs the loads of a suite on Apache Kafka and on Moldau. `bench/README.md` describes the method. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../test/interop/cache.ts";
import { printConditions, valueText } from "../report.ts";
import { LoadGenerator } from "./load-generator.ts";
import type { Load, LoadContext, PreparedLoad } from "./load.ts";
import { Nodes } from "./nodes.ts";
import { parseOptions, type Options } from "./options.ts";
import { Samples } from "./samples.ts";
import type { Suite } from "./suites.ts";
import { untilSteady, WARM_UP_BYTES } from "./warm-up.ts";

const QUICK_FACTOR = 0.25;
const GENERATOR_WARM_UP_ROUNDS = 3;

interface Run {
  readonly options: Options;
  readonly context: LoadContext;
  readonly samples: Samples;
  readonly folder: string;
}

/** A load whose rounds print their values. */
async function prepare(load: Load, nodes: Nodes, { context }: Run): Promise<PreparedLoad> {
  const prepared = await load.prepare(nodes, context);
  return {
    ...prepared,
    async round() {
      const values = await prepared.round();
      console.log(
        `# ${nodes.product.padEnd(6)} ${load.metrics[0]!.name}: ${values.map(valueText).join("  ")}`,
      );
      return values;
    },
  };
}

/** Uses a node of its own, so that the first round of each product meets a warm generator. */
async function warmGenerator(load: Load, { folder, options, context }: Run): Promise<void> {
  const nodes = await Nodes.start(options.products.at(-1)!, join(folder, "generator"), 1);
  const prepared = await load.prepare(nodes, context);
  for (let round = 0; round < GENERATOR_WARM_UP_ROUNDS; round++) await prepared.round();
  await nodes.stop({ keepData: false });
}

/** Sends the bytes of the warm-up. Throughput and CPU time of the first round get rows of their own. */
async function warmProducts(load: Load, products: readonly Nodes[], run: Run): Promise<void> {
  const cold = load.metrics.slice(0, 2).map(({ name, unit }) => ({ name: `cold, ${name}`, unit }));
  for (const nodes of products) {
    const prepared = await prepare(load, nodes, run);
    run.samples.add(nodes.product, cold, await prepared.round());
    while (nodes.bytesServed < WARM_UP_BYTES * nodes.brokers.length) await prepared.round();
  }
}

async function measure(load: Load, products: readonly Nodes[], run: Run): Promise<void> {
  const { options, samples } = run;
  const warmUpRounds = options.quick ? 0 : load.warmUpRounds;
  const turns = [];
  for (const nodes of products) {
    const prepared = await prepare(load, nodes, run);
    turns.push({ product: nodes.product, prepared });
    if (warmUpRounds !== undefined) {
      for (let round = 0; round < warmUpRounds; round++) await prepared.round();
    } else if (!(await untilSteady(async () => (await prepared.round())[0]!))) {
      samples.markUnsteady(nodes.product, load.metrics[0]!);
    }
  }
  for (let round = 0; round < options.rounds; round++) {
    for (const { product, prepared } of turns)
      samples.add(product, load.metrics, await prepared.round());
    // A B B A: a drift of the machine affects both equally.
    turns.reverse();
  }
  for (const { prepared } of turns) await prepared.finish?.();
}

async function measureSuite(suite: Suite, run: Run): Promise<void> {
  const { options, folder } = run;
  const products: Nodes[] = [];
  for (const product of options.products) {
    products.push(await Nodes.start(product, join(folder, product), suite.nodeCount));
  }
  for (const load of suite.beforeWarmUp.filter(options.isChosen))
    await measure(load, products, run);
  const loads = suite.loads.filter(options.isChosen);
  if (loads.length > 0 && !options.quick) {
    await warmGenerator(suite.loads[0], run);
    await warmProducts(suite.loads[0], products, run);
  }
  const last = loads.find(({ isLast }) => isLast);
  for (const load of loads) if (load !== last) await measure(load, products, run);
  for (const nodes of products.toReversed()) {
    if (last !== undefined) await measure(last, [nodes], run);
    await nodes.stop({ keepData: options.keep });
  }
}

export async function compareBrokers(suite: Suite, args: readonly string[]): Promise<void> {
  const options = parseOptions(suite, args);
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "run-"));
  printConditions();
  if (options.keep) console.log(`# kept: ${folder}`);
  else process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const samples = new Samples();
  const context: LoadContext = {
    generator: await LoadGenerator.start(),
    factor: options.quick ? QUICK_FACTOR : 1,
    referenceOf: (metric) => samples.medianOf(options.products[0], metric),
  };
  try {
    await measureSuite(suite, { options, context, samples, folder });
  } finally {
    context.generator.close();
    samples.print();
  }
  if (options.save) samples.save(suite.section);
}
