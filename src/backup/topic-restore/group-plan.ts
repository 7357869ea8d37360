import type { MetadataImage } from "../../metadata/image.ts";
import { sourcesOf } from "../../metadata/topic-notes.ts";
import type { GroupChoice, SavedGroup } from "../../protocol/group-restore.ts";
import { listHistory, notInBackup, type HistoryPoint } from "../history/history.ts";
import { cappedAt, isShareGroup, readSavedOffsets, type SavedOffset } from "./saved-offsets.ts";
import { SavedPoint, type BucketReader } from "./saved-point.ts";

/**
 * Finds the saved offsets of a group that fit the cluster whose metadata are `current`. They fit the topic of the
 * point and the topics that were restored from it. In any other topic they would make the group skip records.
 */
export async function planGroupOffsets(
  reader: BucketReader,
  current: MetadataImage,
  choice: GroupChoice,
): Promise<Omit<SavedGroup, "positions"> & { readonly positions: readonly SavedOffset[] }> {
  const point = await findPoint(reader, choice);
  const saved = await SavedPoint.read(reader, point);
  const chosen = new Set(choice.topics);
  const isChosen = (topic: string): boolean => chosen.size === 0 || chosen.has(topic);
  const found = await readSavedOffsets(
    reader,
    saved,
    ({ groupId, topic }) => groupId === choice.group && isChosen(topic),
  );
  const offsets = found.get(choice.group) ?? [];
  const warnings = isComplete(point)
    ? []
    : [`Recovery point ${point.name} is incomplete, so its offsets may be older than the point.`];
  const limits = new Map<string, readonly number[]>();
  for (const name of new Set([
    ...offsets.map(({ topic }) => topic),
    ...choice.presentTopics.filter(isChosen),
  ])) {
    const ends = sharedEnds(saved, current, name);
    if (ends !== undefined) limits.set(name, ends);
    else
      warnings.push(
        `The offsets in ${name} are left out, because that topic was deleted or created after recovery point ${point.name}.`,
      );
  }
  const shortened = new Set<string>();
  const positions = offsets.flatMap((offset) => {
    const end = limits.get(offset.topic)?.[offset.partition];
    if (end !== undefined && offset.offset > end) shortened.add(offset.topic);
    return end === undefined ? [] : cappedAt(offset, end);
  });
  for (const name of shortened)
    warnings.push(
      `${name} was restored with fewer records than the group had read, so the group continues after the restored ones.`,
    );
  return {
    point: point.name,
    timeMs: point.timeMs,
    isShareGroup: isShareGroup(offsets),
    topics: [...limits.keys()],
    positions,
    warnings,
  };
}

/** For each partition, the offset up to which the present topic has the records of the saved one. */
function sharedEnds(
  saved: SavedPoint,
  current: MetadataImage,
  name: string,
): readonly number[] | undefined {
  const [former, present] = [saved.image.topic(name), current.topic(name)];
  if (former === undefined || present === undefined) return undefined;
  if (former.id === present.id) return present.partitions.map(() => Infinity);
  return sourcesOf(current, present.id).find(({ topicId }) => topicId === former.id)?.endOffsets;
}

async function findPoint(
  { store }: BucketReader,
  { point, timeMs }: GroupChoice,
): Promise<HistoryPoint> {
  const found = (await listHistory(store)).find((candidate) =>
    point === ""
      ? candidate.timeMs <= timeMs && isComplete(candidate) && !candidate.isExpiring
      : candidate.name === point,
  );
  if (found !== undefined) return found;
  throw notInBackup(
    `the backup has no ${point === "" ? "complete recovery point up to that time" : `recovery point ${point}`}`,
  );
}

function isComplete({ areTransactionsWhole, stale }: HistoryPoint): boolean {
  return areTransactionsWhole && stale.length === 0;
}
