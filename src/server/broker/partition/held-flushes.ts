import type { Clock, Timer } from "../../../common/platform/clock.ts";

/** How long to wait before the next attempt after a full disk refused a flush. */
const RETRY_MS = 1000;
/** Half of the 100 ms within which a delayed flush is to end. */
const DELAY_MS = 50;

/**
 * A flush under way. The records from `from` on wait for it, up to the first ones of the next
 * flush.
 */
interface HeldFlush {
  from: number;
  readonly done: Promise<void>;
}

/** What happens when a flush ends, and how it is repeated. */
export interface FlushListener {
  /** {@link HeldFlushes.from} has moved. */
  readonly onFlushed: () => void;
  /** The records below `toOffset` that waited for a flush are not on the disk. */
  readonly onFailed: (toOffset: number) => void;
  /** False when the log is closed, deleted or offline. */
  readonly canFlush: () => boolean;
  readonly flush: () => Promise<void>;
}

/**
 * The flushes that `flush.messages` or an only replica asks for, and the records that wait for them.
 * The records behind these wait too, even if they need no flush of their own, because consumers
 * read records in order.
 */
export class HeldFlushes {
  readonly #clock: Clock;
  readonly #listener: FlushListener;
  /** In the order in which they end. */
  #flushes: HeldFlush[] = [];
  /** First record whose flush failed while no other was under way. */
  #failedFrom: number | undefined;
  #isRetryScheduled = false;
  /** The records behind all others, whose flush has not been requested yet. */
  #delayed: { readonly from: number; readonly timer: Timer } | undefined;

  constructor(clock: Clock, listener: FlushListener) {
    this.#clock = clock;
    this.#listener = listener;
  }

  /** First offset that waits for a flush, `undefined` when none does. */
  get from(): number | undefined {
    return this.#failedFrom ?? this.#flushes[0]?.from ?? this.#delayed?.from;
  }

  /** Whether records wait whose flush has failed. The next append begins another flush. */
  get needsFlush(): boolean {
    return this.#failedFrom !== undefined;
  }

  /**
   * Lets the records from `from` on wait for `flushed`. Appends that share a flush pass the same
   * promise.
   */
  add(from: number, flushed: Promise<void>): void {
    const first = this.#failedFrom ?? this.#delayed?.from ?? from;
    this.#delayed?.timer.cancel();
    this.#delayed = undefined;
    if (this.#flushes.at(-1)?.done === flushed) return;
    const flush: HeldFlush = { from: first, done: flushed };
    this.#failedFrom = undefined;
    this.#flushes.push(flush);
    flushed.then(
      () => this.#ended(flush),
      () => this.#failed(flush),
    );
  }

  /** Lets the records from `from` on wait for a flush that begins soon, so that many appends share it. */
  delay(from: number): void {
    this.#delayed ??= { from, timer: this.#clock.setTimer(DELAY_MS, () => this.beginDelayed()) };
  }

  beginDelayed(): void {
    if (this.#delayed !== undefined) this.add(this.#delayed.from, this.#listener.flush());
  }

  /** Resolves when the flushes under way have ended or failed; `undefined` if there is none. */
  ended(): Promise<void> | undefined {
    return this.#flushes.at(-1)?.done.catch(() => undefined);
  }

  #ended(flush: HeldFlush): void {
    this.#remove(flush);
    this.#listener.onFlushed();
  }

  #failed(flush: HeldFlush): void {
    this.#remove(flush);
    const next = this.#flushes[0];
    const toOffset = next?.from ?? Infinity;
    // The next flush is for these records too.
    if (next === undefined) this.#failedFrom = flush.from;
    else next.from = flush.from;
    this.#listener.onFailed(toOffset);
    if (next === undefined) this.#retryLater();
  }

  /** There may be no next append: a coordinator waits for the records that it has written. */
  #retryLater(): void {
    if (this.#isRetryScheduled || !this.#listener.canFlush()) return;
    this.#isRetryScheduled = true;
    this.#clock.setTimer(RETRY_MS, () => {
      this.#isRetryScheduled = false;
      const from = this.#failedFrom;
      if (from !== undefined && this.#listener.canFlush()) this.add(from, this.#listener.flush());
    });
  }

  #remove(flush: HeldFlush): void {
    this.#flushes = this.#flushes.filter((other) => other !== flush);
  }
}
