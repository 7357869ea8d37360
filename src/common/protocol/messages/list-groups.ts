import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v4 states (KIP-518). v5 types (KIP-848). */
export const listGroupsRequest = request(ApiKey.LIST_GROUPS, {
  statesFilter: array("4+", "string"),
  typesFilter: array("5+", "string"),
});
export type ListGroupsRequest = ValueOf<typeof listGroupsRequest>;

export const listGroupsResponse = response(ApiKey.LIST_GROUPS, {
  throttleTimeMs: int32("1+", { ignorable: true }),
  errorCode: int16("0+"),
  groups: array(
    "0+",
    struct("ListedGroup", {
      groupId: string("0+", { entityType: "groupId" }),
      protocolType: string("0+"),
      groupState: string("4+", { ignorable: true }),
      groupType: string("5+", { ignorable: true }),
    }),
  ),
});
export type ListGroupsResponseInput = InputOf<typeof listGroupsResponse>;
