import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { int16, int32, string } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 static members (KIP-345). */
export const heartbeatRequest = request(ApiKey.HEARTBEAT, {
  groupId: string("0+", { entityType: "groupId" }),
  generationId: int32("0+"),
  memberId: string("0+"),
  groupInstanceId: string("3+", { nullableVersions: "3+", default: null }),
});
export type HeartbeatRequest = ValueOf<typeof heartbeatRequest>;

export const heartbeatResponse = response(ApiKey.HEARTBEAT, {
  throttleTimeMs: int32("1+", { ignorable: true }),
  errorCode: int16("0+"),
});
export type HeartbeatResponse = ValueOf<typeof heartbeatResponse>;
export type HeartbeatResponseInput = InputOf<typeof heartbeatResponse>;
