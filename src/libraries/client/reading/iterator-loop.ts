import type { ProcessSpan } from "../diagnostics/open-telemetry.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import type { RecordLoop } from "./reading-core.ts";
import { RecordTaker, type LoopOwner, type TakenFrom } from "./record-taker.ts";

const DONE: IteratorReturnResult<undefined> = { done: true, value: undefined };

/** A `for await` loop over records or batches. An item is processed when the program asks for the next one, but not if it leaves the loop. */
export abstract class IteratorLoop<P extends TakenFrom, R extends ConsumerRecord, Item>
  implements AsyncIterableIterator<Item>, RecordLoop<P>
{
  protected readonly owner: LoopOwner<P, R>;
  protected readonly taker: RecordTaker<P, R>;
  /** False if the caller starts a span for each item. */
  protected readonly hasSpans: boolean;
  protected isOpen = true;
  protected span: ProcessSpan | undefined;
  #hasBegun = false;
  /** Calls of `next` run one after the other. */
  #tail: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(owner: LoopOwner<P, R>, { hasSpans = true } = {}) {
    this.owner = owner;
    this.taker = new RecordTaker(owner);
    this.hasSpans = hasSpans;
  }

  abstract get isAtWork(): boolean;
  abstract firstUndone(partition: P): number | undefined;
  /** Waits for the next item. Resolves with `undefined` if there is nothing more to read. */
  protected abstract take(): Promise<Item | undefined>;
  /** The program has processed its item, if it has one. */
  protected abstract finish(): void;
  /** The program has left the loop at its item. */
  protected abstract leave(): void;

  [Symbol.asyncIterator](): this {
    return this;
  }

  abandon(): void {
    this.taker.abandon();
  }

  next(): Promise<IteratorResult<Item, undefined>> {
    this.#waiting++;
    const next = this.#tail.then(() => this.#next());
    this.#tail = next.catch(() => undefined);
    return next;
  }

  /** Called when a `for await` loop is left by `break` or an error. */
  return(): Promise<IteratorReturnResult<undefined>> {
    const { core, ended } = this.owner;
    this.isOpen = false;
    this.endSpan();
    this.leave();
    if (core.watchesProgress) core.progressed();
    if (core.loop === this) ended?.();
    return Promise.resolve(DONE);
  }

  /** Whether the loop runs, and no call of `next` is waiting. */
  protected get isReady(): boolean {
    return this.#waiting === 0 && this.#hasBegun && this.owner.core.loop === this;
  }

  /** An error ends a `for await` loop. A later call of `next` starts like a new loop. */
  protected fail(): void {
    const { core, ended } = this.owner;
    if (core.loop !== this) return;
    this.#hasBegun = false;
    ended?.();
  }

  protected endSpan(): void {
    this.span?.end();
    this.span = undefined;
  }

  async #next(): Promise<IteratorResult<Item, undefined>> {
    try {
      this.finish();
      if (!this.isOpen) return DONE;
      this.taker.throwDeferred();
      if (!this.#hasBegun) await this.taker.begin(this);
      this.#hasBegun = true;
      this.taker.check(this);
      this.taker.joinTransaction();
      const value = await this.take();
      if (value !== undefined) return { done: false, value };
      this.isOpen = false;
      await this.owner.finish();
      this.owner.ended?.();
      return DONE;
    } catch (thrown) {
      this.fail();
      throw thrown;
    } finally {
      this.#waiting--;
    }
  }
}
