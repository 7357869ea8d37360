/** Loads of prepared requests that are cheaper than any broker. The broker has one core, and the load has the other. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { availableParallelism } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { quantile } from "../report.ts";
import { produceErrors, produceRequest, readTopic, recordBatch, WireConnection } from "../wire.ts";
import { besideKafka, type Goal, type Load, type Metric } from "./load.ts";
import { useCongestionControl } from "./network.ts";
import { PARTITIONS, type Nodes } from "./nodes.ts";
import { filledTopic } from "./record-loads.ts";
import { produceOnce, until } from "./start-loads.ts";

const PRODUCED_BYTES = 1e9;
/** As in Kafka's Java client. */
const REQUESTS_IN_FLIGHT = 5;
/** A topic in the page cache is read several times, because CPU time has steps of 10 ms. */
const READS_FROM_MEMORY = 4;
const PACED_BYTES_PER_MS = 250_000;
const PACED_MS = 6000;
const ALL_CORES = `0-${availableParallelism() - 1}`;
const BATCH = recordBatch(Array.from({ length: 64 }, () => randomBytes(1000)));
const ALL_PARTITIONS = Array.from({ length: PARTITIONS }, (_, partition) => partition);

function pin(pid: number, cores: string): void {
  execFileSync("taskset", ["--all-tasks", "--pid", "--cpu-list", cores, String(pid)]);
}

/** `work` resolves with its bytes. The result has the values of {@link metricsOf}. */
async function onOneCore(nodes: Nodes, work: () => Promise<number>): Promise<number[]> {
  const pids = [nodes.brokers[0]!.process.pid, process.pid];
  for (const [core, pid] of pids.entries()) pin(pid, String(core));
  const [cpuSeconds, startMs] = [nodes.cpuSeconds, performance.now()];
  const gigabytes = (await work()) / 1e9;
  const megabytesPerSecond = (gigabytes * 1e6) / (performance.now() - startMs);
  const cpuPerGigabyte = (nodes.cpuSeconds - cpuSeconds) / gigabytes;
  for (const pid of pids) pin(pid, ALL_CORES);
  return [megabytesPerSecond, cpuPerGigabyte];
}

function metricsOf(label: string, throughput?: Goal, cpu?: Goal): Metric[] {
  return [
    { name: `one core, ${label}`, unit: "MB/s", goal: throughput },
    { name: `one core, ${label}: CPU`, unit: "CPU-s/GB", goal: cpu },
  ];
}

/** `use` gets a connection to a new topic whose partitions take records. */
function withConnection<T>(
  nodes: Nodes,
  use: (topic: string, send: (frame: Buffer) => Promise<void>) => Promise<T>,
): Promise<T> {
  const { port } = nodes.brokers[0]!;
  return nodes.withTopic(async (topic) => {
    await until(port, (connection) => produceOnce(connection, topic, PARTITIONS));
    const connection = await WireConnection.open(port);
    const send = async (frame: Buffer): Promise<void> => {
      const { errors } = produceErrors(await connection.send(frame));
      if (errors.some(Boolean)) throw new Error(`producing to ${topic}: errors ${errors.join()}`);
    };
    return await use(topic, send).finally(() => connection.close());
  });
}

const produce: Load = {
  names: ["core", "core-produce"],
  metrics: metricsOf("produce", undefined, besideKafka("at most", 0.45)),
  prepare: (nodes, { factor }) => ({
    round: () =>
      withConnection(nodes, (topic, send) => {
        const batches = ALL_PARTITIONS.map((partition) => [partition, BATCH] as const);
        const frame = produceRequest(topic, -1, batches);
        return onOneCore(nodes, async () => {
          let bytes = 0;
          const sendAll = async (): Promise<void> => {
            while (bytes < PRODUCED_BYTES * factor) {
              bytes += frame.length;
              await send(frame);
            }
          };
          await Promise.all(Array.from({ length: REQUESTS_IN_FLIGHT }, sendAll));
          return bytes;
        });
      }),
  }),
};

function consume(from: "memory" | "disk", metrics: Metric[], usesBbr = false): Load {
  return {
    names: ["core", `core-${from}`],
    metrics,
    async prepare(nodes, context) {
      const topic = await filledTopic(nodes, context);
      const read = async (): Promise<number> => {
        let bytes = 0;
        for (let left = from === "memory" ? READS_FROM_MEMORY : 1; left > 0; left--)
          bytes += await readTopic(nodes.brokers[0]!.port, topic, ALL_PARTITIONS);
        return bytes;
      };
      return {
        round() {
          if (from === "disk") nodes.dropFromPageCache(topic);
          if (usesBbr) useCongestionControl("bbr");
          return onOneCore(nodes, read).finally(() => useCongestionControl("cubic"));
        },
      };
    },
  };
}

/** It does not wait for answers, which would hide a stall. Neither side is pinned, because a flush needs a core too. */
const paced: Load = {
  names: ["paced"],
  // Apache Kafka does not always keep up with this rate on one connection.
  isOptional: true,
  metrics: [
    { name: "answers at 250 MB/s: p50", unit: "ms" },
    {
      name: "answers at 250 MB/s: p99",
      unit: "ms",
      goal: { of: "moldau", beside: "baseline", is: "at most", ratio: 0.33 },
    },
  ],
  prepare: (nodes, { factor }) => ({
    round: () =>
      withConnection(nodes, async (topic, send) => {
        const frames = ALL_PARTITIONS.map((one) => produceRequest(topic, -1, [[one, BATCH]]));
        const answers: Promise<number>[] = [];
        const startMs = performance.now();
        for (let nowMs = startMs; nowMs < startMs + PACED_MS * factor; nowMs = performance.now()) {
          const sentMs = nowMs;
          while (answers.length * BATCH.length < (sentMs - startMs) * PACED_BYTES_PER_MS) {
            const answer = send(frames[answers.length % PARTITIONS]!);
            answers.push(answer.then(() => performance.now() - sentMs));
          }
          await sleep(1);
        }
        const timesMs = await Promise.all(answers);
        return [quantile(timesMs, 0.5), quantile(timesMs, 0.99)];
      }),
  }),
};

export const coreLoads: readonly Load[] = [
  produce,
  consume(
    "memory",
    metricsOf("consume from memory", besideKafka("at least", 1.5), besideKafka("at most", 0.76)),
  ),
  consume("memory", metricsOf("consume from memory with BBR"), true),
  consume(
    "disk",
    metricsOf("consume from disk", besideKafka("at least", 1), besideKafka("at most", 1.5)),
  ),
  paced,
];
