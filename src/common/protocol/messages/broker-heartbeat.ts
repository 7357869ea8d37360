import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, int64 } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/** v1 offline log directories (KIP-858). v2 cordoned ones (KIP-1066). */
export const brokerHeartbeatRequest = request(ApiKey.BROKER_HEARTBEAT, {
  brokerId: int32("0+", { entityType: "brokerId" }),
  brokerEpoch: int64("0+", { default: -1 }),
  currentMetadataOffset: int64("0+"),
  wantFence: bool("0+"),
  wantShutDown: bool("0+"),
  offlineLogDirs: array("1+", "uuid", { taggedVersions: "1+", tag: 0 }),
  cordonedLogDirs: array("2+", "uuid", {
    nullableVersions: "2+",
    taggedVersions: "2+",
    tag: 1,
    default: null,
  }),
});
export type BrokerHeartbeatRequest = ValueOf<typeof brokerHeartbeatRequest>;

export const brokerHeartbeatResponse = response(ApiKey.BROKER_HEARTBEAT, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  isCaughtUp: bool("0+", { default: false }),
  isFenced: bool("0+", { default: true }),
  shouldShutDown: bool("0+"),
});
export type BrokerHeartbeatResponse = ValueOf<typeof brokerHeartbeatResponse>;
