import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int32, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { sharePartitionResult } from "../structs/share-groups.ts";

export const deleteShareGroupStateRequest = request(ApiKey.DELETE_SHARE_GROUP_STATE, {
  groupId: string("0+"),
  topics: array(
    "0+",
    struct("DeleteStateData", {
      topicId: uuid("0+"),
      partitions: array("0+", struct("PartitionData", { partition: int32("0+") })),
    }),
  ),
});
export type DeleteShareGroupStateRequest = ValueOf<typeof deleteShareGroupStateRequest>;

export const deleteShareGroupStateResponse = response(ApiKey.DELETE_SHARE_GROUP_STATE, {
  results: array(
    "0+",
    struct("DeleteStateResult", {
      topicId: uuid("0+"),
      partitions: array("0+", sharePartitionResult),
    }),
  ),
});
export type DeleteShareGroupStateResponseInput = InputOf<typeof deleteShareGroupStateResponse>;
