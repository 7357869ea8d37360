import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v1 filter by duration (KIP-994). v2 filter by id (KIP-1152). */
export const listTransactionsRequest = request(ApiKey.LIST_TRANSACTIONS, {
  stateFilters: array("0+", "string"),
  producerIdFilters: array("0+", "int64", { entityType: "producerId" }),
  durationFilter: int64("1+", { default: -1, saturates: true }),
  transactionalIdPattern: string("2+", { nullableVersions: "2+", default: null }),
});
export type ListTransactionsRequest = ValueOf<typeof listTransactionsRequest>;

export const listTransactionsResponse = response(ApiKey.LIST_TRANSACTIONS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  unknownStateFilters: array("0+", "string"),
  transactionStates: array(
    "0+",
    struct("TransactionState", {
      transactionalId: string("0+", { entityType: "transactionalId" }),
      producerId: int64("0+", { entityType: "producerId" }),
      transactionState: string("0+"),
    }),
  ),
});
export type ListTransactionsResponseInput = InputOf<typeof listTransactionsResponse>;
