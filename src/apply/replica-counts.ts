import type { TopicDescription } from "../client/admin/describe-topics.ts";
import { listPartitionReassignments } from "../client/admin/reassignments.ts";
import { BRIEFLY, orUnknown } from "../client/admin/risks/optional-reads.ts";
import type { Cluster } from "../client/cluster/cluster.ts";
import { topicPartitionName } from "../core/topic-partition.ts";

/** The number of replicas of each partition of a topic. */
export type ReplicaCounts = (topic: TopicDescription) => number[];

/**
 * A moving partition lists its old and its new replicas, and only the target replicas count. Call this before the topics
 * are described, so that a move that ends in between is counted correctly. Returns `undefined` if the moves are unknown.
 */
export async function readReplicaCounts(cluster: Cluster): Promise<ReplicaCounts | undefined> {
  const moves = await orUnknown(listPartitionReassignments(cluster, null, BRIEFLY));
  if (moves === undefined) return undefined;
  const targets = new Map(
    moves.map((move) => [topicPartitionName(move.topic, move.partition), move.targetReplicas]),
  );
  return ({ name, partitions }) =>
    partitions.map(
      ({ partition, replicas }) =>
        (targets.get(topicPartitionName(name, partition)) ?? replicas).length,
    );
}

export function listedReplicaCounts({ partitions }: TopicDescription): number[] {
  return partitions.map(({ replicas }) => replicas.length);
}
