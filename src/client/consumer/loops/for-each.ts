import { AsyncLocalStorage } from "node:async_hooks";
import { CompletionSignal } from "../../reading/completion-signal.ts";
import type { Named, TypeOf } from "../../options/kind.ts";
import { anyOf, count, oneOf } from "../../options/kinds.ts";
import { declareOptions } from "../../options/options.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { callInSpan, isThenable, type RecordWork } from "../../reading/record-work.ts";
import { callerLocation } from "../../reading/call-stack.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import { OffsetsAtWork, type NamedOffsets } from "./offsets-at-work.ts";
import { RecordTaker } from "../../reading/record-taker.ts";
import type {
  ConsumerLoop,
  ConsumerLoopOwner,
  ConsumerRecordTaker,
} from "../core/consumer-core.ts";

export const forEachOptions = declareOptions({
  /**
   * A number: this many records at a time, started in order. `"partition"`: one record of each partition at a time.
   * `"key"`: one record of each key in a partition at a time; records without a key do not wait. Default 1.
   */
  concurrency: anyOf(count(), oneOf("partition", "key")).or(1),
  /**
   * For `"key"`: the maximum number of records that are being processed or wait for another one with their key.
   * With `retry`, a partition also gets at most this many records past one that has failed. Default 1,000.
   */
  maxAtWork: count().or(1_000),
});

/** How many records are processed at a time. */
export interface ForEachOptions extends TypeOf<typeof forEachOptions>, Named {}

/** Where the next loop begins in a partition, unless the program seeks. */
interface LeftPlace {
  readonly offset: number;
  /** `seeks` of the partition when the record was taken. */
  readonly seeks: number;
}

/** The record whose function has made the present call, so that a commit from that function can be told from one of a timer. */
const caller = new AsyncLocalStorage<{
  readonly loop: ForEach;
  readonly partition: AssignedPartition;
  readonly offset: number;
}>();

/**
 * Calls a function for each record, several at a time if the options say so. An offset counts as processed only if all
 * earlier ones are. Ends when there are no more records, or with the first error of the function, once all calls have
 * ended.
 */
export class ForEach implements ConsumerLoop {
  readonly isConcurrent = true;
  bodyLocation = "";
  readonly #owner: ConsumerLoopOwner;
  readonly #taker: ConsumerRecordTaker;
  readonly #work: RecordWork<ConsumerRecord>;
  readonly #concurrency: number | "partition" | "key";
  readonly #maxAtWork: number;
  readonly #offsets = new OffsetsAtWork();
  readonly #lanes = new Map<string, Promise<void>>();
  /** The first record of each partition that failed, or was not started after a failure. */
  readonly #left = new Map<AssignedPartition, LeftPlace>();
  #atWork = 0;
  /** With one record at a time: the partition of the record in process, or of the one that failed. */
  #single: AssignedPartition | undefined;
  #singleOffset = -1;
  #singleSeeks = 0;
  #hasEnded = false;
  #failure: { readonly thrown: unknown } | undefined;
  readonly #completion = new CompletionSignal();

  constructor(owner: ConsumerLoopOwner, work: RecordWork<ConsumerRecord>, options: ForEachOptions) {
    this.#owner = owner;
    this.#taker = new RecordTaker(owner);
    this.#work = work;
    const { concurrency, maxAtWork } = forEachOptions.read(options);
    this.#concurrency = typeof concurrency === "number" ? Math.floor(concurrency) : concurrency;
    this.#maxAtWork = typeof this.#concurrency === "number" ? this.#concurrency : maxAtWork;
  }

  get isAtWork(): boolean {
    return this.#atWork > 0;
  }

  firstUndone(partition: AssignedPartition): number | undefined {
    // The position of the partition is then that of the first unprocessed record.
    if (this.#hasEnded) return undefined;
    if (partition === this.#single) return this.#singleOffset;
    return this.#offsets.first(partition) ?? this.#taker.firstUndone(partition);
  }

  firstExcluded(partition: AssignedPartition): number | undefined {
    return this.#concurrency === 1 && partition === this.#ownPartition()
      ? undefined
      : this.firstUndone(partition);
  }

  get callerPartition(): AssignedPartition | undefined {
    return this.#concurrency === "partition" ? this.#ownPartition() : undefined;
  }

  limitCommit(partition: AssignedPartition, named: NamedOffsets): OffsetToCommit | undefined {
    const isOrdered = this.#concurrency === 1 || this.#concurrency === "partition";
    if (this.#hasEnded || isOrdered) return named.highest;
    return this.#offsets.limitCommit(partition, named, this.#taker.firstUndone(partition));
  }

  /** The partition of the record whose function is calling, while that record is in process. */
  #ownPartition(): AssignedPartition | undefined {
    const own = caller.getStore();
    return own?.loop === this && this.firstUndone(own.partition) === own.offset
      ? own.partition
      : undefined;
  }

  #call(partition: AssignedPartition, record: ConsumerRecord): unknown {
    const { core } = this.#owner;
    const isAlone = this.#concurrency === 1 || this.#concurrency === "partition";
    if (!isAlone || core.options.commit !== "manual") return callInSpan(core, this.#work, record);
    return caller.run({ loop: this, partition, offset: record.offset }, () =>
      callInSpan(core, this.#work, record),
    );
  }

  abandon(): void {
    this.#taker.abandon();
  }

  async run(): Promise<void> {
    await this.#taker.begin(this);
    try {
      if (this.#concurrency === 1) await this.#oneByOne();
      else await this.#several();
    } finally {
      while (this.#atWork > 0) await this.#completion.wait();
      this.#giveBack();
      this.#owner.ended?.();
    }
    if (this.#failure !== undefined) throw this.#failure.thrown;
    await this.#owner.finish();
  }

  /** The next loop begins with the first record that was not processed. Later ones are processed again. */
  #giveBack(): void {
    const { core } = this.#owner;
    this.#hasEnded = true;
    const single = this.#single;
    if (core.loop !== this) return;
    if (single !== undefined) core.leaveAt(single, this.#singleOffset, this.#singleSeeks);
    for (const [partition, { offset, seeks }] of this.#left) core.leaveAt(partition, offset, seeks);
  }

  #leave(partition: AssignedPartition, offset: number, seeks: number): void {
    const known = this.#left.get(partition);
    const isNewer = known === undefined || known.seeks < seeks;
    if (isNewer || (known.seeks === seeks && offset < known.offset))
      this.#left.set(partition, { offset, seeks });
  }

  async #oneByOne(): Promise<void> {
    const { core } = this.#owner;
    this.bodyLocation = callerLocation();
    for (;;) {
      this.#taker.check(this);
      const record = this.#taker.takeNow() ?? (await this.#taker.take());
      if (record === undefined) return;
      this.#taker.acknowledge(this);
      const partition = core.buffer.takenFrom!;
      this.#atWork = 1;
      this.#single = partition;
      this.#singleOffset = record.offset;
      this.#singleSeeks = partition.seeks;
      try {
        const working = this.#call(partition, record);
        if (isThenable(working)) await working;
      } finally {
        this.#atWork = 0;
      }
      this.#single = undefined;
      if (core.watchesProgress) core.progressed();
    }
  }

  async #several(): Promise<void> {
    const { core } = this.#owner;
    for (;;) {
      this.#taker.check(this);
      while (this.#atWork >= this.#maxAtWork && this.#failure === undefined)
        await this.#completion.wait();
      if (this.#failure !== undefined) return;
      const record = this.#taker.takeNow() ?? (await this.#taker.take());
      if (record === undefined) return;
      this.#taker.acknowledge(this);
      const partition = core.buffer.takenFrom!;
      this.#offsets.begin(partition, record.offset);
      this.#atWork++;
      const lane = this.#laneOf(partition, record);
      // Only one record of a partition at a time: the others stay in the buffer.
      if (this.#concurrency === "partition") core.hold(partition);
      if (lane === undefined) void this.#workOn(partition, record);
      else this.#queue(lane, partition, record);
    }
  }

  #laneOf(partition: AssignedPartition, record: ConsumerRecord): string | undefined {
    if (this.#concurrency !== "key") return undefined;
    const { keyBytes } = record;
    return keyBytes === null ? undefined : `${partition.name} ${keyBytes.toString("latin1")}`;
  }

  #queue(lane: string, partition: AssignedPartition, record: ConsumerRecord): void {
    const before = this.#lanes.get(lane);
    const { seeks } = partition;
    const working =
      before === undefined
        ? this.#workOn(partition, record)
        : before.then(() => this.#workOn(partition, record, seeks));
    const last = working.then(() => {
      if (this.#lanes.get(lane) === last) this.#lanes.delete(lane);
    });
    this.#lanes.set(lane, last);
  }

  /** Never rejects. `seeks` is that of the partition when the record was taken. */
  async #workOn(
    partition: AssignedPartition,
    record: ConsumerRecord,
    seeks = partition.seeks,
  ): Promise<void> {
    const { core } = this.#owner;
    if (this.bodyLocation === "") this.bodyLocation = callerLocation();
    try {
      // Starts nothing after a failure, and nothing that was taken back.
      if (this.#failure !== undefined) this.#leave(partition, record.offset, seeks);
      else {
        const isWanted = !partition.isGone && partition.seeks === seeks;
        if (isWanted) await this.#call(partition, record);
        this.#offsets.end(partition, record.offset);
      }
    } catch (thrown) {
      this.#failure ??= { thrown };
      this.#offsets.reopen(partition, record.offset);
      this.#leave(partition, record.offset, seeks);
    }
    this.#atWork--;
    if (partition.isHeld) core.endHold(partition);
    if (core.watchesProgress) core.progressed();
    this.#completion.notify();
    if (this.#failure !== undefined) this.#taker.interrupt();
  }
}
