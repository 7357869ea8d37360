/**
 * The state of a transactional id.
 *
 *     Empty ──► Ongoing ──► PrepareCommit ──► CompleteCommit ──► Ongoing …
 *                  │
 *                  └──────► PrepareAbort ───► CompleteAbort ───► Ongoing …
 *
 * A Prepare state is final: every partition gets its marker, also from the next coordinator.
 */

import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from "../../../common/records/record-batch.ts";
import { type transactionStates } from "../../../common/records/transaction-states.ts";

export type TransactionState = (typeof transactionStates)[number];

export const NO_START_TIME = -1;
/** The last epoch of a transaction. The one above it is reserved to fence the producer. */
export const LAST_EPOCH = 32_766;

export interface TransactionPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface TransactionMetadata {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** The previous producer id, whose epochs are exhausted or in doubt. */
  readonly previousProducerId: number;
  /** The producer id after this transaction. */
  readonly nextProducerId: number;
  /** The epoch before the last bump, to recognise repeated requests. It is not in the log. */
  readonly lastProducerEpoch: number;
  readonly timeoutMs: number;
  readonly state: TransactionState;
  readonly partitions: readonly TransactionPartition[];
  readonly lastUpdateMs: number;
  /** {@link NO_START_TIME} without a transaction. */
  readonly startMs: number;
  /** `transaction.version` of the client, and then of the markers. With 2 they raise the epoch (KIP-890). */
  readonly clientVersion: number;
}

/** The state of a new id. */
export function newTransactionalId(
  transactionalId: string,
  producerId: number,
  timeoutMs: number,
  nowMs: number,
): TransactionMetadata {
  return {
    transactionalId,
    producerId,
    producerEpoch: 0,
    previousProducerId: NO_PRODUCER_ID,
    nextProducerId: NO_PRODUCER_ID,
    lastProducerEpoch: NO_PRODUCER_EPOCH,
    timeoutMs,
    state: "Empty",
    partitions: [],
    lastUpdateMs: nowMs,
    startMs: NO_START_TIME,
    clientVersion: 0,
  };
}

/**
 * Whether a producer with this epoch needs a new id instead of the next epoch. A producer with the greatest epoch could
 * not be fenced, so its late batches would join later transactions.
 */
export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= LAST_EPOCH;
}

export function isPrepared({ state }: TransactionMetadata): boolean {
  return state === "PrepareCommit" || state === "PrepareAbort";
}

export function isComplete({ state }: TransactionMetadata): boolean {
  return state === "CompleteCommit" || state === "CompleteAbort";
}

/**
 * Whether this is the producer id that follows when the markers of the last epoch are written. The producer knows it
 * from EndTxn already. It has to wait, because INVALID_PRODUCER_ID_MAPPING would end it for good.
 */
export function isNextProducerId(known: TransactionMetadata, producerId: number): boolean {
  return producerId !== NO_PRODUCER_ID && producerId === known.nextProducerId;
}

export function hasPartition(
  { partitions }: TransactionMetadata,
  { topic, partition }: TransactionPartition,
): boolean {
  return partitions.some((known) => known.partition === partition && known.topic === topic);
}
