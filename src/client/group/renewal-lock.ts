import { sharedByCopies } from "../../core/package-copies.ts";
import type { GroupMetadata } from "./membership.ts";

/**
 * Keeps the renewals of a consumer apart from the offsets of transactions. A renewal fetches an offset and commits it again. If a
 * transaction sent a newer offset in between, the renewal would undo it, and its records would be processed twice.
 */
export class RenewalLock {
  /** Whether a transaction has used this lock. */
  isUsed = false;
  #sending = 0;
  #renewal: Promise<void> | undefined;

  /** Sends the offsets of a transaction, after a renewal that is under way. Later renewals wait at the coordinator for its end. */
  async send(sendOffsets: () => Promise<void>): Promise<void> {
    this.isUsed = true;
    this.#sending++;
    try {
      if (this.#renewal !== undefined) await this.#renewal;
      await sendOffsets();
    } finally {
      this.#sending--;
    }
  }

  /** Runs a renewal, which must not reject, unless a transaction is sending offsets. */
  async renew(renewOffsets: () => Promise<void>): Promise<void> {
    if (this.#sending > 0) return;
    this.#renewal = renewOffsets();
    await this.#renewal;
    this.#renewal = undefined;
  }
}

/** The lock of the consumer that has given out this metadata. */
export const renewalLocks: WeakMap<GroupMetadata, RenewalLock> = sharedByCopies(
  "renewal-locks",
  new WeakMap(),
);
