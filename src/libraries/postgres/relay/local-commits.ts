import type { Clock } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { idlePause } from "./idle-pause.ts";
import type { Pause } from "./poll-pause.ts";

/** Tells the relays of an outbox that one of its own transactions has committed events. They find all other events by polling. */
export class LocalCommits {
  /** A relay reads this before it polls, so that it also notices a commit during its batch. */
  count = 0;
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly add = (): void => {
    this.count++;
    for (const wake of this.#waiting) wake();
  };

  /** Pauses for `mostMs`, or only for `leastMs` if there are more than `seenCount` commits. */
  async pause({ leastMs, mostMs }: Pause, seenCount: number, over: AbortSignal): Promise<void> {
    const clock = this.#clock;
    if (leastMs >= mostMs || over.aborted) return await idlePause(clock, mostMs, over);
    const earliestMs = clock.monotonicMs() + leastMs;
    if (this.count === seenCount) {
      const woken = new AbortController();
      const wake = (): void => woken.abort();
      this.#waiting.add(wake);
      over.addEventListener("abort", wake);
      await idlePause(clock, mostMs, woken.signal);
      this.#waiting.delete(wake);
      over.removeEventListener("abort", wake);
    }
    const leftMs = earliestMs - clock.monotonicMs();
    if (leftMs > 0 && this.count !== seenCount) await sleep(clock, leftMs, over);
  }
}
