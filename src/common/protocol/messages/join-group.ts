import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, bytes, int16, int32, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/**
 * v1 rebalance timeout (KIP-62). v4 the first response only assigns a member id (KIP-394). v5
 * static members (KIP-345). v7 protocol type in the response (KIP-559). v8 reason (KIP-800). v9 the
 * leader may keep the assignment (KIP-814).
 */
export const joinGroupRequest = request(ApiKey.JOIN_GROUP, {
  groupId: string("0+", { entityType: "groupId" }),
  sessionTimeoutMs: int32("0+"),
  rebalanceTimeoutMs: int32("1+", { default: -1, ignorable: true }),
  memberId: string("0+"),
  groupInstanceId: string("5+", { nullableVersions: "5+", default: null }),
  protocolType: string("0+"),
  protocols: array(
    "0+",
    struct("JoinGroupRequestProtocol", {
      name: string("0+", { mapKey: true }),
      metadata: bytes("0+"),
    }),
  ),
  reason: string("8+", { nullableVersions: "8+", default: null, ignorable: true }),
});
export type JoinGroupRequest = ValueOf<typeof joinGroupRequest>;

export const joinGroupResponse = response(ApiKey.JOIN_GROUP, {
  throttleTimeMs: int32("2+", { ignorable: true }),
  errorCode: int16("0+"),
  generationId: int32("0+", { default: -1 }),
  protocolType: string("7+", { nullableVersions: "7+", default: null, ignorable: true }),
  protocolName: string("0+", { nullableVersions: "7+" }),
  leader: string("0+"),
  skipAssignment: bool("9+", { default: false }),
  memberId: string("0+"),
  members: array(
    "0+",
    struct("JoinGroupResponseMember", {
      memberId: string("0+"),
      groupInstanceId: string("5+", { nullableVersions: "5+", default: null, ignorable: true }),
      metadata: bytes("0+"),
    }),
  ),
});
export type JoinGroupResponse = ValueOf<typeof joinGroupResponse>;
export type JoinGroupResponseInput = InputOf<typeof joinGroupResponse>;
