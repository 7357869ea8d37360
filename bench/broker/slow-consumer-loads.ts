/** The delay of a light topic, while 200 consumers of another topic read slowly or not at all. Node 1 leads both topics. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import {
  compilerCpuSeconds,
  cpuSeconds,
  residentMegabytes,
  v8WorkerCpuSeconds,
} from "../processes.ts";
import {
  fetchedRecords,
  fetchRequest,
  produceErrors,
  produceRequest,
  recordBatch,
  WireConnection,
} from "../wire.ts";
import { besideKafka, type Load } from "./load.ts";
import { until, type Nodes } from "./nodes.ts";
import { untilCompiled, type WarmUpRound } from "./warm-up.ts";

const program = fileURLToPath(new URL("slow-consumers.ts", import.meta.url));
const CONSUMERS = 200;
const BACKLOG_PARTITIONS = 50;
const BACKLOG_BATCHES = 50;
const ACKS_ALL = -1;
const RECORDS_PER_MS = 0.5;
/** In this time the broker answers the first fetches, and fills the buffers of the sockets. */
const START_MS = 1500;
/** In this time a slow consumer makes room in its socket at least once, however large the buffers are. */
const STEADY_MS = 7000;
const WARM_UP_ROUND_MS = 2000;
const WARM_UP_MS_MAX = { kafka: 30_000, moldau: 5000 };
const MEMORY_SAMPLE_MS = 100;
const FETCH = { maxWaitMs: 500, maxBytes: 1024 * 1024 };

/** The times of a record of the light topic, from when it was sent. */
interface Delay {
  readonly sentMs: number;
  acknowledgedMs: number;
  consumedMs: number;
}

/** Creates a topic whose partitions node 1 leads, and writes a batch several times to each. */
async function createTopic(
  nodes: Nodes,
  partitions: number,
  batch: Buffer,
  batches: number,
): Promise<string> {
  const name = nodes.newTopicName();
  const ids = nodes.brokers.map((_, index) => index + 1);
  const assignments = Array.from({ length: partitions }, () => ids);
  await nodes.client.admin.createTopic({ name, assignments });
  const connection = await WireConnection.open(nodes.brokers[0]!.port);
  for (let partition = 0; partition < partitions; partition++) {
    const frame = produceRequest(name, ACKS_ALL, [[partition, batch]]);
    const isWritten = async (): Promise<boolean> =>
      produceErrors(await connection.send(frame)).errors[0] === 0;
    for (let count = 0; count < batches; count++) await until(`${name} is written`, isWritten);
  }
  connection.close();
  return name;
}

/** A producer and a consumer of one partition, in which each batch has one record. */
class LightTopic {
  readonly #name: string;
  readonly #producer: WireConnection;
  readonly #consumer: WireConnection;
  readonly #batch = recordBatch([Buffer.alloc(200, "x")]);
  readonly #frame: Buffer;
  #offset = 0;

  constructor(name: string, [producer, consumer]: readonly [WireConnection, WireConnection]) {
    this.#name = name;
    this.#producer = producer;
    this.#consumer = consumer;
    this.#frame = produceRequest(name, ACKS_ALL, [[0, this.#batch]]);
  }

  /** Records without a pause make the many calls after which a compiler optimizes. */
  async warmUp(): Promise<void> {
    this.#offset = (await this.#produce()) + 1;
    for (const endMs = performance.now() + WARM_UP_ROUND_MS; performance.now() < endMs;)
      await Promise.all([this.#fetch(), this.#produce()]);
  }

  /** Sends records at a fixed rate, without waiting for earlier ones. */
  async measure(durationMs: number): Promise<Delay[]> {
    const delays: Delay[] = [];
    const count = durationMs * RECORDS_PER_MS;
    const consume = async (): Promise<void> => {
      for (let index = 0; index < count;) {
        const end = index + (await this.#fetch());
        for (; index < end; index++)
          delays[index]!.consumedMs = performance.now() - delays[index]!.sentMs;
      }
    };
    const running = [consume()];
    for (const startMs = performance.now(); delays.length < count; await sleep(1)) {
      const sentMs = performance.now();
      while (delays.length < Math.min(count, (sentMs - startMs) * RECORDS_PER_MS)) {
        const delay = { sentMs, acknowledgedMs: NaN, consumedMs: NaN };
        delays.push(delay);
        const note = (): void => void (delay.acknowledgedMs = performance.now() - sentMs);
        running.push(this.#produce().then(note));
      }
    }
    await Promise.all(running);
    return delays;
  }

  close(): void {
    this.#producer.close();
    this.#consumer.close();
  }

  async #produce(): Promise<number> {
    const { errors, offset } = produceErrors(await this.#producer.send(this.#frame));
    assert.equal(errors[0], 0, "a write must succeed");
    return offset;
  }

  /** Resolves with the number of new records. */
  async #fetch(): Promise<number> {
    const request = fetchRequest(this.#name, 0, this.#offset, FETCH);
    const { error, records } = fetchedRecords(await this.#consumer.send(request))[0]!;
    assert.equal(error, 0, "a fetch must succeed");
    const count = Math.floor(records.length / this.#batch.length);
    this.#offset += count;
    return count;
  }
}

function p99(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length * 0.99)]!;
}

/** Runs `work` from the moment in which the slow consumers ask for their records. */
async function besideSlowConsumers<T>(args: readonly string[], work: () => Promise<T>): Promise<T> {
  const crowd = spawn(process.execPath, [program, ...args], { stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(crowd, "exit");
  await Promise.race([once(crowd.stdout, "data"), exited]);
  crowd.stdin.write("\n");
  const result = await work();
  crowd.stdin.end();
  assert.equal((await exited)[0], 0, "the slow consumers must stay connected");
  return result;
}

async function warmUp(nodes: Nodes, light: LightTopic, args: readonly string[]): Promise<void> {
  const { product } = nodes.contestant;
  const compilers = product === "kafka" ? compilerCpuSeconds : v8WorkerCpuSeconds;
  const round = async (): Promise<WarmUpRound> => {
    const [startMs, cpu, compiler] = [
      performance.now(),
      nodes.sum(cpuSeconds),
      nodes.sum(compilers),
    ];
    await besideSlowConsumers(args, () => light.warmUp());
    const compilerShare = (nodes.sum(compilers) - compiler) / (nodes.sum(cpuSeconds) - cpu);
    return { tookMs: performance.now() - startMs, compilerShare };
  };
  await untilCompiled(round, WARM_UP_MS_MAX[product]);
}

async function measureRound(pid: number, light: LightTopic): Promise<number[]> {
  let megabytes = 0;
  using _sampler = setInterval(() => {
    megabytes = Math.max(megabytes, residentMegabytes(pid));
  }, MEMORY_SAMPLE_MS);
  const start = await light.measure(START_MS);
  const steady = await light.measure(STEADY_MS);
  return [
    p99(steady.map(({ consumedMs }) => consumedMs)),
    p99(steady.map(({ acknowledgedMs }) => acknowledgedMs)),
    start.reduce((most, { consumedMs }) => Math.max(most, consumedMs), 0),
    megabytes,
  ];
}

function slowConsumerLoad(label: string, usesTls: boolean): Load {
  const goal = besideKafka("at most", 1);
  return {
    names: [label.toLowerCase()],
    metrics: [
      { name: `${label}: p99 until a record is consumed`, unit: "ms", goal },
      { name: `${label}: p99 of a write`, unit: "ms", goal },
      { name: `${label}: longest delay while the 200 start`, unit: "ms" },
      { name: `${label}: peak memory`, unit: "MB" },
    ],
    isLong: true,
    async prepare(nodes) {
      const batch = recordBatch(Array.from({ length: 64 }, () => Buffer.alloc(1000, "x")));
      const backlog = await createTopic(nodes, BACKLOG_PARTITIONS, batch, BACKLOG_BATCHES);
      const name = await createTopic(nodes, 1, batch, 1);
      const port = nodes.portOf(1, usesTls);
      const caFiles = usesTls ? [join(nodes.folder, "authority.pem")] : [];
      const [ca] = caFiles.map((path) => readFileSync(path));
      const open = (): Promise<WireConnection> => WireConnection.open(port, ca);
      const light = new LightTopic(name, [await open(), await open()]);
      const args = [port, backlog, BACKLOG_PARTITIONS, CONSUMERS, ...caFiles].map(String);
      await warmUp(nodes, light, args);
      const { pid } = nodes.brokers[0]!.process;
      return {
        round: () => besideSlowConsumers(args, () => measureRound(pid, light)),
        async finish() {
          light.close();
          await nodes.deleteTopic(backlog);
        },
      };
    },
  };
}

export const slowConsumerLoads: readonly Load[] = [
  slowConsumerLoad("plaintext", false),
  slowConsumerLoad("TLS", true),
];
