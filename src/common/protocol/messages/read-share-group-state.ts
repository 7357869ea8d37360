import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { sharePartition, stateBatch } from "../structs/share-groups.ts";

export const readShareGroupStateRequest = request(ApiKey.READ_SHARE_GROUP_STATE, {
  groupId: string("0+"),
  topics: array(
    "0+",
    struct("ReadStateData", {
      topicId: uuid("0+"),
      partitions: array("0+", sharePartition),
    }),
  ),
});
export type ReadShareGroupStateRequest = ValueOf<typeof readShareGroupStateRequest>;

export const readShareGroupStateResponse = response(ApiKey.READ_SHARE_GROUP_STATE, {
  results: array(
    "0+",
    struct("ReadStateResult", {
      topicId: uuid("0+"),
      partitions: array(
        "0+",
        struct("PartitionResult", {
          partition: int32("0+"),
          errorCode: int16("0+"),
          errorMessage: string("0+", { nullableVersions: "0+", default: null }),
          stateEpoch: int32("0+"),
          startOffset: int64("0+"),
          stateBatches: array("0+", stateBatch),
        }),
      ),
    }),
  ),
});
export type ReadShareGroupStateResponseInput = InputOf<typeof readShareGroupStateResponse>;
