import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

export const deleteShareGroupOffsetsRequest = request(ApiKey.DELETE_SHARE_GROUP_OFFSETS, {
  groupId: string("0+", { entityType: "groupId" }),
  topics: array(
    "0+",
    struct("DeleteShareGroupOffsetsRequestTopic", {
      topicName: string("0+", { entityType: "topicName" }),
    }),
  ),
});
export type DeleteShareGroupOffsetsRequest = ValueOf<typeof deleteShareGroupOffsetsRequest>;

export const deleteShareGroupOffsetsResponse = response(ApiKey.DELETE_SHARE_GROUP_OFFSETS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+", default: null }),
  responses: array(
    "0+",
    struct("DeleteShareGroupOffsetsResponseTopic", {
      topicName: string("0+", { entityType: "topicName" }),
      topicId: uuid("0+"),
      errorCode: int16("0+"),
      errorMessage: string("0+", { nullableVersions: "0+", default: null }),
    }),
  ),
});
export type DeleteShareGroupOffsetsResponseInput = InputOf<typeof deleteShareGroupOffsetsResponse>;
