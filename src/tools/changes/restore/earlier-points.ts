/** Finds records that a topic had already deleted when it was saved, in the recovery points before that. */
import { describeBackup } from "../../admin/backup.ts";
import type { LogBounds } from "../../../libraries/client/calls/log-positions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { SavedTopic, TopicRead } from "../../../common/protocol/saved-topic.ts";
import { describeSavedTopic, type SavedRange } from "./saved-records.ts";
import { sharedWithSaved } from "./shared-offsets.ts";

/**
 * Returns the saved ranges of each partition from its wanted offset on, in ascending order. Each offset comes from the last point
 * that has it, because later points cannot tell whether a group has processed or skipped it.
 */
export async function findRanges(
  cluster: Cluster,
  topic: string,
  last: SavedTopic,
  wanted: readonly number[],
): Promise<SavedRange[][]> {
  const ranges = wanted.map((): SavedRange[] => []);
  const limits = last.logs.map(({ end }) => end);
  for await (const saved of backwardsFrom(cluster, topic, last)) {
    const ends = sharedWithSaved(saved, last);
    for (const [partition, from] of wanted.entries()) {
      const log = saved.logs[partition] ?? { first: 0, end: 0 };
      const first = Math.max(from, log.first);
      const end = Math.min(limits[partition]!, ends[partition] ?? 0);
      if (first < end) ranges[partition]!.unshift({ saved, partition, first, end });
      limits[partition] = Math.min(limits[partition]!, first);
    }
    if (wanted.every((from, partition) => limits[partition]! <= from)) break;
  }
  return ranges;
}

/** The offsets within the bounds that none of the ascending ranges has. */
export function gapsIn(ranges: readonly LogBounds[], bounds: LogBounds): LogBounds[] {
  return [bounds.first, ...ranges.map(({ end }) => Math.max(end, bounds.first))]
    .map((first, index) => ({ first, end: ranges[index]?.first ?? bounds.end }))
    .filter(({ first, end }) => first < end);
}

/** Returns `undefined` if the point is gone, is damaged or lacks the topic. */
export async function describeIfKept(
  cluster: Cluster,
  wanted: Pick<TopicRead, "topic" | "point">,
): Promise<SavedTopic | undefined> {
  try {
    return await describeSavedTopic(cluster, wanted);
  } catch (error) {
    if (!(error instanceof MoldauError)) throw error;
    if (error.code === "BACKUP_NOT_FOUND" || error.code === "BACKUP_DAMAGED") return undefined;
    throw error;
  }
}

async function* backwardsFrom(
  cluster: Cluster,
  topic: string,
  last: SavedTopic,
): AsyncGenerator<SavedTopic> {
  yield last;
  const points = (await describeBackup(cluster))?.points ?? [];
  const earlier = points.slice(points.findIndex(({ name }) => name === last.point) + 1);
  for (const { name: point, events } of earlier) {
    // Before the restore of a cluster, the same offsets may have had other records.
    if (events.some(({ reason }) => reason === "restore")) return;
    const saved = await describeIfKept(cluster, { topic, point });
    if (saved === undefined) continue;
    if (saved.topicId !== last.topicId) return;
    yield saved;
  }
}
