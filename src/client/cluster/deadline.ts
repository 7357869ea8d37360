import type { Clock } from "../../platform/clock.ts";
import type { Random } from "../../platform/random.ts";
import { sleep } from "../../platform/waiting.ts";
import { clientError, isRetriableError } from "../errors.ts";
import { backoffMs, RETRY_BACKOFF } from "../../wire/backoff.ts";

/** Pauses without jitter, for deadlines without a source of randomness. */
const noJitter: Random = {
  bytes: (size) => Buffer.alloc(size),
  below: (bound) => Math.floor(bound / 2),
};

/** Limits a call by time and by the caller's signal. */
export class Deadline {
  readonly clock: Clock;
  readonly signal: AbortSignal | undefined;
  readonly #timeoutMs: number;
  readonly #atMs: number;
  readonly #random: Random;

  /** `timeoutMs` may be `Infinity`. */
  constructor(clock: Clock, timeoutMs: number, signal?: AbortSignal, random = noJitter) {
    this.clock = clock;
    this.signal = signal;
    this.#timeoutMs = timeoutMs;
    this.#atMs = clock.monotonicMs() + timeoutMs;
    this.#random = random;
  }

  /** Milliseconds left, at least 0. */
  remainingMs(): number {
    return Math.max(0, this.#atMs - this.clock.monotonicMs());
  }

  /** Throws `TIMED_OUT` or `CANCELLED` if the deadline has passed. `cause` is the last error. */
  check(cause?: unknown): void {
    if (this.signal?.aborted === true) {
      throw clientError("CANCELLED", "cancelled", { cause: this.signal.reason });
    }
    if (this.remainingMs() > 0) return;
    const message = `not done within ${Math.round(this.#timeoutMs) / 1000} s`;
    // An inner wait with the same deadline has the same message.
    const isSame = cause instanceof Error && cause.message === message;
    const because = cause instanceof Error && !isSame ? `: ${cause.message}` : "";
    throw clientError("TIMED_OUT", `${message}${because}`, { cause: isSame ? cause.cause : cause });
  }

  /** Resolves after `delayMs`, or earlier at the deadline or when the signal is aborted. */
  wait(delayMs: number): Promise<void> {
    return sleep(this.clock, Math.min(delayMs, this.remainingMs()), this.signal);
  }

  /**
   * Settles as the promise does, or rejects with `TIMED_OUT` or `CANCELLED` at the deadline. The promise itself
   * continues.
   */
  within<T>(promise: Promise<T>): Promise<T> {
    const { signal } = this;
    return new Promise((resolve, reject) => {
      const over = (): void => {
        done();
        try {
          this.check();
          reject(
            clientError("TIMED_OUT", `not done within ${Math.round(this.#timeoutMs) / 1000} s`),
          );
        } catch (thrown) {
          reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
        }
      };
      const done = (): void => {
        timer?.cancel();
        signal?.removeEventListener("abort", over);
      };
      const leftMs = this.remainingMs();
      const timer = leftMs === Infinity ? undefined : this.clock.setTimer(leftMs, over);
      promise.then(resolve, reject).finally(done);
      if (signal?.aborted === true) over();
      else signal?.addEventListener("abort", over);
    });
  }

  /**
   * Calls `attempt` until it succeeds, fails with an error that is not retriable, or the deadline passes. Pauses grow
   * between attempts. `onRetry` runs before each retry, for example to refresh metadata.
   */
  async retry<T>(
    attempt: () => Promise<T>,
    onRetry?: (thrown: unknown) => Promise<void> | void,
  ): Promise<T> {
    for (let failures = 1; ; failures++) {
      try {
        return await attempt();
      } catch (thrown) {
        if (!isRetriableError(thrown)) throw thrown;
        this.check(thrown);
        await this.wait(backoffMs(this.#random, failures, RETRY_BACKOFF));
        this.check(thrown);
        await onRetry?.(thrown);
      }
    }
  }
}
