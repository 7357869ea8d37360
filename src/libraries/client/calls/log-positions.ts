import type { LogPosition, TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { listOffsets, type ListOffsetsOptions, type OffsetQuery } from "./offsets.ts";
import { partitionOutcome, valueOf, type PartitionOutcome } from "./outcome.ts";

/** A position in one partition. */
export interface PositionQuery extends TopicPartition {
  readonly at: LogPosition;
}

/** An offset in one partition. */
export interface PartitionOffset extends TopicPartition {
  readonly offset: number;
}

/** The first offset of a log, and the offset of the next record. */
export interface LogBounds {
  readonly first: number;
  readonly end: number;
}

/**
 * Fetches the first and the end offset of partitions, in the order of `partitions`. With `readCommitted`, a log ends before
 * its first open transaction.
 */
export async function listLogBounds(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: ListOffsetsOptions = {},
): Promise<PartitionOutcome<LogBounds>[]> {
  const queries = partitions.flatMap(({ topic, partition }): OffsetQuery[] => [
    { topic, partition, at: "earliest" },
    { topic, partition, at: "latest" },
  ]);
  const found = await listOffsets(cluster, queries, options);
  return partitions.map((one, index) => {
    const [first, end] = found.slice(index * 2, index * 2 + 2);
    const error = first?.error ?? end?.error;
    if (error !== undefined) return partitionOutcome<LogBounds>(one, { value: undefined, error });
    const value = { first: first?.value?.offset ?? 0, end: end?.value?.offset ?? 0 };
    return partitionOutcome(one, { value, error });
  });
}

/** Like {@link listLogBounds}, but throws if a partition does not exist or has no leader. */
export async function logBounds(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: ListOffsetsOptions = {},
): Promise<(TopicPartition & LogBounds)[]> {
  const found = await listLogBounds(cluster, partitions, options);
  return found.map((one) => ({
    topic: one.topic,
    partition: one.partition,
    ...valueOf(one),
  }));
}
