import { batchesOptions, type BatchesOptions } from "./consumer-arguments.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import { IteratorLoop } from "./iterator-loop.ts";
import type { LoopOwner, TakenFrom } from "./record-taker.ts";
import { startSpan } from "./record-work.ts";

/** A loop over batches of records. Subclasses track which records the program has. */
export abstract class BatchLoop<P extends TakenFrom, R extends ConsumerRecord> extends IteratorLoop<
  P,
  R,
  R[]
> {
  /** Whether a batch is being put together, so that its records have not reached the program. */
  protected isGathering = false;
  protected readonly max: number;
  readonly #withinMs: number;
  readonly #maxBytes: number;
  #gatheredBytes = 0;
  /** Whether the program has a batch. */
  #hasBatch = false;

  constructor(owner: LoopOwner<P, R>, options: BatchesOptions, spans?: { hasSpans: boolean }) {
    super(owner, spans);
    const { max, maxBytes, withinMs } = batchesOptions.read(options);
    this.max = max;
    this.#maxBytes = maxBytes ?? Infinity;
    this.#withinMs = withinMs;
  }

  /** Adds a record to the batch that is being put together. */
  protected abstract add(record: R): void;
  /** Returns the batch, without records that were taken back since they were added. */
  protected abstract gathered(): R[];
  /** Called when the program has processed its batch. */
  protected abstract finishBatch(): void;
  /** Called when another loop begins while a batch is being put together. */
  protected abstract giveBack(): void;

  firstExcluded(partition: P): number | undefined {
    return this.isGathering ? this.firstUndone(partition) : undefined;
  }

  override abandon(): void {
    super.abandon();
    if (this.isGathering) this.giveBack();
  }

  protected async take(): Promise<R[] | undefined> {
    this.isGathering = true;
    const batch = await this.#gather();
    this.taker.check(this);
    this.isGathering = false;
    if (batch.length === 0) return undefined;
    this.#hasBatch = true;
    if (this.hasSpans) this.span = startSpan(this.owner.core, batch);
    return batch;
  }

  protected finish(): void {
    if (!this.#hasBatch) return;
    this.#hasBatch = false;
    this.finishBatch();
    this.endSpan();
    const { core } = this.owner;
    if (core.watchesProgress) core.progressed();
  }

  /** The next batch; empty when there is nothing more to read. */
  async #gather(): Promise<R[]> {
    for (;;) {
      const first = this.taker.takeNow() ?? (await this.taker.take());
      if (first === undefined) return [];
      this.#gatheredBytes = 0;
      this.#put(first);
      try {
        const count = this.#putAvailable(1);
        if (this.#hasSpace(count) && this.#withinMs > 0) await this.#putWithin(count);
      } catch (thrown) {
        this.taker.defer(thrown);
      }
      const batch = this.gathered();
      if (batch.length > 0 || !this.isOpen) return batch;
      this.taker.throwDeferred();
    }
  }

  #hasSpace(count: number): boolean {
    return count < this.max && this.#gatheredBytes < this.#maxBytes;
  }

  #put(record: R): void {
    if (this.#maxBytes !== Infinity) this.#gatheredBytes += record.sizeBytes;
    this.add(record);
    this.taker.acknowledge(this);
  }

  /** Adds records that are available immediately. Takes and returns the number of records in the batch. */
  #putAvailable(count: number): number {
    for (; this.#hasSpace(count); count++) {
      const record = this.taker.takeMore();
      if (record === undefined) break;
      this.#put(record);
    }
    return count;
  }

  async #putWithin(count: number): Promise<void> {
    const { clock } = this.owner.core.cluster.platform;
    const untilMs = clock.monotonicMs() + this.#withinMs;
    while (this.#hasSpace(count)) {
      const leftMs = untilMs - clock.monotonicMs();
      if (leftMs <= 0) return;
      const record = await this.taker.take(leftMs, true);
      if (record === undefined) return;
      this.#put(record);
      count = this.#putAvailable(count + 1);
    }
  }
}
