const IDLE_PAUSE_MS = 100;
/** A Kafka transaction costs as much as some hundreds of events, so a steady flow is collected for longer. */
const BATCH_PAUSE_MS = 200;
const PAUSE_MAX_MS = 2_000;
/** A pause is this many times as long as a poll, which limits the relay's share of a busy database. */
const PAUSE_FACTOR = 5;
const SLOW_POLL_MS = 100;
/** The fastest of this many polls counts, so that a short stall changes nothing. */
const POLLS = 10;

/** The pause after a batch that was not full. Polls become slow while an old snapshot keeps the deleted rows. */
export class PollPause {
  readonly #recentMs = Array.from({ length: POLLS }, () => 0);
  readonly #onSlow: (tookMs: number) => void;

  constructor(onSlow: (tookMs: number) => void) {
    this.#onSlow = onSlow;
  }

  after(pollMs: number, hadEvents: boolean): number {
    this.#recentMs.shift();
    this.#recentMs.push(pollMs);
    const fastestMs = this.#recentMs.reduce((a, b) => Math.min(a, b));
    if (fastestMs >= SLOW_POLL_MS) this.#onSlow(fastestMs);
    const leastMs = hadEvents ? BATCH_PAUSE_MS : IDLE_PAUSE_MS;
    return Math.min(Math.max(leastMs, PAUSE_FACTOR * fastestMs), PAUSE_MAX_MS);
  }
}
