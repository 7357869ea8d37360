/** `npm run bench -- waiting-keys`: what keys that are down cost a worker with `order: "key"`, and what healthy ones cost. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { sourcePath } from "../../scripts/lib.ts";
import { connect } from "../../src/index.ts";
import { root } from "../../test/interop/cache.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { median, printConditions, printTable, summary } from "../report.ts";

const PROGRAM = join(import.meta.dirname, "programs", "waiting-keys.mjs");
const KEYS = 100;
const DOWN = 5;
const TOPICS = { small: 100_000, large: 1_000_000 };
const VALUE = Buffer.alloc(100, "x");

interface Result {
  readonly seconds: number;
  readonly cpu: number;
  readonly records: number;
  readonly bytes: number;
}

/** The keys below `down` fail, and a run ends when all others than those below `uncounted` are done. */
interface Load {
  readonly topic: keyof typeof TOPICS;
  readonly down: number;
  readonly uncounted: number;
  /** Whether each call waits for a turn of the event loop. */
  readonly waits?: boolean;
  readonly order?: "key" | "partition";
  readonly clone?: string;
}

interface Comparison {
  readonly name: string;
  readonly figureOf: (result: Result) => number;
  readonly loads: readonly [measured: Load, beside: Load];
}

function comparisonsWith(baseline: string | undefined): Comparison[] {
  const small = { topic: "small", down: DOWN, uncounted: DOWN } as const;
  const healthy = { topic: "large", down: 0, uncounted: 0 } as const;
  const costOf = (order: "key" | "partition"): Comparison => ({
    name: `CPU µs for a healthy record with order "${order}", beside the baseline`,
    figureOf: ({ cpu, records }) => (cpu / records) * 1e6,
    loads: [
      { ...healthy, order },
      { ...healthy, order, clone: resolve(baseline ?? "") },
    ],
  });
  return [
    {
      name: "ms until the healthy keys are done, beside no failures",
      figureOf: ({ seconds }) => seconds * 1_000,
      loads: [
        { ...small, waits: true },
        { ...small, waits: true, down: 0 },
      ],
    },
    {
      name: "MB with a tenfold backlog, beside the small one",
      figureOf: ({ bytes }) => bytes / 1e6,
      loads: [{ ...small, topic: "large" }, small],
    },
    ...(baseline === undefined ? [] : [costOf("key"), costOf("partition")]),
  ];
}

async function fillTopics(bootstrap: string): Promise<void> {
  await using kafka = await connect(bootstrap);
  const records = Array.from({ length: 100 * KEYS }, (_, index) => ({
    key: Buffer.of(index % KEYS),
    value: VALUE,
  }));
  const producer = kafka.producer();
  for (const [name, count] of Object.entries(TOPICS)) {
    await kafka.admin.createTopic({ name, partitions: 1 });
    for (let sent = 0; sent < count; sent += records.length) await producer.sendAll(name, records);
  }
}

function runOnce({ clone = root, ...load }: Load, bootstrap: string, group: string): Result {
  const module = pathToFileURL(sourcePath("client/index.ts", clone)).href;
  const records = (TOPICS[load.topic] / KEYS) * (KEYS - load.uncounted);
  const job = JSON.stringify({ ...load, module, records, bootstrap, group });
  return JSON.parse(
    execFileSync(process.execPath, ["--expose-gc", PROGRAM, job], { encoding: "utf8" }),
  );
}

export async function measureWaitingKeys(args: string[]): Promise<void> {
  const options = { quick: { type: "boolean" }, baseline: { type: "string" } } as const;
  const { quick, baseline } = parseArgs({ args, options }).values;
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "waiting-keys-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions();
  const broker = await startMoldau({
    dataDir: join(folder, "data"),
    logPath: join(folder, "broker.log"),
    settings: { "group.initial.rebalance.delay.ms": "0" },
    args: ["--console", "off", "--schema-registry", "off"],
  });
  const table = [["figure", "measured", "beside", "ratio"]];
  let groups = 0;
  try {
    await fillTopics(broker.bootstrap);
    for (const { name, figureOf, loads } of comparisonsWith(baseline)) {
      const figures: [number[], number[]] = [[], []];
      for (let round = 0; round < (quick ? 1 : 4); round++)
        for (const side of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const))
          figures[side].push(figureOf(runOnce(loads[side], broker.bootstrap, `group-${groups++}`)));
      const [measured, beside] = figures;
      table.push([
        name,
        summary(measured),
        summary(beside),
        (median(measured) / median(beside)).toFixed(2),
      ]);
    }
  } finally {
    await broker.stop();
  }
  printTable(table);
}
