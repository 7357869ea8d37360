import { rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { javaStreamsRestore } from "../../../test/interop/cache.ts";
import { run, startWithPipes } from "../../../test/interop/processes.ts";
import { compilerCpuSeconds, cpuSeconds } from "../../processes.ts";
import { valueText } from "../../report.ts";

const KAFKA_WARM_UP_ROUNDS = 2;
const TIMEOUT_MS = 900_000;

/** The changelogs of a program with two stores. */
export interface State {
  readonly name: string;
  readonly keys: number;
  readonly versions: number;
}

export interface Job extends State {
  readonly bootstrap: string;
  /** The clone whose `dist` runs. */
  readonly clone: string;
  readonly folder?: string | undefined;
  readonly cacheBytes?: number;
}

export interface Figures {
  readonly rowMicroseconds: number;
  readonly readMicroseconds?: number;
  readonly longestTurnMs?: number;
  readonly peakMegabytes?: number;
}

export async function restoreInMoldau(
  job: Job,
  nodeOptions: readonly string[] = [],
): Promise<Figures> {
  const args = [...nodeOptions, join(import.meta.dirname, "program.mjs"), JSON.stringify(job)];
  const { code, stdout, stderr } = await run(process.execPath, args, { timeoutMs: TIMEOUT_MS });
  if (code !== 0) throw new Error(`the restore in ${job.clone} has failed:\n${stderr}`);
  if (job.folder !== undefined) rmSync(job.folder, { recursive: true });
  return JSON.parse(stdout);
}

/** All rounds run in one JVM, and the time of its compilers does not count. */
export async function restoreInKafka(
  job: State & Record<"bootstrap" | "folder", string>,
  rounds: number,
): Promise<Figures[]> {
  const java = startWithPipes("java", [
    // The time of a compiler thread that has exited could not be subtracted.
    "-XX:-UseDynamicNumberOfCompilerThreads",
    "-cp",
    await javaStreamsRestore(),
    "StreamsRestore",
    JSON.stringify(job),
  ]);
  let log = "";
  java.stderr.on("data", (text: Buffer) => (log += text.toString()));
  const figures: Figures[] = [];
  let beforeSeconds = 0;
  const beginRound = (): boolean => java.stdin.write(`${job.folder}-${figures.length}\n`);
  try {
    beginRound();
    for await (const line of createInterface({ input: java.stdout })) {
      log += `${line}\n`;
      if (!line.startsWith("restored ")) continue;
      if (!line.includes(`"n":${job.versions}`)) break;
      const seconds = cpuSeconds(java.pid!) - compilerCpuSeconds(java.pid!);
      console.log(`# Kafka Streams: ${valueText(seconds - beforeSeconds)} s of CPU`);
      figures.push({ rowMicroseconds: (1e6 * (seconds - beforeSeconds)) / (2 * job.keys) });
      beforeSeconds = seconds;
      if (figures.length === KAFKA_WARM_UP_ROUNDS + rounds) return figures.slice(-rounds);
      beginRound();
    }
    throw new Error(`the restore in Kafka Streams has failed:\n${log.slice(-3000)}`);
  } finally {
    java.kill("SIGKILL");
  }
}
