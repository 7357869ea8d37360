import type { Named, TypeOf } from "../../options/kind.ts";
import { bytes, count, duration, abortSignal } from "../../options/kinds.ts";
import { checkArgument, declareOptions } from "../../options/options.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { RecordTaker } from "../../reading/record-taker.ts";
import type {
  ConsumerLoop,
  ConsumerLoopOwner,
  ConsumerRecordTaker,
} from "../core/consumer-core.ts";

export const pollOptions = declareOptions({
  /** The maximum number of records to return. Default 500. */
  max: count().or(500),
  /** Adds no more records after their keys and values have this many bytes. Default: no limit. */
  maxBytes: bytes(),
  /** A signal that cancels the wait. */
  signal: abortSignal(),
});

/** Options of one call of `poll`. */
export interface PollOptions extends TypeOf<typeof pollOptions>, Named {}

const maxWait = duration();

/** Implements `poll`. Records count as processed with the next call. */
export class Poller implements ConsumerLoop {
  readonly isPolled = true;
  readonly #owner: ConsumerLoopOwner;
  readonly #taker: ConsumerRecordTaker;
  readonly #undone = new Map<AssignedPartition, number>();
  /** Calls run one after the other. */
  #tail: Promise<unknown> = Promise.resolve();

  constructor(owner: ConsumerLoopOwner) {
    this.#owner = owner;
    this.#taker = new RecordTaker(owner);
  }

  get isAtWork(): boolean {
    return this.#undone.size > 0;
  }

  firstUndone(partition: AssignedPartition): number | undefined {
    return this.#undone.get(partition) ?? this.#taker.firstUndone(partition);
  }

  firstExcluded(partition: AssignedPartition): number | undefined {
    return this.#taker.firstUndone(partition);
  }

  abandon(): void {
    this.#taker.abandon();
  }

  /** Throws `INVALID_ARGUMENT` for an invalid time or option. */
  poll(maxWaitMs: number, options: PollOptions): Promise<ConsumerRecord[]> {
    checkArgument(maxWait, maxWaitMs, "maxWaitMs");
    const read = pollOptions.read(options);
    const polled = this.#tail.then(() => this.#poll(maxWaitMs, read));
    this.#tail = polled.catch(() => undefined);
    return polled;
  }

  async #poll(
    maxWaitMs: number,
    { max, maxBytes = Infinity, signal }: ReturnType<typeof pollOptions.read>,
  ): Promise<ConsumerRecord[]> {
    const { core } = this.#owner;
    this.#undone.clear();
    if (core.watchesProgress) core.progressed();
    this.#taker.throwDeferred();
    const onAbort = (): void => this.#taker.interrupt();
    signal?.addEventListener("abort", onAbort);
    if (signal?.aborted === true) onAbort();
    try {
      await this.#taker.begin(this);
      return await this.#take(maxWaitMs, max, maxBytes);
    } finally {
      signal?.removeEventListener("abort", onAbort);
      this.#taker.endInterruption();
    }
  }

  async #take(maxWaitMs: number, max: number, maxBytes: number): Promise<ConsumerRecord[]> {
    const records: ConsumerRecord[] = [];
    let sizeBytes = 0;
    let record = this.#taker.takeNow() ?? (await this.#taker.take(maxWaitMs));
    if (record === undefined && this.#taker.isOver) await this.#owner.finish();
    while (record !== undefined) {
      this.#taker.acknowledge(this);
      records.push(record);
      const partition = this.#owner.core.buffer.takenFrom;
      if (partition !== undefined && !this.#undone.has(partition)) {
        this.#undone.set(partition, record.offset);
      }
      sizeBytes += record.sizeBytes;
      record = records.length < max && sizeBytes < maxBytes ? this.#takeMore() : undefined;
    }
    return records;
  }

  /** Returns the records before an error first. */
  #takeMore(): ConsumerRecord | undefined {
    try {
      return this.#taker.takeMore();
    } catch (thrown) {
      this.#taker.defer(thrown);
      return undefined;
    }
  }
}
