/** Gives a consumer group or share group the offsets that it had at a recovery point. */
import { MoldauError } from "../../../core/errors.ts";
import { topicPartitionName, type TopicPartition } from "../../../core/topic-partition.ts";
import { BackupAction } from "../../../protocol/backup-request.ts";
import type { GroupChoice } from "../../../protocol/group-restore.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { requestBackup } from "../backup.ts";
import { describeGroups } from "../describe-groups.ts";
import { deleteGroupOffsets, listGroupOffsets } from "../group-offsets.ts";
import { logBounds, type PartitionOffset } from "../log-positions.ts";
import { only, valuesOf } from "../outcome.ts";
import { deleteShareGroupOffsets, listShareGroupOffsets } from "../share-offsets.ts";
import { METADATA_PREFIX } from "../stream-programs/rebuild-offsets.ts";

/** An offset is null if the group has none. */
export interface RestoredOffset extends TopicPartition {
  readonly before: number | null;
  readonly after: number | null;
}

export interface GroupRestorePlan {
  /** The choice, with the name and the time of the point that was found. */
  readonly choice: GroupChoice;
  readonly isShareGroup: boolean;
  readonly offsets: readonly RestoredOffset[];
  readonly warnings: readonly string[];
}

interface PresentGroup {
  readonly isShareGroup: boolean;
  readonly offsets: readonly (PartitionOffset & { readonly metadata?: string })[];
}

export async function planGroupRestore(
  cluster: Cluster,
  wanted: Omit<GroupChoice, "presentTopics">,
): Promise<GroupRestorePlan> {
  const present = await readGroup(cluster, wanted.group);
  const committed = present?.offsets ?? [];
  const choice = { ...wanted, presentTopics: [...new Set(committed.map(({ topic }) => topic))] };
  const { group: saved } = await requestBackup(cluster, {
    action: BackupAction.RESTORE_GROUP,
    group: choice,
    isDryRun: true,
  });
  const { isShareGroup } = present ?? saved;
  if (saved.positions.length > 0 && isShareGroup !== saved.isShareGroup)
    throw new MoldauError(
      `group ${wanted.group} has another type than at recovery point ${saved.point}`,
      { code: "BACKUP_REFUSED", remedy: "Delete the present group first." },
    );
  const topics = new Set(saved.topics);
  const replaced = committed.filter(({ topic }) => topics.has(topic));
  const offsets = compare(replaced, saved.positions);
  if (offsets.length === 0)
    throw new MoldauError(
      `recovery point ${saved.point} has no offsets of group ${wanted.group} to restore`,
      {
        code: "BACKUP_NOT_FOUND",
        remedy: [
          ...saved.warnings.slice(-1),
          'Check the names, or choose another point from "moldau backup list". To bring a former topic back with its offsets, use "moldau topic restore" with --groups and --replace.',
        ].join(" "),
      },
    );
  const warnings = [...saved.warnings, ...(await outsideOfLogs(cluster, saved.positions))];
  const moved = new Set(
    offsets.flatMap(({ topic, before, after }) => (before === after ? [] : topic)),
  );
  if (
    replaced.some(
      ({ topic, metadata }) => moved.has(topic) && metadata?.startsWith(METADATA_PREFIX),
    )
  )
    warnings.push(
      `${wanted.group} is a stream program. Unless you restore its topics from the same point, its state counts records twice or misses them.`,
    );
  return {
    choice: { ...choice, point: saved.point, timeMs: saved.timeMs },
    isShareGroup,
    offsets,
    warnings,
  };
}

/** The group must have no members. After a failure, the restore can be planned and run again. */
export async function restoreGroup(
  cluster: Cluster,
  { choice, isShareGroup, offsets }: GroupRestorePlan,
): Promise<void> {
  const added = offsets.filter(({ after }) => after === null);
  if (added.length > 0 && isShareGroup)
    valuesOf(
      await deleteShareGroupOffsets(cluster, choice.group, [
        ...new Set(added.map(({ topic }) => topic)),
      ]),
    );
  else if (added.length > 0) valuesOf(await deleteGroupOffsets(cluster, choice.group, added));
  await requestBackup(cluster, { action: BackupAction.RESTORE_GROUP, group: choice });
}

async function readGroup(cluster: Cluster, group: string): Promise<PresentGroup | undefined> {
  const described = await describeGroups(cluster, [group]);
  if (described[0]?.error?.code === "GROUP_ID_NOT_FOUND") return undefined;
  if (only(described).type !== "Share")
    return { isShareGroup: false, offsets: only(await listGroupOffsets(cluster, [group])) };
  const offsets = only(await listShareGroupOffsets(cluster, [group])).flatMap(
    ({ topic, partition, startOffset: offset }) =>
      offset === null ? [] : { topic, partition, offset },
  );
  return { isShareGroup: true, offsets };
}

function compare(
  present: readonly PartitionOffset[],
  saved: readonly PartitionOffset[],
): RestoredOffset[] {
  const rows = new Map<string, RestoredOffset>();
  for (const { topic, partition, offset } of present)
    rows.set(topicPartitionName(topic, partition), {
      topic,
      partition,
      before: offset,
      after: null,
    });
  for (const { topic, partition, offset } of saved) {
    const name = topicPartitionName(topic, partition);
    rows.set(name, { topic, partition, before: rows.get(name)?.before ?? null, after: offset });
  }
  return [...rows.values()];
}

async function outsideOfLogs(
  cluster: Cluster,
  positions: readonly PartitionOffset[],
): Promise<string[]> {
  const begun = positions.filter(({ offset }) => offset >= 0);
  const bounds = begun.length === 0 ? [] : await logBounds(cluster, begun);
  return begun.flatMap(({ topic, partition, offset }, index) => {
    const { first, end } = bounds[index]!;
    if (first <= offset && offset <= end) return [];
    return `The offset ${offset} is no longer in ${topicPartitionName(topic, partition)}, which has ${first} to ${end}, so the group skips or repeats records.`;
  });
}
