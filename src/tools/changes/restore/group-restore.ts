/** Gives a consumer group or share group the offsets that it had at a recovery point. */
import { MoldauError } from "../../../common/core/errors.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { BackupAction } from "../../../common/protocol/backup-request.ts";
import type { GroupChoice } from "../../../common/protocol/group-restore.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { requestBackup } from "../../admin/backup.ts";
import { deleteGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { logBounds, type PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import { valuesOf } from "../../../libraries/client/calls/outcome.ts";
import { deleteShareGroupOffsets } from "../../../libraries/client/calls/share-offsets.ts";
import { METADATA_PREFIX } from "../../../libraries/client/admin/stream-programs/rebuild-offsets.ts";
import { UNCOUNTED } from "../../../common/core/counts/record-counts.ts";
import { deletionLosses, memberWarnings, moveWarnings } from "../groups/offset-warnings.ts";
import { isShareGroup as isShare, readGroup, type FoundGroup } from "../groups/read-groups.ts";
import { readLogs, type LogLookup } from "../groups/record-tally.ts";
import { difference, type Losses, type Plan } from "../plan.ts";

/** An offset is null if the group has none. */
interface RestoredOffset extends TopicPartition {
  readonly before: number | null;
  readonly after: number | null;
}

interface SavedState {
  /** The choice, with the name and the time of the point that was found. */
  readonly choice: GroupChoice;
  readonly isShareGroup: boolean;
  readonly offsets: readonly RestoredOffset[];
  readonly warnings: readonly string[];
}

export async function planGroupRestore(
  cluster: Cluster,
  wanted: Omit<GroupChoice, "presentTopics">,
): Promise<Plan> {
  const { group: name } = wanted;
  const present = await readGroup(cluster, name);
  if (present.error !== undefined && present.error.code !== "GROUP_ID_NOT_FOUND")
    throw present.error;
  const state = await findSavedState(cluster, present, wanted);
  const { choice, offsets, warnings: loss } = state;
  const differences = [
    difference("point", null, choice.point),
    difference("time", null, new Date(choice.timeMs).toISOString()),
    ...offsets.map(({ topic, partition, before, after }) =>
      difference(topicPartitionName(topic, partition), before, after),
    ),
  ];
  const warnings = memberWarnings(present);
  return {
    changes: [{ kind: "group", name, action: "restore", differences, loss, warnings }],
    ...(await countMoves(cluster, present, state)),
    question: `Give ${name} the offsets of recovery point ${choice.point}?`,
    subjectsOf: () => [{ kind: "group", name, topics: offsets.map(({ topic }) => topic) }],
    apply: () => restoreGroup(cluster, state).then(() => [{}]),
  };
}

async function findSavedState(
  cluster: Cluster,
  present: FoundGroup,
  wanted: Omit<GroupChoice, "presentTopics">,
): Promise<SavedState> {
  const committed: readonly (PartitionOffset & { readonly metadata?: string })[] =
    present.positions.filter(({ isUnstarted }) => isUnstarted !== true);
  const choice = { ...wanted, presentTopics: [...new Set(committed.map(({ topic }) => topic))] };
  const { group: saved } = await requestBackup(cluster, {
    action: BackupAction.RESTORE_GROUP,
    group: choice,
    isDryRun: true,
  });
  const isShareGroup = present.description === undefined ? saved.isShareGroup : isShare(present);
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
async function restoreGroup(
  cluster: Cluster,
  { choice, isShareGroup, offsets }: SavedState,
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

/** Says how many records the group processes again or skips. */
async function countMoves(
  cluster: Cluster,
  present: FoundGroup,
  { offsets, isShareGroup }: SavedState,
): Promise<Losses> {
  const counted = await readLogs(
    cluster,
    offsets.map((row) => ({ ...row, from: Math.min(row.before ?? 0, row.after ?? 0) })),
  );
  // A share group also gets back its acknowledgements after the start offset, so its numbers are upper bounds.
  const logOf: LogLookup = (partition) => {
    const log = counted(partition);
    return log && isShareGroup ? { ...log, counts: UNCOUNTED } : log;
  };
  const moves = offsets.flatMap(({ before, after, ...place }) =>
    after === null || after < 0
      ? []
      : {
          ...place,
          committed: before,
          offset: after,
          end: logOf(place)?.endOffset ?? Math.max(after, before ?? 0),
        },
  );
  const deleted = offsets.flatMap(({ before, after, ...place }) =>
    before === null || (after ?? -1) >= 0 ? [] : { ...place, offset: before },
  );
  const { warnings = [], losingTopics } = deletionLosses(present, deleted, logOf);
  return { warnings: [...moveWarnings(present, moves, logOf), ...warnings], losingTopics };
}

function compare(
  present: readonly PartitionOffset[],
  saved: readonly PartitionOffset[],
): RestoredOffset[] {
  const rows = new Map<string, RestoredOffset>();
  for (const { topic, partition, offset: before } of present)
    rows.set(topicPartitionName(topic, partition), { topic, partition, before, after: null });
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
