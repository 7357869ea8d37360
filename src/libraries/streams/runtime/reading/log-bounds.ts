import type { Cluster } from "../../../client/cluster/cluster.ts";
import { listOffsets, OffsetSpec } from "../../../client/consumer/positions/list-offsets.ts";
import { assert } from "../../../../common/core/assert.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { byPartition } from "./partition-map.ts";

export type OffsetOf = (partition: TopicPartition) => number;

/**
 * Lists high watermarks, not last stable offsets, because an open transaction hides the committed records
 * after it (KAFKA-10167). **The leaders are checked first.** The end of a former leader would make a busy partition look
 * quiet, so time would pass its records, and they would be dropped as late.
 */
export async function highWatermarks(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<OffsetOf> {
  if (partitions.length > 0) await cluster.leaderWatch.catchUp(cluster.deadline({ signal }));
  return await listed(cluster, partitions, OffsetSpec.latest, signal);
}

export function logStarts(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<OffsetOf> {
  return listed(cluster, partitions, OffsetSpec.earliest, signal);
}

/** Lists the leader epochs at the ends. The epoch in the cached metadata may be older than the last record. */
export async function endEpochs(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<(partition: TopicPartition) => number> {
  const find = byPartition(await listOffsets(cluster, partitions, OffsetSpec.latest, { signal }));
  return (partition) => find(partition)?.leaderEpoch ?? -1;
}

async function listed(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  spec: number,
  signal: AbortSignal,
): Promise<OffsetOf> {
  const find = byPartition(
    await listOffsets(cluster, partitions, spec, { signal, readCommitted: false }),
  );
  return (partition) => {
    const found = find(partition);
    assert(found !== undefined, "ListOffsets must answer for each partition");
    return found.offset;
  };
}

/**
 * The sum of the leader epochs that this client knows for a topic. A client with a lower sum has stale
 * metadata.
 */
export function leaderEpochSum(cluster: Cluster, topic: string): number {
  let sum = 0;
  for (const { partitionIndex } of cluster.knownTopic(topic)?.partitions ?? []) {
    sum += Math.max(0, cluster.leaderAndEpoch(topic, partitionIndex)?.leaderEpoch ?? 0);
  }
  return sum;
}
