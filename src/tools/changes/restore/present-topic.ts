/** Reads a topic and the progress of its groups as they are now, of which a recovery point knows nothing. */
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { listGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import {
  logBounds,
  type LogBounds,
  type PartitionOffset,
} from "../../../libraries/client/calls/log-positions.ts";
import { only } from "../../../libraries/client/calls/outcome.ts";
import {
  describeRestored,
  type RestoredTopic,
} from "../../../libraries/client/calls/restored-topics.ts";
import { listShareGroupOffsets } from "../../../libraries/client/calls/share-offsets.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { readRanges } from "../../../libraries/client/consumer/read-ranges.ts";
import { READ_LARGE_BATCHES } from "../../../libraries/client/options/topic-limits.ts";
import type { ConsumerRecord } from "../../../libraries/client/reading/consumer-record.ts";
import type { Progress } from "./consequences.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";

export interface PresentTopic extends RestoredTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: number;
  readonly logs: readonly LogBounds[];
}

export interface PresentProgress {
  readonly progress: readonly Progress[];
  /** The groups whose offsets cannot be read. */
  readonly unknownGroups: readonly string[];
}

export async function readPresentTopic(
  cluster: Cluster,
  name: string,
  options: CallOptions = {},
): Promise<PresentTopic> {
  const { topicId, partitions } = only(await describeTopics(cluster, [name], options));
  const notes = only(await describeRestored(cluster, [name], options));
  const logs = await logBounds(
    cluster,
    partitions.map((_, partition) => ({ topic: name, partition })),
    options,
  );
  return { ...notes, name, topicId: topicId ?? ZERO_UUID, partitions: logs.length, logs };
}

/** Reads partitions of one topic from their starts. `ends` has the end offset of each partition of the topic. */
export async function* presentRecords(
  cluster: Cluster,
  starts: readonly PartitionOffset[],
  ends: readonly number[],
  isolation: "read_committed" | "read_uncommitted",
): AsyncGenerator<ConsumerRecord> {
  const ranges = starts.map((one) => ({ ...one, next: one.offset, until: ends[one.partition]! }));
  const consume = { ...READ_LARGE_BATCHES, isolation };
  for await (const records of readRanges(cluster, starts[0]?.topic ?? "", { ranges }, consume))
    yield* records;
}

export async function readProgress(
  cluster: Cluster,
  name: string,
  options: CallOptions = {},
): Promise<PresentProgress> {
  const groups = await listGroups(cluster, options);
  const named = (isShare: boolean): string[] =>
    groups.flatMap(({ group, type }) => ((type === "Share") === isShare ? group : []));
  const [committed, shared] = await Promise.all([
    listGroupOffsets(cluster, named(false), options),
    listShareGroupOffsets(cluster, named(true), options),
  ]);
  const progress = [
    ...committed.flatMap(({ name: group, value = [] }) =>
      value.map((offset) => ({ ...offset, group, isShareGroup: false, finished: [] })),
    ),
    ...shared.flatMap(({ name: group, value = [] }) =>
      value.map(({ startOffset, ...rest }) => ({
        ...rest,
        group,
        isShareGroup: true,
        offset: startOffset ?? -1,
        metadata: "",
        finished: [],
      })),
    ),
  ];
  return {
    progress: progress.filter(({ topic }) => topic === name),
    unknownGroups: [...committed, ...shared].flatMap(({ name: group, error }) =>
      error === undefined ? [] : group,
    ),
  };
}
