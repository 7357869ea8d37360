import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bytes, int16, int32, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 static members (KIP-345). v5 protocol type and name (KIP-559). */
export const syncGroupRequest = request(ApiKey.SYNC_GROUP, {
  groupId: string("0+", { entityType: "groupId" }),
  generationId: int32("0+"),
  memberId: string("0+"),
  groupInstanceId: string("3+", { nullableVersions: "3+", default: null }),
  protocolType: string("5+", { nullableVersions: "5+", default: null, ignorable: true }),
  protocolName: string("5+", { nullableVersions: "5+", default: null, ignorable: true }),
  assignments: array(
    "0+",
    struct("SyncGroupRequestAssignment", { memberId: string("0+"), assignment: bytes("0+") }),
  ),
});
export type SyncGroupRequest = ValueOf<typeof syncGroupRequest>;

export const syncGroupResponse = response(ApiKey.SYNC_GROUP, {
  throttleTimeMs: int32("1+", { ignorable: true }),
  errorCode: int16("0+"),
  protocolType: string("5+", { nullableVersions: "5+", default: null, ignorable: true }),
  protocolName: string("5+", { nullableVersions: "5+", default: null, ignorable: true }),
  assignment: bytes("0+"),
});
export type SyncGroupResponse = ValueOf<typeof syncGroupResponse>;
export type SyncGroupResponseInput = InputOf<typeof syncGroupResponse>;
