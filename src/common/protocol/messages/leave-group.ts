import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 several members, static ones too (KIP-345). v5 reason (KIP-800). */
export const leaveGroupRequest = request(ApiKey.LEAVE_GROUP, {
  groupId: string("0+", { entityType: "groupId" }),
  memberId: string("0-2"),
  members: array(
    "3+",
    struct("MemberIdentity", {
      memberId: string("3+"),
      groupInstanceId: string("3+", { nullableVersions: "3+", default: null }),
      reason: string("5+", { nullableVersions: "5+", default: null, ignorable: true }),
    }),
  ),
});
export type LeaveGroupRequest = ValueOf<typeof leaveGroupRequest>;

export const leaveGroupResponse = response(ApiKey.LEAVE_GROUP, {
  throttleTimeMs: int32("1+", { ignorable: true }),
  errorCode: int16("0+"),
  members: array(
    "3+",
    struct("MemberResponse", {
      memberId: string("3+"),
      groupInstanceId: string("3+", { nullableVersions: "3+" }),
      errorCode: int16("3+"),
    }),
  ),
});
export type LeaveGroupResponseInput = InputOf<typeof leaveGroupResponse>;
