/** `npm run bench -- scrub`: the cost of verifying stored records, in a first read and in the scrubber. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { refuseUsage } from "../scripts/lib.ts";
import { scrub } from "../test/chaos/operating.ts";
import type { Broker } from "../test/interop/broker.ts";
import { root } from "../test/interop/cache.ts";
import { moldauBin, startMoldau } from "../test/interop/moldau.ts";
import { produceOnce, until } from "./broker/start-loads.ts";
import { load } from "./broker/wire-loads.ts";
import { costOf } from "./processes.ts";
import { printConditions, printTable, saveTable, summary } from "./report.ts";

const topic = "stored";
const RECORD_BYTES = 1000;
/** A gigabyte is only a thousand fetches, so V8 compiles during the first few. */
const WARM_UP_BYTES = 6e9;
/** The broker looks at the modification time of a segment at most every 100 ms. */
const NOTICED_AFTER_MS = 150;
/** The checks cost something for each batch, and something for each byte. */
const SHAPES = [
  { label: "64 KB batches", records: 64, count: 16_000 },
  { label: "1 KB batches", records: 1, count: 200_000 },
] as const;

/** The measurements of each row. */
type Rows = Map<string, { readonly megabytesPerSecond: number; readonly cpuPerGigabyte: number }[]>;

/** A build of Moldau, and a directory that it has written itself. */
interface Subject {
  readonly bin: string;
  readonly dataDir: string;
  readonly label: string;
}

async function withBroker(
  { bin, dataDir }: Subject,
  use: (broker: Broker) => Promise<unknown>,
): Promise<void> {
  const settings = { "log.segment.bytes": String(128 * 1024 * 1024), "num.partitions": "1" };
  const args = ["--console", "off", "--schema-registry", "off"];
  const broker = await startMoldau({ bin, dataDir, logPath: `${dataDir}.log`, settings, args });
  try {
    await until(broker.port, (connection) => produceOnce(connection, topic, 1));
    await use(broker);
  } finally {
    await broker.stop();
  }
}

function dropFromPageCache(paths: readonly string[]): void {
  for (const path of paths) {
    execFileSync("dd", [`if=${path}`, "iflag=nocache", "count=0", "status=none"]);
  }
}

/** A new modification time makes the broker verify the segments again, as a restart would. */
async function endTrust(paths: readonly string[]): Promise<void> {
  for (const path of paths) utimesSync(path, new Date(), new Date());
  await sleep(NOTICED_AFTER_MS);
}

async function measureRound(subject: Subject, rows: Rows, warmUpBytes: number): Promise<void> {
  const folder = join(subject.dataDir, `${topic}-0`);
  const segments = readdirSync(folder)
    .filter((name) => name.endsWith(".log"))
    .map((name) => join(folder, name));
  const bytes = segments.reduce((sum, path) => sum + statSync(path).size, 0);
  const note = (what: string, seconds: number, cpu: number): void => {
    const name = `${what}, ${subject.label}`;
    const cost = { megabytesPerSecond: bytes / 1e6 / seconds, cpuPerGigabyte: cpu / (bytes / 1e9) };
    rows.set(name, [...(rows.get(name) ?? []), cost]);
  };
  const read = async (broker: Broker, what?: string): Promise<void> => {
    const { result, cpu } = await costOf(broker.process.pid, () =>
      load(broker, "consume", { topic, count: bytes }),
    );
    if (result.bytes! < bytes) throw new Error(`only ${result.bytes} of ${bytes} bytes were read`);
    if (what !== undefined) note(what, result.seconds!, cpu);
  };
  await withBroker(subject, async (broker) => {
    const { pid } = broker.process;
    for (let pass = 0; pass * bytes < warmUpBytes; pass++) {
      if (pass % 3 === 0) dropFromPageCache(segments);
      if (pass % 3 === 2) await endTrust(segments);
      await read(broker);
    }
    dropFromPageCache(segments);
    await read(broker, "first read, from the disk");
    await read(broker, "second read, from memory");
    await endTrust(segments);
    await read(broker, "first read, from memory");
    dropFromPageCache(segments);
    const { seconds, cpu } = await costOf(pid, () => scrub(broker.bootstrap, 1));
    note("`cluster scrub`", seconds, cpu);
  });
}

export async function measureScrubbing(args: string[]): Promise<void> {
  const options = {
    save: { type: "boolean", default: false },
    quick: { type: "boolean", default: false },
    baseline: { type: "string" },
  } as const;
  const { save, quick, baseline } = parseArgs({ args, options }).values;
  if (save && (quick || baseline !== undefined)) {
    refuseUsage("--save cannot be combined with --quick or --baseline", "See bench/README.md.");
  }
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "scrub-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions();
  const rows: Rows = new Map();
  const warmUpBytes = quick ? WARM_UP_BYTES / 20 : WARM_UP_BYTES;
  for (const { label, records, count } of SHAPES) {
    const dataDir = join(folder, String(records));
    const subjects: Subject[] = [{ bin: moldauBin(), dataDir, label }];
    if (baseline !== undefined) {
      const bin = join(baseline, "dist", "cli", "bin.js");
      subjects.push({ bin, dataDir: `${dataDir}-baseline`, label: `${label}, baseline` });
    }
    const data = { topic, records, "record-bytes": RECORD_BYTES, count: quick ? count / 4 : count };
    for (const one of subjects) await withBroker(one, (broker) => load(broker, "produce", data));
    for (let round = 0; round < (quick ? 1 : 3); round++) {
      for (const subject of subjects) await measureRound(subject, rows, warmUpBytes);
    }
  }
  const table = [
    ["read", "MB/s", "CPU-s/GB"],
    ...[...rows].map(([name, costs]) => [
      name,
      summary(costs.map(({ megabytesPerSecond }) => megabytesPerSecond)),
      summary(costs.map(({ cpuPerGigabyte }) => cpuPerGigabyte)),
    ]),
  ];
  printTable(table);
  if (save) saveTable("scrub", table);
}
