import { subscribedTopics } from "../../../libraries/client/calls/describe-groups.ts";
import { deleteGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { PartitionIndex } from "../../../libraries/client/calls/requests/partition-index.ts";
import { deleteShareGroupOffsets } from "../../../libraries/client/calls/share-offsets.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { difference, type Change, type Losses, type Plan } from "../plan.ts";
import {
  deletionLosses,
  memberWarnings,
  programNames,
  returningOffsetsWarning,
} from "./offset-warnings.ts";
import type { FoundGroup, GroupPosition } from "./read-groups.ts";
import { readLogs } from "./record-tally.ts";

export interface OffsetDeletion extends Change, TopicPartition {}

export interface ShareOffsetDeletion extends Change {
  readonly topic: string;
}

/** The plan has one change for each partition. */
export async function planOffsetDeletion(
  cluster: Cluster,
  group: FoundGroup,
  partitions: readonly TopicPartition[],
): Promise<Plan<OffsetDeletion>> {
  const { name } = group;
  const present = new PartitionIndex(group.positions);
  const topics = partitions.map(({ topic }) => topic);
  const deleted = partitions.flatMap(({ topic, partition }) => present.get(topic, partition) ?? []);
  return {
    changes: partitions.map(({ topic, partition }) => ({
      kind: "offset",
      name: `${name} ${topicPartitionName(topic, partition)}`,
      action: "delete",
      differences: [difference("committed", present.get(topic, partition)?.offset, null)],
      topic,
      partition,
    })),
    ...(await assessDeletion(cluster, group, deleted, topics)),
    subjectsOf: ({ topic }) => [{ kind: "group", name, topics: [topic] }],
    question: `Delete ${countText(partitions.length, "committed offset")} of ${name}?`,
    empty: `${name} has no committed offsets there.`,
    apply: (open) => deleteGroupOffsets(cluster, name, open),
  };
}

/** A share group can only delete the offsets of whole topics. */
export async function planShareOffsetDeletion(
  cluster: Cluster,
  group: FoundGroup,
  topics: readonly string[],
): Promise<Plan<ShareOffsetDeletion>> {
  const { name, positions } = group;
  const deleted = positions.filter(({ topic }) => topics.includes(topic));
  return {
    changes: topics.map((topic) => {
      const differences = [difference("topic", topic, null)];
      return { kind: "offset", name: `${name} ${topic}`, action: "delete", differences, topic };
    }),
    ...(await assessDeletion(cluster, group, deleted, topics)),
    subjectsOf: ({ topic }) => [{ kind: "group", name, topics: [topic] }],
    question: `Delete the offsets of ${countText(topics.length, "topic")} in ${name}?`,
    empty: `${name} has no offsets there.`,
    apply: (open) =>
      deleteShareGroupOffsets(
        cluster,
        name,
        open.map(({ topic }) => topic),
      ),
  };
}

async function assessDeletion(
  cluster: Cluster,
  group: FoundGroup,
  deleted: readonly GroupPosition[],
  changed: readonly string[],
): Promise<Losses> {
  const { warnings = [], ...losses }: Losses =
    deleted.length > 0 && (await programNames(cluster)).has(group.name)
      ? { warnings: [returningOffsetsWarning(group.name)] }
      : deletionLosses(group, deleted, await readLogs(cluster, deleted));
  return { ...losses, warnings: [...warnings, ...refusalWarnings(group, new Set(changed))] };
}

/** Brokers refuse to delete the offsets of topics that a member reads. In other types of groups, any member blocks all topics. */
function refusalWarnings(group: FoundGroup, topics: ReadonlySet<string>): string[] {
  const { description } = group;
  if (description === undefined) return [];
  const isByTopic = ["consumer", "streams"].includes(description.protocolType);
  const refused = [...(isByTopic ? topics.intersection(subscribedTopics(description)) : topics)];
  if (refused.length === 0) return [];
  if (refused.length === topics.size) return memberWarnings(group);
  return memberWarnings(group, `the deletion for ${refused.join(", ")}`);
}
