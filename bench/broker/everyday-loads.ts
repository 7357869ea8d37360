/** The loads of ordinary services: single records from many small clients, at a fixed mean rate. */
import type { Job } from "./load-generator.ts";
import { besideKafka, type Load } from "./load.ts";
import { PARTITIONS } from "./nodes.ts";

const ROUND_MS = 10_000;
const DEFAULTS = { mode: "everyday", recordBytes: 500, producers: 1, consumers: 1 } as const;

interface Shape extends Partial<Job> {
  readonly name: string;
  /** The goal for Moldau's CPU time, as a share of Apache Kafka's. */
  readonly cpuShare?: number;
  readonly topics?: number;
  readonly partitions?: number;
  readonly topicConfig?: Readonly<Record<string, string>>;
}

const SHAPES: readonly Shape[] = [
  { name: "services", rate: 300, topics: 10, producers: 10, consumers: 2, cpuShare: 0.35 },
  { name: "fan-out", rate: 50, partitions: 3, consumers: 30, cpuShare: 0.35 },
  {
    name: "transactions",
    rate: 40,
    topics: 2,
    producers: 4,
    usesTransactions: true,
    cpuShare: 0.35,
  },
  { name: "queue", rate: 200, partitions: 3, shareMembers: 8 },
  { name: "durable", rate: 100, topics: 2, producers: 4, topicConfig: { "flush.messages": "1" } },
  { name: "large", rate: 20, producers: 2, consumers: 2, recordBytes: 800_000, cpuShare: 0.35 },
];

function everydayLoad(shape: Shape): Load {
  const { name, cpuShare = 0.45, topics = 1, partitions = PARTITIONS, topicConfig, ...job } = shape;
  return {
    names: [name],
    metrics: [
      { name: `${name}: CPU for one record`, unit: "ms", goal: besideKafka("at most", cpuShare) },
      { name: `${name}: p50`, unit: "ms" },
      { name: `${name}: p99`, unit: "ms" },
    ],
    async prepare(nodes, { generator, factor }) {
      const names: string[] = [];
      while (names.length < topics) names.push(await nodes.createTopic(partitions, topicConfig));
      const target = { topic: names.join(), client: nodes.clientSettings() };
      return {
        async round() {
          let cpuSeconds = 0;
          const { count, p50Ms, p99Ms } = await generator.run(
            { ...DEFAULTS, ...job, ...target, durationMs: ROUND_MS * factor },
            {
              start: () => (cpuSeconds -= nodes.cpuSeconds),
              end: () => (cpuSeconds += nodes.cpuSeconds),
            },
          );
          return [(cpuSeconds * 1000) / count, p50Ms, p99Ms];
        },
        async finish() {
          for (const topic of names) await nodes.deleteTopic(topic);
        },
      };
    },
  };
}

export const everydayLoads: readonly Load[] = SHAPES.map(everydayLoad);
