/** Loads of Kafka's Java clients, for one node or several. */
import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { mainThreadCpuSeconds } from "../processes.ts";
import type { ClientSettings, Job } from "./load-generator.ts";
import type { Goal, Load, LoadContext, Metric } from "./load.ts";
import type { Nodes } from "./nodes.ts";

const ROUND_MS = 2000;
const KILOBYTE = 1000;
const CONSUMED_RECORDS = 1_500_000;
const PRODUCER: ClientSettings = { acks: "all", "batch.size": 65_536, "linger.ms": 5 };

/** Goals for the ratio of Moldau to Apache Kafka. */
export interface Goals {
  readonly throughputAtLeast: number;
  readonly cpuAtMost: number;
}

interface ThroughputOptions {
  readonly names: readonly string[];
  readonly label: string;
  readonly goals?: Goals;
  readonly usesTls?: boolean;
  /** The goal for the CPU seconds per GB of Moldau's event loop. With it the row is saved. */
  readonly eventLoop?: Goal;
}

function throughputMetrics({ label, goals, eventLoop }: ThroughputOptions): readonly Metric[] {
  return [
    { name: label, unit: "MB/s", goal: goals ? { ratioAtLeast: goals.throughputAtLeast } : {} },
    {
      name: `${label}: CPU`,
      unit: "CPU-s/GB",
      goal: goals ? { ratioAtMost: goals.cpuAtMost } : {},
    },
    { name: `${label}: event loop`, unit: "CPU-s/GB", goal: eventLoop ?? {}, isDetail: !eventLoop },
    { name: `${label}: load generator`, unit: "% of a core", isDetail: true },
  ];
}

/** Runs a job, and resolves with the values of {@link throughputMetrics}. */
async function throughputOf(job: Job, nodes: Nodes, { generator }: LoadContext): Promise<number[]> {
  const [cpuBefore, loopBefore] = [nodes.cpuSeconds, nodes.sum(mainThreadCpuSeconds)];
  const { count, seconds, cpu } = await generator.run(job);
  const bytes = count * job.recordBytes;
  nodes.bytesServed += bytes;
  const loop = nodes.product === "moldau" ? nodes.sum(mainThreadCpuSeconds) - loopBefore : NaN;
  return [
    bytes / 1e6 / seconds,
    (nodes.cpuSeconds - cpuBefore) / (bytes / 1e9),
    loop / (bytes / 1e9),
    (cpu / seconds) * 100,
  ];
}

interface ProduceOptions extends ThroughputOptions {
  readonly recordBytes?: number;
  readonly producer?: ClientSettings;
  readonly mode?: "produce" | "both";
}

/** One producer writes to a new topic as fast as it can. */
export function produceLoad(options: ProduceOptions): Load {
  const { names, recordBytes = KILOBYTE, producer, mode = "produce", usesTls } = options;
  return {
    names,
    metrics: throughputMetrics(options),
    prepare(nodes, context) {
      const client = { ...nodes.clientSettings(usesTls), ...PRODUCER, ...producer };
      const job = { mode, recordBytes, durationMs: ROUND_MS * context.factor, client };
      return {
        round: () => nodes.withTopic((topic) => throughputOf({ ...job, topic }, nodes, context)),
      };
    },
  };
}

/** One consumer reads a topic from its beginning. */
export function consumeLoad(
  options: ThroughputOptions & { readonly from: "memory" | "disk" },
): Load {
  return {
    names: options.names,
    metrics: throughputMetrics(options),
    async prepare(nodes, context) {
      const topic = await nodes.createTopic();
      const records = { topic, recordBytes: KILOBYTE, records: CONSUMED_RECORDS * context.factor };
      await context.generator.run({
        ...records,
        mode: "produce",
        client: { ...nodes.clientSettings(), ...PRODUCER },
      });
      execFileSync("sync", ["-f", nodes.folder]);
      const client = nodes.clientSettings(options.usesTls);
      return {
        round() {
          if (options.from === "disk") nodes.foldersOf(topic).forEach(dropFromPageCache);
          return throughputOf({ ...records, mode: "consume", client }, nodes, context);
        },
        finish: () => nodes.deleteTopic(topic),
      };
    },
  };
}

function dropFromPageCache(folder: string): void {
  for (const file of readdirSync(folder).filter((name) => name.endsWith(".log"))) {
    execFileSync("dd", [`if=${join(folder, file)}`, "iflag=nocache", "count=0", "status=none"]);
  }
}

export const produceAndConsume: Load = produceLoad({
  names: ["both", "latency"],
  label: "produce and consume at once",
  mode: "both",
});

/** From the producer to the consumer, at half of the rate that Apache Kafka has reached in {@link produceAndConsume}. */
export const latency: Load = {
  names: ["latency"],
  metrics: [
    { name: "latency at half of Kafka's rate: p50", unit: "ms" },
    { name: "latency at half of Kafka's rate: p99", unit: "ms", goal: { ratioAtMost: 0.5 } },
  ],
  // The load before has warmed the same code.
  warmUpRounds: 2,
  prepare(nodes, { generator, factor, referenceOf }) {
    const rate = Math.round((referenceOf(produceAndConsume.metrics[0]!) * 1e6) / KILOBYTE / 2);
    const records = Math.round((rate * ROUND_MS * factor) / 1000);
    const client = { ...nodes.clientSettings(), ...PRODUCER };
    const job = { mode: "both", recordBytes: KILOBYTE, rate, records, client } as const;
    return {
      async round() {
        const { p50Ms, p99Ms } = await nodes.withTopic((topic) => generator.run({ ...job, topic }));
        return [p50Ms, p99Ms];
      },
    };
  },
};

/** Each producer commits transactions of 100 records of 100 bytes, one after the other. */
export function transactionLoad(producers: number): Load {
  const name = `transactions of 100 records, ${producers === 1 ? "1 producer" : `${producers} producers`}`;
  return {
    names: ["transactions"],
    metrics: [{ name, unit: "per second", goal: { ratioAtLeast: 1.5 } }],
    prepare(nodes, { generator, factor }) {
      const client = { ...nodes.clientSettings(), "linger.ms": 0 };
      const job = {
        mode: "transactions",
        recordBytes: 100,
        producers,
        durationMs: ROUND_MS * factor,
        client,
      } as const;
      return {
        async round() {
          const { count, seconds } = await nodes.withTopic((topic) =>
            generator.run({ ...job, topic }),
          );
          return [count / seconds];
        },
      };
    },
  };
}
