/** Topics that Kafka Streams created for a group: it creates them again when the program starts. */

import { describeGroups } from "../../../client/admin/describe-groups.ts";
import { internalTopicsOf } from "../../../client/admin/streams-groups.ts";
import { deleteTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { difference, type Change, type Outcome } from "../../../changes/plan.ts";

/** The internal topics of the streams groups among these, by group. */
export async function internalTopicsByGroup(
  cluster: Cluster,
  groups: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const described = await describeGroups(cluster, groups);
  return new Map(
    described.flatMap(({ value }) =>
      value?.type === "Streams" ? [[value.group, internalTopicsOf(value)] as const] : [],
    ),
  );
}

export function topicDeletion(name: string): Change {
  return {
    kind: "topic",
    name,
    action: "delete",
    differences: [difference("topic", name, null)],
  };
}

/** Deletes topics; one outcome for each. Those that do not exist count as deleted. */
export async function deleteInternalTopics(
  cluster: Cluster,
  names: readonly string[],
): Promise<readonly Outcome[]> {
  if (names.length === 0) return [];
  const outcomes = await deleteTopics(cluster, names);
  return outcomes.map(({ error }) =>
    error === undefined
      ? {}
      : error.code === "UNKNOWN_TOPIC_OR_PARTITION"
        ? { unchanged: true }
        : { error },
  );
}
