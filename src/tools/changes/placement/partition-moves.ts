/** Lists and cancels the running moves of replicas between brokers. */
import { sum, largest } from "../../../common/core/lists.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { UnsupportedError } from "../../../libraries/client/errors/errors.ts";
import { describeLogDirs } from "../../../libraries/client/calls/log-dirs.ts";
import type { PartitionOutcome } from "../../../libraries/client/calls/outcome.ts";
import {
  alterPartitionReassignments,
  listPartitionReassignments,
  type OngoingReassignment,
  type Reassignment,
} from "../../../libraries/client/calls/reassignments.ts";
import type { MoveGoal } from "./plan/plan-types.ts";

/** A change of the brokers that have replicas. */
export type MoveRequest = Exclude<MoveGoal, { readonly kind: "replace" | "balance" }>;

/** A partition whose new replicas are not in sync yet. */
export interface MovingPartition extends OngoingReassignment {
  /** How much the new replicas have of the largest replica of this partition; null if the brokers do not report sizes. */
  readonly copiedBytes: number | null;
  readonly totalBytes: number | null;
}

/** The running moves, with their progress. */
export async function movesUnderWay(
  cluster: Cluster,
  options: CallOptions = {},
): Promise<readonly MovingPartition[]> {
  const ongoing = await listPartitionReassignments(cluster, null, options);
  if (ongoing.length === 0) return [];
  const sizes = await sizesOf(cluster, ongoing, options);
  return ongoing.map((one): MovingPartition => {
    const found = sizes.get(nameOfPartition(one));
    if (found === undefined) return { ...one, copiedBytes: null, totalBytes: null };
    const largestBytes = largest(found.values(), 0);
    const copiedBytes = sum(one.addingReplicas.map((id) => found.get(id)));
    return { ...one, copiedBytes, totalBytes: largestBytes * one.addingReplicas.length };
  });
}

/** Bytes of each replica, by partition and broker. It is empty if the brokers do not report sizes. */
async function sizesOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: CallOptions,
): Promise<ReadonlyMap<string, ReadonlyMap<number, number>>> {
  // The progress is useful without sizes, for which the client may lack permission.
  const described = await describeLogDirs(cluster, null, { ...options, partitions }).catch(
    () => [],
  );
  const sizes = new Map<string, Map<number, number>>();
  for (const { value } of described) {
    for (const replica of value?.logDirs.flatMap(({ replicas }) => replicas) ?? []) {
      const name = nameOfPartition(replica);
      const found = sizes.get(name) ?? new Map<number, number>();
      sizes.set(name, found.set(value?.brokerId ?? -1, replica.sizeBytes));
    }
  }
  return sizes;
}

/** Cancels running moves; the partitions get their old replicas back. Returns one outcome for each. */
export async function cancelMoves(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: CallOptions = {},
): Promise<readonly PartitionOutcome[]> {
  const ongoing = await listPartitionReassignments(cluster, partitions, options);
  if (ongoing.length === 0) return [];
  const none = ongoing.map(({ topic, partition }) => ({ topic, partition, replicas: null }));
  return alterPartitionReassignments(cluster, none, options);
}

/** Lets the controller check that the replication factors stay the same, if it supports that (KIP-860). */
export async function reassignKeepingFactor(
  cluster: Cluster,
  moves: readonly Reassignment[],
  options: CallOptions = {},
): Promise<readonly PartitionOutcome[]> {
  try {
    return await alterPartitionReassignments(cluster, moves, {
      ...options,
      allowReplicationFactorChange: false,
    });
  } catch (thrown) {
    if (!(thrown instanceof UnsupportedError)) throw thrown;
    return alterPartitionReassignments(cluster, moves, options);
  }
}
