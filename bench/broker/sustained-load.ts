/** The load that writes more than the machine has memory. */
import type { Job, LoadGenerator } from "./load-generator.ts";
import { besideKafka, type Load, type Metric } from "./load.ts";
import { PARTITIONS, type Nodes } from "./nodes.ts";
import { PRODUCER } from "./record-loads.ts";

const PRODUCERS = 50;
/** The longer linger time gives a producer the time to fill a batch for each partition. */
const SUSTAINED_PRODUCER = { ...PRODUCER, "linger.ms": 20, "buffer.memory": 2 * 1024 * 1024 };
const RECORD_BYTES = 1000;
/** Retention keeps this share of all bytes. The consumer starts earlier, so that it can check every record. */
const RETAINED_SHARE = 0.75;
const SEGMENTS_PER_PARTITION = 32;
const SEGMENT_BYTES_MIN = 1024 * 1024;
const SAME_RATE_SHARE = 0.7;
/** The round at a fixed rate can be shorter, because the round before it has filled the page cache. */
const SAME_RATE_BYTES_SHARE = 0.2;

const THROUGHPUT: Metric = {
  name: "throughput of the producers",
  unit: "MB/s",
  goal: besideKafka("at least", 1.1),
};

/** Resolves with the values of the metrics of {@link sustained}. */
async function writeAndRead(
  nodes: Nodes,
  generator: LoadGenerator,
  bytes: number,
  pace: Pick<Job, "rate"> = {},
): Promise<number[]> {
  const partitionBytes = bytes / PARTITIONS;
  const segmentBytes = Math.max(SEGMENT_BYTES_MIN, partitionBytes / SEGMENTS_PER_PARTITION);
  const topic = await nodes.createTopic(PARTITIONS, {
    "retention.bytes": String(Math.round(partitionBytes * RETAINED_SHARE)),
    "segment.bytes": String(Math.round(segmentBytes)),
  });
  const records = Math.round(bytes / RECORD_BYTES);
  const client = { ...nodes.clientSettings(), ...SUSTAINED_PRODUCER };
  let cpuBefore = NaN;
  const { count, seconds, p50Ms, p99Ms, catchUpPerSecond } = await generator.run(
    {
      mode: "sustained",
      topic,
      recordBytes: RECORD_BYTES,
      records,
      producers: PRODUCERS,
      client,
      ...pace,
    },
    {
      start: () => (cpuBefore = nodes.cpuSeconds),
      backlog: () => nodes.dropFromPageCache(topic),
    },
  );
  const countedBytes = count * RECORD_BYTES;
  return [
    bytes / 1e9,
    countedBytes / 1e6 / seconds,
    p50Ms,
    p99Ms,
    (catchUpPerSecond * RECORD_BYTES) / 1e6,
    (nodes.cpuSeconds - cpuBefore) / (countedBytes / 1e9),
  ];
}

const sustained: Load = {
  names: [],
  metrics: [
    { name: "written", unit: "GB" },
    THROUGHPUT,
    // Without a fixed rate, these measure the queues of the producers.
    { name: "acknowledgement: p50", unit: "ms", isDetail: true },
    { name: "acknowledgement: p99", unit: "ms", isDetail: true },
    { name: "the consumer, until it has caught up", unit: "MB/s" },
    { name: "CPU for writing and reading", unit: "CPU-s/GB", goal: besideKafka("at most", 0.8) },
  ],
  isLong: true,
  singleRoundFor: ["kafka", "moldau", "baseline", "threads"],
  findsRate: true,
  prepare: (nodes, { generator, sustainedBytes }) => ({
    round: () => writeAndRead(nodes, generator, sustainedBytes),
  }),
};

/** Both products get the same rate, so that their latencies can be compared. */
const atSameRate: Load = {
  ...sustained,
  metrics: sustained.metrics.map(({ name, unit }) => ({
    name: `at 70 % of Kafka's rate: ${name}`,
    unit,
    goal: unit === "ms" ? besideKafka("at most", 1) : undefined,
  })),
  findsRate: false,
  prepare(nodes, { generator, sustainedBytes, sustainedRate, referenceOf }) {
    const megabytesPerSecond = sustainedRate ?? referenceOf(THROUGHPUT) * SAME_RATE_SHARE;
    const rate = Math.ceil((megabytesPerSecond * 1e6) / RECORD_BYTES);
    const bytes = sustainedBytes * (sustainedRate === undefined ? SAME_RATE_BYTES_SHARE : 1);
    return { round: () => writeAndRead(nodes, generator, bytes, { rate }) };
  },
};

export const sustainedLoads: readonly Load[] = [sustained, atSameRate];
