import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, string, struct } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/** v3 THROTTLING_QUOTA_EXCEEDED (KIP-599). */
export const createPartitionsRequest = request(ApiKey.CREATE_PARTITIONS, {
  topics: array(
    "0+",
    struct("CreatePartitionsTopic", {
      name: string("0+", { entityType: "topicName", mapKey: true }),
      count: int32("0+"),
      assignments: array(
        "0+",
        struct("CreatePartitionsAssignment", {
          brokerIds: array("0+", "int32", { entityType: "brokerId" }),
        }),
        { nullableVersions: "0+" },
      ),
    }),
  ),
  timeoutMs: int32("0+"),
  validateOnly: bool("0+"),
});
export type CreatePartitionsRequest = ValueOf<typeof createPartitionsRequest>;

export const createPartitionsResponse = response(ApiKey.CREATE_PARTITIONS, {
  throttleTimeMs: int32("0+"),
  results: array(
    "0+",
    struct("CreatePartitionsTopicResult", {
      name: string("0+", { entityType: "topicName" }),
      errorCode: int16("0+"),
      errorMessage: string("0+", { nullableVersions: "0+", default: null }),
    }),
  ),
});
export type CreatePartitionsResponse = ValueOf<typeof createPartitionsResponse>;
