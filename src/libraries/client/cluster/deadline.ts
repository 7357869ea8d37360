import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { Random } from "../../../common/platform/random.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { clientError, isRetriableError, type KafkaError } from "../errors/errors.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../common/wire/backoff.ts";
import { Patience, PATIENT_TIMEOUT_MS, type RetryLimits } from "./patience.ts";

/** How often a wait looks at its patience. */
const LOOK_MS = 1_000;
/** The errors of calls that have used up their patience. An outer call does not begin again after one. */
const finalErrors = new WeakSet<Error>();

/** Pauses without jitter, for deadlines without a source of randomness. */
const noJitter: Random = {
  bytes: (size) => Buffer.alloc(size),
  below: (bound) => Math.floor(bound / 2),
};

/** Limits a call by time and by the caller's signal. */
export class Deadline {
  readonly clock: Clock;
  readonly signal: AbortSignal | undefined;
  #timeoutMs: number;
  #atMs: number;
  readonly #limits: RetryLimits | undefined;
  /** Takes the place of the timeout until it is used up. */
  #patience: Patience | undefined;
  readonly #random: Random;

  /** `timeoutMs` may be `Infinity`. With `limits` the call ends with its {@link Patience} instead. */
  constructor(
    clock: Clock,
    timeoutMs: number,
    signal?: AbortSignal,
    random = noJitter,
    limits?: RetryLimits,
  ) {
    this.clock = clock;
    this.signal = signal;
    this.#timeoutMs = timeoutMs;
    this.#atMs = clock.monotonicMs() + timeoutMs;
    this.#random = random;
    this.#limits = limits;
    this.#patience = limits && new Patience(limits, clock.monotonicMs());
  }

  /** Milliseconds left, at least 0. */
  remainingMs(): number {
    if (this.#patience !== undefined) return PATIENT_TIMEOUT_MS;
    return Math.max(0, this.#atMs - this.clock.monotonicMs());
  }

  /** Throws `TIMED_OUT` or `CANCELLED` if the deadline has passed. `cause` is the last error. */
  check(cause?: unknown): void {
    if (this.signal?.aborted === true) throw cancelled(this.signal);
    if (cause !== undefined) this.#spend(this.#patience, cause);
    if (this.remainingMs() > 0) return;
    const message = `not done within ${Math.round(this.#timeoutMs) / 1000} s`;
    // An inner wait with the same deadline has the same message.
    const isSame = cause instanceof Error && cause.message === message;
    const because = cause instanceof Error && !isSame ? `: ${cause.message}` : "";
    const error = clientError("TIMED_OUT", `${message}${because}`, {
      cause: isSame ? cause.cause : cause,
    });
    if (this.#limits !== undefined) finalErrors.add(error);
    throw error;
  }

  /** Lets the deadline pass now if the patience is used up. */
  #spend(patience: Patience | undefined, cause: unknown): void {
    if (patience === undefined) return;
    const nowMs = this.clock.monotonicMs();
    if (!isFinal(cause) && !patience.isUsedUp(nowMs, cause)) return;
    this.#timeoutMs = nowMs - patience.beganMs;
    this.#atMs = nowMs;
    this.#patience = undefined;
  }

  /** Calls `over` when one wait has lasted too long. */
  #setTimer(over: () => void): Timer | undefined {
    const { clock } = this;
    const limits = this.#limits;
    const leftMs = this.remainingMs();
    if (limits === undefined || leftMs === 0)
      return leftMs === Infinity ? undefined : clock.setTimer(leftMs, over);
    const waiting = new Patience(limits, clock.monotonicMs());
    const look = (): void => {
      this.#spend(waiting, undefined);
      if (this.remainingMs() === 0) over();
      else timer = clock.setTimer(LOOK_MS, look);
    };
    let timer = clock.setTimer(LOOK_MS, look);
    return { cancel: () => timer.cancel() };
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
      const timer = this.#setTimer(over);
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

/** The error of a call whose signal is aborted. */
export function cancelled(signal: AbortSignal): KafkaError {
  return clientError("CANCELLED", "cancelled", { cause: signal.reason });
}

function isFinal(thrown: unknown): boolean {
  return thrown instanceof Error && (finalErrors.has(thrown) || isFinal(thrown.cause));
}
