import { compareText } from "./lists.ts";

/** A partition of a topic by name. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** `topic-partition`, which is also the name of its directory. */
export function topicPartitionName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** The same for an object. */
export function nameOfPartition({ topic, partition }: TopicPartition): string {
  return topicPartitionName(topic, partition);
}

/** The numbers of the partitions of each topic, as many requests list them. */
export function numbersByTopic(
  partitions: readonly TopicPartition[],
): { topic: string; partitions: number[] }[] {
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  return Array.from(byTopic, ([topic, group]) => ({
    topic,
    partitions: group.map(({ partition }) => partition),
  }));
}

/** V8 has to flatten, hash and compare a new string for each lookup in a map, but not a string that it has seen there. */
const recentKeys = new Map<string, string[]>();
/** The sum of the lengths of its arrays. */
let slots = 0;
/** These bounds keep the keys below 5 MB, whatever clients ask for. */
const KEPT_TOPICS_MAX = 512;
const KEPT_PARTITIONS = 1024;
const SLOTS_MAX = 32 * 1024;
const KEPT_TOPIC_LENGTH_MAX = 48;

/** A key for maps. `topic` is a name or an id; different partitions never have the same key. */
export function partitionKey(topic: string, partition: number): string {
  const known = recentKeys.get(topic)?.[partition];
  if (known !== undefined) return known;
  const key = `${topic}:${partition}`;
  if (topic.length > KEPT_TOPIC_LENGTH_MAX || !(partition >= 0 && partition < KEPT_PARTITIONS))
    return key;
  if (recentKeys.size === KEPT_TOPICS_MAX || slots >= SLOTS_MAX) {
    recentKeys.clear();
    slots = 0;
  }
  const keys = recentKeys.get(topic) ?? [];
  slots += Math.max(0, partition + 1 - keys.length);
  keys[partition] = key;
  recentKeys.set(topic, keys);
  return key;
}

/** A position in the log of any partition. */
export type LogPosition =
  | { readonly kind: "earliest" }
  | { readonly kind: "latest" }
  | { readonly kind: "offset"; readonly offset: number }
  /** The first of the last `count` records that a reader gets. Markers, aborted records and gaps do not count. */
  | { readonly kind: "last"; readonly count: number }
  /** The first record with this timestamp (milliseconds since 1970) or a later one. */
  | { readonly kind: "time"; readonly timeMs: number };

/** Orders by topic, and then by number. */
export function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  return compareText(a.topic, b.topic) || a.partition - b.partition;
}

/** `topic-partition@offset`, as commands print and read the position of a record. */
export function nameOfRecord(record: TopicPartition & { readonly offset: number }): string {
  return `${nameOfPartition(record)}@${record.offset}`;
}
