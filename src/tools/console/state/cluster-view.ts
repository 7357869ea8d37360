import { nameOfPartition, topicPartitionName } from "../../../common/core/topic-partition.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import type { ListedNote, ListedNotes } from "../notes/topic-notes.ts";
import type {
  ClusterSample,
  GroupSample,
  PartitionSample,
  Retentions,
  TopicSample,
} from "../sampling/cluster-sample.ts";
import type { GroupRow } from "../shared/group-api.ts";
import type { TopicRow } from "../shared/topic-api.ts";
import { CounterRate } from "./counter-rate.ts";
import { averageRecordBytes, roundedRate, topicRowOf, type TopicFacts } from "./topic-row.ts";
import { totalOf } from "../../../common/core/counts/lag.ts";
import { LagLimits } from "./lag-limits.ts";
import { oldestOf, type NextRecord } from "./record-times.ts";
import {
  LagTable,
  partitionIn,
  sumOfCommitted,
  topicsOf,
  unread,
  type Lags,
  type WaitingRecord,
  type TopicReading,
} from "./group-lag.ts";
import type { TopicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { isUpperBound, upperBounds } from "../shared/upper-bounds.ts";
import type { Count } from "../../../common/core/counts/record-counts.ts";
import { LagGrowth } from "./lag-growth.ts";
import { captureHealthOf } from "../../admin/capture-health.ts";
import { TopicDamage } from "../../admin/health/topic-damage.ts";

/** Facts that are fetched less often, because they cost more and change less. */
interface SlowFacts {
  /** Bytes of each topic over all its replicas. */
  readonly sizes: ReadonlyMap<string, number> | "not allowed";
  readonly damage: TopicDamage;
  readonly retention: Retentions;
  readonly notes: ListedNotes;
  readonly owners: TopicOwners;
}

const NO_FACTS: SlowFacts = {
  sizes: new Map(),
  damage: new TopicDamage([]),
  retention: new Map(),
  notes: new Map(),
  owners: new Map(),
};
/** Period over which rates are calculated: long enough to be steady, short enough to follow changes. */
export const RATE_WINDOW_MS = 3000;
/** A new topic needs a leader and two samples for its first rate. */
const NEW_FOR_MS = 15_000;
const TREND_WINDOW_MS = 10_000;
/** A group with lag is stuck if it has committed nothing for this long. */
const STUCK_AFTER_MS = 15_000;
/** A member may work through its partitions in turn, so a single partition gets more time. */
const STALLED_AFTER_MS = 30_000;
/** A stuck group is in a crash loop after this many starts without progress, until none follows for this long. */
const CRASH_LOOP_STARTS = 2;
const CRASH_LOOP_PAUSE_MS = 60_000;

interface TopicState {
  /** When the topic appeared between two samples in a row. */
  readonly appearedMs: number;
  readonly written: CounterRate;
  readonly bytes: CounterRate;
  readonly partitions: Map<number, CounterRate>;
  /** The sample that the row was built from. The same sample gives the same row. */
  sample: TopicSample;
  reading: TopicReading;
  /** Whether brokers report the bytes that were written. */
  isCounted: boolean;
  producedBytes: number | undefined;
  row: TopicRow;
}

interface GroupState {
  readonly lag: CounterRate;
  readonly growth: LagGrowth;
  /** Topic → partition → committed offset, the finished records of a share group, and when either last changed. */
  readonly offsets: Map<string, Map<number, { offset: number; finished: number; movedMs: number }>>;
  sample: GroupSample;
  hasRecords: boolean;
  committedSum: number;
  movedMs: number;
  /** Starts of members since it moved, and when the last one was seen. */
  failedStarts: number;
  startedMs: number;
  row: GroupRow;
}

/** What brokers have counted of the writes to topics. */
export interface ProducedBytes {
  readonly byTopic: ReadonlyMap<string, number>;
  /** Whether the counts include the writes to this broker. */
  readonly covers: (brokerId: number) => boolean;
}

const NO_WRITES: Count = { records: 0, isUpperBound: false };

export interface ViewChanges {
  readonly topics: { readonly changed: TopicRow[]; readonly removed: string[] };
  readonly groups: { readonly changed: GroupRow[]; readonly removed: string[] };
}

/**
 * State of the cluster after each sample: the rows of topics and groups with rates and trends, and which of them
 * changed. It has no clock and sends no requests.
 */
export class ClusterView {
  #topics = new Map<string, TopicState>();
  #groups = new Map<string, GroupState>();
  #sample: ClusterSample = { atMs: 0, topics: [], groups: [] };
  #previousMs: number | undefined;
  #facts: SlowFacts = NO_FACTS;
  #usedFacts: SlowFacts = NO_FACTS;
  readonly #limits: LagLimits;
  readonly #hiddenError: { readonly message?: string };
  readonly #lags = new LagTable();
  #next: Lags["next"] = new Map();

  /** With `hidesErrors`, the rows have no message of an error, because it can quote a hidden field. */
  constructor(limits = new LagLimits(), hidesErrors = false) {
    this.#limits = limits;
    this.#hiddenError = hidesErrors ? { message: HIDDEN_ERROR } : {};
  }

  get sample(): ClusterSample {
    return this.#sample;
  }

  /** The time of the sample before the last one; `undefined` if there is a gap between the two. */
  get previousMs(): number | undefined {
    return this.#previousMs;
  }

  get topicRows(): TopicRow[] {
    return [...this.#topics.values()].map(({ row }) => row);
  }

  get groupRows(): GroupRow[] {
    return [...this.#groups.values()].map(({ row }) => row);
  }

  topicRow(name: string): TopicRow | undefined {
    return this.#topics.get(name)?.row;
  }

  /** Whether the topic is too new to have a rate. Totals leave it out, and do not become unknown because of it. */
  awaitsFirstRate(name: string): boolean {
    const state = this.#topics.get(name);
    if (state === undefined || state.row.inRecords !== undefined) return false;
    return this.#sample.atMs - state.appearedMs < NEW_FOR_MS;
  }

  groupRow(name: string): GroupRow | undefined {
    return this.#groups.get(name)?.row;
  }

  /** When a group's committed offset in a partition last changed. */
  movedMs(group: string, topic: string, partition: number): number | undefined {
    return this.#groups.get(group)?.offsets.get(topic)?.get(partition)?.movedMs;
  }

  /** The records that groups have to read next, those of groups with members first. */
  *nextRecords(): Generator<NextRecord> {
    const isUsed = ({ members }: GroupSample): boolean => members > 0;
    for (const group of this.#sample.groups)
      if (isUsed(group)) yield* this.#next.get(group.name) ?? [];
    for (const group of this.#sample.groups)
      if (!isUsed(group)) yield* this.#next.get(group.name) ?? [];
  }

  /** When the records were written that a group has to read next, by `topic-partition`, as far as that is known. */
  nextRecordTimes(group: string): ReadonlyMap<string, number> {
    const times = new Map<string, number>();
    for (const record of this.#next.get(group) ?? []) {
      const ms = oldestOf([record], this.#sample.atMs);
      if (ms !== undefined) times.set(topicPartitionName(record.topic, record.partition), ms);
    }
    return times;
  }

  /** Since when a group's next records have been waiting, by `topic-partition`. */
  waitingSince(group: string): ReadonlyMap<string, number> {
    return new Map(
      this.#next
        .get(group)
        ?.map(({ topic, partition, sinceMs }) => [topicPartitionName(topic, partition), sinceMs]),
    );
  }

  /** The state of a partition in the last sample. */
  partition(topic: string, partition: number): PartitionSample | undefined {
    return partitionIn(this.#topics.get(topic)?.sample, partition);
  }

  /** Records written to a partition per second. */
  partitionRate(topic: string, partition: number): number | undefined {
    const sample = this.partition(topic, partition);
    return sample && rateOf(sample, this.#topics.get(topic)?.partitions.get(partition))?.records;
  }

  retentionOf(topic: string): TopicFacts["retention"] {
    return this.#facts.retention.get(topic);
  }

  /** Whether the brokers have told the sizes of their replicas. */
  get hasSizes(): boolean {
    const { sizes } = this.#facts;
    return sizes !== NO_FACTS.sizes && sizes !== "not allowed";
  }

  /** Whether the offsets of all listed groups are known, and so the topics that they read. */
  get knowsListedGroups(): boolean {
    const { atMs, groups } = this.#sample;
    return atMs > 0 && groups.every(({ missing }) => missing === undefined);
  }

  /** Brokers list all groups only for a user who may describe the cluster, which the sizes need too. */
  get seesAllGroups(): boolean {
    return this.hasSizes && this.knowsListedGroups;
  }

  learnSizes(sizes: SlowFacts["sizes"]): void {
    this.#facts = { ...this.#facts, sizes };
  }

  learnDamage(damage: TopicDamage): void {
    this.#facts = { ...this.#facts, damage };
  }

  learnRetention(retention: SlowFacts["retention"]): void {
    this.#facts = { ...this.#facts, retention };
  }

  learnOwners(owners: TopicOwners): void {
    if (owners !== this.#facts.owners) this.#facts = { ...this.#facts, owners };
  }

  noteOf(topic: string): ListedNote | undefined {
    return this.#facts.notes.get(topic);
  }

  learnNotes(notes: ListedNotes): void {
    this.#facts = { ...this.#facts, notes };
  }

  /** Applies a sample; returns the rows that changed. Skips topics and groups that are the same object as before. */
  apply(sample: ClusterSample, producedBytes?: ProducedBytes): ViewChanges {
    const beforeMs = this.#sample.atMs;
    const hasNewFacts = this.#facts !== this.#usedFacts;
    this.#previousMs = sample.isAfterGap ? undefined : beforeMs;
    this.#sample = sample;
    this.#usedFacts = this.#facts;
    const lags = this.#lags.of(sample);
    this.#next = lags.next;
    const groups = this.#applyGroups(sample, beforeMs, lags);
    const topics = this.#applyTopics(sample, { beforeMs, hasNewFacts, producedBytes, lags });
    return { topics, groups };
  }

  #applyTopics(sample: ClusterSample, inputs: TopicInputs): ViewChanges["topics"] {
    const changed: TopicRow[] = [];
    const states = new Map<string, TopicState>();
    const none = unread(this.seesAllGroups);
    for (const topic of sample.topics) {
      const before = this.#topics.get(topic.name);
      // A topic that was deleted and created again has a new id and starts with new rates.
      const state =
        before?.row.topicId === topic.topicId && !sample.isAfterGap ? before : undefined;
      const reading = inputs.lags.byTopic.get(topic.name) ?? none;
      if (
        state !== undefined &&
        !inputs.hasNewFacts &&
        isUnchanged(state, topic, reading, inputs)
      ) {
        states.set(topic.name, state);
        continue;
      }
      const row = state?.row;
      const next = this.#nextTopic(topic, state, reading, inputs, sample.atMs);
      states.set(topic.name, next);
      if (row === undefined || !sameRow(row, next.row)) changed.push(next.row);
    }
    const removed = [...this.#topics.keys()].filter((name) => !states.has(name));
    this.#topics = states;
    return { changed, removed };
  }

  #nextTopic(
    topic: TopicSample,
    before: TopicState | undefined,
    reading: TopicReading,
    { beforeMs, producedBytes }: TopicInputs,
    atMs: number,
  ): TopicState {
    const isCounted = isCountedIn(producedBytes, topic);
    const written = before?.written ?? new CounterRate(RATE_WINDOW_MS);
    const kept = before?.isCounted === isCounted ? before.bytes : undefined;
    const bytes = kept ?? new CounterRate(RATE_WINDOW_MS);
    const partitions = before?.partitions ?? new Map<number, CounterRate>();
    let ends = 0;
    const rates: (Count | undefined)[] = [];
    for (const partition of topic.partitions) {
      ends += partition.endOffset;
      let movement: CounterRate | undefined;
      if (partition.isUnknown || partition.isStale) partitions.delete(partition.partition);
      else {
        movement = partitions.get(partition.partition) ?? new CounterRate(RATE_WINDOW_MS);
        partitions.set(partition.partition, movement);
        movement.add(atMs, partition.endOffset, beforeMs);
      }
      rates.push(rateOf(partition, movement));
    }
    const rate = totalOf(rates);
    const { sizes } = this.#facts;
    // Sizes are some seconds old, so they may lack a new topic.
    const isEmpty = ends === 0 && !topic.partitions.some(({ isUnknown }) => isUnknown);
    const sizeBytes =
      sizes === "not allowed" ? sizes : (sizes.get(topic.name) ?? (isEmpty ? 0 : undefined));
    const produced = producedBytes?.byTopic.get(topic.name);
    written.add(atMs, ends, beforeMs);
    bytes.add(atMs, produced ?? 0, beforeMs);
    const facts = {
      ...topic,
      sizeBytes,
      damaged: this.#facts.damage.countIn(topic),
      inRecords: rate?.records,
      isRateUpperBound: rate?.isUpperBound === true,
      inBytes: bytes.perSecond && Math.max(0, bytes.perSecond),
      retention: this.#facts.retention.get(topic.name),
      note: this.#facts.notes.get(topic.name),
      program: this.#facts.owners.get(topic.name),
      ...reading,
    };
    const row = topicRowOf(isCounted ? facts : withEstimatedBytes(facts));
    const counted = { isCounted, producedBytes: produced };
    const appearedMs = before?.appearedMs ?? (this.#previousMs === undefined ? -Infinity : atMs);
    return { appearedMs, written, bytes, partitions, sample: topic, reading, ...counted, row };
  }

  #applyGroups(sample: ClusterSample, beforeMs: number, lags: Lags): ViewChanges["groups"] {
    const { atMs } = sample;
    const changed: GroupRow[] = [];
    const states = new Map<string, GroupState>();
    for (const group of sample.groups) {
      const before = this.#groups.get(group.name);
      const count = lags.byGroup.get(group.name);
      const lag = count?.records;
      const isLagUpperBound = count?.isUpperBound === true;
      const waiting = (lags.next.get(group.name) ?? []).filter(({ mayBeMarker }) => !mayBeMarker);
      const hasRecords = lag !== undefined && waiting.length > 0;
      const isStalled = waiting.some((record) => isStalledAt(group, record, atMs));
      const oldestMs = oldestOf(waiting, atMs);
      const isLate = this.#limits.isLate(group, oldestMs, atMs);
      const program = sample.programs?.get(group.name);
      const isSame =
        before?.sample === group &&
        // Its lag can be the same although members have finished new records.
        !(group.type === "share" && hasRecords) &&
        // The health of a capture changes with the time.
        group.capture === undefined &&
        before.row.program === program &&
        before.row.lag === lag &&
        before.hasRecords === hasRecords &&
        (before.row.isStalled ?? false) === isStalled &&
        isUpperBound(before.row, "lag") === isLagUpperBound &&
        before.row.oldestMs === oldestMs &&
        before.row.isLate === isLate &&
        !before.row.isRestarting;
      const isStill = isSame && before.lag.isStill && !sample.isAfterGap;
      if (isStill && before.row.isStuck === isStuckAt(before, atMs)) {
        states.set(group.name, before);
        continue;
      }
      const row = before?.row;
      const isSameFailure = before?.sample.failure === group.failure;
      const next = nextGroup(group, before, {
        lag,
        isLagUpperBound,
        oldestMs,
        isLate,
        hasRecords,
        isStalled,
        waiting,
        atMs,
        beforeMs,
        isAfterGap: sample.isAfterGap === true,
      });
      if (program !== undefined) next.row = { ...next.row, program };
      if (group.capture !== undefined) {
        const error = group.capture.error && (this.#hiddenError.message ?? group.capture.error);
        const capture = captureHealthOf({ ...group.capture, ...(error && { error }) }, atMs);
        next.row = { ...next.row, capture };
      }
      if (group.failure !== undefined) {
        const kept = isSameFailure ? row?.failure : undefined;
        next.row = { ...next.row, failure: kept ?? { ...group.failure, ...this.#hiddenError } };
      }
      states.set(group.name, next);
      if (row === undefined || !sameRow(row, next.row)) changed.push(next.row);
    }
    const removed = [...this.#groups.keys()].filter((name) => !states.has(name));
    this.#groups = states;
    return { changed, removed };
  }
}

interface TopicInputs {
  readonly beforeMs: number;
  readonly hasNewFacts: boolean;
  readonly producedBytes: ProducedBytes | undefined;
  readonly lags: Lags;
}

/** A partition without a leader takes no records. */
function rateOf({ leader, counts }: PartitionSample, ends?: CounterRate): Count | undefined {
  return ends?.recordRate(counts) ?? (leader < 0 ? NO_WRITES : undefined);
}

function isCountedIn(produced: ProducedBytes | undefined, { partitions }: TopicSample): boolean {
  return (
    produced !== undefined &&
    partitions.every(({ leader }) => leader < 0 || produced.covers(leader))
  );
}

function isUnchanged(
  state: TopicState,
  topic: TopicSample,
  reading: TopicReading,
  { producedBytes }: TopicInputs,
): boolean {
  return (
    state.sample === topic &&
    state.reading.lag?.records === reading.lag?.records &&
    state.reading.lag?.isUpperBound === reading.lag?.isUpperBound &&
    state.reading.groups === reading.groups &&
    state.row.inRecords !== undefined &&
    state.isCounted === isCountedIn(producedBytes, topic) &&
    state.producedBytes === producedBytes?.byTopic.get(topic.name) &&
    state.written.isStill &&
    state.bytes.isStill
  );
}

function isStuckAt(
  { movedMs, hasRecords }: Pick<GroupState, "movedMs" | "hasRecords">,
  atMs: number,
): boolean {
  return hasRecords && atMs - movedMs >= STUCK_AFTER_MS;
}

/** The members of a share group work past a waiting record, so their partitions do not stall. */
function isStalledAt({ type, reads }: GroupSample, record: WaitingRecord, atMs: number): boolean {
  if (type === "share" || atMs - record.sinceMs < STALLED_AFTER_MS) return false;
  return reads.get(record.topic)?.includes(record.partition) === true;
}

interface GroupInputs {
  /** The lag is more than last offsets that may be transaction markers. */
  readonly hasRecords: boolean;
  readonly isStalled: boolean;
  readonly waiting: readonly WaitingRecord[];
  readonly lag: number | undefined;
  readonly isLagUpperBound: boolean;
  readonly oldestMs: number | undefined;
  readonly isLate: boolean;
  readonly atMs: number;
  readonly beforeMs: number;
  readonly isAfterGap: boolean;
}

function nextGroup(
  group: GroupSample,
  before: GroupState | undefined,
  inputs: GroupInputs,
): GroupState {
  const { lag, isLagUpperBound, oldestMs, isLate, hasRecords, isStalled, atMs, beforeMs } = inputs;
  const wasKnown = before?.row.lag !== undefined && lag !== undefined;
  const movement = wasKnown && !inputs.isAfterGap ? before.lag : new CounterRate(TREND_WINDOW_MS);
  movement.add(atMs, lag ?? 0, beforeMs);
  const growth = wasKnown ? before.growth : new LagGrowth();
  growth.add(atMs, lag ?? 0);
  const committedSum = before?.sample === group ? before.committedSum : sumOfCommitted(group);
  const isShare = group.type === "share";
  const offsets =
    before?.sample === group && !isShare
      ? before.offsets
      : withChangedOffsets(before, group, inputs);
  // A share group also works on the records after one that holds back its start offset, and so does a worker with waiting keys.
  const hasAcknowledged = isShare
    ? [...offsets.values()].some((ofTopic) =>
        [...ofTopic.values()].some((one) => one.movedMs === atMs),
      )
    : group.waiting?.doneSum !== before?.sample.waiting?.doneSum;
  // A group that had nothing to read gets the full time for its first commit.
  const wasIdle = !hasRecords || before?.hasRecords === false;
  const hasMoved = !wasKnown || before.committedSum !== committedSum || wasIdle || hasAcknowledged;
  const movedMs = hasMoved ? atMs : before.movedMs;
  const newStarts = group.starts - (before?.sample.starts ?? group.starts);
  const failedStarts = hasMoved ? 0 : before.failedStarts + newStarts;
  const startedMs = newStarts > 0 ? atMs : (before?.startedMs ?? -Infinity);
  const isStuck = isStuckAt({ movedMs, hasRecords }, atMs);
  const row: GroupRow = {
    name: group.name,
    type: group.type,
    state: group.state,
    ...(group.missing === "not allowed" ? { isNotAllowed: true } : { members: group.members }),
    topics: [...topicsOf(group)].sort(),
    ...(lag === undefined ? {} : { lag }),
    ...(movement.perSecond === undefined ? {} : { lagTrend: roundedRate(movement.perSecond) }),
    ...upperBounds({ lag: isLagUpperBound }),
    ...(growth.isGrowing && !movement.isStill && { isFallingBehind: true }),
    isStuck,
    ...(isStalled && { isStalled }),
    ...(group.waiting && { waitingKeys: group.waiting.keys }),
    isRestarting:
      isStuck && failedStarts >= CRASH_LOOP_STARTS && atMs - startedMs < CRASH_LOOP_PAUSE_MS,
    ...(oldestMs === undefined ? {} : { oldestMs }),
    isLate,
  };
  return {
    lag: movement,
    growth,
    offsets,
    sample: group,
    hasRecords,
    committedSum,
    movedMs,
    failedStarts,
    startedMs,
    row,
  };
}

/** Committed offsets with the time of their last change. For a share group more finished records are a change too, and so is the first lag. */
function withChangedOffsets(
  before: GroupState | undefined,
  { committed, shareLags }: GroupSample,
  { atMs, waiting }: GroupInputs,
): GroupState["offsets"] {
  const ends = new Map(waiting.map((one) => [nameOfPartition(one), one.end]));
  const topics: GroupState["offsets"] = before?.offsets ?? new Map();
  for (const topic of topics.keys()) if (!committed.has(topic)) topics.delete(topic);
  for (const [topic, offsets] of committed) {
    const partitions = topics.getOrInsertComputed(topic, () => new Map());
    for (const [partition, offset] of offsets) {
      const was = before?.sample.shareLags?.get(topic)?.get(partition);
      const lag = shareLags?.get(topic)?.get(partition) ?? 0;
      const known = partitions.get(partition);
      const end = shareLags && ends.get(nameOfPartition({ topic, partition }));
      const finished = end === undefined ? 0 : end - lag;
      const hasMoved = was !== undefined && lag !== was && (was === 0 || lag < was);
      if (known?.offset === offset && !hasMoved && finished <= known.finished) continue;
      partitions.set(partition, { offset, movedMs: atMs, finished });
    }
  }
  return topics;
}

/** For brokers that do not count bytes: estimates them from the average record size of the topic. */
function withEstimatedBytes(facts: TopicFacts): TopicFacts {
  if (facts.inRecords === undefined || facts.inRecords === 0)
    return { ...facts, inBytes: facts.inRecords };
  const recordBytes = averageRecordBytes(topicRowOf(facts), facts.retention);
  return {
    ...facts,
    inBytes: recordBytes === undefined ? undefined : facts.inRecords * recordBytes,
  };
}

function sameRow<T extends TopicRow | GroupRow>(a: T, b: T): boolean {
  if (Object.keys(a).length !== Object.keys(b).length) return false;
  for (const [key, value] of Object.entries(a)) {
    const other: unknown = Reflect.get(b, key);
    if (value === other) continue;
    if (!Array.isArray(value) || !Array.isArray(other) || value.length !== other.length)
      return false;
    if (value.some((one, index) => one !== other[index])) return false;
  }
  return true;
}
