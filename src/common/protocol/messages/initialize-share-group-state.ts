import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int32, int64, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { sharePartitionResult } from "../structs/share-groups.ts";

export const initializeShareGroupStateRequest = request(ApiKey.INITIALIZE_SHARE_GROUP_STATE, {
  groupId: string("0+"),
  topics: array(
    "0+",
    struct("InitializeStateData", {
      topicId: uuid("0+"),
      partitions: array(
        "0+",
        struct("PartitionData", {
          partition: int32("0+"),
          stateEpoch: int32("0+"),
          startOffset: int64("0+"),
        }),
      ),
    }),
  ),
});
export type InitializeShareGroupStateRequest = ValueOf<typeof initializeShareGroupStateRequest>;

export const initializeShareGroupStateResponse = response(ApiKey.INITIALIZE_SHARE_GROUP_STATE, {
  results: array(
    "0+",
    struct("InitializeStateResult", {
      topicId: uuid("0+"),
      partitions: array("0+", sharePartitionResult),
    }),
  ),
});
export type InitializeShareGroupStateResponseInput = InputOf<
  typeof initializeShareGroupStateResponse
>;
