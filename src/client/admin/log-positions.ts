import type { TopicPartition } from "../../core/topic-partition.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { listOffsets, type ListOffsetsOptions, type OffsetQuery } from "./offsets.ts";
import { partitionOutcome, valueOf, valuesOf, type PartitionOutcome } from "./outcome.ts";

/** A position in the log of any partition. */
export type LogPosition =
  | { readonly kind: "earliest" }
  | { readonly kind: "latest" }
  | { readonly kind: "offset"; readonly offset: number }
  /** This many records before the end. */
  | { readonly kind: "last"; readonly count: number }
  /** The first record with this timestamp (milliseconds since 1970) or a later one. */
  | { readonly kind: "time"; readonly timestampMs: number };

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

/**
 * Finds the offsets of positions, in the order of `queries`. The result is always within the log: an offset before the first
 * record becomes the first offset, and an offset or a time after the last record becomes the end offset.
 */
export async function resolvePositions(
  cluster: Cluster,
  queries: readonly PositionQuery[],
  options: ListOffsetsOptions = {},
): Promise<PartitionOffset[]> {
  const [bounds, times] = await Promise.all([
    logBounds(cluster, queries, options),
    offsetsOfTimes(cluster, queries, options),
  ]);
  return queries.map((query, index) => {
    const { topic, partition, at } = query;
    const { first, end } = bounds[index] ?? { first: 0, end: 0 };
    return { topic, partition, offset: offsetOf(at, { first, end, ofTime: times.get(query) }) };
  });
}

function offsetOf(
  at: LogPosition,
  { first, end, ofTime = end }: { first: number; end: number; ofTime: number | undefined },
): number {
  const withinLog = (offset: number): number => Math.min(end, Math.max(first, offset));
  switch (at.kind) {
    case "earliest":
      return first;
    case "latest":
      return end;
    case "offset":
      return withinLog(at.offset);
    case "last":
      return withinLog(end - at.count);
    case "time":
      return withinLog(ofTime);
  }
}

/** The offsets of queries by time. A query is missing if all records are older. */
async function offsetsOfTimes(
  cluster: Cluster,
  queries: readonly PositionQuery[],
  options: ListOffsetsOptions,
): Promise<ReadonlyMap<PositionQuery, number>> {
  const lookups = queries.flatMap((query) => {
    const { topic, partition, at } = query;
    return at.kind === "time"
      ? [{ query, topic, partition, at: { timestamp: at.timestampMs } }]
      : [];
  });
  const offsets = new Map<PositionQuery, number>();
  if (lookups.length === 0) return offsets;
  const found = valuesOf(await listOffsets(cluster, lookups, options));
  for (const [index, { query }] of lookups.entries()) {
    const offset = found[index]?.offset;
    if (typeof offset === "number") offsets.set(query, offset);
  }
  return offsets;
}
