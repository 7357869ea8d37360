import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { int16, int32, int64, string } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v2 PRODUCER_FENCED (KIP-588). v4 TRANSACTION_ABORTABLE (KIP-890). */
export const addOffsetsToTxnRequest = request(ApiKey.ADD_OFFSETS_TO_TXN, {
  transactionalId: string("0+", { entityType: "transactionalId" }),
  producerId: int64("0+", { entityType: "producerId" }),
  producerEpoch: int16("0+"),
  groupId: string("0+", { entityType: "groupId" }),
});
export type AddOffsetsToTxnRequest = ValueOf<typeof addOffsetsToTxnRequest>;

export const addOffsetsToTxnResponse = response(ApiKey.ADD_OFFSETS_TO_TXN, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
});
export type AddOffsetsToTxnResponseInput = InputOf<typeof addOffsetsToTxnResponse>;
