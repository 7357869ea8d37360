import type {
  ClusterSample,
  GroupSample,
  PartitionSample,
  TopicSample,
} from "../sampling/cluster-sample.ts";

import { RecordTimes, type NextRecord } from "./record-times.ts";

/** Groups that read a topic, and their lag in it. */
export interface TopicReading {
  readonly groups: number;
  /** `undefined` if it is unknown. */
  readonly lag: number | undefined;
}

export interface Lags {
  readonly byGroup: ReadonlyMap<string, number | undefined>;
  /** The next record of each group in each partition with lag. */
  readonly next: ReadonlyMap<string, readonly NextRecord[]>;
  readonly byTopic: ReadonlyMap<string, TopicReading>;
}

interface GroupLag {
  readonly group: GroupSample;
  readonly topics: readonly (TopicSample | undefined)[];
  readonly byTopic: readonly (readonly [topic: string, lag: number | undefined])[];
  readonly total: number | undefined;
  readonly next: readonly NextRecord[];
}

/** Calculates the lag of every group. Keeps the result of groups that are unchanged, along with their topics. */
export class LagTable {
  #groups = new Map<string, GroupLag>();
  readonly #times = new RecordTimes();

  of({ topics, groups }: ClusterSample): Lags {
    const samples = new Map(topics.map((topic) => [topic.name, topic]));
    const known = new Map<string, GroupLag>();
    const byGroup = new Map<string, number | undefined>();
    const next = new Map<string, readonly NextRecord[]>();
    this.#times.keepTopics(new Set(topics.map(({ topicId }) => topicId)));
    const byTopic = new Map<string, { groups: number; lag: number | undefined }>();
    for (const group of groups) {
      const before = this.#groups.get(group.name);
      const now =
        before !== undefined && isUnchanged(before, group, samples)
          ? before
          : lagOf(group, samples, this.#times, before?.next ?? []);
      known.set(group.name, now);
      byGroup.set(group.name, now.total);
      next.set(group.name, now.next);
      for (const [topic, lag] of now.byTopic) {
        const reading = byTopic.get(topic);
        if (reading === undefined) byTopic.set(topic, { groups: 1, lag });
        else {
          reading.groups++;
          reading.lag = sumOfLags([reading.lag, lag]);
        }
      }
    }
    this.#groups = known;
    return { byGroup, byTopic, next };
  }
}

function isUnchanged(
  before: GroupLag,
  group: GroupSample,
  samples: ReadonlyMap<string, TopicSample>,
): boolean {
  if (before.group !== group) return false;
  return before.byTopic.every(([topic], index) => samples.get(topic) === before.topics[index]);
}

function lagOf(
  group: GroupSample,
  samples: ReadonlyMap<string, TopicSample>,
  times: RecordTimes,
  before: readonly NextRecord[],
): GroupLag {
  const next: NextRecord[] = [];
  const topics: (TopicSample | undefined)[] = [];
  const byTopic: (readonly [topic: string, lag: number | undefined])[] = [];
  for (const name of topicsOf(group)) {
    const topic = samples.get(name);
    let lag: number | undefined = 0;
    for (const [partition, committed] of offsetsOf(group, name)) {
      const found = partitionIn(topic, partition);
      if (topic === undefined || found === undefined) continue;
      const behind = lagAt(group, name, found, committed);
      lag = lag === undefined || behind === undefined ? undefined : lag + behind;
      const offset = Math.max(committed ?? 0, found.startOffset);
      if (behind === undefined || behind === 0 || offset >= found.endOffset) continue;
      const known = before[next.length];
      // A record that is still the next one keeps the time that was found for it.
      if (
        known?.offset === offset &&
        known.partition === partition &&
        known.topicId === topic.topicId
      ) {
        known.end = found.endOffset;
        next.push(known);
        continue;
      }
      next.push({
        topic: name,
        topicId: topic.topicId,
        partition,
        offset,
        end: found.endOffset,
        times: times.of(topic.topicId, partition),
      });
    }
    topics.push(topic);
    byTopic.push([name, lag]);
  }
  const total = group.missing === undefined ? sumOfLags(byTopic.map(([, lag]) => lag)) : undefined;
  return { group, topics, byTopic, total, next };
}

/** Topics in which a group has a committed offset or an assigned partition. */
export function topicsOf({ committed, reads }: GroupSample): ReadonlySet<string> {
  return new Set([...committed.keys(), ...reads.keys()]);
}

/**
 * The partitions of a topic that a group reads, with the committed offset. It is undefined where a member reads and
 * the group has never committed. A share group has only the partitions in which it has a start offset.
 */
export function offsetsOf(
  { type, committed, reads }: GroupSample,
  topic: string,
): ReadonlyMap<number, number | undefined> {
  const offsets = new Map<number, number | undefined>(committed.get(topic));
  if (type === "share") return offsets;
  for (const partition of reads.get(topic) ?? []) {
    if (!offsets.has(partition)) offsets.set(partition, undefined);
  }
  return offsets;
}

/**
 * Records between the committed offset and the end. Without a committed offset all records count, since a new member
 * may have to read them. Deleted records don't. A share group has acknowledged some of the records after its start offset,
 * so its lag is `shareLag` if the broker counts it.
 */
export function lagIn(
  { startOffset, endOffset }: Pick<PartitionSample, "startOffset" | "endOffset">,
  committed: number | undefined,
  shareLag?: number,
): number {
  const unread = Math.max(0, endOffset - Math.max(committed ?? startOffset, startOffset));
  if (shareLag === undefined) return unread;
  // The start offset of an idle share group stays where it is when records are deleted.
  return (committed ?? 0) < startOffset ? Math.min(shareLag, unread) : shareLag;
}

/** The lag of a group in a partition; `undefined` if it is unknown. */
export function lagAt(
  { shareLags, missing }: GroupSample,
  topic: string,
  one: Pick<PartitionSample, "partition" | "startOffset" | "endOffset" | "isUnknown">,
  committed: number | undefined,
): number | undefined {
  if (missing !== undefined || one.isUnknown === true) return undefined;
  return lagIn(one, committed, shareLags?.get(topic)?.get(one.partition));
}

/** `undefined` if one of the lags is unknown. */
export function sumOfLags(lags: readonly (number | undefined)[]): number | undefined {
  let sum = 0;
  for (const lag of lags) {
    if (lag === undefined) return undefined;
    sum += lag;
  }
  return sum;
}

/** Partitions are numbered by their index, unless some were left out of the sample. */
export function partitionIn(
  topic: TopicSample | undefined,
  number: number,
): PartitionSample | undefined {
  const first = topic?.partitions[number];
  if (first?.partition === number) return first;
  return topic?.partitions.find(({ partition }) => partition === number);
}
