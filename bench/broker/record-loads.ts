/** Loads of Kafka's Java clients, for one node or several. */
import { execFileSync } from "node:child_process";
import { mainThreadCpuSeconds } from "../processes.ts";
import type { ClientSettings, Job } from "./load-generator.ts";
import { besideKafka, type Goal, type Load, type LoadContext, type Metric } from "./load.ts";
import type { Nodes } from "./nodes.ts";

const ROUND_MS = 1500;
/** A p99 repeats only if a round has many flushes and garbage collections. */
const LATENCY_ROUND_MS = 6000;
const KILOBYTE = 1000;
/** A consumer with TLS reads half of them, because it is half as fast. */
const CONSUMED_RECORDS = 800_000;
export const PRODUCER: ClientSettings = { acks: "all", "batch.size": 65_536, "linger.ms": 5 };

interface ThroughputOptions {
  readonly names: readonly string[];
  readonly label: string;
  readonly goals?: Readonly<Partial<Record<"throughput" | "cpu" | "mainThread", Goal>>>;
  readonly usesTls?: boolean;
  /** Whether the row with the CPU time of Moldau's main thread is saved. */
  readonly savesMainThread?: boolean;
}

function throughputMetrics({ label, goals = {}, savesMainThread }: ThroughputOptions): Metric[] {
  return [
    { name: label, unit: "MB/s", goal: goals.throughput },
    { name: `${label}: CPU`, unit: "CPU-s/GB", goal: goals.cpu },
    {
      name: `${label}: main thread`,
      unit: "CPU-s/GB",
      goal: goals.mainThread,
      isDetail: savesMainThread !== true,
    },
    { name: `${label}: load generator`, unit: "% of a core", isDetail: true },
  ];
}

/** Runs a job, and resolves with the values of {@link throughputMetrics}. */
async function throughputOf(job: Job, nodes: Nodes, { generator }: LoadContext): Promise<number[]> {
  const isMoldau = nodes.contestant.product === "moldau";
  const used: { readonly all: number; readonly main: number }[] = [];
  const sample = (): void => {
    used.push({ all: nodes.cpuSeconds, main: isMoldau ? nodes.sum(mainThreadCpuSeconds) : NaN });
  };
  const { count, seconds, cpu } = await generator.run(job, { start: sample, end: sample });
  const [before, after] = [used[0]!, used[1]!];
  const gigabytes = (count * job.recordBytes) / 1e9;
  return [
    (gigabytes * 1000) / seconds,
    (after.all - before.all) / gigabytes,
    (after.main - before.main) / gigabytes,
    (cpu / seconds) * 100,
  ];
}

interface ProduceOptions extends ThroughputOptions, Pick<Job, "consumers" | "usesGroups"> {
  readonly recordBytes?: number;
  readonly producer?: ClientSettings;
  readonly topicConfig?: Readonly<Record<string, string>>;
  readonly roundMs?: number;
  /** A round ends after so many records instead of a time. */
  readonly records?: number;
}

/** One producer writes to a new topic as fast as it can. Bytes count once, however many consumers read them. */
export function produceLoad(options: ProduceOptions): Load {
  const { names, recordBytes = KILOBYTE, producer, usesTls } = options;
  const { consumers = 0, usesGroups = false, roundMs = ROUND_MS, records } = options;
  return {
    names,
    metrics: throughputMetrics(options),
    prepare(nodes, context) {
      const client = { ...nodes.clientSettings(usesTls), ...PRODUCER, ...producer };
      const { factor } = context;
      const length =
        records === undefined ? { durationMs: roundMs * factor } : { records: records * factor };
      const job = {
        mode: "produce",
        recordBytes,
        ...length,
        consumers,
        usesGroups,
        client,
      } as const;
      return {
        round: () =>
          nodes.withTopic(
            (topic) => throughputOf({ ...job, topic }, nodes, context),
            options.topicConfig,
          ),
      };
    },
  };
}

/** All loads of consumers read the same topic, which stays until the end of the run. */
const filledTopics = new WeakMap<Nodes, string>();

export async function filledTopic(
  nodes: Nodes,
  { generator, factor }: LoadContext,
): Promise<string> {
  let topic = filledTopics.get(nodes);
  if (topic !== undefined) return topic;
  topic = await nodes.createTopic();
  const client = { ...nodes.clientSettings(), ...PRODUCER };
  const records = CONSUMED_RECORDS * factor;
  await generator.run({ mode: "produce", topic, recordBytes: KILOBYTE, records, client });
  execFileSync("sync", ["-f", nodes.folder]);
  filledTopics.set(nodes, topic);
  return topic;
}

/** One consumer reads a topic from its beginning. */
export function consumeLoad(
  options: ThroughputOptions & { readonly from: "memory" | "disk" },
): Load {
  return {
    names: options.names,
    metrics: throughputMetrics(options),
    async prepare(nodes, context) {
      const topic = await filledTopic(nodes, context);
      const records = CONSUMED_RECORDS * context.factor * (options.usesTls === true ? 0.5 : 1);
      const client = nodes.clientSettings(options.usesTls);
      const job = { mode: "consume", topic, recordBytes: KILOBYTE, records, client } as const;
      return {
        round() {
          if (options.from === "disk") nodes.dropFromPageCache(topic);
          return throughputOf(job, nodes, context);
        },
      };
    },
  };
}

export const produceAndConsume: Load = produceLoad({
  names: ["both", "latency"],
  label: "one producer and one consumer",
  consumers: 1,
});

/** From the producer to the consumer, at half of the rate that Apache Kafka has reached in {@link produceAndConsume}. */
export const latency: Load = {
  names: ["latency"],
  metrics: [
    { name: "latency at half of Kafka's rate: p50", unit: "ms" },
    { name: "latency at half of Kafka's rate: p99", unit: "ms", goal: besideKafka("at most", 1) },
  ],
  prepare(nodes, { generator, factor, referenceOf }) {
    const rate = Math.round((referenceOf(produceAndConsume.metrics[0]!) * 1e6) / KILOBYTE / 2);
    const records = Math.round((rate * LATENCY_ROUND_MS * factor) / 1000);
    const client = { ...nodes.clientSettings(), ...PRODUCER };
    const job = {
      mode: "produce",
      consumers: 1,
      recordBytes: KILOBYTE,
      rate,
      records,
      client,
    } as const;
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
    metrics: [{ name, unit: "per second" }],
    isOptional: true,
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
