import {
  deleteGroupsWithReruns,
  isDeletedRerunGroup,
} from "../../../libraries/client/admin/dead-letters/delete-with-reruns.ts";
import { withoutDeadLetterTopics } from "../../../libraries/client/calls/letter-offsets.ts";
import { ownerOfRerunGroup } from "../../../libraries/client/failures/rerun-group.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { kafkaError } from "../../../libraries/client/errors/errors.ts";
import { pushAll } from "../../../common/core/lists.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import { captureReportOf } from "../../admin/capture-health.ts";
import { difference, openChanges, ownSubject, UNCHANGED, type Plan } from "../plan.ts";
import { internalTopicsOfGroup, withInternalTopics } from "./internal-topics.ts";
import {
  deletionLosses,
  memberWarnings,
  programNames,
  returningOffsetsWarning,
} from "./offset-warnings.ts";
import { readGroups, type FoundGroup, type GroupChange } from "./read-groups.ts";
import { readLogs } from "./record-tally.ts";
import { describeGroups } from "../../../libraries/client/calls/describe-groups.ts";

export interface GroupDeletionOptions extends CallOptions {
  /** For a dry run: fails the deletions that the brokers would refuse. */
  readonly validates?: boolean;
  /** Also deletes the internal topics of streams groups. */
  readonly deletesInternalTopics?: boolean;
}

export interface GroupDeletionPlan extends Plan<GroupChange> {
  readonly groups: readonly FoundGroup[];
}

/** The plan has one change for each name, followed by the topics. A missing group is a failed change. */
export async function planGroupDeletion(
  cluster: Cluster,
  names: readonly string[],
  { validates = false, deletesInternalTopics = false, ...call }: GroupDeletionOptions = {},
): Promise<GroupDeletionPlan> {
  const groups = await readGroups(cluster, names, call);
  const [logOf, programs] = await Promise.all([
    readLogs(
      cluster,
      groups.flatMap(({ partitions }) => partitions),
    ),
    programNames(cluster),
  ]);
  const kept = await keptOwners(cluster, names, call);
  const topics = new Map<string, readonly string[]>();
  const losingTopics: string[] = [];
  const changes = groups.map((group): GroupChange => {
    const { name, description, positions } = group;
    const change = { kind: "group", name, group: name, action: "delete" } as const;
    if (isDeletedRerunGroup(group)) return { ...change, differences: [], ...UNCHANGED };
    const error = rerunRefusal(name, kept) ?? refusalOf(group, validates);
    if (error !== undefined)
      return { ...change, differences: [], settled: { result: "failed", error } };
    if (deletesInternalTopics) topics.set(name, internalTopicsOfGroup(group));
    const lost = deletionLosses(group, withoutDeadLetterTopics(positions), logOf);
    pushAll(losingTopics, lost.losingTopics ?? []);
    return {
      ...change,
      basis: Object.fromEntries(
        positions.map(({ topic, partition, offset }) => [
          topicPartitionName(topic, partition),
          String(offset),
        ]),
      ),
      differences: [
        difference("state", description?.state, null),
        difference("members", description?.members.length, null),
      ],
      warnings: [
        ...(programs.has(name) ? [returningOffsetsWarning(name)] : (lost.warnings ?? [])),
        ...rerunWarnings(name),
        ...captureWarnings(group),
        ...memberWarnings(group),
      ],
    };
  });
  const deleted = openChanges({ changes }).map(({ name }) => name);
  const plan: Plan<GroupChange> = {
    changes,
    question: `Delete ${countText(deleted.length, "group")} with all committed offsets: ${deleted.join(", ")}?`,
    losingTopics,
    subjectsOf: ownSubject,
    apply: (open) =>
      deleteGroupsWithReruns(
        cluster,
        open.map(({ name }) => name),
        call,
      ),
  };
  return { ...(await withInternalTopics(cluster, plan, topics)), groups };
}

/** The share groups that stay, although the names include their rerun groups. */
async function keptOwners(cluster: Cluster, names: readonly string[], call: CallOptions) {
  const owners = names.flatMap((name) => ownerOfRerunGroup(name) ?? []);
  const others = owners.filter((owner) => !names.includes(owner));
  const found = others.length === 0 ? [] : await describeGroups(cluster, others, call);
  return found.flatMap(({ name, value }) => (value?.type === "Share" ? name : []));
}

function rerunRefusal(group: string, keptGroups: readonly string[]): Error | undefined {
  const owner = keptGroups.find((name) => name === ownerOfRerunGroup(group));
  if (owner === undefined) return undefined;
  return kafkaError(`Without ${group}, the share group ${owner} would repeat finished jobs.`, {
    code: "INVALID_ARGUMENT",
    remedy: `Delete it together with ${owner}, or keep both.`,
  });
}

function rerunWarnings(group: string): string[] {
  const owner = ownerOfRerunGroup(group);
  if (owner === undefined) return [];
  return [
    `If the share group ${owner} starts again without ${group}, it repeats all its earlier reruns of dead letters.`,
  ];
}

function captureWarnings({ name, positions }: FoundGroup): string[] {
  const capture = captureReportOf(name, positions);
  if (capture === undefined) return [];
  return [
    `The capture ${capture.name} stores its position in ${name}. Without it, the capture starts only after you have dropped its replication slot, which retains the database's log until then.`,
  ];
}

/** Outside a dry run the brokers decide, because a user may delete a group that they cannot describe. */
function refusalOf(
  { name, description, error }: FoundGroup,
  validates: boolean,
): Error | undefined {
  if (!validates) return error?.code === "GROUP_ID_NOT_FOUND" ? error : undefined;
  if (description === undefined || description.members.length === 0) return error;
  return kafkaError(`The group ${name} has members.`, {
    code: "NON_EMPTY_GROUP",
    remedy: "Stop them first.",
  });
}
