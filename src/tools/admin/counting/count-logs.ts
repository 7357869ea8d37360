import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { listLogBounds } from "../../../libraries/client/calls/log-positions.ts";
import { PartitionIndex } from "../../../libraries/client/calls/requests/partition-index.ts";
import type { RecordCounter } from "./record-counter.ts";
import type { CountedLog } from "../../../common/core/counts/record-counts.ts";

/** A partition that a group reads. Records before `from` need not be counted. */
export interface ReadPartition extends TopicPartition {
  readonly from?: number;
}

/**
 * Fetches the bounds of partitions and counts their records. The result is by `topic-partition`,
 * and lacks the partitions whose bounds are unknown.
 */
export async function countLogs(
  cluster: Cluster,
  counter: RecordCounter,
  partitions: readonly ReadPartition[],
  { waitMs, ...options }: CallOptions & { readonly waitMs?: number } = {},
): Promise<ReadonlyMap<string, TopicPartition & Required<CountedLog>>> {
  if (partitions.length === 0) return new Map();
  const wanted = new PartitionIndex(partitions);
  const names = [...new Set(partitions.map(({ topic }) => topic))];
  const topics = await describeTopics(cluster, names, options);
  // A request for a partition without a leader would wait for one.
  const led = topics.flatMap(({ name: topic, value }) =>
    (value?.partitions ?? []).flatMap(({ partition, leader, leaderEpoch }) => {
      const place = wanted.get(topic, partition);
      if (leader === null || place === undefined) return [];
      const topicId = value?.topicId ?? topic;
      return [{ ...place, topicId, leader, leaderEpoch: leaderEpoch ?? -1, hasGroup: true }];
    }),
  );
  const bounds = await listLogBounds(cluster, led, options);
  const logs = led.flatMap((log, index) => {
    const found = bounds[index]?.value;
    if (found === undefined) return [];
    return [{ ...log, startOffset: Math.max(found.first, log.from ?? 0), endOffset: found.end }];
  });
  await counter.update(logs, waitMs);
  return new Map(
    logs.map(({ topic, topicId, partition, startOffset, endOffset }) => [
      topicPartitionName(topic, partition),
      { topic, partition, startOffset, endOffset, counts: counter.countsOf(topicId, partition) },
    ]),
  );
}
