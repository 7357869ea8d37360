import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import { IteratorLoop } from "./iterator-loop.ts";
import type { TakenFrom } from "./record-taker.ts";
import { startSpan } from "./record-work.ts";

/** A loop over single records. While records are buffered, `next` only creates a resolved promise. */
export class RecordIterator<
  P extends TakenFrom & TopicPartition,
  R extends ConsumerRecord,
> extends IteratorLoop<P, R, R> {
  #current: R | undefined;
  /** The partition of the current record, and its `seeks` when the record was taken. */
  #from: P | undefined;
  #seeks = 0;
  #isTraced = false;

  get isAtWork(): boolean {
    return this.isOpen && this.#current !== undefined;
  }

  firstUndone(partition: P): number | undefined {
    const current = this.#current;
    const isOfIt =
      current !== undefined &&
      current.partition === partition.partition &&
      current.topic === partition.topic;
    return isOfIt ? current.offset : this.taker.firstUndone(partition);
  }

  currentOffset(partition: P): number | undefined {
    return this.#from === partition ? this.#current?.offset : undefined;
  }

  firstExcluded(partition: P): number | undefined {
    return this.taker.firstUndone(partition);
  }

  override next(): Promise<IteratorResult<R, undefined>> {
    if (!this.isReady) return super.next();
    this.finish();
    this.taker.joinTransaction();
    try {
      const record = this.isOpen ? this.taker.takeNow() : undefined;
      if (record === undefined) return super.next();
      this.#hold(record);
      if (this.#isTraced) this.span = startSpan(this.owner.core, record);
      return Promise.resolve({ done: false, value: record });
    } catch (thrown) {
      this.fail();
      return Promise.reject(thrown);
    }
  }

  protected async take(): Promise<R | undefined> {
    const record = await this.taker.take();
    if (record === undefined) return undefined;
    this.taker.acknowledge(this);
    this.#hold(record);
    if (this.hasSpans) this.span = startSpan(this.owner.core, record);
    this.#isTraced = this.span !== undefined;
    return record;
  }

  protected finish(): void {
    const current = this.#current;
    if (current === undefined) return;
    this.#current = undefined;
    if (this.span !== undefined) this.endSpan();
    const { core, done } = this.owner;
    if (done !== undefined && this.isOpen) done(current);
    if (core.watchesProgress) core.progressed();
  }

  protected leave(): void {
    const { core, left } = this.owner;
    const current = this.#current;
    if (current === undefined) return;
    this.#current = undefined;
    left?.(current);
    // If another loop has taken over, the record counts as processed.
    if (core.loop === this) core.leaveAt(this.#from!, current.offset, this.#seeks);
  }

  #hold(record: R): void {
    const from = this.owner.core.buffer.takenFrom!;
    this.#current = record;
    this.#from = from;
    this.#seeks = from.seeks;
  }
}
