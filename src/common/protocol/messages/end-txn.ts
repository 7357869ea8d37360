import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { bool, int16, int32, int64, string } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/**
 * v2 PRODUCER_FENCED (KIP-588). v4 TRANSACTION_ABORTABLE, v5 an epoch for each transaction
 * (KIP-890).
 */
export const endTxnRequest = request(ApiKey.END_TXN, {
  transactionalId: string("0+", { entityType: "transactionalId" }),
  producerId: int64("0+", { entityType: "producerId" }),
  producerEpoch: int16("0+"),
  committed: bool("0+"),
});
export type EndTxnRequest = ValueOf<typeof endTxnRequest>;

export const endTxnResponse = response(ApiKey.END_TXN, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  producerId: int64("5+", { default: -1, ignorable: true, entityType: "producerId" }),
  producerEpoch: int16("5+", { default: -1, ignorable: true }),
});
export type EndTxnResponseInput = InputOf<typeof endTxnResponse>;
