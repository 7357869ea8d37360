/** The rounds of `npm run bench -- pauses transactions`. */
import assert from "node:assert/strict";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { startWithPipes } from "../../test/interop/processes.ts";
import { PARTITIONS, type Nodes } from "../broker/nodes.ts";
import { javaArgs } from "./java.ts";

const PRODUCERS = 50;
/** The pause between two writes of an unrelated producer, in which its last transaction can complete. */
const UNRELATED_PAUSE_MS = 50;
const SILENCE_MS_MAX = 180_000;

export interface RoundContext {
  readonly nodes: Nodes;
  readonly java: JavaChains;
  /** A topic of one partition, with more records than a round can process. */
  readonly backlog: string;
  readonly durationMs: number;
}

export interface Round {
  readonly perSecond: number;
  /** The measured times, by the name of their rows. */
  readonly timesMs: Readonly<Record<string, readonly number[]>>;
}

export interface TransactionLoad {
  readonly name: string;
  readonly title: string;
  round(context: RoundContext): Promise<Round>;
}

interface Chains {
  /** It includes the transactions that were not measured. */
  readonly committed: number;
  readonly timesMs: readonly number[];
}

/** The process of `ChainedTransactions.java`, which stays warm between the rounds. */
export class JavaChains {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string, undefined>;
  #errors = "";

  private constructor(args: readonly string[]) {
    this.#child = startWithPipes("java", ["-Xms512M", "-Xmx1G", "-XX:+UseParallelGC", ...args]);
    this.#child.stderr.on("data", (chunk: Buffer) => {
      this.#errors = `${this.#errors}${chunk.toString()}`.slice(-4000);
    });
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  static async start(): Promise<JavaChains> {
    return new JavaChains(await javaArgs("ChainedTransactions"));
  }

  /** Resolves when the measured time of a round begins. */
  async begin(...words: readonly (string | number)[]): Promise<void> {
    this.#child.stdin.write(`${words.join(" ")}\n`);
    assert.equal(await this.#nextLine(), "start");
  }

  async result(): Promise<Chains> {
    const [committed = NaN, ...timesMs] = (await this.#nextLine()).split(" ").slice(1).map(Number);
    return { committed, timesMs };
  }

  async #nextLine(): Promise<string> {
    const limit = setTimeout(() => this.#child.kill(), SILENCE_MS_MAX);
    const { value: line } = await this.#lines.next().finally(() => clearTimeout(limit));
    if (line === undefined) throw new Error(`the Java client has exited:\n${this.#errors}`);
    return line;
  }

  close(): void {
    this.#child.stdin.end();
  }
}

function bootstrapOf(nodes: Nodes): string {
  return String(nodes.clientSettings()["bootstrap.servers"]);
}

/** Fails unless the topic has one committed record for each transaction. */
async function checked(nodes: Nodes, output: string, chains: Chains, count = 1): Promise<Round> {
  let records = 0;
  const results = nodes.client.consume(output, { from: "earliest" });
  const limit = setTimeout(() => void results.close(), SILENCE_MS_MAX);
  for await (const _ of results) if (++records === chains.committed) break;
  clearTimeout(limit);
  assert.equal(records, chains.committed, "each transaction must have left its record");
  const totalMs = chains.timesMs.reduce((sum, ms) => sum + ms, 0);
  const perSecond = (1000 * count * chains.timesMs.length) / totalMs;
  return { perSecond, timesMs: { "a transaction": chains.timesMs } };
}

async function workerRound({ nodes, backlog, durationMs }: RoundContext): Promise<Round> {
  const output = await nodes.createTopic(1);
  const beginsMs: number[] = [];
  const options = { group: output, transactional: true, from: "earliest", until: "end" } as const;
  const worker = nodes.client.worker(backlog, options, async ({ value }, { send }) => {
    beginsMs.push(performance.now());
    await send(output, { value });
    if (performance.now() - (beginsMs[1] ?? Infinity) >= durationMs) void worker.stop();
  });
  await worker.done;
  // The first transaction opens the connections.
  const timesMs = beginsMs.slice(2).map((ms, index) => ms - beginsMs[index + 1]!);
  return checked(nodes, output, { committed: beginsMs.length, timesMs });
}

async function javaRound({ nodes, java, backlog, durationMs }: RoundContext): Promise<Round> {
  const output = await nodes.createTopic(1);
  await java.begin("backlog", bootstrapOf(nodes), output, durationMs, backlog);
  return checked(nodes, output, await java.result());
}

/** Writes to the partitions in turn, so that every broker is asked. */
async function timesOf(
  write: (partition: number) => Promise<unknown>,
  durationMs: number,
): Promise<number[]> {
  const timesMs: number[] = [];
  for (const endMs = performance.now() + durationMs; performance.now() < endMs;) {
    const startMs = performance.now();
    await write(timesMs.length % PARTITIONS);
    timesMs.push(performance.now() - startMs);
    await sleep(UNRELATED_PAUSE_MS);
  }
  return timesMs;
}

/** The unrelated transactions share the connections between the brokers with the chained ones. */
async function producersRound({ nodes, java, durationMs }: RoundContext): Promise<Round> {
  const [output, other] = await Promise.all([nodes.createTopic(), nodes.createTopic()]);
  const plain = nodes.client.producer();
  const transactional = nodes.client.transactionalProducer(other);
  const send = (partition: number): Promise<unknown> =>
    plain.send(other, { value: "plain", partition });
  const transact = (partition: number): Promise<unknown> =>
    transactional.transaction((open) => open.send(other, { value: "transactional", partition }));
  for (let partition = 0; partition < PARTITIONS; partition++)
    await Promise.all([send(partition), transact(partition)]);
  await java.begin("producers", bootstrapOf(nodes), output, durationMs, PRODUCERS);
  const [chains, sendsMs, transactionsMs] = await Promise.all([
    java.result(),
    timesOf(send, durationMs),
    timesOf(transact, durationMs),
  ]);
  await Promise.all([plain.close(), transactional.close()]);
  const { perSecond, timesMs } = await checked(nodes, output, chains, PRODUCERS);
  const unrelated = { "an unrelated send": sendsMs, "an unrelated transaction": transactionsMs };
  return { perSecond, timesMs: { ...timesMs, ...unrelated } };
}

export const TRANSACTION_LOADS: readonly TransactionLoad[] = [
  { name: "worker", title: "worker", round: workerRound },
  { name: "java", title: "Java client", round: javaRound },
  { name: "producers", title: `${PRODUCERS} Java producers`, round: producersRound },
];
