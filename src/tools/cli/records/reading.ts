/** Finds the topics and the offsets that the options of a command describe. */
import { type LogPosition, topicPartitionName } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { CONSUMER_NEEDS } from "../../../libraries/client/errors/missing-permission.ts";
import type { OffsetSpans } from "../../selection/offset-spans.ts";
import {
  resolveRanges,
  unavailableNotes,
  type RangeRequest,
  type SelectedRanges,
} from "../../selection/partition-ranges.ts";
import { matching, noMatch } from "../parsing/name-patterns.ts";
import { matchingTopics, partitionNumbersOf } from "../resources/topics.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { RecordChoice } from "./record-choice.ts";

const NEWEST_ONLY =
  "The search begins at the last ten records of each partition. To search older ones, add --from 1h or --from earliest.";

/** When to stop reading. */
interface ReadLimits {
  readonly count: number;
  readonly untilEnd: boolean;
  readonly idleMs: number;
}

/** The records to read, as options describe them. */
export interface Reading {
  readonly topics: readonly string[];
  /** Topics are patterns. */
  readonly regex: boolean;
  readonly group: string | undefined;
  /** In a dry run: the group at whose offsets the reading starts, without joining it. */
  readonly previewedGroup: string | undefined;
  /** The partitions in which a member commits: those of which it has `read` records (default), `all` that it has, or `none`. */
  readonly commits?: "read" | "all" | "none";
  /** Continues after records that were deleted before they were read, as Kafka's command does. */
  readonly skipsLosses?: boolean;
  readonly partitions: readonly number[] | undefined;
  readonly from: LogPosition;
  readonly until: LogPosition | undefined;
  readonly offsets?: OffsetSpans | undefined;
  readonly limits: ReadLimits;
  readonly uncommitted: boolean;
  /** Reads the topics as tables. */
  readonly isCurrent?: boolean;
  /** The user has not chosen `from`, and may expect a search of the whole topic. */
  readonly searchesNewest?: boolean;
  readonly choice?: RecordChoice | undefined;
}

/** Whether the reading waits for new records. */
export function isEndless({ until, limits }: Reading): boolean {
  return until === undefined && !limits.untilEnd;
}

export async function rangeRequestOf(cluster: Cluster, reading: Reading): Promise<RangeRequest> {
  const { partitions, from, until = { kind: "latest" }, offsets, uncommitted } = reading;
  const topics = await topicsToRead(cluster, reading);
  return { topics, partitions, from, until, offsets, withUncommitted: uncommitted };
}

/** The names of the topics; throws a problem for a topic or partition that does not exist. */
async function topicsToRead(
  cluster: Cluster,
  { topics, regex, partitions }: Reading,
): Promise<readonly string[]> {
  if (regex) return matchingTopics(cluster, topics, { internal: false });
  for (const topic of topics) {
    const there = await partitionNumbersOf(cluster, topic, CONSUMER_NEEDS);
    const missing = partitions?.find((number) => !there.includes(number));
    if (missing !== undefined) {
      throw usageProblem(`${topic} has no partition ${missing}; it has 0 to ${there.length - 1}`);
    }
  }
  return topics;
}

/** The offsets to read. A reading with an end fails if a partition stays unavailable. */
export async function rangesToRead(
  cluster: Cluster,
  reading: Reading,
  request: RangeRequest,
  signal: AbortSignal,
): Promise<SelectedRanges> {
  const { from, until, group, previewedGroup } = reading;
  const selected = await resolveRanges(cluster, request, {
    signal,
    mustBeComplete: !isEndless(reading),
    endsAtTransaction: isEndless(reading),
  });
  const committed = await committedOffsets(cluster, previewedGroup);
  // A group that skipped a record because of its timestamp would never get it. So a time is a position here, as in Kafka.
  const isOfGroup = (group ?? previewedGroup) !== undefined;
  const [longest] = selected.ranges.toSorted((a, b) => b.end - a.end);
  if (from.kind === "offset" && until === undefined && longest && from.offset > longest.end) {
    const message = `partition ${topicPartitionName(longest.topic, longest.partition)} ends at ${longest.end}`;
    throw outOfRange(message);
  }
  for (const range of selected.ranges) {
    const name = topicPartitionName(range.topic, range.partition);
    // The consumer refuses an offset that was deleted.
    if (from.kind === "offset") range.next = from.offset;
    if (isOfGroup) {
      range.next = group === undefined ? (committed.get(name) ?? range.from) : 0;
      range.until = Math.min(range.until, range.to);
    }
    if (isEndless(reading)) range.until = Infinity;
  }
  return isOfGroup ? { ...selected, accepts: undefined } : selected;
}

/** Says what a reading leaves out from its start. */
export function startNotes(
  { topics, regex, searchesNewest }: Reading,
  request: RangeRequest,
  { ranges, unavailable }: SelectedRanges,
): string[] {
  const unmatched = topics.filter(
    (pattern) => regex && matching(request.topics, [pattern], String).length === 0,
  );
  const hasOlder = searchesNewest === true && ranges.some(({ first, from }) => first < from);
  return [
    ...unmatched.map((pattern) => noMatch("topic", [pattern])),
    ...unavailableNotes(unavailable),
    ...(hasOlder ? [NEWEST_ONLY] : []),
  ];
}

async function committedOffsets(
  cluster: Cluster,
  group: string | undefined,
): Promise<Map<string, number>> {
  if (group === undefined) return new Map();
  const { committedOf } = await import("../resources/groups.ts");
  const offsets = await committedOf(cluster, group);
  return new Map(
    offsets.map(({ topic, partition, offset }) => [topicPartitionName(topic, partition), offset]),
  );
}

export function outOfRange(message: string): Problem {
  const remedy = "start at an existing record: --from earliest, or --from -10 for the last ten";
  return new Problem("OFFSET_OUT_OF_RANGE", message, { remedy });
}
