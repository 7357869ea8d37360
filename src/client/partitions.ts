import type { TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "./cluster/cluster.ts";
import type { Deadline } from "./cluster/deadline.ts";

/** Groups partitions by the node id of their leader. Throws a retriable error if one has no leader. */
export async function groupByLeader<T extends TopicPartition>(
  cluster: Cluster,
  partitions: readonly T[],
  deadline: Deadline,
): Promise<Map<number, T[]>> {
  const options = { timeoutMs: deadline.remainingMs(), signal: deadline.signal };
  const leaders = new Map<T, number>();
  for (const partition of partitions) {
    leaders.set(partition, await cluster.leaderOf(partition, options));
  }
  return Map.groupBy(partitions, (partition) => leaders.get(partition) ?? -1);
}
