import { ErrorCode } from "../../protocol/error-code.ts";
import { NO_PRODUCER_ID } from "../../records/record-batch.ts";
import { NO_DECISION, type Decision } from "../runtime/coordinator-machine.ts";
import type { TransactionMachine } from "./transaction-machine.ts";
import { isPrepared, NO_START_TIME, type TransactionMetadata } from "./transaction-metadata.ts";
import type { TransactionRecord } from "./transaction-records.ts";

/** The greatest epoch. After it the next transaction has another producer id. */
const EPOCH_MAX = 32_767;

export interface Outcome {
  readonly commit: boolean;
  /** Epoch of the markers, and of the next transaction. */
  readonly producerEpoch: number;
  /** The producer id of the next transaction, when the epochs of this one are exhausted. */
  readonly nextProducerId?: number;
  readonly clientVersion?: number;
  readonly nowMs: number;
}

/**
 * Decides to commit or abort a transaction. After the commit of that record its partitions get their markers, and
 * then {@link decideCompletion} completes it.
 */
export function decideOutcome(
  machine: TransactionMachine,
  transaction: TransactionMetadata,
  outcome: Outcome,
): Decision<TransactionRecord, undefined> {
  const { transactionalId } = transaction;
  const value: TransactionMetadata = {
    ...transaction,
    state: outcome.commit ? "PrepareCommit" : "PrepareAbort",
    producerEpoch: outcome.producerEpoch,
    lastProducerEpoch:
      outcome.producerEpoch === transaction.producerEpoch
        ? transaction.lastProducerEpoch
        : transaction.producerEpoch,
    nextProducerId: outcome.nextProducerId ?? NO_PRODUCER_ID,
    clientVersion: outcome.clientVersion ?? transaction.clientVersion,
    startMs: transaction.startMs === NO_START_TIME ? outcome.nowMs : transaction.startMs,
    lastUpdateMs: outcome.nowMs,
  };
  return {
    records: [{ transactionalId, value }],
    reply: undefined,
    onAppended: (error) => {
      if (error === ErrorCode.NONE) machine.sendMarkers(value);
    },
  };
}

/** Completes a transaction after all its markers are written. The producer can start the next one. */
export function decideCompletion(
  machine: TransactionMachine,
  decided: TransactionMetadata,
  nowMs: number,
): Decision<TransactionRecord, undefined> {
  const { transactionalId } = decided;
  const known = machine.get(transactionalId);
  if (known === undefined || !isPrepared(known)) return NO_DECISION;
  if (known.producerId !== decided.producerId || known.producerEpoch !== decided.producerEpoch) {
    return NO_DECISION;
  }
  const isLast = known.producerEpoch === EPOCH_MAX && known.nextProducerId !== NO_PRODUCER_ID;
  const value: TransactionMetadata = {
    ...known,
    state: known.state === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort",
    ...(isLast
      ? {
          producerId: known.nextProducerId,
          producerEpoch: 0,
          previousProducerId: known.producerId,
        }
      : {}),
    nextProducerId: NO_PRODUCER_ID,
    partitions: [],
    lastUpdateMs: nowMs,
  };
  return { records: [{ transactionalId, value }], reply: undefined };
}
