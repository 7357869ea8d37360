import { RetryLater } from "../../failures/handler-errors.ts";
import type { Call } from "./call.ts";

/**
 * **A worker never runs two calls of one key**, or of one partition if that is its order. Lanes keep most calls apart. But a rerun has a
 * lane of its own, and a call can outlast its delivery, whose records the source then delivers again.
 */
export class OverlappingCalls {
  readonly #calls: readonly Call[];
  readonly #waiting = new Set<() => void>();
  readonly #watched = new WeakSet<AbortSignal>();
  #last: AbortSignal | undefined;
  /** Whether a rerun, or the call of a lost delivery, may be running. */
  #mayOverlap = false;

  constructor(calls: readonly Call[]) {
    this.#calls = calls;
  }

  /** Cancels the call if its delivery gets lost. Returns a promise if it must wait for an earlier call. */
  admit(call: Call): Promise<void> | undefined {
    const { signal } = call.delivery;
    // A listener for each call would cost more than the rest of it.
    if (signal !== this.#last && !this.#watched.has(signal)) this.#watch(signal);
    this.#last = signal;
    this.#mayOverlap ||= call.record.isRerun;
    return this.#mayOverlap && this.#mustWait(call) ? this.#wait(call) : undefined;
  }

  onCallEnded(): void {
    if (this.#waiting.size > 0) for (const check of this.#waiting) check();
  }

  #watch(signal: AbortSignal): void {
    this.#watched.add(signal);
    signal.addEventListener("abort", () => {
      this.#mayOverlap = true;
      for (const call of this.#calls) if (call.delivery.signal === signal) call.cancelAsLost();
    });
  }

  #mustWait(call: Call): boolean {
    const calls = this.#calls;
    this.#mayOverlap = calls.some(({ isCancelled, record }) => isCancelled || record.isRerun);
    const name = call.delivery.orderName;
    const earlier = calls.slice(0, calls.indexOf(call));
    return name !== undefined && earlier.some(({ delivery }) => delivery.orderName === name);
  }

  async #wait(call: Call): Promise<void> {
    const { signal } = call;
    const turn = Promise.withResolvers<void>();
    const check = (): void => {
      if (signal.aborted || !this.#mustWait(call)) turn.resolve();
    };
    this.#waiting.add(check);
    signal.addEventListener("abort", check);
    await turn.promise;
    this.#waiting.delete(check);
    call.cancelIfLost();
    if (signal.aborted) throw new RetryLater("an earlier call in its order has not returned");
    call.restartTimeout();
  }
}
