import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { bool, bytes, int16, int32, int8, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const pushTelemetryRequest = request(ApiKey.PUSH_TELEMETRY, {
  clientInstanceId: uuid("0+"),
  subscriptionId: int32("0+"),
  terminating: bool("0+"),
  compressionType: int8("0+"),
  metrics: bytes("0+"),
});
export type PushTelemetryRequest = ValueOf<typeof pushTelemetryRequest>;

export const pushTelemetryResponse = response(ApiKey.PUSH_TELEMETRY, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
});
