import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

export const describeTransactionsRequest = request(ApiKey.DESCRIBE_TRANSACTIONS, {
  transactionalIds: array("0+", "string", { entityType: "transactionalId" }),
});
export type DescribeTransactionsRequest = ValueOf<typeof describeTransactionsRequest>;

export const describeTransactionsResponse = response(ApiKey.DESCRIBE_TRANSACTIONS, {
  throttleTimeMs: int32("0+"),
  transactionStates: array(
    "0+",
    struct("TransactionState", {
      errorCode: int16("0+"),
      transactionalId: string("0+", { entityType: "transactionalId" }),
      transactionState: string("0+"),
      transactionTimeoutMs: int32("0+"),
      transactionStartTimeMs: int64("0+"),
      producerId: int64("0+", { entityType: "producerId" }),
      producerEpoch: int16("0+"),
      topics: array(
        "0+",
        struct("TopicData", {
          topic: string("0+", { entityType: "topicName", mapKey: true }),
          partitions: array("0+", "int32"),
        }),
      ),
    }),
  ),
});
export type DescribeTransactionsResponseInput = InputOf<typeof describeTransactionsResponse>;
