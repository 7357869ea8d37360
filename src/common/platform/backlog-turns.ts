import type { Clock } from "./clock.ts";

/**
 * Lets one reader of a backlog go on in each turn of the event loop. Reading or encrypting its records takes up to milliseconds, so
 * hundreds of them in one turn would hold up followers, producers and the readers at the end of a log. They do not wait in the
 * line of `nextTurn`, because other requests would then wait behind them.
 */
export class BacklogTurns {
  readonly #clock: Pick<Clock, "defer">;
  readonly #waiting: (() => void)[] = [];
  #isTaken = false;

  constructor(clock: Pick<Clock, "defer">) {
    this.#clock = clock;
  }

  /** Returns `undefined` if the caller may go on at once. */
  take(): Promise<void> | undefined {
    if (this.#isTaken) return new Promise((resolve) => this.#waiting.push(resolve));
    this.#isTaken = true;
    this.#clock.defer(this.#next);
    return undefined;
  }

  readonly #next = (): void => {
    const resume = this.#waiting.shift();
    this.#isTaken = resume !== undefined;
    if (resume === undefined) return;
    resume();
    this.#clock.defer(this.#next);
  };
}
