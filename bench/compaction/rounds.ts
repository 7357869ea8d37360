import { setTimeout as sleep } from "node:timers/promises";
import type { Nodes } from "../broker/nodes.ts";
import type { WarmUpRound } from "../broker/warm-up.ts";
import { compilerCpuSeconds } from "../processes.ts";
import { quantile } from "../report.ts";
import { recordBatch, type WireConnection } from "../wire.ts";
import { CompactedTopic, produce } from "./compacted-topic.ts";
import { makeInput, type Input } from "./input.ts";

const RECORDS_PER_KEY = 5;
const IDLE_MS = 1000;

export type Inputs = Readonly<
  Record<"plain" | "lz4" | "smallBatches" | "large" | "updates", Input>
>;

export function makeInputs(keys: number): Inputs {
  const records = keys * RECORDS_PER_KEY;
  return {
    plain: makeInput({ records, keys }),
    lz4: makeInput({ records, keys, compression: "lz4" }),
    smallBatches: makeInput({ records: records / 5, keys: keys / 5, recordsPerBatch: 4 }),
    large: makeInput({ records: 10 * records, keys: 10 * keys }),
    // With the default dirty ratio, the cleaner starts when half of a log is new.
    updates: makeInput({ records: 10 * keys, keys: 10 * keys }),
  };
}

/** The measurements of one broker. */
export class Rounds {
  /** The values of each row of the table. */
  readonly figures = new Map<string, number[]>();
  readonly #nodes: Nodes;
  readonly #wire: WireConnection;
  readonly #inputs: Inputs;

  constructor(nodes: Nodes, wire: WireConnection, inputs: Inputs) {
    this.#nodes = nodes;
    this.#wire = wire;
    this.#inputs = inputs;
  }

  async warmUp(): Promise<WarmUpRound> {
    const nodes = this.#nodes;
    const [startMs, cpu, compilers] = [
      performance.now(),
      nodes.cpuSeconds,
      nodes.sum(compilerCpuSeconds),
    ];
    await this.#smallLogs();
    this.figures.clear();
    const compiled = nodes.sum(compilerCpuSeconds) - compilers;
    const compilerShare = compiled / (compiled + nodes.cpuSeconds - cpu);
    return { tookMs: performance.now() - startMs, compilerShare };
  }

  async measure(rounds: number): Promise<void> {
    const { large, updates } = this.#inputs;
    const other = await this.#nodes.createTopic(1);
    const topic = await CompactedTopic.create(this.#nodes, this.#wire);
    for (let round = 0; round < rounds; round++) await this.#smallLogs();
    await this.#pass("ten times the keys and records", topic, large);
    for (let round = 0; round < rounds; round++) {
      await this.#pass("that compacted log, and as many new records as keys", topic, updates);
      await topic.fill(updates);
      const idleMs = await this.#p99Ms(other, sleep(IDLE_MS));
      const busyMs = await this.#p99Ms(other, topic.compact());
      this.#note("p99 of a producer during such a pass, ms", busyMs);
      this.#note("p99 of that producer without compaction, ms", idleMs);
      topic.verify();
    }
  }

  async #smallLogs(): Promise<void> {
    const { plain, lz4, smallBatches } = this.#inputs;
    const names: string[] = [];
    for (const [row, input] of [
      ["no compression", plain],
      ["lz4", lz4],
      ["a fifth of the records, in batches of four", smallBatches],
    ] as const) {
      const topic = await CompactedTopic.create(this.#nodes, this.#wire);
      await this.#pass(row, topic, input);
      names.push(topic.name);
    }
    await Promise.all(names.map((name) => this.#nodes.deleteTopic(name)));
  }

  async #pass(row: string, topic: CompactedTopic, input: Input): Promise<void> {
    await topic.fill(input);
    const before = this.#nodes.cpuSeconds;
    await topic.compact();
    this.#note(`${row}, CPU-µs`, ((this.#nodes.cpuSeconds - before) * 1e6) / input.records);
    topic.verify();
  }

  /** Sends a record about every millisecond until `work` ends. It does not wait for responses, which would hide a stall. */
  async #p99Ms(topic: string, work: Promise<void>): Promise<number> {
    const batch = recordBatch([Buffer.alloc(100)]);
    const latencies: Promise<number>[] = [];
    const timer = setInterval(() => {
      const sentMs = performance.now();
      latencies.push(produce(this.#wire, topic, batch).then(() => performance.now() - sentMs));
    }, 1);
    await work.finally(() => clearInterval(timer));
    return quantile(await Promise.all(latencies), 0.99);
  }

  #note(row: string, value: number): void {
    this.figures.set(row, [...(this.figures.get(row) ?? []), value]);
  }
}
