import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { type LogBounds, listLogBounds } from "../../../libraries/client/calls/log-positions.ts";
import type { TopicDescription } from "../../../libraries/client/calls/describe-topics.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";

/** The offsets of a partition from `first` up to, but without, `end`. */
export interface OffsetRange extends TopicPartition, LogBounds {}

/** Some offsets of a topic. */
export interface TopicRanges {
  readonly topic: string;
  readonly ranges: readonly OffsetRange[];
  /** False if the ranges of some partitions are unknown, and therefore missing. */
  readonly isComplete: boolean;
}

export function countOffsets(ranges: readonly LogBounds[]): number {
  return ranges.reduce((sum, { first, end }) => sum + Math.max(0, end - first), 0);
}

/** The number of offsets, or `undefined` if it is unknown. */
export function knownCount(log: TopicRanges | undefined): number | undefined {
  return log?.isComplete === true ? countOffsets(log.ranges) : undefined;
}

/** All offsets of the described partitions, by topic. It does not wait for a partition without a leader. */
export async function listTopicRanges(
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<Map<string, TopicRanges>> {
  const distinct = [...new Map(topics.map(({ name, partitions }) => [name, partitions]))];
  const led = distinct.flatMap(([topic, partitions]) =>
    partitions.flatMap(({ partition, leader }) => (leader === null ? [] : { topic, partition })),
  );
  const bounds = (await orUnknown(listLogBounds(cluster, led, BRIEFLY))) ?? [];
  const known = Map.groupBy(
    bounds.flatMap(({ topic, partition, value }) =>
      value === undefined ? [] : { topic, partition, ...value },
    ),
    ({ topic }) => topic,
  );
  return new Map(
    distinct.map(([topic, partitions]) => {
      const ranges = known.get(topic) ?? [];
      return [topic, { topic, ranges, isComplete: ranges.length === partitions.length }];
    }),
  );
}
