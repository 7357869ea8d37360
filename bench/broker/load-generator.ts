import { spawn, type ChildProcessByStdio } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { javaLoadGenerator } from "../../test/interop/cache.ts";
import { cpuSeconds } from "../processes.ts";

const JOB_MS_MAX = 300_000;

export type ClientSettings = Readonly<Record<string, string | number>>;

export interface Job {
  /** With `both` a consumer reads the records while they are produced. */
  readonly mode: "produce" | "consume" | "both" | "transactions";
  readonly topic: string;
  readonly recordBytes: number;
  /** The job ends after so many records, or after `durationMs`. */
  readonly records?: number;
  readonly durationMs?: number;
  /** Records per second. Without it, as many as possible. */
  readonly rate?: number;
  /** Producers that commit transactions at the same time. */
  readonly producers?: number;
  readonly client: ClientSettings;
}

export interface JobResult {
  /** Records, or transactions. */
  readonly count: number;
  readonly seconds: number;
  /** From the producer to the consumer; NaN without a `rate`. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The CPU seconds that the generator has used. */
  readonly cpu: number;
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

  async run({ client, ...job }: Job): Promise<JobResult> {
    const fields = [
      ...Object.entries(job).map(([name, value]) => `${name}=${value}`),
      ...Object.entries(client).map(([name, value]) => `client.${name}=${value}`),
    ];
    const pid = this.#child.pid!;
    const cpuBefore = cpuSeconds(pid);
    this.#child.stdin.write(`${fields.join("\t")}\n`);
    const limit = setTimeout(() => this.#child.kill(), JOB_MS_MAX);
    const result = await this.#nextResult().finally(() => clearTimeout(limit));
    const [count = NaN, seconds = NaN, p50Ms = NaN, p99Ms = NaN] = result;
    return { count, seconds, p50Ms, p99Ms, cpu: cpuSeconds(pid) - cpuBefore };
  }

  async #nextResult(): Promise<number[]> {
    for (;;) {
      const { value: line } = await this.#lines.next();
      if (line === undefined) throw new Error("the load generator has ended without a result");
      if (line.startsWith("result ")) return line.split(" ").slice(1).map(Number);
      console.log(`# ${line}`);
    }
  }

  close(): void {
    this.#child.stdin.end();
  }
}
