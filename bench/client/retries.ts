/** `npm run bench -- retries`: the CPU time of a worker beside that of `forEach`, while nothing fails. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { refuseUsage, sourcePath } from "../../scripts/lib.ts";
import { root } from "../../test/interop/cache.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { median, printConditions, printTable, summary } from "../report.ts";
import { createTopic, fillTopic } from "./data.ts";

const RECORDS = 4_000_000;
const CONCURRENCIES = [1, "partition", "key"] as const;
const PROGRAM = join(import.meta.dirname, "programs", "retries.mjs");

/** A build of the client, and the options of its consumer. */
interface Variant {
  readonly label: string;
  readonly clone: string;
  readonly options: object;
}

/** Returns CPU seconds for a million records. */
function runOnce({ clone, options }: Variant, job: object): number {
  const module = pathToFileURL(sourcePath("client/index.ts", clone)).href;
  const given = JSON.stringify({ ...job, module, options, warmSeconds: 5, seconds: 60 });
  const line = execFileSync(process.execPath, [PROGRAM, given], { encoding: "utf8" });
  const { cpu, records } = JSON.parse(line) as { cpu: number; records: number };
  return (cpu / records) * 1e6;
}

export async function measureRetries(args: string[]): Promise<void> {
  const options = {
    quick: { type: "boolean", default: false },
    rounds: { type: "string" },
    baseline: { type: "string" },
  } as const;
  const { quick, baseline, ...values } = parseArgs({ args, options }).values;
  const rounds = Number(values.rounds ?? (quick ? 1 : 5));
  if (!Number.isInteger(rounds) || rounds < 1)
    refuseUsage(`--rounds ${values.rounds} is no count`, "See bench/README.md.");
  const variants: Variant[] = [
    { label: "forEach", clone: root, options: {} },
    { label: "worker", clone: root, options: { isWorker: true } },
  ];
  if (baseline !== undefined)
    variants.push({
      label: "worker of the baseline",
      clone: resolve(baseline),
      options: { isWorker: true },
    });
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "retries-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions();
  const broker = await startMoldau({
    dataDir: join(folder, "data"),
    logPath: join(folder, "broker.log"),
    settings: { "group.initial.rebalance.delay.ms": "0", "log.retention.ms": "-1" },
    args: ["--console", "off", "--schema-registry", "off"],
  });
  const table = [["concurrency", "consumer", "CPU-s/million", "ratio"]];
  try {
    for (const topic of ["source", "dead"]) await createTopic(broker.port, topic);
    const data = { valueBytes: 100, json: false, records: quick ? RECORDS / 40 : RECORDS };
    await fillTopic(broker.port, "source", data);
    // The program counts in hundreds, so it needs some records to spare.
    const records = data.records - 1_000;
    for (const concurrency of CONCURRENCIES) {
      const costs = new Map(variants.map((variant): [Variant, number[]] => [variant, []]));
      for (let round = 0; round < rounds; round++) {
        for (const variant of round % 2 === 0 ? variants : variants.toReversed()) {
          const group = `${concurrency} ${round} ${variant.label}`;
          const job = { bootstrap: broker.bootstrap, group, concurrency, records };
          costs.get(variant)!.push(runOnce(variant, job));
        }
      }
      const plain = median(costs.get(variants[0]!)!);
      for (const [{ label }, all] of costs)
        table.push([`${concurrency}`, label, summary(all), (median(all) / plain).toFixed(2)]);
    }
  } finally {
    await broker.stop();
  }
  printTable(table);
}
