/** Records of `__transaction_state`: the complete state of an id, or null for a tombstone. */

import { MoldauError } from "../../../common/core/errors.ts";
import { decodeMessage, encodeMessage } from "../../../common/protocol/codec.ts";
import {
  transactionLogKey,
  transactionLogValue,
} from "../../../common/protocol/records/transaction-coordinator/transaction-log.ts";
import { NO_PRODUCER_EPOCH } from "../../../common/records/record-batch.ts";
import type { StoredRecord } from "../runtime/coordinator-machine.ts";
import { type TransactionMetadata, type TransactionPartition } from "./transaction-metadata.ts";
import { transactionStates } from "../../../common/records/transaction-states.ts";

export interface TransactionRecord {
  readonly transactionalId: string;
  /** `null` for a tombstone. */
  readonly value: TransactionMetadata | null;
}

const KEY_TYPE = 0;
/** With tagged fields; `transaction.version` 1 and later. */
const VALUE_VERSION = 1;
const NUMBER_BYTES = 2;

/** A record that cannot be decoded. */
class TransactionRecordError extends MoldauError {
  override readonly name = "TransactionRecordError";

  constructor(message: string) {
    super(message, {
      code: "TRANSACTION_RECORD",
      remedy: "A newer version may have written it; start that version.",
    });
  }
}

export function encodeTransactionRecord({
  transactionalId,
  value,
}: TransactionRecord): StoredRecord {
  const key = numbered(KEY_TYPE, encodeMessage(transactionLogKey, 0, { transactionalId }));
  if (value === null) return { key, value: null };
  const { partitions, state } = value;
  const body = encodeMessage(transactionLogValue, VALUE_VERSION, {
    producerId: value.producerId,
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    producerEpoch: value.producerEpoch,
    transactionTimeoutMs: value.timeoutMs,
    transactionStatus: transactionStates.indexOf(state),
    transactionPartitions: state === "Empty" ? null : byTopic(partitions),
    transactionLastUpdateTimestampMs: value.lastUpdateMs,
    transactionStartTimestampMs: value.startMs,
    clientTransactionVersion: value.clientVersion,
  });
  return { key, value: numbered(VALUE_VERSION, body) };
}

/** Decodes a record; `undefined` for an unknown type. */
export function decodeTransactionRecord(
  key: Buffer,
  value: Buffer | null,
): TransactionRecord | undefined {
  if (key.length < NUMBER_BYTES) throw new TransactionRecordError("a key without a type");
  if (key.readInt16BE(0) !== KEY_TYPE) return undefined;
  const { transactionalId } = decodeMessage(transactionLogKey, 0, key.subarray(NUMBER_BYTES));
  if (value === null) return { transactionalId, value: null };
  const version = value.length < NUMBER_BYTES ? -1 : value.readInt16BE(0);
  if (version < 0 || version > VALUE_VERSION) {
    throw new TransactionRecordError(
      `version ${version} of the transactional id ${transactionalId}`,
    );
  }
  const stored = decodeMessage(transactionLogValue, version, value.subarray(NUMBER_BYTES));
  const state = transactionStates[stored.transactionStatus];
  if (state === undefined) {
    throw new TransactionRecordError(`state ${stored.transactionStatus} of ${transactionalId}`);
  }
  return {
    transactionalId,
    value: {
      transactionalId,
      producerId: stored.producerId,
      producerEpoch: stored.producerEpoch,
      previousProducerId: stored.previousProducerId,
      nextProducerId: stored.nextProducerId,
      lastProducerEpoch: NO_PRODUCER_EPOCH,
      timeoutMs: stored.transactionTimeoutMs,
      state,
      partitions: (stored.transactionPartitions ?? []).flatMap(({ topic, partitionIds }) =>
        partitionIds.map((partition) => ({ topic, partition })),
      ),
      lastUpdateMs: stored.transactionLastUpdateTimestampMs,
      startMs: stored.transactionStartTimestampMs,
      clientVersion: stored.clientTransactionVersion,
    },
  };
}

/** Partitions grouped by topic, as in requests and records. */
export function byTopic(
  partitions: readonly TransactionPartition[],
): { topic: string; partitionIds: number[] }[] {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) {
    topics.getOrInsert(topic, []).push(partition);
  }
  return Array.from(topics, ([topic, partitionIds]) => ({ topic, partitionIds }));
}

function numbered(number: number, body: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(NUMBER_BYTES + body.length);
  bytes.writeInt16BE(number, 0);
  body.copy(bytes, NUMBER_BYTES);
  return bytes;
}
