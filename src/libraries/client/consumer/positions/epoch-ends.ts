import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
} from "../../../../common/protocol/messages/offset-for-leader-epoch.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import type { KafkaError } from "../../errors/errors.ts";
import { lookupError } from "./lookup-error.ts";

export const offsetForLeaderEpochCall = apiCall(
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
);
const CONSUMER_REPLICA_ID = -1;

/** Asks where an epoch ends in the log of a leader. */
export interface EpochQuery extends TopicPartition {
  /** The epoch of the last record that was read. */
  readonly epoch: number;
  /** The epoch of the known leader. */
  readonly leaderEpoch: number;
}

export interface EpochEnd extends TopicPartition {
  /** The epoch, or the last one before it that the leader has; -1 if there is none. */
  readonly epoch: number;
  /** The offset after the last record of that epoch; -1 if it is not known. */
  readonly endOffset: number;
}

/**
 * Asks a leader where epochs end in its log (KIP-320). Returns a result or an error for each partition; `undefined` if
 * the broker does not support it for consumers.
 */
export async function askEpochEnds(
  cluster: Cluster,
  leader: number,
  queries: readonly EpochQuery[],
  deadline: Deadline,
): Promise<readonly (EpochEnd | KafkaError)[] | undefined> {
  const connection = await cluster.connectionTo(leader, deadline);
  if (connection.versionOf(offsetForLeaderEpochCall) === undefined) return undefined;
  const response = await connection.request(
    offsetForLeaderEpochCall,
    {
      replicaId: CONSUMER_REPLICA_ID,
      topics: [...Map.groupBy(queries, ({ topic }) => topic)].map(([topic, of]) => ({
        topic,
        partitions: of.map(({ partition, epoch, leaderEpoch }) => ({
          partition,
          currentLeaderEpoch: leaderEpoch,
          leaderEpoch: epoch,
        })),
      })),
    },
    cluster.bounds(deadline),
  );
  return response.topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, errorCode, leaderEpoch: epoch, endOffset }) =>
      errorCode === ErrorCode.NONE
        ? { topic, partition, epoch, endOffset }
        : lookupError(errorCode, { api: "OffsetForLeaderEpoch", topic, partition, nodeId: leader }),
    ),
  );
}
