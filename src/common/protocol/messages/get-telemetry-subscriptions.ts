import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

export const getTelemetrySubscriptionsRequest = request(ApiKey.GET_TELEMETRY_SUBSCRIPTIONS, {
  clientInstanceId: uuid("0+"),
});

export const getTelemetrySubscriptionsResponse = response(ApiKey.GET_TELEMETRY_SUBSCRIPTIONS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  clientInstanceId: uuid("0+"),
  subscriptionId: int32("0+"),
  acceptedCompressionTypes: array("0+", "int8"),
  pushIntervalMs: int32("0+"),
  telemetryMaxBytes: int32("0+"),
  deltaTemporality: bool("0+"),
  requestedMetrics: array("0+", "string"),
});
export type GetTelemetrySubscriptionsResponse = ValueOf<typeof getTelemetrySubscriptionsResponse>;
export type GetTelemetrySubscriptionsResponseInput = InputOf<
  typeof getTelemetrySubscriptionsResponse
>;
