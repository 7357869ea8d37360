import { describeGroups } from "../../../client/admin/describe-groups.ts";
import { deleteGroupOffsets, listGroupOffsets } from "../../../client/admin/group-offsets.ts";
import { deleteGroups } from "../../../client/admin/groups.ts";
import type { GroupType } from "../../../client/admin/names/group-types.ts";
import { valueOf } from "../../../client/admin/outcome.ts";
import {
  deleteShareGroupOffsets,
  listShareGroupOffsets,
} from "../../../client/admin/share-offsets.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { topicPartitionName, type TopicPartition } from "../../../core/topic-partition.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { groupDelete, groupDeleteOffsets } from "../../specs/group.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { groupNames, missingGroup, refuseOtherTypes } from "../../resources/groups.ts";
import { countText } from "../../../core/quantity-text.ts";
import { parsePartitions } from "../../parsing/name-patterns.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOutWithUndo } from "../undo.ts";
import { difference, type Change } from "../../../changes/plan.ts";

/** `moldau group delete`. */
export function runDelete(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof groupDelete>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await groupNames(cluster, args, options);
    const changes = await groupDeletions(cluster, names, options);
    const open = changes.filter(({ settled }) => settled === undefined).map(({ name }) => name);
    return carryOutWithUndo(terminal, options, cluster, {
      changes,
      question: `Delete ${countText(open.length, "group")} with all committed offsets: ${open.join(", ")}?`,
      apply: (wanted) =>
        deleteGroups(
          cluster,
          wanted.map(({ name }) => name),
        ),
    });
  });
}

/** The planned deletions of groups. */
export async function groupDeletions(
  cluster: Cluster,
  names: readonly string[],
  options: Pick<Options<typeof groupDelete>, "if-exists">,
  type?: GroupType,
): Promise<Change[]> {
  const changes: Change[] = [];
  for (const { name, value, error } of await describeGroups(cluster, names)) {
    const base = { kind: "group", name, action: "delete", differences: [] } as const;
    if (error?.code === "GROUP_ID_NOT_FOUND") {
      const settled = options["if-exists"]
        ? ({ result: "unchanged" } as const)
        : ({ result: "failed", error: await missingGroup(cluster, name) } as const);
      changes.push({ ...base, settled });
    } else if (error !== undefined) {
      throw error;
    } else {
      if (type !== undefined) refuseOtherTypes([value], type);
      const { state, members } = value;
      const differences = [
        difference("state", state, null),
        difference("members", members.length, null),
      ];
      changes.push({ ...base, differences });
    }
  }
  return changes;
}

interface OffsetDeletion extends Change, TopicPartition {}

/** `moldau group delete-offsets`. */
export function runDeleteOffsets(
  terminal: Terminal,
  [group = "", ...texts]: readonly string[],
  options: Options<typeof groupDeleteOffsets>,
): Promise<ExitCode> {
  const wanted = texts.map(parsePartitions);
  return withCluster(terminal, options, async (cluster) => {
    const [described] = await describeGroups(cluster, [group]);
    if (described?.value?.type === "Share") {
      return deleteTopics(terminal, options, cluster, group, wanted);
    }
    const [found] = await listGroupOffsets(cluster, [group]);
    const offsets = found === undefined ? [] : valueOf(found);
    if (offsets.length === 0 && described?.error !== undefined) {
      throw await missingGroup(cluster, group);
    }
    const changes = offsets
      .filter(({ topic, partition }) =>
        wanted.some((one) => one.topic === topic && (one.partitions?.includes(partition) ?? true)),
      )
      .map(({ topic, partition, offset }): OffsetDeletion => {
        const name = `${group} ${topicPartitionName(topic, partition)}`;
        const differences = [difference("committed", offset, null)];
        return { kind: "offset", name, action: "delete", differences, topic, partition };
      });
    return carryOutWithUndo(terminal, options, cluster, {
      changes,
      subjectsOf: ({ topic }) => [{ kind: "group", name: group, topics: [topic] }],
      question: `Delete ${countText(changes.length, "committed offset")} of ${group}?`,
      empty: `${group} has no committed offsets there.`,
      apply: (open) => deleteGroupOffsets(cluster, group, open),
    });
  });
}

interface TopicDeletion extends Change {
  readonly topic: string;
}

/** Share groups can only delete the offsets of whole topics. */
async function deleteTopics(
  terminal: Terminal,
  options: Options<typeof groupDeleteOffsets>,
  cluster: Cluster,
  group: string,
  wanted: readonly ReturnType<typeof parsePartitions>[],
): Promise<ExitCode> {
  const parts = wanted.find(({ partitions }) => partitions !== undefined);
  if (parts !== undefined) {
    throw usageProblem(
      `${group} is a share group, which can only delete the offsets of whole topics`,
      `name the topic: ${parts.topic}`,
    );
  }
  const [found] = await listShareGroupOffsets(cluster, [group]);
  const known = new Set(found === undefined ? [] : valueOf(found).map(({ topic }) => topic));
  const changes = wanted
    .filter(({ topic }) => known.has(topic))
    .map(({ topic }): TopicDeletion => {
      const differences = [difference("topic", topic, null)];
      return { kind: "offset", name: `${group} ${topic}`, action: "delete", differences, topic };
    });
  return carryOutWithUndo(terminal, options, cluster, {
    changes,
    subjectsOf: ({ topic }) => [{ kind: "group", name: group, topics: [topic] }],
    question: `Delete the offsets of ${countText(changes.length, "topic")} in ${group}?`,
    empty: `${group} has no offsets there.`,
    apply: (open) =>
      deleteShareGroupOffsets(
        cluster,
        group,
        open.map(({ topic }) => topic),
      ),
  });
}
