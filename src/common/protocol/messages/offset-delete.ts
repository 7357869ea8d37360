import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

export const offsetDeleteRequest = request(ApiKey.OFFSET_DELETE, {
  groupId: string("0+", { entityType: "groupId" }),
  topics: array(
    "0+",
    struct("OffsetDeleteRequestTopic", {
      name: string("0+", { entityType: "topicName", mapKey: true }),
      partitions: array(
        "0+",
        struct("OffsetDeleteRequestPartition", { partitionIndex: int32("0+") }),
      ),
    }),
  ),
});
export type OffsetDeleteRequest = ValueOf<typeof offsetDeleteRequest>;

export const offsetDeleteResponse = response(ApiKey.OFFSET_DELETE, {
  errorCode: int16("0+"),
  throttleTimeMs: int32("0+", { ignorable: true }),
  topics: array(
    "0+",
    struct("OffsetDeleteResponseTopic", {
      name: string("0+", { entityType: "topicName", mapKey: true }),
      partitions: array(
        "0+",
        struct("OffsetDeleteResponsePartition", {
          partitionIndex: int32("0+", { mapKey: true }),
          errorCode: int16("0+"),
        }),
      ),
    }),
  ),
});
export type OffsetDeleteResponseInput = InputOf<typeof offsetDeleteResponse>;
