import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 error messages. */
export const deleteGroupsRequest = request(ApiKey.DELETE_GROUPS, {
  groupsNames: array("0+", "string", { entityType: "groupId" }),
});
export type DeleteGroupsRequest = ValueOf<typeof deleteGroupsRequest>;

export const deleteGroupsResponse = response(ApiKey.DELETE_GROUPS, {
  throttleTimeMs: int32("0+"),
  results: array(
    "0+",
    struct("DeletableGroupResult", {
      groupId: string("0+", { entityType: "groupId", mapKey: true }),
      errorCode: int16("0+"),
      errorMessage: string("3+", { nullableVersions: "3+", default: null, ignorable: true }),
    }),
  ),
});
export type DeleteGroupsResponseInput = InputOf<typeof deleteGroupsResponse>;
