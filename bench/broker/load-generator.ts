import { spawn, type ChildProcessByStdio } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { javaLoadGenerator } from "../../test/interop/cache.ts";
import { cpuSeconds } from "../processes.ts";

/** A job fails if it prints nothing for so long. */
const SILENCE_MS_MAX = 900_000;

export type ClientSettings = Readonly<Record<string, string | number>>;

export interface Job {
  readonly mode: "produce" | "consume" | "transactions" | "aborts" | "sustained" | "everyday";
  /** The mode `everyday` takes several topics, separated by commas. */
  readonly topic: string;
  readonly recordBytes: number;
  /** The job ends after so many records, or after `durationMs`. */
  readonly records?: number;
  readonly durationMs?: number;
  /** Records per second. Without it, as many as possible. */
  readonly rate?: number;
  /** The number of producers in the modes `transactions`, `aborts`, `sustained` and `everyday`. */
  readonly producers?: number;
  /** The size of a transaction in the mode `aborts`, which aborts every other one and counts the committed records. */
  readonly transactionRecords?: number;
  /** The number of consumers that each read all records while they are produced. */
  readonly consumers?: number;
  /** Whether each of these consumers joins a group of its own. */
  readonly usesGroups?: boolean;
  /** In the mode `everyday`, each of these consumers is a share group with so many members. */
  readonly shareMembers?: number;
  /** In the mode `everyday`, each record has a transaction of its own. */
  readonly usesTransactions?: boolean;
  readonly client: ClientSettings;
}

export interface JobResult {
  /** Records, or transactions. */
  readonly count: number;
  readonly seconds: number;
  /** With a `rate`, the time from the producer to the consumer. In a sustained job, the time until the acknowledgement. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The records per second that the consumer of a sustained job read until it had caught up. */
  readonly catchUpPerSecond: number;
  /** The CPU seconds that the generator has used. */
  readonly cpu: number;
}

/** The generator waits at each of these points of a job until the function has returned. */
export interface JobEvents {
  /** The clients are connected, and the measured time begins. */
  readonly start?: () => void;
  /** The measured time has ended, and the clients are still connected. */
  readonly end?: () => void;
  /** The consumer of a sustained job is about to read its backlog. */
  readonly backlog?: () => void;
}

/** The process of `LoadGenerator.java`. It ends with its input. */
export class LoadGenerator {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string, undefined>;

  private constructor(classPath: string) {
    const jvm = ["-Xms1G", "-Xmx1G", "-XX:+UseParallelGC", "-cp", classPath];
    this.#child = spawn("java", [...jvm, "LoadGenerator"], { stdio: ["pipe", "pipe", "inherit"] });
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  static async start(): Promise<LoadGenerator> {
    return new LoadGenerator(await javaLoadGenerator());
  }

  async run({ client, ...job }: Job, events: JobEvents = {}): Promise<JobResult> {
    const fields = [
      ...Object.entries(job).map(([name, value]) => `${name}=${value}`),
      ...Object.entries(client).map(([name, value]) => `client.${name}=${value}`),
    ];
    const generatorCpu = { start: NaN, end: NaN, backlog: NaN };
    this.#child.stdin.write(`${fields.join("\t")}\n`);
    for (;;) {
      const line = await this.#nextLine();
      if (line === "start" || line === "end" || line === "backlog") {
        generatorCpu[line] = cpuSeconds(this.#child.pid!);
        events[line]?.();
        this.#child.stdin.write("\n");
      } else if (line.startsWith("result ")) {
        const numbers = line.split(" ").slice(1).map(Number);
        const [count = NaN, seconds = NaN, p50Ms = NaN, p99Ms = NaN, catchUpPerSecond = NaN] =
          numbers;
        const cpu = generatorCpu.end - generatorCpu.start;
        return { count, seconds, p50Ms, p99Ms, catchUpPerSecond, cpu };
      } else console.log(`# ${line}`);
    }
  }

  async #nextLine(): Promise<string> {
    const limit = setTimeout(() => this.#child.kill(), SILENCE_MS_MAX);
    const { value: line } = await this.#lines.next().finally(() => clearTimeout(limit));
    if (line === undefined) throw new Error("the load generator has exited without a result");
    return line;
  }

  close(): void {
    this.#child.stdin.end();
  }
}
