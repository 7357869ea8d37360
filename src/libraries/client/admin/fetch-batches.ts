import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { FetchResponse } from "../../../common/protocol/messages/fetch.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { fetchByNameCall } from "../consumer/fetching/fetch-request.ts";
import { PartitionIndex } from "../calls/requests/partition-index.ts";
import { expectedError } from "../calls/requests/settle.ts";

const RESPONSE_BYTES_MAX = 2 * 1024 * 1024;
/** A connection of its own keeps a slow or throttled fetch from delaying other requests. */
const CHANNEL = "record-counts";

export type FetchedBatches = Pick<
  FetchResponse["responses"][number]["partitions"][number],
  "records" | "abortedTransactions" | "lastStableOffset"
>;

export interface BatchQuery extends TopicPartition {
  readonly leader: number;
  readonly offset: number;
  readonly maxBytes: number;
}

/** Sends one `read_committed` fetch to each leader. Partitions that fail are left out. */
export async function fetchBatches<Query extends BatchQuery>(
  cluster: Cluster,
  queries: readonly Query[],
  deadline: Deadline,
): Promise<{ readonly fetched: Map<Query, FetchedBatches>; readonly isThrottled: boolean }> {
  const fetched = new Map<Query, FetchedBatches>();
  let isThrottled = false;
  const askLeader = async (leader: number, led: readonly Query[]): Promise<void> => {
    const topics = [...Map.groupBy(led, ({ topic }) => topic)].map(([topic, partitions]) => ({
      topic,
      partitions: partitions.map(({ partition, offset, maxBytes }) => ({
        partition,
        fetchOffset: offset,
        partitionMaxBytes: maxBytes,
      })),
    }));
    const connection = await cluster.connectionTo(leader, deadline, CHANNEL);
    const response = await connection.request(
      fetchByNameCall,
      { maxWaitMs: 0, minBytes: 1, maxBytes: RESPONSE_BYTES_MAX, isolationLevel: 1, topics },
      cluster.bounds(deadline),
    );
    isThrottled ||= response.throttleTimeMs > 0;
    const asked = new PartitionIndex(led);
    for (const { topic, partitions } of response.responses) {
      for (const answer of partitions) {
        const query = asked.get(topic, answer.partitionIndex);
        if (query !== undefined && answer.errorCode === ErrorCode.NONE) fetched.set(query, answer);
      }
    }
  };
  await Promise.all(
    [...Map.groupBy(queries, ({ leader }) => leader)].map(([leader, led]) =>
      askLeader(leader, led).catch(expectedError),
    ),
  );
  return { fetched, isThrottled };
}
