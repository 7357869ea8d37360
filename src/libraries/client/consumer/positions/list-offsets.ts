import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../../common/protocol/messages/list-offsets.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import type { KafkaError } from "../../errors/errors.ts";
import { lookupError } from "./lookup-error.ts";

const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
const CONSUMER_REPLICA_ID = -1;

/** Special timestamps of ListOffsets. */
export const OffsetSpec = {
  /** The end: the high watermark, or the last stable offset with `readCommitted`. */
  latest: -1,
  /** The oldest record, including tiered storage. */
  earliest: -2,
} as const;

/** An offset that ListOffsets has found. */
export interface PartitionOffset extends TopicPartition {
  /** The offset; -1 if no record has this timestamp or a later one. */
  readonly offset: number;
  /** The timestamp of the record, -1 for an {@link OffsetSpec}. */
  readonly timestamp: number;
  /** The leader epoch of the offset, -1 if it is not known. */
  readonly leaderEpoch: number;
}

/** The offset to find in one partition. */
export interface OffsetQuery extends TopicPartition {
  /** Milliseconds since 1970, or an {@link OffsetSpec}. */
  readonly timestamp: number;
  /** The epoch of the known leader. Another leader refuses the request. */
  readonly leaderEpoch?: number | undefined;
}

/**
 * Finds the first offset of each partition whose record has the timestamp (milliseconds since 1970) or a later one, or
 * that of an {@link OffsetSpec}. Retries until the deadline.
 */
export async function listOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestamp: number,
  {
    readCommitted = false,
    ...bounds
  }: CallOptions & { readonly readCommitted?: boolean | undefined } = {},
): Promise<readonly PartitionOffset[]> {
  const deadline = cluster.deadline(bounds);
  const found = new Map<string, PartitionOffset>();
  const attempt = async (): Promise<void> => {
    const missing = partitions
      .filter((partition) => !found.has(nameOfPartition(partition)))
      .map(({ topic, partition }) => ({ topic, partition, timestamp }));
    const byLeader = await groupByLeader(cluster, missing, deadline);
    const answers = await Promise.all(
      [...byLeader].map(([leader, queries]) =>
        askOffsets(cluster, leader, queries, readCommitted, deadline),
      ),
    );
    for (const answer of answers.flat())
      if ("offset" in answer) found.set(nameOfPartition(answer), answer);
    for (const answer of answers.flat()) if (!("offset" in answer)) throw answer;
  };
  await deadline.retry(attempt, (thrown) => cluster.forget(thrown));
  return partitions.flatMap((partition) => found.get(nameOfPartition(partition)) ?? []);
}

/** Asks one leader once. Returns an offset or an error for each partition. */
export async function askOffsets(
  cluster: Cluster,
  leader: number,
  queries: readonly OffsetQuery[],
  readCommitted: boolean,
  deadline: Deadline,
): Promise<readonly (PartitionOffset | KafkaError)[]> {
  const connection = await cluster.connectionTo(leader, deadline);
  const bounds = cluster.bounds(deadline);
  const response = await connection.request(
    listOffsetsCall,
    { ...requestOf(queries, readCommitted), timeoutMs: Math.ceil(bounds.timeoutMs) },
    bounds,
  );
  return response.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition, errorCode, offset, timestamp, leaderEpoch }) =>
      errorCode === ErrorCode.NONE
        ? { topic, partition, offset, timestamp, leaderEpoch }
        : lookupError(errorCode, { api: "ListOffsets", topic, partition, nodeId: leader }),
    ),
  );
}

function requestOf(queries: readonly OffsetQuery[], readCommitted: boolean) {
  return {
    replicaId: CONSUMER_REPLICA_ID,
    isolationLevel: readCommitted ? 1 : 0,
    topics: [...Map.groupBy(queries, ({ topic }) => topic)].map(([name, of]) => ({
      name,
      partitions: of.map(({ partition, timestamp, leaderEpoch = -1 }) => ({
        partitionIndex: partition,
        timestamp,
        currentLeaderEpoch: leaderEpoch,
      })),
    })),
  };
}

/** Groups partitions by the node id of their leader. Throws a retriable error if one has no leader. */
async function groupByLeader<T extends TopicPartition>(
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
