import { crc32 } from "node:zlib";
import type { Cluster } from "../../client/cluster/cluster.ts";
import type { Deadline } from "../../client/cluster/deadline.ts";
import { Consumer } from "../../client/consumer/consumer.ts";
import { MIB } from "../../client/options/kinds.ts";
import { READ_LARGE_BATCHES } from "../../client/options/topic-limits.ts";
import { partitionOfKey } from "../../client/producer/batches/partitioner.ts";

const NEWEST_PER_PARTITION = 32;
const RECORDS_MAX = 1_000;
const BYTES_MAX = 8 * MIB;

/**
 * The partitioner that explains a sample of keys. `murmur2` is the default of Java and Moldau, and `crc32` that of
 * librdkafka. A `mixed` topic has keys of both. The result is `unknown` if each key fits both.
 */
export type Partitioner = "unknown" | "murmur2" | "crc32" | "mixed" | "custom";

export function deviates(partitioner: Partitioner = "unknown"): boolean {
  return partitioner !== "unknown" && partitioner !== "murmur2";
}

export interface SampledTopic {
  readonly topic: string;
  readonly partitions: number;
}

/** Reads some of the newest records of a topic, and with `"both"` also some of the oldest. */
export async function samplePartitioner(
  cluster: Cluster,
  { topic, partitions }: SampledTopic,
  ends: "newest" | "both",
  deadline: Deadline,
): Promise<Partitioner> {
  const seen = new Set<Partitioner>();
  const read = async (from: "earliest" | { last: number }): Promise<void> => {
    const consumer = new Consumer(cluster, topic, {
      ...READ_LARGE_BATCHES,
      from,
      until: "end",
      // An open transaction must not hide the records after it.
      isolation: "read_uncommitted",
      fetchMaxBytes: MIB,
      prefetchMaxBytes: BYTES_MAX,
    });
    const classify = async (): Promise<void> => {
      let [records, bytes] = [0, 0];
      for await (const { key, value, partition } of consumer) {
        if (key !== null) seen.add(partitionerOf(key, { partition, partitions }));
        bytes += value?.length ?? 0;
        if (++records === RECORDS_MAX || bytes >= BYTES_MAX) return;
      }
    };
    try {
      await deadline.within(classify());
    } finally {
      await consumer.close();
    }
  };
  await read({ last: NEWEST_PER_PARTITION });
  if (ends === "both") await read("earliest");
  seen.delete("unknown");
  if (seen.has("custom")) return "custom";
  return seen.size > 1 ? "mixed" : ([...seen][0] ?? "unknown");
}

function partitionerOf(
  key: Buffer,
  { partition, partitions }: Record<"partition" | "partitions", number>,
): Partitioner {
  const fitsCrc32 = crc32(key) % partitions === partition;
  if (partitionOfKey(key, partitions) === partition) return fitsCrc32 ? "unknown" : "murmur2";
  return fitsCrc32 ? "crc32" : "custom";
}
