import type { Semaphore } from "../../../common/core/semaphore.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { yieldToEventLoop } from "../../../common/platform/waiting.ts";

/**
 * Shares syncs between callers. One sync is under way at a time, and all calls made meanwhile share
 * the next. The first call waits until the events that are ready are handled, so that appends which
 * arrived together share one sync.
 */
export class GroupCommit {
  readonly #clock: Clock;
  readonly #sync: () => Promise<void>;
  readonly #turns: Semaphore | undefined;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  /** A sync begins when it gets a permit of `turns`. All calls made until then share it. */
  constructor(clock: Clock, sync: () => Promise<void>, turns?: Semaphore) {
    this.#clock = clock;
    this.#sync = sync;
    this.#turns = turns;
  }

  /** Resolves when a sync is done that began after this call. The caller may ignore a failure. */
  request(): Promise<void> {
    if (this.#next === undefined) {
      const before = this.#running ?? yieldToEventLoop(this.#clock);
      const begin = (): Promise<void> => this.#turns?.run(() => this.#begin()) ?? this.#begin();
      this.#next = before.then(begin, begin);
      this.#next.catch(() => undefined);
    }
    return this.#next;
  }

  #begin(): Promise<void> {
    const run = this.#sync();
    this.#next = undefined;
    this.#running = run;
    const finished = (): void => {
      if (this.#running === run) this.#running = undefined;
    };
    run.then(finished, finished);
    return run;
  }
}
