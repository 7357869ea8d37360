import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, nested, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { topicPartitions } from "../structs/groups.ts";

export const shareGroupHeartbeatRequest = request(ApiKey.SHARE_GROUP_HEARTBEAT, {
  groupId: string("0+", { entityType: "groupId" }),
  memberId: string("0+"),
  memberEpoch: int32("0+"),
  rackId: string("0+", { nullableVersions: "0+", default: null }),
  subscribedTopicNames: array("0+", "string", {
    nullableVersions: "0+",
    default: null,
    entityType: "topicName",
  }),
});
export type ShareGroupHeartbeatRequest = ValueOf<typeof shareGroupHeartbeatRequest>;

export const shareGroupHeartbeatResponse = response(ApiKey.SHARE_GROUP_HEARTBEAT, {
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
export type ShareGroupHeartbeatResponseInput = InputOf<typeof shareGroupHeartbeatResponse>;
