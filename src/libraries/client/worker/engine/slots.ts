import type { Clock, Timer } from "../../../../common/platform/clock.ts";

/** Limits how many calls run at a time. Callers get free slots in the order in which they asked, urgent ones first. */
export class Slots {
  readonly #clock: Clock;
  readonly #max: number;
  /** The function that gives each waiting caller its slot, and whether the caller needs all. */
  readonly #waiting = new Map<() => void, boolean>();
  readonly #urgent = new Map<() => void, boolean>();
  #used = 0;
  #stuck = 0;
  #isExclusive = false;
  #pause: { readonly timer: Timer; readonly untilMs: number } | undefined;

  constructor(clock: Clock, max: number) {
    this.#clock = clock;
    this.#max = max;
  }

  get isPaused(): boolean {
    return this.#pause !== undefined;
  }

  /** Takes a slot if one is free and no other caller is waiting. */
  tryTake(isExclusive = false): boolean {
    return this.#waiting.size + this.#urgent.size === 0 && this.#takeFree(isExclusive);
  }

  /** Waits for a slot, or until all are free. Resolves with false, and without a slot, if the signal is aborted first. */
  take(signal?: AbortSignal, { isExclusive = false, isUrgent = false } = {}): Promise<boolean> {
    if (signal?.aborted === true) return Promise.resolve(false);
    if (this.tryTake(isExclusive)) return Promise.resolve(true);
    const waiting = isUrgent ? this.#urgent : this.#waiting;
    return new Promise((resolve) => {
      const cancel = (): void => {
        waiting.delete(give);
        resolve(false);
        if (isExclusive) this.#giveOut();
      };
      const give = (): void => {
        signal?.removeEventListener("abort", cancel);
        resolve(true);
      };
      waiting.set(give, isExclusive);
      signal?.addEventListener("abort", cancel, { once: true });
    });
  }

  release(): void {
    if (--this.#used <= this.#stuck) this.#isExclusive = false;
    if (this.#waiting.size + this.#urgent.size > 0) this.#giveOut();
  }

  /** A call that may never return keeps its slot, but no other call waits for it. */
  setStuck(isStuck: boolean): void {
    this.#stuck += isStuck ? 1 : -1;
    if (this.#used <= this.#stuck) this.#isExclusive = false;
    this.#giveOut();
  }

  /** Gives out no slot for at least this time. */
  pause(durationMs: number): void {
    const untilMs = this.#clock.monotonicMs() + durationMs;
    if (untilMs <= (this.#pause?.untilMs ?? -Infinity)) return;
    this.#pause?.timer.cancel();
    this.#pause = { untilMs, timer: this.#clock.setTimer(durationMs, () => this.resume()) };
  }

  resume(): void {
    this.#pause?.timer.cancel();
    this.#pause = undefined;
    this.#giveOut();
  }

  #giveOut(): void {
    for (const waiting of [this.#urgent, this.#waiting]) {
      for (const [give, isExclusive] of waiting) {
        if (!this.#takeFree(isExclusive)) return;
        waiting.delete(give);
        give();
      }
    }
  }

  #takeFree(isExclusive: boolean): boolean {
    if (this.#isExclusive || this.isPaused || this.#used >= this.#max) return false;
    if (isExclusive && this.#used > this.#stuck) return false;
    this.#used++;
    this.#isExclusive = isExclusive;
    return true;
  }
}
