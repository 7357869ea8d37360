import type { Clock, Timer } from "../../../common/platform/clock.ts";

/** A record with a lock that can be renewed. */
export interface LeasedRecord {
  /** Milliseconds until the lock expires. */
  readonly lockRemainingMs: number;
  renew(): Promise<void>;
}

/** The session that acquired the record. */
export interface LeaseSession {
  readonly clock: Pick<Clock, "monotonicMs" | "setTimer">;
  /** Aborted when the session ends. */
  readonly signal: AbortSignal;
}

/** A lock is renewed after this share of its remaining time. */
const RENEW_AFTER = 0.5;

/** Renews the lock of a record while it is being processed, until {@link end} or the end of its scope. */
export class ShareLease implements Disposable {
  readonly #record: LeasedRecord;
  readonly #session: LeaseSession;
  readonly #lost = new AbortController();
  readonly #onEnded = (): void => this.#lose(undefined);
  #timer: Timer | undefined;
  #isEnded = false;

  constructor(record: LeasedRecord, session: LeaseSession) {
    this.#record = record;
    this.#session = session;
    session.signal.addEventListener("abort", this.#onEnded);
    this.#schedule();
  }

  /** A signal that is aborted if the lock was lost. Another member may get the record, so stop processing it. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** Stops renewing the lock. Acknowledging the record does the same. */
  end(): void {
    this.#isEnded = true;
    this.#timer?.cancel();
    this.#session.signal.removeEventListener("abort", this.#onEnded);
  }

  [Symbol.dispose](): void {
    this.end();
  }

  #schedule(): void {
    const delayMs = this.#record.lockRemainingMs * RENEW_AFTER;
    this.#timer = this.#session.clock.setTimer(delayMs, () => void this.#renew());
  }

  async #renew(): Promise<void> {
    try {
      await this.#record.renew();
      if (!this.#isEnded) this.#schedule();
    } catch (thrown) {
      this.#lose(thrown);
    }
  }

  #lose(reason: unknown): void {
    if (this.#isEnded) return;
    this.end();
    this.#lost.abort(reason);
  }
}
