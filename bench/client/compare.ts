/**
 * `npm run bench -- client`: compares Moldau's client with others on one broker. Each load runs in a process of its own.
 * The clients take turns, so that a drift of the machine affects all of them equally.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type { Broker, Product } from "../../test/interop/broker.ts";
import { root } from "../../test/interop/cache.ts";
import { startKafka } from "../../test/interop/kafka.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { run } from "../../test/interop/processes.ts";
import { printConditions } from "../report.ts";
import { availableClients, candidates, moldauModule, type BenchClient } from "./clients.ts";
import { createTopic, discardTopic, fillTopic } from "./data.ts";
import { topOf } from "./profile.ts";
import { MEMORY_RATE, memoryRow, rows, type Outcome, type Row } from "./rows.ts";
import { ComparisonTable } from "./table.ts";

interface Options {
  readonly product: Product;
  readonly rounds: number;
  readonly quick: boolean;
  /** Whether the table goes into `docs/reference/performance.md`. */
  readonly save: boolean;
  /** The directory for profiles of Moldau's client; `undefined` without `--profile`. */
  readonly profiles: string | undefined;
  readonly clients: readonly string[];
  readonly rows: readonly Row[];
}

const usageLine =
  "usage: npm run bench -- client [--quick] [--save] [--memory] [--rounds N] [--profile] [--target kafka|moldau] [--client NAME]… [--row TEXT]…";

function usage(problem: string): never {
  console.error(problem);
  console.error(usageLine);
  console.error(`clients: ${candidates.map((client) => client.name).join(" ")}`);
  process.exit(2);
}

function parseOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: { type: "boolean", default: false },
      save: { type: "boolean", default: false },
      memory: { type: "boolean", default: false },
      profile: { type: "boolean", default: false },
      rounds: { type: "string" },
      target: { type: "string", default: "kafka" },
      client: { type: "string", multiple: true, default: [] },
      row: { type: "string", multiple: true, default: [] },
    },
  });
  const { quick, save, memory, profile, target, client, row } = values;
  if (save && quick) usage("the figures of --quick are too rough to be saved");
  const rounds = Number(values.rounds ?? (quick || memory ? 1 : 3));
  if (!Number.isInteger(rounds) || rounds < 1) usage(`--rounds ${values.rounds} is no count`);
  if (target !== "kafka" && target !== "moldau") usage(`no target ${target}`);
  const unknown = client.find((name) => !candidates.some((candidate) => candidate.name === name));
  if (unknown !== undefined) usage(`there is no client ${unknown}`);
  const all = memory ? [memoryRow] : [...rows, memoryRow];
  const chosen = all.filter(
    ({ measures }) =>
      row.length === 0 || measures.some(({ name }) => row.some((text) => name.includes(text))),
  );
  if (chosen.length === 0) usage(`no row is called ${row.join(" or ")}`);
  const profiles = profile ? join(root, ".cache", "bench", "profiles") : undefined;
  const picked = memory ? long(chosen) : chosen;
  return { product: target, rounds, quick, save, profiles, clients: client, rows: picked };
}

/** Duration of the memory row with `--memory`. */
const LONG_MEMORY_SECONDS = 600;
let memorySeconds = 20;

function long(chosen: readonly Row[]): readonly Row[] {
  memorySeconds = LONG_MEMORY_SECONDS;
  return chosen;
}

/** Size of a topic that clients read: large enough for the fastest one to warm up. */
const FILLED_BYTES = 500_000_000;

/** Records that the broker takes before the first measurement, because it compiles its code meanwhile. */
const WARM_UP_RECORDS = 3_000_000;
const WARM_UP_VALUE_BYTES = 100;

interface Source {
  readonly topic: string;
  readonly records: number;
}

/** Runs the loads of one broker. */
class Comparison {
  readonly #broker: Broker;
  readonly #options: Options;
  readonly #sources = new Map<string, Promise<Source>>();
  #names = 0;

  constructor(broker: Broker, options: Options) {
    this.#broker = broker;
    this.#options = options;
  }

  /** Warms up the broker, also with the loads in which its own speed matters most. */
  async warmUp(clients: readonly BenchClient[]): Promise<void> {
    const what = { valueBytes: WARM_UP_VALUE_BYTES, json: false, records: WARM_UP_RECORDS };
    await fillTopic(this.#broker.port, await this.#emptyTopic(), what);
    const warming = clients.filter(({ kind }) => kind !== "javascript");
    for (const row of this.#options.rows.filter(({ isBrokerBound }) => isBrokerBound)) {
      // Apache Kafka gets faster for more than 100,000 small requests.
      const turns = row.load === "single" ? [...warming, ...warming] : warming;
      for (const client of turns)
        if (client.loads.includes(row.load)) await this.measure(client, row);
    }
  }

  async measure(client: BenchClient, row: Row): Promise<Outcome> {
    const { quick } = this.#options;
    const { load, valueBytes } = row;
    const reads = load === "consume" || load === "consume-json";
    const source = reads ? await this.#source(valueBytes, load === "consume-json") : undefined;
    const topic = source?.topic ?? (await this.#emptyTopic());
    const job = {
      load: reads ? "consume" : load,
      json: load === "consume-json",
      bootstrap: this.#broker.bootstrap,
      topic,
      group: `bench-${process.pid}-${this.#names++}`,
      valueBytes,
      // Leaves out the last ones, which may still be in flight when time ends.
      records: Math.floor((source?.records ?? 0) * 0.98),
      seconds: load === "memory" ? memorySeconds : quick ? 2 : 6,
      warmSeconds: quick ? 1 : 3,
      rate: MEMORY_RATE,
      moldau: moldauModule(),
      shipments: pathToFileURL(join(root, "bench", "shipments.ts")).href,
    };
    const [program = "", ...args] = client.command;
    const timeoutMs = (job.seconds + 60) * 1000;
    const profile = client.kind === "own" ? this.#profileOf(row) : undefined;
    const all = [...(profile?.args ?? []), ...args, JSON.stringify(job)];
    const outcome = await run(program, all, { timeoutMs });
    if (!reads) await discardTopic(this.#broker.bootstrap, topic);
    if (profile !== undefined) for (const text of topOf(profile.path)) console.log(`#   ${text}`);
    const line = outcome.stdout.split("\n").find((text) => text.startsWith("{"));
    if (outcome.code !== 0 || line === undefined) {
      throw new Error(outcome.stderr.trim().split("\n").slice(0, 5).join(" | "));
    }
    return numbersIn(JSON.parse(line));
  }

  #profileOf({ load, valueBytes }: Row): { args: readonly string[]; path: string } | undefined {
    const { profiles } = this.#options;
    if (profiles === undefined) return undefined;
    const name = `${load}-${valueBytes}.cpuprofile`;
    const args = ["--cpu-prof", `--cpu-prof-dir=${profiles}`, `--cpu-prof-name=${name}`];
    return { args, path: join(profiles, name) };
  }

  async #emptyTopic(): Promise<string> {
    const topic = `bench-${process.pid}-${this.#names++}`;
    await createTopic(this.#broker.port, topic);
    return topic;
  }

  /** A topic that is filled once and read by all clients. */
  #source(valueBytes: number, json: boolean): Promise<Source> {
    const key = `${valueBytes} ${json}`;
    const made =
      this.#sources.get(key) ??
      this.#emptyTopic().then(async (topic) => {
        const records = Math.floor(FILLED_BYTES / valueBytes);
        return {
          topic,
          records: await fillTopic(this.#broker.port, topic, { valueBytes, json, records }),
        };
      });
    this.#sources.set(key, made);
    return made;
  }
}

function numbersIn(parsed: unknown): Outcome {
  if (typeof parsed !== "object" || parsed === null) return {};
  return Object.fromEntries(Object.entries(parsed).map(([name, value]) => [name, Number(value)]));
}

function build(): void {
  if (process.env.MOLDAU_CLIENT !== undefined && process.env.MOLDAU_BIN !== undefined) return;
  if (process.env.MOLDAU_CLIENT !== undefined) return;
  execFileSync(process.execPath, [join(root, "scripts", "build", "build.ts")], { stdio: "ignore" });
}

/** Starts a broker whose groups form without a delay. */
export async function startBroker(product: Product, folder: string): Promise<Broker> {
  const settings = {
    "group.initial.rebalance.delay.ms": "0",
    "log.segment.delete.delay.ms": "500",
    "log.initial.task.delay.ms": "0",
  };
  const options = { dataDir: join(folder, "data"), logPath: join(folder, "log"), settings };
  return product === "kafka" ? startKafka(options) : startMoldau(options);
}

/** Runs the comparison with the arguments after `client`. */
export async function compareClients(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  build();
  const clients = await availableClients(options.clients);
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "client-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions(`, against ${options.product}`);
  const broker = await startBroker(options.product, folder);
  const comparison = new Comparison(broker, options);
  const table = new ComparisonTable(clients);
  await comparison.warmUp(clients);
  for (let round = 1; round <= options.rounds; round += 1) {
    for (const row of options.rows) {
      // Every second round has the reverse order.
      const turn = round % 2 === 1 ? clients : [...clients].reverse();
      for (const client of turn.filter(({ loads }) => loads.includes(row.load))) {
        const title = `${client.name.padEnd(12)} ${row.measures[0]?.name ?? ""}`;
        try {
          table.note(client, row, await comparison.measure(client, row));
          console.log(`# ${title}: ${table.last(client, row)}`);
        } catch (error) {
          console.log(`# ${title} failed: ${String(error)}`);
        }
      }
    }
  }
  await broker.stop().catch((error: unknown) => console.log(`# ${String(error)}`));
  table.print(options.rows, options.save);
}
