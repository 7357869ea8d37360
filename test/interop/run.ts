import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { answers, type Broker, type BrokerOptions, type Product } from "./broker.ts";
import { Missing } from "./cache.ts";
import { startKafkaForTest } from "./kafka.ts";
import { startMoldau } from "./moldau.ts";
import type { Part, PartContext, PartWithOwnBrokers } from "./part.ts";
import { parts } from "./parts.ts";
import { Report } from "./report.ts";

// Groups of tests are small and many: they need not wait for further members at their first join.
const settings = { "group.initial.rebalance.delay.ms": "0" };

function startBroker(product: Product, options: BrokerOptions): Promise<Broker> {
  const all = { ...options, settings: { ...settings, ...options.settings } };
  return product === "kafka" ? startKafkaForTest(all) : startMoldau(all);
}

interface Options {
  readonly product: Product;
  readonly keep: boolean;
  readonly chosen: readonly (Part | PartWithOwnBrokers)[];
}

function usage(problem: string): never {
  console.error(problem);
  console.error("usage: npm run interop [-- [--target moldau|kafka] [--keep] NAME…]");
  for (const part of parts) console.error(`  ${part.name.padEnd(20)} ${part.about}`);
  process.exit(2);
}

function parseOptions(): Options {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      target: { type: "string", default: "moldau" },
      keep: { type: "boolean", default: false },
    },
  });
  if (values.target !== "moldau" && values.target !== "kafka") usage(`no target ${values.target}`);
  const unknown = positionals.find((name) => !parts.some((part) => part.name === name));
  if (unknown !== undefined) usage(`there is no part ${unknown}`);
  return {
    product: values.target,
    keep: values.keep,
    chosen: parts.filter(({ name, isOptional }) =>
      positionals.length === 0 ? isOptional !== true : positionals.includes(name),
    ),
  };
}

/** Runs one part after the other. */
class Runner {
  readonly #options: Options;
  readonly #report: Report;
  readonly #scratch: string;
  #starts = 0;

  constructor(options: Options, report: Report, scratch: string) {
    this.#options = options;
    this.#report = report;
    this.#scratch = scratch;
  }

  async runWithSharedBroker(parts: readonly Part[]): Promise<void> {
    if (parts.length === 0) return;
    let broker = await this.#startShared();
    console.log(`# ${this.#options.product} at ${broker.bootstrap}, process ${broker.process.pid}`);
    for (const part of parts) {
      const shared = broker;
      await this.#run(part.name, (context) => part.run({ ...context, broker: shared }));
      if (!(await answers(broker.port, 5000))) {
        const tail = broker.process.output().split("\n").slice(-20).join("\n");
        this.#report.fail(part.name, "the broker still answers afterwards", tail);
        await broker.kill();
        broker = await this.#startShared();
      }
    }
    await this.#report.test("suite", "the broker stops on SIGTERM", () => broker.stop());
  }

  /** Takes the parts from the front of the list, which several calls may share. */
  async runWithOwnBrokers(parts: PartWithOwnBrokers[]): Promise<void> {
    while (parts.length > 0) {
      const part = parts.shift()!;
      await this.#run(part.name, (context) => part.run(context));
    }
  }

  #startShared(): Promise<Broker> {
    this.#starts += 1;
    return startBroker(this.#options.product, {
      dataDir: join(this.#scratch, `data-${this.#starts}`),
      logPath: join(this.#scratch, `broker-${this.#starts}.log`),
    });
  }

  async #run(name: string, run: (context: PartContext) => Promise<void>): Promise<void> {
    const { product, keep } = this.#options;
    const scratch = join(this.#scratch, name);
    mkdirSync(scratch, { recursive: true });
    const began = performance.now();
    try {
      await run({ product, report: this.#report, scratch, start: startBroker });
    } catch (error) {
      if (error instanceof Missing) this.#report.skip(name, error.message);
      else this.#report.fail(name, "the part runs", String(error));
    }
    console.log(`# ${name}: ${secondsSince(began)} s`);
    if (!keep) rmSync(scratch, { recursive: true, force: true });
  }
}

function secondsSince(beganMs: number): number {
  return Math.round((performance.now() - beganMs) / 1000);
}

async function main(): Promise<void> {
  const options = parseOptions();
  const report = new Report();
  const scratch = mkdtempSync(join(tmpdir(), "moldau-interop-"));
  const began = performance.now();
  const runner = new Runner(options, report, scratch);
  const sharing: Part[] = [];
  const others: PartWithOwnBrokers[] = [];
  for (const part of options.chosen) {
    if (part.ownBrokers === true) others.push(part);
    else sharing.push(part);
  }
  try {
    // Most of the time they wait, so two parts at a time need little more of the processors than one.
    await Promise.all([
      runner.runWithSharedBroker(sharing).then(() => runner.runWithOwnBrokers(others)),
      runner.runWithOwnBrokers(others),
    ]);
  } catch (error) {
    report.fail("suite", "the broker starts", String(error));
  }
  if (options.keep) console.log(`# kept: ${scratch}`);
  else rmSync(scratch, { recursive: true, force: true });
  console.log(`# ${secondsSince(began)} s`);
  for (const failure of report.failures) console.log(`# failed: ${failure}`);
  console.log(report.summary());
  process.exitCode = report.failed === 0 ? 0 : 1;
}

await main();
