import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import type { PartitionFailures } from "../../failures/partition-failures.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { copyRecord, keepOriginal, originalOf } from "../../reading/record-copy.ts";
import type { Delivery } from "../engine/source.ts";
import type { PartitionWork } from "./partition-work.ts";

const NO_RECORDS: ConsumerRecord[] = [];
/** Stands for the offset of the delivery, which saves a list for each record. */
const OWN_OFFSET: readonly undefined[] = [undefined];

/** Records that a member of a consumer group has taken. No commit passes those that are not done. */
export class GroupDelivery implements Delivery {
  records: ConsumerRecord[];
  offset: number;
  readonly work: PartitionWork<GroupDelivery>;
  readonly partition: AssignedPartition;
  /** The hash of its key, in the order of keys. */
  hash: number | undefined;
  /** When the record was read or, as the first of its lane, has begun, on the monotonic clock. Only the order of keys sets it. */
  readMs: number | undefined;
  hasFailed = false;
  /** The error that takes the place of its only record's own. */
  error: Error | undefined;
  readonly #seeks: number;
  /** The function has had this many of the `records`, so it gets copies of them. */
  #called = 0;
  /** The offsets of the records in a call that has got no copies, and may change any field. */
  #exposed: readonly (number | undefined)[] | undefined;
  #isFailing = false;
  #isDetached = false;
  #isWatched = false;

  constructor(work: PartitionWork<GroupDelivery>, records: ConsumerRecord[]) {
    this.work = work;
    this.partition = work.partition;
    this.records = records;
    this.#seeks = work.partition.seeks;
    this.offset = records[0]!.offset;
  }

  get runsAlone(): boolean {
    return this.work.crashes.runsAlone(this.offset);
  }

  get failures(): PartitionFailures {
    return this.partition.progress.failures!;
  }

  get signal(): AbortSignal {
    return this.work.lost.signal;
  }

  get waits(): AbortSignal {
    return this.isStale ? AbortSignal.abort() : this.work.waits;
  }

  /** The name uses the stored hash and not the record's key, because the function may change the key. */
  get orderName(): string | undefined {
    const first = this.records[0]!;
    const { topic, partition } = first.isRerun ? first.origin : this.partition;
    if (this.hash !== undefined && first.keyBytes === null) return undefined;
    return `${partition} ${topic} ${this.hash}`;
  }

  /** Whether the position was moved since the records were taken, or the partition is gone. */
  get isStale(): boolean {
    return this.partition.isGone || this.partition.seeks !== this.#seeks;
  }

  errorOf(record: ConsumerRecord): Error | undefined {
    return this.error ?? this.work.context.decoding.errorOf(record);
  }

  /** **No call begins after the member's session may have ended**, because another member may be running later records. */
  isLost(nowMs: number): boolean {
    return this.work.context.core.membership?.loseIfExpired(nowMs) === true;
  }

  isWanted(nowMs: number): boolean {
    const { work } = this;
    if (this.isStale || work.isEnding) return false;
    work.lanes.onBegin?.(this, nowMs);
    return true;
  }

  handOut(count: number): ConsumerRecord[] | Promise<ConsumerRecord[]> {
    const { crashes } = this.work;
    if (!crashes.isActive) return this.#handOut(count);
    const noting = crashes.begin(this);
    this.#isWatched = true;
    return noting === undefined ? this.#handOut(count) : this.#handOutAfter(noting, count);
  }

  async #handOutAfter(noting: Promise<void>, count: number): Promise<ConsumerRecord[]> {
    await noting;
    return this.#handOut(count);
  }

  #handOut(count: number): ConsumerRecord[] | Promise<ConsumerRecord[]> {
    const { records, work } = this;
    // Only the function of a batch gets the list, and may change it.
    const given = work.context.isBatched ? records.slice(0, count) : records;
    // A record with an error has met an outage of its codec, so it is decoded again.
    const needsCopies = this.#called > 0 || this.errorOf(given[0]!) !== undefined;
    this.#called = Math.max(this.#called, count);
    if (needsCopies) return work.context.decoding.decodeCopies(this.partition, given);
    for (let index = 0; index < count; index++) keepOriginal(given[index]!);
    this.#exposed = count === 1 ? OWN_OFFSET : given.map(offsetOf);
    return given;
  }

  failed(): void {
    const { records, work } = this;
    for (const [index, offset = this.offset] of this.#exposed?.entries() ?? [])
      records[index] = originalOf(records[index]!, offset);
    this.#exposed = undefined;
    if (!this.#isFailing) work.failing++;
    this.#isFailing = true;
    work.updateHold();
  }

  threw(thrown: unknown): void {
    this.#endWatch("failed");
    this.work.lanes.onFailed?.(this, thrown);
  }

  stuck(): void {
    this.#endWatch("failed");
  }

  #endWatch(outcome: "done" | "failed" | "left"): void {
    if (this.#isWatched) this.work.crashes.end(this.offset, outcome);
    this.#isWatched = false;
  }

  /** Copies its only record, which would keep the whole response of the broker in memory while it waits. */
  detach(): void {
    const [record] = this.records;
    if (record === undefined || this.#isDetached || this.#exposed !== undefined) return;
    this.error = this.errorOf(record);
    this.records = [copyRecord(record)];
    this.#called = 1;
    this.#isDetached = true;
  }

  done(count: number, outcome: "success" | "letter"): void {
    const { records, offset, work } = this;
    const { progress } = this.partition;
    if (outcome === "letter") work.crashes.forget(offset);
    this.#endWatch("done");
    // A batch that is postponed or stuck is reported by its first record.
    if (count > 1) this.failures.forget(offset);
    if (outcome === "success")
      progress.succeeded(
        count === 1 ? offset : (this.#exposed?.[count - 1] ?? records[count - 1]!.offset),
      );
    else if (!this.isStale) progress.passedOver(offset);
    this.#exposed = undefined;
    this.#called = Math.max(0, this.#called - count);
    this.records = count === records.length ? NO_RECORDS : records.slice(count);
    progress.unfinished =
      count < records.length ? (this.offset = records[count]!.offset) : Infinity;
  }

  setAtWork(isAtWork: boolean): void {
    const { core } = this.work.context;
    this.work.atWork += isAtWork ? 1 : -1;
    if (!isAtWork && core.watchesProgress) core.progressed();
  }

  end(): GroupDelivery | undefined {
    const { work } = this;
    this.#endWatch("left");
    if (this.#isFailing) work.failing--;
    const next = work.lanes.next(this);
    work.updateHold();
    if (next === undefined) work.context.onLaneClosed();
    return next;
  }
}

function offsetOf({ offset }: ConsumerRecord): number {
  return offset;
}
