/**
 * A stream outlives a login, so it may have the rows of the former user. Only the route knows. So whenever the user may have
 * changed, the watch asks its route, and frames that arrive meanwhile wait for the answer.
 */

/** Rows go unless the route confirms them within this time after it was asked. */
const ANSWER_MS = 3_000;

export interface CheckedWatch {
  /** Whether the watch has a selection that needs to be confirmed. */
  readonly hasViews: () => boolean;
  /** Resolves with the digest of what the route selects now, if it tells that without a stream. */
  readonly ask: (signal: AbortSignal) => Promise<string | undefined>;
  /** Removes all rows, and requests a new stream. */
  readonly drop: () => void;
  /** Requests a new stream, whose first frame then decides. */
  readonly reconnect: () => void;
}

export class UserCheck {
  readonly #watch: CheckedWatch;
  #epoch = 0;
  /** The epoch in which the request was sent that has last confirmed the selection. */
  #confirmedEpoch = 0;
  /** The digest of the last stream's selection. */
  #selection: string | undefined;
  #held: { readonly epoch: number; readonly apply: () => void }[] = [];
  #asking: AbortController | undefined;
  #deadline: ReturnType<typeof setTimeout> | undefined;

  constructor(watch: CheckedWatch) {
    this.#watch = watch;
  }

  /** The number of times that the user may have changed. An answer counts only for the epoch in which its request was sent. */
  get epoch(): number {
    return this.#epoch;
  }

  /** The user may have changed. */
  askAgain(): void {
    this.#epoch++;
    // Watches that start together cause one request.
    queueMicrotask(() => void this.#ask());
  }

  /** Removes the rows unless the route confirms them in time. */
  expectAnswer(): void {
    this.#deadline ??= setTimeout(() => {
      this.cancel();
      this.#watch.drop();
    }, ANSWER_MS);
  }

  /** A stream has begun that was requested in `epoch`. */
  beginStream(selection: string | undefined, epoch: number): void {
    this.#selection = selection;
    this.#confirmedEpoch = epoch;
    if (epoch === this.#epoch) this.cancel();
    else void this.#ask();
  }

  endStream(): void {
    this.#held = [];
  }

  /** Calls `apply` when the route has confirmed the stream for the current epoch, and never if the stream ends before that. */
  whenConfirmed(apply: () => void): void {
    if (this.#confirmedEpoch === this.#epoch) apply();
    else this.#held.push({ epoch: this.#epoch, apply });
  }

  cancel(): void {
    clearTimeout(this.#deadline);
    this.#asking?.abort();
    this.#deadline = this.#asking = undefined;
  }

  async #ask(): Promise<void> {
    const epoch = this.#epoch;
    if (this.#asking || this.#confirmedEpoch === epoch || !this.#watch.hasViews()) return;
    const { signal } = (this.#asking = new AbortController());
    this.expectAnswer();
    const selection = await this.#watch.ask(signal).catch(() => undefined);
    if (signal.aborted) return;
    this.#asking = undefined;
    if (selection === undefined) return this.#watch.reconnect();
    this.cancel();
    if (selection !== this.#selection) return this.#watch.drop();
    this.#confirmedEpoch = epoch;
    const held = this.#held;
    this.#held = held.filter((one) => one.epoch > epoch);
    for (const one of held) if (one.epoch <= epoch) one.apply();
    return this.#ask();
  }
}
