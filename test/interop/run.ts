import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readArguments, refuseUsage } from "../../scripts/lib.ts";
import { answers, type Broker, type BrokerOptions, type Product } from "./broker.ts";
import { startKafkaForTest } from "./kafka.ts";
import { startMoldau } from "./moldau.ts";
import type { Part, PartContext, PartWithOwnBrokers } from "./part.ts";
import { groups, parts } from "./parts.ts";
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
  readonly records: boolean;
  readonly chosen: readonly (Part | PartWithOwnBrokers)[];
}

const USAGE = `Test Moldau with other clients and beside Apache Kafka

Usage
  npm run task -- interop [PART]… [options]

Arguments
  [PART]…  parts to run (default: all)

Options
      --core         run the parts of .ci/run
      --rest         run all other parts
      --group NAME   run a group: ${[...groups.keys()].join(", ")}
      --list         print the chosen parts instead of running them
      --record       replace the recordings of the chosen parts with Apache Kafka's answers
      --target NAME  test moldau (the default) or kafka
      --keep         keep the folder with the output of brokers and clients
  -h, --help         print this text

Examples
  npm run task -- interop java kcat
  npm run task -- interop --record differential`;

function groupOf(part: Part | PartWithOwnBrokers): string {
  return [...groups].find(([, members]) => members.includes(part))?.[0] ?? "";
}

function parseOptions(): Options {
  const { values, positionals } = readArguments(USAGE, {
    core: { type: "boolean", default: false },
    rest: { type: "boolean", default: false },
    group: { type: "string" },
    list: { type: "boolean", default: false },
    record: { type: "boolean", default: false },
    target: { type: "string", default: "moldau" },
    keep: { type: "boolean", default: false },
  });
  const { target, group } = values;
  if (group !== undefined && !groups.has(group)) refuseUsage(`there is no group ${group}`, USAGE);
  if (target !== "moldau" && target !== "kafka") refuseUsage(`there is no target ${target}`, USAGE);
  const unknown = positionals.find((name) => !parts.some((part) => part.name === name));
  if (unknown !== undefined) refuseUsage(`there is no part ${unknown}; see --list`, USAGE);
  const named = parts.filter(
    (part) =>
      positionals.includes(part.name) ||
      groupOf(part) === group ||
      (groupOf(part) === "core" ? values.core : values.rest),
  );
  const chosen = named.length === 0 ? parts : named;
  if (values.list) {
    for (const part of chosen)
      console.log(`${part.name.padEnd(22)} ${groupOf(part).padEnd(12)} ${part.about}`);
    process.exit(0);
  }
  return { product: target, keep: values.keep, records: values.record, chosen };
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
    const { product, keep, records } = this.#options;
    const scratch = join(this.#scratch, name);
    mkdirSync(scratch, { recursive: true });
    const began = performance.now();
    const failedBefore = this.#report.failed;
    try {
      await run({ product, report: this.#report, records, scratch, start: startBroker });
    } catch (error) {
      this.#report.fail(name, "the part runs", String(error));
    }
    console.log(`# ${name}: ${secondsSince(began)} s`);
    if (!keep && this.#report.failed === failedBefore)
      rmSync(scratch, { recursive: true, force: true });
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
  const last: PartWithOwnBrokers[] = [];
  for (const part of options.chosen) {
    if (part.ownBrokers !== true) sharing.push(part);
    else (part.runsAlone === true ? last : others).push(part);
  }
  try {
    // Most of the time they wait, so two parts at a time need little more of the processors than one.
    await Promise.all([
      runner.runWithSharedBroker(sharing).then(() => runner.runWithOwnBrokers(others)),
      runner.runWithOwnBrokers(others),
    ]);
    await runner.runWithOwnBrokers(last);
  } catch (error) {
    report.fail("suite", "the broker starts", String(error));
  }
  if (options.keep || report.failed > 0) console.log(`# kept: ${scratch}`);
  else rmSync(scratch, { recursive: true, force: true });
  console.log(`# ${secondsSince(began)} s`);
  for (const failure of report.failures) console.log(`# failed: ${failure}`);
  console.log(report.summary());
  process.exitCode = report.failed === 0 ? 0 : 1;
}

await main();
