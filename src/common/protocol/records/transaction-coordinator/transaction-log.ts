import { array, int16, int32, int64, int8, message, string, struct } from "../../schema.ts";

export const transactionLogKey = message(
  "TransactionLogKey",
  { kind: "coordinator-key", apiKey: 0, versions: "0", flexibleVersions: "none" },
  { transactionalId: string("0") },
);

/** v1 ids and epochs before and after, version of the client's protocol (KIP-890). */
export const transactionLogValue = message(
  "TransactionLogValue",
  { kind: "coordinator-value", apiKey: 0, versions: "0-1", flexibleVersions: "1+" },
  {
    producerId: int64("0+"),
    previousProducerId: int64("1+", { taggedVersions: "1+", tag: 0, default: -1 }),
    nextProducerId: int64("1+", { taggedVersions: "1+", tag: 1, default: -1 }),
    producerEpoch: int16("0+"),
    nextProducerEpoch: int16("1+", { taggedVersions: "1+", tag: 3, default: -1 }),
    transactionTimeoutMs: int32("0+"),
    transactionStatus: int8("0+"),
    transactionPartitions: array(
      "0+",
      struct("PartitionsSchema", { topic: string("0+"), partitionIds: array("0+", "int32") }),
      { nullableVersions: "0+" },
    ),
    transactionLastUpdateTimestampMs: int64("0+"),
    transactionStartTimestampMs: int64("0+"),
    clientTransactionVersion: int16("1+", { taggedVersions: "1+", tag: 2, default: 0 }),
  },
);
