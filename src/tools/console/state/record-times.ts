import type { TopicPartition } from "../../../common/core/topic-partition.ts";

/** A record that a group has to read next in a partition, and when it was written. */
export interface NextRecord extends TopicPartition {
  readonly topicId: string;
  readonly offset: number;
  /** The end of the partition. */
  end: number;
  readonly times: PartitionTimes;
  /** Its time, once it is known. */
  ms?: number;
}

/** A question to the cluster: the first offset with a record of this time or later. */
export interface TimeQuery extends TopicPartition {
  readonly at: { readonly timestamp: number };
}

/** The first record of this time or later has this offset. */
interface Mark {
  readonly ms: number;
  readonly offset: number;
}

/** A time is known well enough if it is certain to this share of the record's age. */
const CERTAIN_SHARE = 0.03;
const CERTAIN_MS = 2000;
/** Younger records are only known to be younger, so that groups without trouble cause few questions. */
export const RECENT_MS = 60_000;
/** An answer of this age is renewed, so that a young record never seems to be a minute old. */
const RENEW_MS = 40_000;
/** The search begins at this age, and goes back by this factor. */
const FIRST_AGE_MS = 20_000;
const AGE_GROWTH = 4;
/** Records that seem to be older have no usable time. */
const AGE_MAX_MS = 50 * 365 * 86_400_000;
const MARKS_MAX = 64;

/**
 * When the records of a partition were written. Kafka finds the offset for a time, not the time for an offset. So this
 * asks for times until the answers enclose the record. An answer stays true, and serves all groups of the partition.
 */
export class PartitionTimes {
  /** By time and offset. */
  #marks: Mark[] = [];

  /** The time of a record, or `undefined` if it is not known well enough yet. See {@link RECENT_MS}. */
  timeOf(offset: number, nowMs: number): number | undefined {
    const { fromMs, toMs } = this.#around(offset, nowMs);
    if (nowMs - fromMs > RECENT_MS && !isCertain(fromMs, toMs, nowMs)) return undefined;
    return nowMs - fromMs <= RECENT_MS ? fromMs : Math.round((fromMs + toMs) / 2);
  }

  /** The time to ask for next, or `undefined` if the time of the record is known, or cannot be found. */
  nextQuery(offset: number, nowMs: number): number | undefined {
    const { fromMs, toMs } = this.#around(offset, nowMs);
    if (isCertain(fromMs, toMs, nowMs)) return undefined;
    const youngest = Math.max(CERTAIN_MS, nowMs - toMs);
    if (fromMs > -Infinity) return Math.floor(nowMs - Math.sqrt(youngest * (nowMs - fromMs)));
    const age = Math.max(FIRST_AGE_MS, youngest * AGE_GROWTH);
    return age > AGE_MAX_MS ? undefined : nowMs - age;
  }

  /** The first record of `queryMs` or later has this offset and time. Without one, `offset` is the end of the partition. */
  learn(queryMs: number, offset: number, timestamp: number | null): void {
    this.#add({ ms: queryMs, offset });
    if (timestamp === null || timestamp < queryMs) return;
    // The record itself is enclosed by two marks.
    this.#add({ ms: timestamp, offset });
    this.#add({ ms: timestamp + 1, offset: offset + 1 });
  }

  get isFull(): boolean {
    return this.#marks.length > MARKS_MAX;
  }

  /** Forgets marks that enclose none of these offsets. */
  keepAround(offsets: readonly number[]): void {
    const kept = new Set<Mark | undefined>();
    for (const offset of offsets) {
      const after = this.#marks.findIndex((mark) => mark.offset > offset);
      const index = after < 0 ? this.#marks.length : after;
      kept.add(this.#marks[index]).add(this.#marks[index - 1]);
    }
    this.#marks = this.#marks.filter((mark) => kept.has(mark));
  }

  #add(mark: Mark): void {
    const after = this.#marks.findIndex(({ ms }) => ms > mark.ms);
    this.#marks.splice(after < 0 ? this.#marks.length : after, 0, mark);
  }

  #around(offset: number, nowMs: number): { readonly fromMs: number; readonly toMs: number } {
    let fromMs = -Infinity;
    for (const mark of this.#marks) {
      if (mark.offset > offset) return { fromMs, toMs: Math.max(fromMs, mark.ms) };
      fromMs = mark.ms;
    }
    return { fromMs, toMs: Math.max(fromMs, nowMs) };
  }
}

function isCertain(fromMs: number, toMs: number, nowMs: number): boolean {
  return (
    nowMs - fromMs <= RENEW_MS ||
    toMs - fromMs <= Math.max(CERTAIN_MS, (nowMs - toMs) * CERTAIN_SHARE)
  );
}

/**
 * When the oldest of the records was written. While some times are being searched for, this is the oldest known one, or
 * `undefined` as long as that is of the last minute.
 */
export function oldestOf(records: readonly NextRecord[], nowMs: number): number | undefined {
  let oldestMs: number | undefined;
  let isSearching = false;
  for (const record of records) {
    const ms = record.ms ?? record.times.timeOf(record.offset, nowMs);
    if (ms === undefined) {
      isSearching ||= record.times.nextQuery(record.offset, nowMs) !== undefined;
      continue;
    }
    if (nowMs - ms > RECENT_MS) record.ms = ms;
    if (oldestMs === undefined || ms < oldestMs) oldestMs = ms;
  }
  return isSearching && oldestMs !== undefined && nowMs - oldestMs <= RECENT_MS
    ? undefined
    : oldestMs;
}

/** The times of all partitions in which a group has lag. */
export class RecordTimes {
  /** By topic id, because a topic that was created again is another one. */
  readonly #topics = new Map<string, Map<number, PartitionTimes>>();

  of(topicId: string, partition: number): PartitionTimes {
    const partitions = this.#topics.getOrInsertComputed(topicId, () => new Map());
    const times = partitions.getOrInsertComputed(partition, () => new PartitionTimes());
    return times;
  }

  keepTopics(topicIds: ReadonlySet<string>): void {
    for (const id of this.#topics.keys()) if (!topicIds.has(id)) this.#topics.delete(id);
  }
}

/** What to ask for next, at most once for a partition. Earlier records of the list come first. */
export function timeQueries(
  records: Iterable<NextRecord>,
  nowMs: number,
  max: number,
): Map<PartitionTimes, TimeQuery & { readonly end: number }> {
  const queries = new Map<PartitionTimes, TimeQuery & { readonly end: number }>();
  for (const { topic, partition, offset, end, times, ms } of records) {
    if (queries.size >= max) break;
    if (ms !== undefined || queries.has(times)) continue;
    const timestamp = times.nextQuery(offset, nowMs);
    if (timestamp !== undefined) queries.set(times, { topic, partition, end, at: { timestamp } });
  }
  return queries;
}

/** Forgets answers that no group needs any more, where there are many. */
export function forgetOld(
  learned: Iterable<PartitionTimes>,
  records: () => Iterable<NextRecord>,
): void {
  const full = new Map<PartitionTimes, number[]>();
  for (const times of learned) if (times.isFull) full.set(times, []);
  if (full.size === 0) return;
  for (const { times, offset } of records()) full.get(times)?.push(offset);
  for (const [times, offsets] of full) times.keepAround(offsets);
}
