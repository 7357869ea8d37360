/** A Kafka transaction costs as much as some hundreds of events, so a steady flow is collected for this many usual pauses. */
const COLLECT_FACTOR = 2;
/** So many empty polls let one batch do without collecting. The cheap empty polls pay for the additional one. */
const POLLS_PER_BURST_BATCH = 10;
const BURST_BATCHES_MAX = 5;
const SLOW_PAUSE_MAX_MS = 2_000;
/** A pause is this many times as long as a poll, which limits the relay's share of a busy database. */
const PAUSE_FACTOR = 5;
const SLOW_POLL_MS = 100;
/** The fastest of this many polls counts, so that a short stall changes nothing. */
const POLLS = 10;
/**
 * A commit ends the pause only if fewer events than this are recent, where one event is forgotten in each usual pause. So a flow
 * of more than one event per pause is collected.
 */
const STEADY_EVENTS = 10;
/** After a steady flow, commits end the pause again within five usual pauses. */
const RECENT_EVENTS_MAX = 15;

/** A commit in this process can shorten a pause down to `leastMs`. */
export interface Pause {
  readonly leastMs: number;
  readonly mostMs: number;
}

/** The pause after a batch that was not full. Polls become slow while an old snapshot keeps the deleted rows. */
export class PollPause {
  readonly #recentMs = Array.from({ length: POLLS }, () => 0);
  readonly #everyMs: number;
  readonly #onSlow: (tookMs: number) => void;
  #emptyPolls = 0;
  #recentEvents = 0;
  #countedAtMs = -Infinity;

  constructor(everyMs: number, onSlow: (tookMs: number) => void) {
    this.#everyMs = everyMs;
    this.#onSlow = onSlow;
  }

  after(poll: { readonly tookMs: number; readonly events: number; readonly atMs: number }): Pause {
    this.#recentMs.shift();
    this.#recentMs.push(poll.tookMs);
    const fastestMs = this.#recentMs.reduce((a, b) => Math.min(a, b));
    if (fastestMs >= SLOW_POLL_MS) this.#onSlow(fastestMs);
    const slowMs = Math.min(PAUSE_FACTOR * fastestMs, SLOW_PAUSE_MAX_MS);
    const mostMs = Math.max(this.#usualMs(poll.events > 0), slowMs);
    return { leastMs: this.#isSteady(poll.events, poll.atMs) ? mostMs : slowMs, mostMs };
  }

  /** The events of all instances count, because each batch costs the same. */
  #isSteady(events: number, atMs: number): boolean {
    const remembered = this.#recentEvents - (atMs - this.#countedAtMs) / this.#everyMs;
    this.#recentEvents = Math.min(Math.max(0, remembered) + events, RECENT_EVENTS_MAX);
    this.#countedAtMs = atMs;
    return this.#recentEvents >= STEADY_EVENTS;
  }

  #usualMs(hadEvents: boolean): number {
    if (!hadEvents) {
      this.#emptyPolls = Math.min(this.#emptyPolls + 1, BURST_BATCHES_MAX * POLLS_PER_BURST_BATCH);
      return this.#everyMs;
    }
    if (this.#emptyPolls < POLLS_PER_BURST_BATCH) return COLLECT_FACTOR * this.#everyMs;
    this.#emptyPolls -= POLLS_PER_BURST_BATCH;
    return this.#everyMs;
  }
}
