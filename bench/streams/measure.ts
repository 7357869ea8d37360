import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Kafka } from "../../src/libraries/client/index.ts";
import { javaStreamsLoads } from "../../test/interop/cache.ts";
import { start, type Running } from "../../test/interop/processes.ts";
import { residentMegabytes } from "../processes.ts";
import { median, valueText } from "../report.ts";
import { PARTITIONS, WINDOWS } from "./input.ts";
import type { Job } from "./job.ts";
import { finishedShare, verifyResults } from "./verify.ts";

const REPORT_EVERY = 10_000;
const POLL_MS = 200;
/**
 * A run is divided into parts of equal duration. The last ones are measured, and the others warm the program up. For
 * Moldau they must be long enough to include a write to SQLite.
 */
const PARTS = 6;
const MEASURED_PARTS = { kafka: 2, moldau: 3 };

export interface Figures {
  readonly cpuMicroseconds: number;
  readonly recordsPerSecond: number;
  readonly residentMegabytes: number;
  /** After a garbage collection at the end. NaN for Kafka Streams, whose state is outside of the heap. */
  readonly heapMegabytes: number;
  readonly firstResultSeconds: number;
}

interface Progress {
  readonly records: number;
  readonly cpuMs: number;
  readonly wallMs: number;
}

export async function measure(kafka: Kafka, job: Job): Promise<Figures> {
  await kafka.admin.createTopic({ name: job.name, partitions: PARTITIONS });
  const [command, ...args] =
    job.product === "kafka"
      ? (["java", "-cp", await javaStreamsLoads(), "StreamsLoads"] as const)
      : ([
          process.execPath,
          "--expose-gc",
          ...job.nodeOptions,
          join(import.meta.dirname, "program.mjs"),
        ] as const);
  const startMs = Date.now();
  const program = start(
    command,
    [...args, JSON.stringify({ ...job, ...WINDOWS, reportEvery: REPORT_EVERY })],
    `${job.folder}.log`,
  );
  const results = kafka.consume(job.name);
  await Promise.race([results[Symbol.asyncIterator]().next(), program.ended]);
  const firstMs = Date.now();
  await results.close();
  const resident: number[] = [];
  while (progressOf(program).at(-1)?.records !== job.records && Date.now() < firstMs + job.runMs) {
    resident.push(residentMegabytes(program.pid));
    await sleep(POLL_MS);
  }
  const marks = partsOf(progressOf(program));
  await program.stop();
  await verifyResults(kafka, job);
  const finished = await finishedShare(kafka, job);
  if (finished !== 1)
    console.log(`# ${valueText(100 * finished)} % of the repartitioned records are processed`);
  const [warm, last] = [marks.at(-1 - MEASURED_PARTS[job.product])!, marks.at(-1)!];
  const costs = marks.slice(1).map((mark, at) => valueText(cpuMicroseconds(marks[at]!, mark)));
  console.log(
    `# ${job.name}: ${valueText(last.records)} records, µs of CPU for one in each part: ${costs.join("  ")}`,
  );
  return {
    cpuMicroseconds: cpuMicroseconds(warm, last) / finished,
    recordsPerSecond:
      (1000 * finished * (last.records - warm.records)) / (last.wallMs - warm.wallMs),
    residentMegabytes: median(
      resident.slice((-resident.length * MEASURED_PARTS[job.product]) / PARTS),
    ),
    heapMegabytes: Number(/^heap (\d+)$/m.exec(program.output())?.[1]) / 1e6,
    firstResultSeconds: (firstMs - startMs) / 1000,
  };
}

function progressOf(program: Running): Progress[] {
  if (!program.alive) throw new Error(`the program has ended:\n${program.output().slice(-3000)}`);
  return [...program.output().matchAll(/^progress (\d+) (\d+) (\d+)\n/gm)].map(
    ([, records, cpuMs, wallMs]) => ({
      records: Number(records),
      cpuMs: Number(cpuMs),
      wallMs: Number(wallMs),
    }),
  );
}

/** The progress at the start of each part, and at the end. */
function partsOf(progress: readonly Progress[]): Progress[] {
  if (progress.length < 2)
    throw new Error("the program has processed too few records to be measured");
  const [firstMs, lastMs] = [progress[0]!.wallMs, progress.at(-1)!.wallMs];
  return Array.from({ length: PARTS + 1 }, (_, part) =>
    progress.findLast(({ wallMs }) => wallMs <= firstMs + ((lastMs - firstMs) * part) / PARTS)!,
  );
}

function cpuMicroseconds(from: Progress, to: Progress): number {
  return (1000 * (to.cpuMs - from.cpuMs)) / (to.records - from.records);
}
