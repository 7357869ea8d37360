import type { Clock } from "../../../common/platform/clock.ts";
import { NO_DECISION, type Decision } from "../runtime/coordinator-machine.ts";
import { decideOutcome, type Outcome, type OutcomeReply } from "./decide-outcome.ts";
import type { TransactionMachine } from "./transaction-machine.ts";
import { isComplete, type TransactionMetadata } from "./transaction-metadata.ts";
import type { TransactionRecord } from "./transaction-records.ts";

/** Finds the transactions that are open for longer than their timeout. */
export class TransactionTimeouts {
  readonly #clock: Clock;
  /** When each state of a transaction was seen first, by the monotonic clock. */
  readonly #seenMs = new WeakMap<TransactionMetadata, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  expired(machine: TransactionMachine): TransactionMetadata[] {
    const nowMs = this.#clock.nowMs();
    const monotonicMs = this.#clock.monotonicMs();
    return Array.from(machine.all()).filter((transaction) => {
      const { state, startMs, timeoutMs } = transaction;
      if (state !== "Ongoing") return false;
      const seenMs = this.#seenMs.getOrInsert(transaction, monotonicMs);
      // After the wall clock was set back, the start may be in the future for hours.
      return startMs + timeoutMs < nowMs || seenMs + timeoutMs < monotonicMs;
    });
  }
}

/** Aborts a transaction that has not changed since its timeout, and fences its producer. */
export function decideTimeout(
  machine: TransactionMachine,
  transaction: TransactionMetadata,
  { newProducerId, nowMs }: Pick<Outcome, "newProducerId" | "nowMs">,
): Decision<TransactionRecord, OutcomeReply | undefined> {
  // An abort after a decided commit would take the records from some of the partitions.
  if (machine.get(transaction.transactionalId) !== transaction) return NO_DECISION;
  return decideOutcome(machine, transaction, {
    commit: false,
    bumpsEpoch: true,
    newProducerId,
    nowMs,
  });
}

/** Deletes ids that were not used for `expirationMs`. */
export function decideExpiry(
  machine: TransactionMachine,
  expirationMs: number,
  nowMs: number,
): Decision<TransactionRecord, undefined> {
  const records: TransactionRecord[] = [];
  for (const transaction of machine.all()) {
    const { transactionalId, state, lastUpdateMs } = transaction;
    const isIdle = state === "Empty" || state === "Dead" || isComplete(transaction);
    if (isIdle && lastUpdateMs + expirationMs <= nowMs)
      records.push({ transactionalId, value: null });
  }
  return { records, reply: undefined, divisible: true };
}
