/** Finds the records that restores have removed from a topic, in the recovery points that still have them. */
import type { LogBounds } from "../../../libraries/client/calls/log-positions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { commandFor } from "../../../common/core/shell-word.ts";
import type { SavedTopic } from "../../../common/protocol/saved-topic.ts";
import type { OffsetRange } from "../records/offset-ranges.ts";
import { rangesText } from "./consequences.ts";
import { describeIfKept, findRanges, gapsIn } from "./earlier-points.ts";
import type { PresentTopic } from "./present-topic.ts";
import { describeSavedTopic, type SavedRange } from "./saved-records.ts";
import { sharedWithPresent, sharedWithSaved } from "./shared-offsets.ts";
import { smallest } from "../../../common/core/lists.ts";
import { findTorn, type TornTransactions } from "./torn-transactions.ts";

/** The offsets of a saved partition whose records the present topic lacks. */
export interface RemovedLog extends SavedRange {
  /** Whether the topic had deleted these offsets before it was replaced. */
  readonly wasDeleted: boolean;
  /** The later ranges of the same partition, in which its transactions may end. */
  readonly following: readonly SavedRange[];
  /** Below this offset, the present topic lacks only the records of the torn transactions. */
  readonly sharedEnd: number;
  readonly torn: TornTransactions;
  /** The offsets whose records are also in an earlier removed log. */
  readonly inherited: readonly LogBounds[];
}

export interface Removed {
  /** The oldest comes first. */
  readonly logs: readonly RemovedLog[];
  /** The offsets of earlier versions that the present topic has, as after an undone restore. */
  readonly retained: readonly SavedRange[];
  /** For each present partition, the first offset that was written after the restore. */
  readonly restoredEnds: readonly number[];
  readonly warnings: readonly string[];
}

/** @param point a recovery point with later records of the same topic, or an empty string for the replaced topic */
export async function findRemoved(
  cluster: Cluster,
  present: PresentTopic,
  point: string,
): Promise<Removed> {
  const { name: topic, topicId, replacedPoint, sources } = present;
  if (point === "" && replacedPoint === "")
    throw refusal(
      `${topic} has not replaced another topic`,
      'Run "moldau topic restore" with --replace first. After the restore of a cluster, add the --point that its plan has named.',
    );
  const last = await describeSavedTopic(cluster, { topic, point: point || replacedPoint });
  const isSameTopic = last.topicId === topicId;
  if (!isSameTopic && last.point !== replacedPoint)
    throw refusal(
      `recovery point ${point} has another topic with the name ${topic}`,
      `Leave out --point for the topic that was replaced, or make a copy: ${commandFor("topic restore", topic, [`--point ${point}`, `--as=${topic}-newer`])}`,
    );
  const { versions, warnings } = isSameTopic
    ? { versions: [last], warnings: [] as string[] }
    : await withEarlierAttempts(cluster, present, last);
  const logs: RemovedLog[] = [];
  const retained: SavedRange[] = [];
  const gaps: OffsetRange[] = [];
  let shared: number[] = [];
  for (const saved of versions) {
    const splits = await findSplits(cluster, saved, present);
    shared = splits.map(({ sharedEnd }) => sharedEnd);
    for (const { common } of splits) retained.push(common);
    const found = await findRanges(
      cluster,
      topic,
      saved,
      splits.map(({ common }) => common.end),
    );
    const earlier = Map.groupBy(logs, ({ partition }) => partition);
    const ends = new Map(versions.map((other) => [other.topicId, sharedWithSaved(saved, other)]));
    for (const [partition, ranges] of found.entries()) {
      const { sharedEnd, torn } = splits[partition]!;
      const inherited = (earlier.get(partition) ?? []).map((log) => ({
        first: log.first,
        end: Math.min(log.end, ends.get(log.saved.topicId)![partition]!),
      }));
      for (const [index, range] of ranges.entries()) {
        const [wasDeleted, following] = [range.saved !== saved, ranges.slice(index + 1)];
        logs.push({ ...range, sharedEnd, torn, inherited, wasDeleted, following });
      }
      for (const gap of gapsIn(ranges, { first: sharedEnd, end: saved.logs[partition]!.end }))
        gaps.push({ ...gap, topic, partition });
    }
  }
  if (gaps.length > 0)
    warnings.push(
      `These deleted offsets were not found in the backup, so their records do not return: ${rangesText(gaps)}. Transactions that reach into them may be incomplete.`,
    );
  const ends = isSameTopic ? shared : (sources[0]?.endOffsets ?? []);
  return {
    logs,
    retained: [...retained, ...(await retainedOfReplaced(cluster, versions[0]!, present))],
    restoredEnds: present.logs.map((_, partition) => ends[partition] ?? 0),
    warnings,
  };
}

/** Where a saved partition and the present one diverge. */
interface Split extends Pick<RemovedLog, "sharedEnd" | "torn"> {
  /** The offsets that both have, up to the first torn transaction. */
  readonly common: SavedRange;
}

async function findSplits(
  cluster: Cluster,
  saved: SavedTopic,
  present: PresentTopic,
): Promise<Split[]> {
  const shared = await sharedWithPresent(cluster, saved, present);
  const splits: Split[] = [];
  for (const [partition, log] of saved.logs.entries()) {
    const [sharedEnd, now] = [shared[partition]!, present.logs[partition]];
    // The abort marker names the transaction, even if all its records are deleted.
    const mayBeTorn =
      now !== undefined &&
      sharedEnd > 0 &&
      now.first <= sharedEnd &&
      sharedEnd < Math.min(log.end, now.end);
    const torn = mayBeTorn
      ? await findTorn(cluster, { topic: present.name, partition, offset: sharedEnd })
      : new Map<number, number>();
    const end = smallest([sharedEnd, ...torn.values()]);
    splits.push({ sharedEnd, torn, common: { saved, partition, first: now?.first ?? 0, end } });
  }
  return splits;
}

/** A version may have kept records of the topic that it has replaced, and that topic may be back. */
async function retainedOfReplaced(
  cluster: Cluster,
  { replacedPoint: point }: SavedTopic,
  present: PresentTopic,
): Promise<SavedRange[]> {
  if (point === "") return [];
  const saved = await describeIfKept(cluster, { topic: present.name, point });
  if (saved === undefined) return [];
  return (await findSplits(cluster, saved, present)).map(({ common }) => common);
}

export function refusal(message: string, remedy: string): MoldauError {
  return new MoldauError(message, { code: "TOPIC_RESTORE_REFUSED", remedy });
}

/** A restore that is repeated, as after an interruption, replaces its own result. Most newer records are then in the first point. */
async function withEarlierAttempts(
  cluster: Cluster,
  { name: topic, sources }: PresentTopic,
  last: SavedTopic,
): Promise<{ versions: SavedTopic[]; warnings: string[] }> {
  const versions = [last];
  for (;;) {
    const {
      replacedPoint: point,
      sources: [source],
    } = versions[0]!;
    if (point === "" || source?.topicId !== sources[0]?.topicId) return { versions, warnings: [] };
    try {
      versions.unshift(await describeSavedTopic(cluster, { topic, point }));
    } catch (error) {
      if (!(error instanceof MoldauError) || error.code !== "BACKUP_NOT_FOUND") throw error;
      return {
        versions,
        warnings: [
          `The records that an earlier restore has removed are left out, because ${error.message}.`,
        ],
      };
    }
  }
}
