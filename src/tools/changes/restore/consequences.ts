/** Counts what a restore means for the application that has continued since the restored time. */
import type { LogBounds } from "../../../libraries/client/calls/log-positions.ts";
import { possiblePrograms } from "../../../libraries/client/admin/stream-programs/program-names.ts";
import { METADATA_PREFIX } from "../../../libraries/client/admin/stream-programs/rebuild-offsets.ts";
import { marksDeadLetterTopic } from "../../../libraries/client/failures/commit-note.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { SCHEMAS_TOPIC } from "../../../common/core/registered-schemas.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import {
  differenceOf,
  type DifferenceKind,
  type RestoreDifference,
} from "../../../common/protocol/restore-difference.ts";
import type { GroupProgress, SavedTopic } from "../../../common/protocol/saved-topic.ts";
import { UNCOUNTED, type RecordCounts } from "../../../common/core/counts/record-counts.ts";
import { countOffsets, type OffsetRange } from "../records/offset-ranges.ts";
import {
  correctingGroup,
  correctingProgram,
  keepingDeleted,
  keepingUnprocessed,
  keepingValid,
  type History,
  type NewerSource,
  type Remedy,
} from "./remedies.ts";
import { sum } from "../../../common/core/lists.ts";

const NAMED_PARTITIONS_MAX = 10;
/** Every plan has these differences, so only programs get them. People get the matching commands after the restore. */
const ROUTINE_KINDS = new Set(["cleanup-suspended", "replaced-records"]);

export interface Consequence extends RestoreDifference {
  /** The number of records in the message, which may be an upper bound. It is missing if it is unknown. */
  readonly count?: number;
  /** The command at the end of the message. */
  readonly command?: string;
}

export interface Progress extends GroupProgress {
  /** A running share group tells how many records are unfinished, but not which. */
  readonly lag?: number | null;
}

/** A version of a topic that has continued after the restored state. */
export interface LaterTopic extends NewerSource, History {
  readonly logs: readonly LogBounds[];
  /** For each partition, tells records from other offsets. Without it, the numbers are upper bounds. */
  readonly counts?: readonly (RecordCounts | undefined)[] | undefined;
  /** For each partition, the offset below which the restored topic has the same records. */
  readonly shared: readonly number[];
  /** The batches that the restore aborts. This version may have committed them. */
  readonly openBatches: SavedTopic["openBatches"];
  /** Null if the offsets of all groups are unknown. */
  readonly progress: readonly Progress[] | null;
  readonly unknownGroups?: readonly string[];
  /** Further groups that read the restored topic. Without offsets they have processed nothing. */
  readonly readers?: readonly string[];
  /** Whether the groups get their offsets of the restored time. */
  readonly restoresGroups: boolean;
}

interface Counts {
  /** An offset does not tell whether a group has processed the records before it, or has skipped them. */
  passed: number;
  unprocessed: number;
  /** If this is false, both numbers are upper bounds. */
  isExact: boolean;
}

/** The lines for people. The differences of several partitions may share one. */
export function messagesOf(differences: readonly Consequence[]): string[] {
  return [
    ...new Set(
      differences.flatMap(({ kind, message }) => (ROUTINE_KINDS.has(kind) ? [] : message)),
    ),
  ];
}

/** The state of the registry or of a stream program would be corrupt with records of another history. */
export function holdsState(topic: string, allTopics: ReadonlySet<string>): boolean {
  return (
    topic === SCHEMAS_TOPIC ||
    (/-(?:changelog|repartition|manifest|status)$/.test(topic) &&
      possiblePrograms(allTopics).some((program) => topic.startsWith(`${program}-`)))
  );
}

export function consequencesOf(later: LaterTopic): Consequence[] {
  const { name, logs, shared, point } = later;
  const newer = logs.map(({ end }, partition) => ({ first: shared[partition] ?? 0, end }));
  if (sum(newer.map(lengthOf)) === 0) return [];
  const { unprocessed: count, isExact } = countProgress(later, []);
  const source = point === undefined ? "" : `, which recovery point ${point} has`;
  const facts = `${name} loses ${isExact ? "" : "up to "}${countText(count, "newer record")}${source}.`;
  const remedy = count === 0 ? undefined : keepingValid(later);
  return [
    consequence("records-newer", { subject: name, count, facts }, remedy),
    ...deletedNewer(later),
    ...groupConsequences(later),
    ...reusedOffsets(
      newer.flatMap((range, partition) =>
        lengthOf(range) > 0 ? { ...range, topic: name, partition } : [],
      ),
    ),
  ];
}

/** Warns of records that were both written and deleted after the restored time, as under a wrong retention. */
function deletedNewer(later: LaterTopic): Consequence[] {
  const { name: topic, logs, shared } = later;
  const ranges = logs
    .map((log, partition) => ({ topic, partition, first: shared[partition] ?? 0, end: log.first }))
    .filter((range) => lengthOf(range) > 0);
  if (ranges.length === 0) return [];
  const count = countOffsets(ranges);
  const facts = `${topic} has already deleted up to ${countText(count, "other newer record")}, at the offsets ${rangesText(ranges)}. Groups may have skipped them, which counts as passed here.`;
  return [consequence("records-newer", { subject: topic, count, facts }, keepingDeleted(later))];
}

/** A line about newer records whose number is not known. */
export function uncounted(later: NewerSource, facts: string): Consequence {
  return consequence("records-newer", { subject: later.name, facts }, keepingValid(later));
}

/** All ranges share one message. A range has the end −1 if it is unknown how far the partition has grown. */
export function reusedOffsets(ranges: readonly OffsetRange[]): Consequence[] {
  const message = `These offsets are used again for other records: ${rangesText(ranges)}. If a consumer has stored them in its own database, delete them there, or it skips those records.`;
  return ranges.map(({ topic: subject, partition, first: fromOffset, end: toOffset }) =>
    differenceOf("offsets-reused", { subject, partition, fromOffset, toOffset, message }),
  );
}

export function rangesText(ranges: readonly OffsetRange[]): string {
  const named = ranges.slice(0, NAMED_PARTITIONS_MAX).map(({ topic, partition, first, end }) => {
    const offsets =
      end < 0 ? `any from ${first} on` : end - first === 1 ? `${first}` : `${first} to ${end - 1}`;
    return `${offsets} in ${topicPartitionName(topic, partition)}`;
  });
  const more = ranges.length - named.length;
  if (more > 0) named.push(`and others in ${countText(more, "more partition")}`);
  return named.join(", ");
}

function groupTitle(group: string, progress: readonly Progress[]): string {
  if (isProgram(progress)) return `The stream program ${group}`;
  return `${progress[0]?.isShareGroup === true ? "Share group" : "Group"} ${JSON.stringify(group)}`;
}

function groupConsequences(later: LaterTopic): Consequence[] {
  const { name, progress, readers = [], unknownGroups = [] } = later;
  const keep = keepingUnprocessed(later);
  const unknown = (subject: string, who: string): Consequence => {
    const facts = `It is unknown how many newer records of ${name} ${who} passed, because the offsets cannot be read.`;
    return consequence("group-unprocessed", { subject, facts }, keep);
  };
  if (progress === null) return [unknown("", "the groups have")];
  const byGroup = Map.groupBy(progress, ({ group }) => group);
  return [...new Set([...byGroup.keys(), ...readers, ...unknownGroups])]
    .sort()
    .flatMap((subject) => {
      if (unknownGroups.includes(subject))
        return unknown(subject, `group ${JSON.stringify(subject)} has`);
      const own = byGroup.get(subject) ?? [];
      const { passed, unprocessed, isExact } = countProgress(later, own);
      const [title, bound] = [groupTitle(subject, own), isExact ? "" : "up to "];
      const behind = `${title} has not processed ${bound}${countText(unprocessed, "newer record")} of ${name}.`;
      const ahead = `${title} has passed ${bound}${countText(passed, "record")} of ${name} that ${passed === 1 ? "does" : "do"} not return.`;
      return [
        consequence("group-unprocessed", { subject, count: unprocessed, facts: behind }, keep),
        consequence(
          "group-ahead",
          { subject, count: passed, facts: ahead },
          correcting(later, subject, own),
        ),
      ].filter(({ count }) => count !== 0);
    });
}

function countProgress(
  { logs, shared, counts: known, openBatches }: LaterTopic,
  own: readonly Progress[],
): Counts {
  const counts = { passed: 0, unprocessed: 0, isExact: true };
  const byPartition = new Map(own.map((progress) => [progress.partition, progress]));
  for (const [partition, { first, end }] of logs.entries()) {
    const { offset = -1, finished = [], lag } = byPartition.get(partition) ?? {};
    const newer = { first: shared[partition] ?? 0, end };
    const open = { first: Math.max(newer.first, first, offset), end };
    let least = sum(finished.map((range) => overlap(range, open)));
    let most = least;
    if (lag !== undefined && offset >= 0) {
      least = lag === null ? 0 : Math.max(0, lengthOf(open) - lag);
      most = Math.min(lengthOf(open), Math.max(0, end - offset - (lag ?? 0)));
    }
    const records = known?.[partition] ?? UNCOUNTED;
    const from = Math.min(end, Math.max(newer.first, first));
    const reached = Math.min(end, open.first);
    const openRecords = records.between(reached, end);
    const deleted = overlap(newer, { first: 0, end: Math.min(first, offset) });
    counts.passed += deleted + records.between(from, reached) + Math.min(most, openRecords);
    counts.unprocessed += Math.min(openRecords, lengthOf(open) - least);
    const areFinishedKnown = most === 0 || (least === most && openRecords === lengthOf(open));
    counts.isExact &&= areFinishedKnown && deleted === 0 && records.isExact(from, end);
  }
  for (const batch of openBatches) {
    const [log, sharedEnd = 0] = [logs[batch.partition], shared[batch.partition]];
    if (log === undefined || batch.end > sharedEnd || log.end <= sharedEnd) continue;
    const { offset = -1, isShareGroup = false } = byPartition.get(batch.partition) ?? {};
    counts.passed += overlap(batch, { first: 0, end: isShareGroup ? log.end : offset });
    counts.unprocessed += overlap(batch, { first: Math.max(log.first, offset), end: log.end });
    counts.isExact = false;
  }
  return counts;
}

function correcting(later: LaterTopic, group: string, own: readonly Progress[]): Remedy {
  if (isProgram(own)) return correctingProgram(group, later);
  if (own.some(({ metadata }) => marksDeadLetterTopic(metadata)))
    return {
      advice:
        "This is its dead letter topic, so letters that were run again or discarded since may be open again",
    };
  return correctingGroup(group, later);
}

function consequence(
  kind: DifferenceKind,
  {
    subject,
    count,
    facts,
  }: { readonly subject: string; readonly count?: number; readonly facts: string },
  remedy: Remedy | undefined,
): Consequence {
  const command = remedy?.command;
  const message =
    remedy === undefined
      ? facts
      : `${facts} ${remedy.advice}${command === undefined ? "." : `: ${command}`}`;
  return {
    ...differenceOf(kind, { subject, message }),
    ...(count !== undefined && { count }),
    ...(command !== undefined && { command }),
  };
}

export function isProgram(progress: readonly Progress[]): boolean {
  return progress.some(({ metadata }) => metadata.startsWith(METADATA_PREFIX));
}

function lengthOf({ first, end }: LogBounds): number {
  return Math.max(0, end - first);
}

function overlap(a: LogBounds, b: LogBounds): number {
  return lengthOf({ first: Math.max(a.first, b.first), end: Math.min(a.end, b.end) });
}
