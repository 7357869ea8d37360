import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { ProcessSpan } from "../diagnostics/open-telemetry.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import { RecordTaker, type LoopOwner, type TakenFrom } from "./record-taker.ts";
import type { RecordLoop } from "./reading-core.ts";
import { startSpan } from "./record-work.ts";

const DONE: IteratorReturnResult<undefined> = { done: true, value: undefined };

/**
 * A loop over single records. While records are buffered, `next` only creates a resolved promise. A record is processed
 * when the program asks for the next one, but not if it leaves the loop.
 */
export class RecordIterator<P extends TakenFrom & TopicPartition, R extends ConsumerRecord>
  implements AsyncIterableIterator<R>, RecordLoop<P>
{
  readonly #owner: LoopOwner<P, R>;
  readonly #taker: RecordTaker<P, R>;
  readonly #hasSpans: boolean;
  #current: R | undefined;
  /** The partition of the current record, and its `seeks` when the record was taken. */
  #from: P | undefined;
  #seeks = 0;
  #isOpen = true;
  #hasBegun = false;
  /** Calls of `next` that wait for an earlier one. */
  #busy = 0;
  #tail: Promise<unknown> = Promise.resolve();
  #isTraced = false;
  #span: ProcessSpan | undefined;

  /** `hasSpans` is false if the caller starts a span for each record. */
  constructor(owner: LoopOwner<P, R>, { hasSpans = true } = {}) {
    this.#hasSpans = hasSpans;
    this.#owner = owner;
    this.#taker = new RecordTaker(owner);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  get isAtWork(): boolean {
    return this.#isOpen && this.#current !== undefined;
  }

  firstUndone(partition: P): number | undefined {
    const current = this.#current;
    const isOfIt =
      current !== undefined &&
      current.partition === partition.partition &&
      current.topic === partition.topic;
    return isOfIt ? current.offset : this.#taker.firstUndone(partition);
  }

  currentOffset(partition: P): number | undefined {
    return this.#from === partition ? this.#current?.offset : undefined;
  }

  abandon(): void {
    this.#taker.abandon();
  }

  firstExcluded(partition: P): number | undefined {
    return this.#taker.firstUndone(partition);
  }

  next(): Promise<IteratorResult<R, undefined>> {
    const isOurs = this.#owner.core.loop === this;
    if (this.#busy > 0 || !isOurs || !this.#hasBegun) return this.#nextInTurn();
    this.#finishCurrent();
    this.#taker.joinTransaction();
    try {
      const record = this.#isOpen ? this.#taker.takeNow() : undefined;
      if (record === undefined) return this.#nextInTurn();
      this.#hold(record);
      if (this.#isTraced) this.#span = startSpan(this.#owner.core, record);
      return Promise.resolve({ done: false, value: record });
    } catch (thrown) {
      this.#fail();
      return Promise.reject(thrown);
    }
  }

  /** Called when a `for await` loop is left by `break` or an error. The record is not processed then. */
  return(): Promise<IteratorReturnResult<undefined>> {
    this.#isOpen = false;
    this.#endSpan();
    const { core, left } = this.#owner;
    const current = this.#current;
    this.#current = undefined;
    if (current !== undefined) left?.(current);
    // If another loop has taken over, the record counts as processed.
    const isOurs = core.loop === this;
    if (isOurs && current !== undefined) core.leaveAt(this.#from!, current.offset, this.#seeks);
    if (core.watchesProgress) core.progressed();
    if (isOurs) this.#owner.ended?.();
    return Promise.resolve(DONE);
  }

  #hold(record: R): void {
    const from = this.#owner.core.buffer.takenFrom!;
    this.#current = record;
    this.#from = from;
    this.#seeks = from.seeks;
  }

  #finishCurrent(): void {
    const current = this.#current;
    if (current === undefined) return;
    this.#current = undefined;
    if (this.#span !== undefined) this.#endSpan();
    const { core, done } = this.#owner;
    if (done !== undefined && this.#isOpen) done(current);
    if (core.watchesProgress) core.progressed();
  }

  #nextInTurn(): Promise<IteratorResult<R, undefined>> {
    this.#busy++;
    const next = this.#tail.then(() => this.#nextSlowly());
    this.#tail = next.catch(() => undefined);
    return next;
  }

  async #nextSlowly(): Promise<IteratorResult<R, undefined>> {
    try {
      this.#finishCurrent();
      if (!this.#isOpen) return DONE;
      if (!this.#hasBegun) await this.#taker.begin(this);
      this.#hasBegun = true;
      this.#taker.check(this);
      this.#taker.joinTransaction();
      const record = await this.#taker.take();
      if (record === undefined) return await this.#end();
      this.#taker.acknowledge(this);
      this.#hold(record);
      if (this.#hasSpans) this.#span = startSpan(this.#owner.core, record);
      this.#isTraced = this.#span !== undefined;
      return { done: false, value: record };
    } catch (thrown) {
      this.#fail();
      throw thrown;
    } finally {
      this.#busy--;
    }
  }

  /** An error ends a `for await` loop. A later call of `next` starts like a new loop. */
  #fail(): void {
    const { core, ended } = this.#owner;
    if (core.loop !== this) return;
    this.#hasBegun = false;
    ended?.();
  }

  async #end(): Promise<IteratorReturnResult<undefined>> {
    this.#isOpen = false;
    await this.#owner.finish();
    this.#owner.ended?.();
    return DONE;
  }

  #endSpan(): void {
    this.#span?.end();
    this.#span = undefined;
  }
}
