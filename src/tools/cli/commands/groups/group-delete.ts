import {
  planGroupDeletion,
  type GroupDeletionPlan,
} from "../../../changes/groups/group-deletion.ts";
import {
  planOffsetDeletion,
  planShareOffsetDeletion,
} from "../../../changes/groups/offset-deletion.ts";
import {
  isShareGroup,
  readGroup,
  type FoundGroup,
  type GroupChange,
} from "../../../changes/groups/read-groups.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../../command-line/command.ts";
import { undoOption, type UndoOptions } from "../../command-line/common-options.ts";
import { flag } from "../../command-line/option.ts";
import { parsePartitions, type TopicChoice } from "../../../changes/input/partitions.ts";
import { groupNames, missingGroup } from "../../resources/groups.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOutWithUndo } from "../undo.ts";
import { groupArgument, groupsArgument, regex } from "./group-options.ts";
import { replannable } from "../../../changes/confirmation.ts";

export const groupDelete = changeCommand({
  name: "group delete",
  about: "Delete groups and their committed offsets; they must have no members",
  args: [groupsArgument],
  options: {
    regex,
    "if-exists": flag({ about: "ignore groups that do not exist" }),
    ...undoOption,
  },
  examples: [["moldau group delete -r 'console-.*' --dry-run", "list the groups to be deleted"]],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const names = await groupNames(cluster, args, options);
    const plan = await replannable(() => planGroupDeletion(cluster, names));
    return carryOutDeletion(terminal, options, cluster, plan);
  },
});

/** Suggests a name for each missing group, or passes over it with `--if-exists`. */
export async function carryOutDeletion(
  terminal: Terminal,
  options: UndoOptions & Pick<Options<typeof groupDelete>, "if-exists">,
  cluster: Cluster,
  plan: GroupDeletionPlan,
): Promise<ExitCode> {
  for (const { error } of plan.groups)
    if (error !== undefined && error.code !== "GROUP_ID_NOT_FOUND") throw error;
  const changes: GroupChange[] = [];
  for (const change of plan.changes) {
    if (change.settled?.result !== "failed") changes.push(change);
    else if (options["if-exists"]) changes.push({ ...change, settled: { result: "unchanged" } });
    else {
      const error = await missingGroup(cluster, change.name);
      changes.push({ ...change, settled: { result: "failed", error } });
    }
  }
  return carryOutWithUndo(terminal, options, cluster, { ...plan, changes });
}

export const groupDeleteOffsets = changeCommand({
  name: "group delete-offsets",
  about: "Delete committed offsets of topics that no member of the group reads",
  args: [
    groupArgument,
    {
      name: "<topic[:partition,…]...>",
      about: "orders, or orders:0,1",
      completes: "topics",
    },
  ],
  options: undoOption,
  examples: [
    ["moldau group delete-offsets billing old-orders", "for a topic the group no longer reads"],
  ],
  async run({ terminal, args: [group = "", ...texts], options, connect }): Promise<ExitCode> {
    const wanted = texts.map(parsePartitions);
    const cluster = await connect();
    const found = await readGroup(cluster, group);
    if (isShareGroup(found)) {
      const plan = await planShareOffsetDeletion(cluster, found, wholeTopics(found, wanted));
      return carryOutWithUndo(terminal, options, cluster, plan);
    }
    if (found.positions.length === 0 && found.error !== undefined)
      throw await missingGroup(cluster, group);
    const partitions = found.positions.filter(({ topic, partition }) =>
      wanted.some((one) => one.topic === topic && (one.partitions?.includes(partition) ?? true)),
    );
    const plan = await planOffsetDeletion(cluster, found, partitions);
    const replan = async () =>
      planOffsetDeletion(cluster, await readGroup(cluster, group), partitions);
    return carryOutWithUndo(terminal, options, cluster, { ...plan, replan });
  },
});

/** The named topics in which a share group has offsets. */
function wholeTopics(group: FoundGroup, wanted: readonly TopicChoice[]): string[] {
  const parts = wanted.find(({ partitions }) => partitions !== undefined);
  if (parts !== undefined) {
    throw usageProblem(
      `${group.name} is a share group, which can only delete the offsets of whole topics`,
      `name the topic: ${parts.topic}`,
    );
  }
  const known = new Set(group.partitions.map(({ topic }) => topic));
  return wanted.map(({ topic }) => topic).filter((topic) => known.has(topic));
}
