/** Finds the records that restores have removed from a topic, in the recovery points that still have them. */
import type { LogBounds } from "../../client/admin/log-positions.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { MoldauError } from "../../core/errors.ts";
import { commandFor } from "../../core/shell-word.ts";
import type { SavedTopic } from "../../protocol/saved-topic.ts";
import { deletedNewer } from "./consequences.ts";
import type { PresentTopic } from "./present-topic.ts";
import { describeSavedTopic } from "./saved-records.ts";
import { sharedWithPresent, sharedWithSaved } from "./shared-offsets.ts";
import { smallest } from "../../core/lists.ts";
import { findTorn, type TornTransactions } from "./torn-transactions.ts";

/** The offsets of a saved partition whose records the present topic lacks. */
export interface RemovedLog extends LogBounds {
  readonly saved: SavedTopic;
  readonly partition: number;
  /** Below this offset, the present topic lacks only the records of the torn transactions. */
  readonly sharedEnd: number;
  readonly torn: TornTransactions;
  /** The offsets whose records are also in an earlier removed log. */
  readonly inherited: readonly LogBounds[];
}

export interface Removed {
  /** The oldest comes first. */
  readonly logs: readonly RemovedLog[];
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
    ? { versions: [last], warnings: [] }
    : await withEarlierAttempts(cluster, present, last);
  const logs: RemovedLog[] = [];
  const deleted: string[] = [];
  let shared: number[] = [];
  for (const [index, saved] of versions.entries()) {
    shared = await sharedWithPresent(cluster, saved, present);
    for (const line of deletedNewer({ name: topic, logs: saved.logs, shared }))
      deleted.push(line.message);
    const earlier = versions
      .slice(0, index)
      .map((version) => ({ version, ends: sharedWithSaved(saved, version) }));
    for (const [partition, { first, end }] of saved.logs.entries()) {
      const inherited = earlier.map(({ version, ends }) => ({
        first: version.logs[partition]?.first ?? 0,
        end: ends[partition]!,
      }));
      const [sharedEnd, now] = [shared[partition]!, present.logs[partition]];
      const mayBeTorn =
        now !== undefined && now.first < sharedEnd && sharedEnd < Math.min(end, now.end);
      const torn = mayBeTorn
        ? await findTorn(cluster, { topic, partition, offset: sharedEnd })
        : new Map<number, number>();
      const from = Math.max(first, smallest([sharedEnd, ...torn.values()]));
      logs.push({ saved, partition, first: from, end, sharedEnd, torn, inherited });
    }
  }
  const ends = isSameTopic ? shared : (sources[0]?.endOffsets ?? []);
  return {
    logs: logs.filter(({ first, end }) => first < end),
    restoredEnds: present.logs.map((_, partition) => ends[partition] ?? 0),
    warnings: [...warnings, ...deleted],
  };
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
