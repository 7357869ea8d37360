import type { Clock } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";

/** Timers are too inexact for shorter waits, which are added to the wait of the next record. */
const WAIT_MIN_MS = 2;

/** Limits a sender to a number of records per second, on average since the first record. */
export class RateLimit {
  readonly #clock: Clock;
  readonly #perSecond: number;
  #count = 0;
  #startedMs: number | undefined;

  /** `perSecond` may be `Infinity`. */
  constructor(clock: Clock, perSecond: number) {
    this.#clock = clock;
    this.#perSecond = perSecond;
  }

  /** Resolves when the next record is due, or when the signal is aborted. */
  async next(signal?: AbortSignal): Promise<void> {
    if (this.#perSecond === Infinity) return;
    const nowMs = this.#clock.monotonicMs();
    this.#startedMs ??= nowMs;
    const dueMs = this.#startedMs + (this.#count / this.#perSecond) * 1000;
    this.#count++;
    if (dueMs - nowMs > WAIT_MIN_MS) await sleep(this.#clock, dueMs - nowMs, signal);
  }
}
