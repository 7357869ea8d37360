/** Counts the records on both sides of a group's position, and sums them up for a warning. */
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { countLogs, type ReadPartition } from "../../admin/counting/count-logs.ts";
import { RecordCounter } from "../../admin/counting/record-counter.ts";
import {
  countRecords,
  type Count,
  type CountedLog,
} from "../../../common/core/counts/record-counts.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { nameList } from "../risks/name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import type { GroupPosition } from "./read-groups.ts";

/** Returns `undefined` for a partition that has no leader, or that the user may not describe. */
export type LogLookup = (partition: TopicPartition) => CountedLog | undefined;

export async function readLogs(
  cluster: Cluster,
  partitions: readonly ReadPartition[],
): Promise<LogLookup> {
  const lowest = new Map<string, ReadPartition>();
  for (const { topic, partition, from = 0 } of partitions) {
    const name = topicPartitionName(topic, partition);
    lowest.set(name, { topic, partition, from: Math.min(from, lowest.get(name)?.from ?? from) });
  }
  const logs = await orUnknown(
    countLogs(cluster, new RecordCounter(cluster), [...lowest.values()], BRIEFLY),
  );
  return ({ topic, partition }) => logs?.get(topicPartitionName(topic, partition));
}

/** The logs of whole topics. A topic that does not exist has none, and one that cannot be described is left out. */
export async function readTopicLogs(
  cluster: Cluster,
  names: readonly string[],
): Promise<Map<string, (CountedLog | undefined)[]>> {
  if (names.length === 0) return new Map();
  const partitions = new Map<string, TopicPartition[]>();
  const described = await orUnknown(describeTopics(cluster, names, BRIEFLY));
  for (const { name: topic, value, error } of described ?? []) {
    if (error !== undefined && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") continue;
    partitions.set(topic, value?.partitions.map(({ partition }) => ({ topic, partition })) ?? []);
  }
  const logOf = await readLogs(cluster, [...partitions.values()].flat());
  return new Map(Array.from(partitions, ([topic, own]) => [topic, own.map(logOf)]));
}

export function recordsBetween(log: CountedLog, from: number, to: number): Count {
  const endOffset = Math.min(to, log.endOffset);
  if (Math.max(from, log.startOffset) >= endOffset) return { records: 0, isUpperBound: false };
  return countRecords({ ...log, endOffset }, from);
}

/** The records before `to` that a group has not processed. */
export function unprocessed(log: CountedLog, position: GroupPosition, to = Infinity): Count {
  const { offset, shareLag } = position;
  const count = recordsBetween(log, offset, to);
  if (acknowledgedAhead(log, position) === 0) return count;
  if (to >= log.endOffset) return countRecords(log, offset, shareLag);
  return { ...count, isUpperBound: true };
}

/** The records from `from` on that a group has processed. */
export function processed(log: CountedLog, position: GroupPosition, from = 0): Count {
  const count = recordsBetween(log, from, position.offset);
  const ahead = Math.min(acknowledgedAhead(log, position), log.endOffset - from);
  return ahead <= 0 ? count : { records: count.records + ahead, isUpperBound: true };
}

/** A share group acknowledges records in any order, and the broker does not say which ones. */
function acknowledgedAhead(
  log: CountedLog,
  { offset, shareLag = Infinity }: GroupPosition,
): number {
  return Math.max(0, log.endOffset - offset - shareLag);
}

export class RecordTally {
  readonly topics = new Set<string>();
  #records = 0;
  #isUpperBound = false;
  #isUnknown = false;

  /** An `undefined` count is unknown, and so is every sum that includes it. */
  add(topic: string, count: Count | undefined): void {
    if (count?.records === 0) return;
    this.topics.add(topic);
    this.#records += count?.records ?? 0;
    this.#isUpperBound ||= count?.isUpperBound === true;
    this.#isUnknown ||= count === undefined;
  }

  /** One sentence about a phrase such as `5 records of orders`, or none if there is no record. */
  sentence(about: (records: string) => string): string[] {
    if (this.topics.size === 0) return [];
    const known = `${this.#isUpperBound ? "up to " : ""}${countText(this.#records, "record")}`;
    const records = this.#isUnknown ? "an unknown number of records" : known;
    return [about(`${records} of ${nameList(this.topics)}`)];
  }
}
