import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { int16, int32, int64 } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const allocateProducerIdsRequest = request(ApiKey.ALLOCATE_PRODUCER_IDS, {
  brokerId: int32("0+", { entityType: "brokerId" }),
  brokerEpoch: int64("0+", { default: -1 }),
});
export type AllocateProducerIdsRequest = ValueOf<typeof allocateProducerIdsRequest>;

export const allocateProducerIdsResponse = response(ApiKey.ALLOCATE_PRODUCER_IDS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  producerIdStart: int64("0+", { entityType: "producerId" }),
  producerIdLen: int32("0+"),
});
export type AllocateProducerIdsResponse = ValueOf<typeof allocateProducerIdsResponse>;
