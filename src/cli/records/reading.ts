/** Finds the topics and the offsets that the options of a command describe. */
import type { LogPosition } from "../../client/admin/log-positions.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import type { KafkaError } from "../../client/errors.ts";
import { CONSUMER_NEEDS } from "../../client/missing-permission.ts";
import { topicPartitionName } from "../../core/topic-partition.ts";
import {
  resolveRanges,
  type RangeRequest,
  type SelectedRanges,
} from "../../selection/partition-ranges.ts";
import { matchingTopics, partitionNumbersOf } from "../resources/topics.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { RecordChoice } from "./record-choice.ts";

/** An offset of this size is most likely a timestamp. */
const TIMESTAMP_MIN = 1e11;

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
  readonly partitions: readonly number[] | undefined;
  readonly from: LogPosition;
  readonly until: LogPosition | undefined;
  readonly limits: ReadLimits;
  readonly uncommitted: boolean;
  /** The records are copied, so the warnings also count those that a start time leaves out. */
  readonly isCopy?: boolean;
  readonly choice?: RecordChoice | undefined;
}

/** Whether the reading waits for new records. */
export function isEndless({ until, limits }: Reading): boolean {
  return until === undefined && !limits.untilEnd;
}

export async function rangeRequestOf(cluster: Cluster, reading: Reading): Promise<RangeRequest> {
  const { partitions, from, until = { kind: "latest" }, uncommitted } = reading;
  const topics = await topicsToRead(cluster, reading);
  return { topics, partitions, from, until, withUncommitted: uncommitted };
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
  });
  const committed = await committedOffsets(cluster, previewedGroup);
  // A group that skipped a record because of its timestamp would never get it. So a time is a position here, as in Kafka.
  const isOfGroup = (group ?? previewedGroup) !== undefined;
  for (const range of selected.ranges) {
    const name = topicPartitionName(range.topic, range.partition);
    if (from.kind === "offset" && from.offset > range.end && until === undefined) {
      const message = `partition ${name} ends at ${range.end}`;
      throw outOfRange({ code: "OFFSET_OUT_OF_RANGE", message }, from);
    }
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

export function outOfRange(
  { code, message }: Pick<KafkaError, "code" | "message">,
  from: LogPosition,
): Problem {
  const isTime = from.kind === "offset" && from.offset >= TIMESTAMP_MIN;
  return new Problem(code, message, {
    remedy: isTime
      ? `for a timestamp use s@${from.offset}`
      : "start at an existing record: --from earliest, or --from -10 for the last ten",
  });
}
