import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, nested, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { topicPartitions } from "../structs/groups.ts";

/** v1 subscriptions by pattern (KIP-848), member ids from the client (KIP-1082). */
export const consumerGroupHeartbeatRequest = request(ApiKey.CONSUMER_GROUP_HEARTBEAT, {
  groupId: string("0+", { entityType: "groupId" }),
  memberId: string("0+"),
  memberEpoch: int32("0+"),
  instanceId: string("0+", { nullableVersions: "0+", default: null }),
  rackId: string("0+", { nullableVersions: "0+", default: null }),
  rebalanceTimeoutMs: int32("0+", { default: -1 }),
  subscribedTopicNames: array("0+", "string", {
    nullableVersions: "0+",
    default: null,
    entityType: "topicName",
  }),
  subscribedTopicRegex: string("1+", { nullableVersions: "1+", default: null }),
  serverAssignor: string("0+", { nullableVersions: "0+", default: null }),
  topicPartitions: array("0+", topicPartitions, { nullableVersions: "0+", default: null }),
});
export type ConsumerGroupHeartbeatRequest = ValueOf<typeof consumerGroupHeartbeatRequest>;
export type ConsumerGroupHeartbeatRequestInput = InputOf<typeof consumerGroupHeartbeatRequest>;

export const consumerGroupHeartbeatResponse = response(ApiKey.CONSUMER_GROUP_HEARTBEAT, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+", default: null }),
  memberId: string("0+", { nullableVersions: "0+", default: null }),
  memberEpoch: int32("0+"),
  heartbeatIntervalMs: int32("0+"),
  assignment: nested(
    "0+",
    struct("Assignment", { topicPartitions: array("0+", topicPartitions) }),
    { nullableVersions: "0+", default: null },
  ),
});
export type ConsumerGroupHeartbeatResponseInput = InputOf<typeof consumerGroupHeartbeatResponse>;
