import type {
  ClusterSample,
  GroupSample,
  PartitionSample,
  TopicSample,
} from "../sampling/cluster-sample.ts";
import { withoutRerunGroups } from "../../../libraries/client/failures/rerun-group.ts";
import type { GroupRow } from "../shared/group-api.ts";
import { isUpperBound, upperBounds } from "../shared/upper-bounds.ts";
import { RecordTimes, type NextRecord } from "./record-times.ts";
import { partitionLag, totalOf } from "../../../common/core/counts/lag.ts";
import {
  countRecords,
  type Count,
  type CountedLog,
} from "../../../common/core/counts/record-counts.ts";

/** Groups that read a topic, and their lag in it. */
export interface TopicReading {
  readonly groups: number;
  /** `undefined` if it is unknown. */
  readonly lag: Count | undefined;
}

/** The next record of a group in a partition. */
export interface WaitingRecord extends NextRecord {
  /** The time of the first sample in which it was the next record. */
  readonly sinceMs: number;
  readonly mayBeMarker: boolean;
}

/** No visible group reads a topic. Its lag is unknown if groups that do may be hidden from the user. */
export function unread(seesAllGroups: boolean): TopicReading {
  return { groups: 0, lag: seesAllGroups ? totalOf([]) : undefined };
}

export interface Lags {
  readonly byGroup: ReadonlyMap<string, Count | undefined>;
  /** The next record of each group in each partition with lag. */
  readonly next: ReadonlyMap<string, readonly WaitingRecord[]>;
  readonly byTopic: ReadonlyMap<string, TopicReading>;
}

interface GroupLag {
  readonly group: GroupSample;
  readonly topics: readonly (TopicSample | undefined)[];
  readonly byTopic: readonly (readonly [topic: string, lag: Count | undefined])[];
  readonly total: Count | undefined;
  readonly next: readonly WaitingRecord[];
}

/** Calculates the lag of every group. Keeps the result of groups that are unchanged, along with their topics. */
export class LagTable {
  #groups = new Map<string, GroupLag>();
  readonly #times = new RecordTimes();

  of({ atMs, topics, groups }: ClusterSample): Lags {
    const samples = new Map(topics.map((topic) => [topic.name, topic]));
    const known = new Map<string, GroupLag>();
    const byGroup = new Map<string, Count | undefined>();
    const next = new Map<string, readonly WaitingRecord[]>();
    this.#times.keepTopics(new Set(topics.map(({ topicId }) => topicId)));
    const byTopic = new Map<string, TopicReading>();
    const counted = new Set(withoutRerunGroups(groups, ({ name }) => name));
    for (const group of groups) {
      const before = this.#groups.get(group.name);
      const now =
        before !== undefined && isUnchanged(before, group, samples)
          ? before
          : lagOf(group, samples, this.#times, before?.next ?? [], atMs);
      known.set(group.name, now);
      byGroup.set(group.name, now.total);
      next.set(group.name, now.next);
      for (const [topic, lag] of counted.has(group) ? now.byTopic : []) {
        const reading = byTopic.get(topic) ?? unread(true);
        byTopic.set(topic, { groups: reading.groups + 1, lag: totalOf([reading.lag, lag]) });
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
  before: readonly WaitingRecord[],
  atMs: number,
): GroupLag {
  const waiting = new Map(before.map((record) => [record.times, record]));
  const next: WaitingRecord[] = [];
  const topics: (TopicSample | undefined)[] = [];
  const byTopic: (readonly [topic: string, lag: Count | undefined])[] = [];
  for (const name of topicsOf(group)) {
    if (skips(group, name)) continue;
    const topic = samples.get(name);
    const lags: (Count | undefined)[] = [];
    for (const { partition, log, committed, lag } of partitionLags(group, name, logsOf(topic))) {
      lags.push(lag);
      if (topic === undefined || log === undefined || !lag?.records) continue;
      const { topicId } = topic;
      const position = Math.max(committed ?? 0, log.startOffset);
      // A marker at the group's position can be much older than the record after it.
      const offset = log.counts?.nextRecord(position) ?? position;
      const partitionTimes = times.of(topicId, partition);
      const mayBeMarker = mayBeLastMarker(log, committed);
      const known = waiting.get(partitionTimes);
      // A record that is still the next one keeps the time that was found for it.
      if (known?.offset === offset && known.mayBeMarker === mayBeMarker) {
        known.end = log.endOffset;
        next.push(known);
        continue;
      }
      next.push({
        topic: name,
        topicId,
        partition,
        offset,
        end: log.endOffset,
        times: partitionTimes,
        sinceMs: atMs,
        mayBeMarker,
      });
    }
    topics.push(topic);
    byTopic.push([name, totalOf(lags)]);
  }
  const isKnown = group.missing === undefined && !group.lacksReruns;
  const total = isKnown ? totalOf(byTopic.map(([, lag]) => lag)) : undefined;
  return { group, topics, byTopic, total, next };
}

interface PartitionLag {
  readonly partition: number;
  readonly log: CountedLog | undefined;
  readonly committed: number | undefined;
  readonly lag: Count | undefined;
}

/** The bounds of each partition of a topic, as far as they are known. */
type Logs = (partition: number) => CountedLog | undefined;

/** The lag of a group in each partition of a topic that it reads. */
export function* partitionLags(
  group: GroupSample,
  topic: string,
  logs: Logs,
): Generator<PartitionLag> {
  const mayHaveBegun = group.type === "share";
  for (const [partition, committed] of offsetsOf(group, topic)) {
    const log = group.missing === undefined ? logs(partition) : undefined;
    const shareLag = group.shareLags?.get(topic)?.get(partition);
    yield {
      partition,
      log,
      committed,
      lag: partitionLag({ log, committed, shareLag, mayHaveBegun }),
    };
  }
}

/** The bounds that leaders have confirmed in the last sample. */
export function logsOf(topic: TopicSample | undefined): Logs {
  return (partition) => {
    const log = partitionIn(topic, partition);
    return log === undefined || log.isUnknown || log.isStale || log.leader < 0 ? undefined : log;
  };
}

/** A group skips most records of its dead letter topic, so they add nothing to a total. */
export function skips({ deadLetterTopics }: GroupSample, topic: string): boolean {
  return deadLetterTopics?.includes(topic) === true;
}

type LagFields = Pick<GroupRow, "lag" | "upperBounds">;

/** A lag as the API has it. An unknown one is left out. */
export function lagFields(lag: Count | undefined): LagFields {
  return lag === undefined ? {} : { lag: lag.records, ...upperBounds({ lag: lag.isUpperBound }) };
}

export function countOf(row: LagFields): Count | undefined {
  return row.lag === undefined
    ? undefined
    : { records: row.lag, isUpperBound: isUpperBound(row, "lag") };
}

export function sumOfCommitted({ committed }: GroupSample): number {
  let sum = 0;
  for (const offsets of committed.values()) for (const offset of offsets.values()) sum += offset;
  return sum;
}

/** Topics in which a group has a committed offset or an assigned partition. */
export function topicsOf({ committed, reads, unstarted = [] }: GroupSample): ReadonlySet<string> {
  return new Set([...committed.keys(), ...reads.keys(), ...unstarted.map(({ topic }) => topic)]);
}

/** The partitions of a topic that a group reads, with the committed offset if there is one. */
function offsetsOf(
  { committed, reads, unstarted = [] }: GroupSample,
  topic: string,
): ReadonlyMap<number, number | undefined> {
  const offsets = new Map<number, number | undefined>(committed.get(topic));
  for (const one of unstarted) if (one.topic === topic) offsets.set(one.partition, undefined);
  for (const partition of reads.get(topic) ?? []) {
    if (!offsets.has(partition)) offsets.set(partition, undefined);
  }
  return offsets;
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

/** Whether only one offset is left, which may be a transaction marker. Consumers stop before it. */
export function mayBeLastMarker(log: CountedLog, committed: number | undefined): boolean {
  return committed === log.endOffset - 1 && countRecords(log, committed).isUpperBound;
}
