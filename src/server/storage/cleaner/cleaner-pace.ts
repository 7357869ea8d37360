import type { Clock } from "../../../common/platform/clock.ts";

/** The cleaner works this long before other events are handled. */
const TURN_MS = 0.25;
/** Within a batch the cleaner looks at the clock after so many records. */
const RECORDS_PER_LOOK = 256;

/** The log was closed or has lost records, or the node stops, during the compaction. */
export class CleaningStoppedError extends Error {
  override readonly name = "CleaningStoppedError";

  constructor() {
    super("the cleaner was stopped");
  }
}

/** Divides the work of the cleaner into short turns, and limits its bytes per second. */
export class CleanerPace {
  readonly #clock: Clock;
  readonly #bytesPerSecondMax: () => number;
  readonly #isStopped: () => boolean;
  readonly #startMs: number;
  #turnStartMs: number;
  #bytes = 0;
  #records = 0;
  #delayMs = 0;

  constructor(
    clock: Clock,
    options: { readonly bytesPerSecondMax: () => number; readonly isStopped: () => boolean },
  ) {
    this.#clock = clock;
    this.#bytesPerSecondMax = options.bytesPerSecondMax;
    this.#isStopped = options.isStopped;
    this.#startMs = clock.monotonicMs();
    this.#turnStartMs = this.#startMs;
  }

  /** The cleaner has read or written `bytes`. */
  moved(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Ends the turn for a slow disk, unless `delayMs` is 0. */
  delay(delayMs: number): void {
    this.#delayMs = delayMs;
  }

  get isTurnOver(): boolean {
    return this.#delayMs > 0 || this.#clock.monotonicMs() - this.#turnStartMs >= TURN_MS;
  }

  /** Counts records, and returns whether the turn is over. One batch may have a million. */
  isTurnOverAfterRecords(count: number): boolean {
    this.#records += count;
    if (this.#records < RECORDS_PER_LOOK) return false;
    this.#records %= RECORDS_PER_LOOK;
    return this.isTurnOver;
  }

  /**
   * Lets other events be handled. Rejects with {@link CleaningStoppedError} if the compaction has
   * to stop.
   */
  async nextTurn(): Promise<void> {
    const dueMs = (this.#bytes / this.#bytesPerSecondMax()) * 1000;
    const aheadMs = Math.max(this.#delayMs, dueMs - (this.#clock.monotonicMs() - this.#startMs));
    this.#delayMs = 0;
    await new Promise<void>((go) => {
      if (aheadMs > 1) this.#clock.setTimer(aheadMs, go);
      else this.#clock.defer(go);
    });
    this.#turnStartMs = this.#clock.monotonicMs();
    this.throwIfStopped();
  }

  throwIfStopped(): void {
    if (this.#isStopped()) throw new CleaningStoppedError();
  }
}
