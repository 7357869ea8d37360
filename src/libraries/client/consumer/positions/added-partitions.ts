/**
 * A group that begins at the end must read a partition that was added later from its beginning, or it would skip the records that are
 * written before the assignment. A member that has started since cannot tell such a partition from an old one. So commits carry the
 * number of partitions at the group's start as their metadata.
 */
import { largest } from "../../../../common/core/lists.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { encodeCommitNote, parseCommitNote } from "../../failures/commit-note.ts";
import type { Membership, OffsetToCommit } from "../../group/membership.ts";
import { topicIdOf } from "../../reading/leaders.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ReadingContext } from "../state/consumer-context.ts";

/** Whether the consumer begins at the end of this topic's partitions if they have no committed offset. */
function beginsAtEnd({ rules, options, deadLetter }: ReadingContext, topic: string): boolean {
  return topic !== deadLetter && (rules?.startOf?.(topic) ?? options.from) === "latest";
}

/** The metadata for a commit that has none of the program. */
export function startNoteOf(context: ReadingContext, topic: string): string | undefined {
  const count = firstPartitionsOf(context, topic);
  return count === Infinity ? undefined : encodeCommitNote({ partitionsAtStart: count });
}

export function readStartNotes(
  { history, cluster }: ReadingContext,
  offsets: readonly OffsetToCommit[],
): void {
  for (const { topic, metadata } of offsets) {
    const count = partitionsAtStartOf(metadata);
    if (count !== undefined) history.notePartitions(topic, topicIdOf(cluster, topic), count);
  }
}

/** Takes partitions without a committed offset, and returns the ones that were created after the start of the group. */
export async function findAdded(
  context: ReadingContext,
  membership: Membership | undefined,
  partitions: readonly AssignedPartition[],
): Promise<AssignedPartition[]> {
  const { cluster, closing, rules } = context;
  const asked = partitions.filter(({ topic }) => firstPartitionsOf(context, topic) < Infinity);
  if (asked.length === 0 || membership === undefined) return [];
  const offsets = await membership.listCommitted(cluster.deadline({ signal: closing }));
  readStartNotes(context, offsets);
  // A program that never commits wants only new records, so it does not read a partition again after each rebalance.
  const commits = offsets.length > 0 || rules?.mayNeverCommit !== true;
  const reset = new Set(
    offsets
      .filter(({ offset }) => offset < 0)
      .map(({ topic, partition }) => topicPartitionName(topic, partition)),
  );
  warnOfUnknownAge(context, asked, offsets);
  return asked.filter(
    ({ topic, partition, name, topicId, reads }) =>
      partition >= firstPartitionsOf(context, topic) &&
      !reset.has(name) &&
      (commits || !reads.has(topicId)),
  );
}

/** Commits of other clients and those with a program's metadata lack the note. An old partition may lack a commit too, and must not be read from its beginning. */
function warnOfUnknownAge(
  context: ReadingContext,
  partitions: readonly AssignedPartition[],
  offsets: readonly OffsetToCommit[],
): void {
  const commitsByTopic = Map.groupBy(offsets, ({ topic }) => topic);
  for (const [topic, ofTopic] of Map.groupBy(partitions, (partition) => partition.topic)) {
    const commits = commitsByTopic.get(topic) ?? [];
    if (
      commits.length === 0 ||
      commits.some(({ metadata }) => partitionsAtStartOf(metadata) !== undefined)
    )
      continue;
    const lastCommitted = largest(commits.map(({ partition }) => partition));
    const count = firstPartitionsOf(context, topic);
    const unknown = ofTopic.filter(
      ({ partition }) => partition > lastCommitted && partition < count,
    );
    if (unknown.length === 0) continue;
    context.cluster.logger.warn(
      "partitions without a commit begin at their end; if they were added after the start of the group, it skips their first records",
      {
        group: context.options.group,
        partitions: unknown.map(({ name }) => name),
        remedy:
          'Once the group has committed each partition, use from: "earliest", or fromBeginning in the drop-in.',
      },
    );
  }
}

function partitionsAtStartOf(metadata: string | undefined): number | undefined {
  return parseCommitNote(metadata)?.partitionsAtStart;
}

function firstPartitionsOf(context: ReadingContext, topic: string): number {
  if (!beginsAtEnd(context, topic)) return Infinity;
  return context.history.firstPartitions(topic, topicIdOf(context.cluster, topic));
}
