import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int32, int64, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { sharePartitionResult, stateBatch } from "../structs/share-groups.ts";

/** v1 number of records that are done (KIP-1226). */
export const writeShareGroupStateRequest = request(ApiKey.WRITE_SHARE_GROUP_STATE, {
  groupId: string("0+"),
  topics: array(
    "0+",
    struct("WriteStateData", {
      topicId: uuid("0+"),
      partitions: array(
        "0+",
        struct("PartitionData", {
          partition: int32("0+"),
          stateEpoch: int32("0+"),
          leaderEpoch: int32("0+"),
          startOffset: int64("0+"),
          deliveryCompleteCount: int32("1+", { default: -1, ignorable: true }),
          stateBatches: array("0+", stateBatch),
        }),
      ),
    }),
  ),
});
export type WriteShareGroupStateRequest = ValueOf<typeof writeShareGroupStateRequest>;

export const writeShareGroupStateResponse = response(ApiKey.WRITE_SHARE_GROUP_STATE, {
  results: array(
    "0+",
    struct("WriteStateResult", {
      topicId: uuid("0+"),
      partitions: array("0+", sharePartitionResult),
    }),
  ),
});
export type WriteShareGroupStateResponseInput = InputOf<typeof writeShareGroupStateResponse>;
