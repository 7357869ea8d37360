import {
  doneNoteOf,
  keyHashOf,
  NOTED_KEYS_MAX,
  NOTED_OFFSETS_MAX,
  type DoneNote,
} from "../../../../common/records/done-note.ts";
import type { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import type { KeyProgress, StoredCommit } from "../../consumer/state/partition-progress.ts";
import { errorMessageOf } from "../../diagnostics/cause.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { GroupDelivery } from "../group/group-delivery.ts";
import type { Lanes } from "../group/partition-work.ts";

/** A full partition sets a lane aside whose first record has been in memory for this time. */
const ASIDE_AFTER_MS = 5_000;

/** Never changed, because a lane gets a new list with its first record. */
const NO_DELIVERIES: GroupDelivery[] = [];

/** What the lanes of a partition need of the running source. */
export interface KeyContext {
  /** The first delivery of a lane that is aside waits for its turn, or is urgent and goes before all others. */
  enqueue(delivery: GroupDelivery, isUrgent: boolean): void;
  /** Whether the lane's turn continues with the following delivery, which then needs no `enqueue`. */
  extendTurn(ended: GroupDelivery, following: GroupDelivery): boolean;
  /** A delivery of `enqueue` has ended or failed. */
  release(delivery: GroupDelivery): void;
  /** Starts the second reader, if a lane needs records. */
  refill(lanes: KeyLanes): void;
  /** How long the records of a failing key may wait before they become letters. */
  waitMaxMs(topic: string): number;
}

/** The unfinished records of one key. Keys with the same hash share a lane, which can delay one of them and breaks no order. */
export class Lane {
  /** The hash of the key, as a signed integer, because V8 would allocate a larger number. */
  readonly hash: number;
  /** The records in memory. The engine has the first one, or is about to take it. */
  queue: GroupDelivery[] = NO_DELIVERIES;
  /** If this is set, the records from this offset on are only in the log. */
  next: number | undefined;
  isAside = false;
  /** Whether the former owner has left it without a failure, and it has had no call since. Most such keys are healthy. */
  isUntried = false;
  /** Whether the first record has failed. */
  isFailing = false;
  /** The time of the first failure, or 0. A success keeps it, because a key that mostly fails falls behind too. */
  sinceMs = 0;
  /** The error of the last record, if that has waited for too long. */
  expiry: Error | undefined;
  /** When the second reader has last read for it. */
  turn = 0;

  constructor(hash: number) {
    this.hash = hash;
  }

  /** The lowest unfinished offset. After a truncation, the first record may have a higher one than those behind it. */
  get offset(): number {
    const [first, second] = this.queue;
    const firstOffset = first === undefined || first.records.length === 0 ? Infinity : first.offset;
    return Math.min(firstOffset, second?.offset ?? Infinity, this.next ?? Infinity);
  }
}

/**
 * The lanes of a partition in the order of keys, from its assignment to its revocation. **A key that fails, hangs or is slow delays only
 * itself**: its lane is set aside, leaves most of its records in the log, and is named in the note of each commit.
 */
export class KeyLanes implements Lanes<GroupDelivery>, KeyProgress {
  readonly partition: AssignedPartition;
  /** Set while a source works on the partition. */
  context: KeyContext | undefined;
  notedMax = NOTED_KEYS_MAX;
  /** The offset after the last record that the group's reader has added. */
  end = 0;
  readonly #core: ConsumerCore;
  readonly #maxAtWork: number;
  readonly #lanes = new Map<number, Lane>();
  readonly #aside = new Set<Lane>();
  /** The number of records in the lanes that are not aside. */
  #held = 0;
  /** How many records a lane may have that is aside and does not fail. */
  #room = 1;
  #begunEnd = 0;
  /** The reader may continue up to this offset, even if the note cannot name all lanes. */
  #limit = 0;
  #turns = 0;
  #hasWarned = false;

  constructor(core: ConsumerCore, partition: AssignedPartition, maxAtWork: number) {
    this.#core = core;
    this.partition = partition;
    this.#maxAtWork = maxAtWork;
  }

  // Commits

  get lowest(): number {
    let lowest = Infinity;
    for (const { offset } of this.#lanes.values()) lowest = Math.min(lowest, offset);
    return lowest;
  }

  get waitingCount(): number {
    return [...this.#lanes.values()].filter((lane) => lane.isAside || lane.isFailing).length;
  }

  inherit(commit: StoredCommit, logEnd: number): DoneNote | undefined {
    const note = doneNoteOf(commit);
    if (note?.topicId !== this.partition.topicId || note.to > logEnd) return undefined;
    this.end = this.#begunEnd = note.to;
    for (const { hash, offset, sinceMs } of note.keys)
      this.#setAside(
        Object.assign(this.#open(hash | 0), {
          next: offset,
          sinceMs,
          isFailing: sinceMs > 0,
          isUntried: sinceMs === 0,
        }),
      );
    this.#divide();
    return note;
  }

  /** The note ends after the last record that has begun, and before the first lane that it cannot name. */
  note(from: number): DoneNote {
    const { partition } = this;
    const keys = this.#oldestFirst();
    const unnamed = keys[this.notedMax]?.offset ?? Infinity;
    const last = Math.min(this.#begunEnd, this.end, unnamed, from + NOTED_OFFSETS_MAX);
    const to = from > (keys[0]?.offset ?? Infinity) ? from : last;
    return { topicId: partition.topicId, from, to, epoch: partition.epochAt(to), keys };
  }

  /** The group's reader adds the records from this offset on again, as after a truncation. */
  movedTo(offset: number): void {
    if (offset >= this.end) return;
    this.end = offset;
    this.#limit = 0;
    this.#begunEnd = Math.min(this.#begunEnd, offset);
    for (const lane of this.#lanes.values()) {
      this.#forget(lane, 1 + lane.queue.slice(1).filter((one) => one.offset < offset).length);
      this.#closeIfDone(lane);
    }
  }

  // The group's reader

  get isFull(): boolean {
    return this.#held >= this.#maxAtWork || this.#isPastNote;
  }

  /** A crash repeats the records that the note does not cover. This limit also keeps a full outage from reading the whole log. */
  get #isPastNote(): boolean {
    if (this.#lanes.size <= this.notedMax || this.end < this.#limit) return false;
    this.#limit = this.#oldestFirst()[this.notedMax]!.offset + this.#maxAtWork;
    return this.end >= this.#limit;
  }

  add(delivery: GroupDelivery): boolean {
    const hash = keyHashOf(delivery.records[0]!) | 0;
    const lane = this.#lanes.get(hash) ?? this.#open(hash);
    this.end = delivery.offset + 1;
    if (lane.isAside && !this.#hasRoom(lane)) lane.next ??= delivery.offset;
    if (lane.next !== undefined) return false;
    this.#give(lane, delivery);
    if (lane.isAside) return false;
    const isFirst = lane.queue.length === 1;
    const { clock } = this.#core.cluster.platform;
    if (!isFirst) delivery.readMs = clock.monotonicMs();
    if (++this.#held >= this.#maxAtWork) this.makeRoom(clock.monotonicMs());
    return isFirst;
  }

  /** Call this while a slot is free. Lanes that fail, hang or are slow give up their memory. */
  makeRoom(nowMs: number): void {
    if (this.#held >= this.#maxAtWork) {
      const before = this.#aside.size;
      for (const lane of this.#lanes.values())
        if (
          !lane.isAside &&
          (lane.isFailing || nowMs - (lane.queue[0]!.readMs ?? nowMs) >= ASIDE_AFTER_MS)
        )
          this.#setAside(lane);
      if (this.#aside.size > before) this.#divide();
    }
    if (!this.#hasWarned && this.#isPastNote && this.waitingCount > this.notedMax) this.#warn();
  }

  // The second reader

  get needsRecords(): boolean {
    return [...this.#aside].some((lane) => this.#needsRecords(lane));
  }

  /** Where to read again. The lanes that need records take turns. */
  wanted(): number | undefined {
    let chosen: Lane | undefined;
    for (const lane of this.#aside)
      if (this.#needsRecords(lane) && lane.turn < (chosen?.turn ?? Infinity)) chosen = lane;
    if (chosen !== undefined) chosen.turn = ++this.#turns;
    return chosen?.next;
  }

  /** The lane that continues with this record. The reader has shown all records from `from` on, and no lane has changed meanwhile. */
  laneFor(record: ConsumerRecord, from: number): Lane | undefined {
    const lane = this.#lanes.get(keyHashOf(record) | 0);
    return lane !== undefined && this.#continuesIn(lane, from, record.offset) ? lane : undefined;
  }

  /** Adds the record of {@link laneFor}, unless it is skipped. */
  addAgain(lane: Lane, offset: number, delivery: GroupDelivery | undefined): void {
    if (delivery !== undefined) this.#give(lane, delivery);
    this.#continueAt(lane, offset + 1);
  }

  /** The reader has shown all records of this range. */
  passed(from: number, until: number): void {
    const served = [...this.#aside].filter((lane) => this.#continuesIn(lane, from, until));
    for (const lane of served) this.#continueAt(lane, until);
    // This gives the other lanes more room, so it must not happen in the middle of a range.
    for (const lane of this.#aside) this.#closeIfDone(lane);
  }

  #continuesIn(lane: Lane, from: number, until: number): boolean {
    const { next = -1 } = lane;
    return from <= next && next <= until && this.#hasRoom(lane);
  }

  // Calls

  onBegin(delivery: GroupDelivery, nowMs: number): void {
    delivery.readMs ??= nowMs;
    this.#begunEnd = Math.max(this.#begunEnd, delivery.offset + 1);
  }

  onFailed(delivery: GroupDelivery, thrown: unknown): void {
    const lane = this.#lanes.get(delivery.hash!)!;
    lane.sinceMs ||= this.#core.cluster.platform.clock.nowMs();
    this.context?.release(delivery);
    if (this.#hasExpired(lane, delivery)) {
      const text = `its key has failed for half of the topic's retention: ${errorMessageOf(thrown)}`;
      delivery.error = lane.expiry = new Error(text);
    } else if (!lane.isFailing) {
      lane.isFailing = true;
      if (lane.isAside) this.#divide();
      for (const waiting of lane.queue) waiting.detach();
    }
  }

  next(ended: GroupDelivery): GroupDelivery | undefined {
    const lane = this.#lanes.get(ended.hash!)!;
    if (ended.records.length > 0) {
      // No record passes an unfinished one of its key.
      this.#forget(lane, 0);
      this.#setAside(lane);
    } else {
      if (lane.queue.length > 1) lane.queue.shift();
      else lane.queue = NO_DELIVERIES;
      if (!lane.isAside) this.#held--;
      if (ended.error === undefined) lane.expiry = undefined;
      const hasRecovered = lane.isFailing && lane.isAside;
      lane.isFailing = false;
      if (hasRecovered) this.#divide();
    }
    this.#closeIfDone(lane);
    const following = lane.queue[0];
    const keepsSlot =
      following !== undefined &&
      (!lane.isAside || this.context?.extendTurn(ended, following) === true);
    if (lane.isAside) this.context?.release(ended);
    if (following !== undefined) this.#lead(lane, following, keepsSlot);
    if (this.#needsRecords(lane)) this.context?.refill(this);
    return keepsSlot ? following : undefined;
  }

  /** The delivery has become the first of its lane. Behind an expired record, it gets no call if it has waited as long. */
  #lead(lane: Lane, delivery: GroupDelivery, hasSlot = false): void {
    delivery.hasFailed = lane.isFailing;
    if (lane.expiry !== undefined && this.#hasExpired(lane, delivery))
      delivery.error ??= lane.expiry;
    if (lane.isAside && !hasSlot) this.context?.enqueue(delivery, lane.isUntried);
    lane.isUntried = false;
  }

  /** **A waiting record becomes a letter before the retention deletes it.** */
  #hasExpired({ sinceMs }: Lane, { records }: GroupDelivery): boolean {
    const waitedMs =
      this.#core.cluster.platform.clock.nowMs() - Math.max(sinceMs, records[0]!.timestamp);
    return waitedMs >= (this.context?.waitMaxMs(this.partition.topic) ?? Infinity);
  }

  // Memory

  #open(hash: number): Lane {
    const lane = new Lane(hash);
    this.#lanes.set(hash, lane);
    return lane;
  }

  #give(lane: Lane, delivery: GroupDelivery): void {
    delivery.hash = lane.hash;
    if (lane.isAside || lane.isFailing) delivery.detach();
    if (lane.queue.length > 0) return void lane.queue.push(delivery);
    // Most lanes have one record, and `push` would reserve room for 17.
    lane.queue = [delivery];
    this.#lead(lane, delivery);
  }

  #setAside(lane: Lane): void {
    if (lane.isAside) return;
    lane.isAside = true;
    this.#held -= lane.queue.length;
    this.#aside.add(lane);
    for (const waiting of lane.queue) waiting.detach();
  }

  /** The lanes that are aside share `maxAtWork` records, and a failing one keeps only its first. */
  #divide(): void {
    const moving = [...this.#aside].filter(({ isFailing }) => !isFailing).length;
    this.#room = Math.ceil(this.#maxAtWork / Math.max(1, moving));
    for (const lane of this.#aside) this.#forget(lane, this.#roomOf(lane));
  }

  /** Leaves all but the first records to the log. */
  #forget(lane: Lane, kept: number): void {
    let { next = Infinity } = lane;
    for (const delivery of lane.queue.splice(kept)) {
      next = Math.min(next, delivery.offset);
      if (!lane.isAside) this.#held--;
    }
    this.#continueAt(lane, next);
  }

  #continueAt(lane: Lane, offset: number): void {
    lane.next = offset < this.end ? offset : undefined;
  }

  #roomOf(lane: Lane): number {
    return lane.isFailing ? 1 : this.#room;
  }

  #hasRoom(lane: Lane): boolean {
    return lane.queue.length < this.#roomOf(lane);
  }

  #needsRecords(lane: Lane): boolean {
    return lane.next !== undefined && lane.queue.length < this.#roomOf(lane) / 2;
  }

  #closeIfDone(lane: Lane): void {
    if (lane.queue.length > 0 || lane.next !== undefined) return;
    this.#lanes.delete(lane.hash);
    if (lane.isAside && this.#aside.delete(lane)) this.#divide();
  }

  #oldestFirst(): DoneNote["keys"] {
    return Array.from(this.#lanes.values(), ({ hash, offset, sinceMs }) => ({
      hash: hash >>> 0,
      offset,
      sinceMs,
    })).sort((a, b) => a.offset - b.offset);
  }

  #warn(): void {
    const { topic, partition } = this.partition;
    const { cluster, options } = this.#core;
    this.#hasWarned = true;
    cluster.logger.warn(
      "a partition waits, because it is maxAtWork records past the keys that its commit can name",
      {
        group: options.group,
        topic,
        partition,
        offset: this.lowest,
        maxAtWork: this.#maxAtWork,
        remedy:
          this.notedMax === 0
            ? "Raise offset.metadata.max.bytes of the brokers to 4096, and restart the worker."
            : `It continues when at most ${this.notedMax} of its keys wait. More partitions let more keys wait.`,
      },
    );
  }
}
