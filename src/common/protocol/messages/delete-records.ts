import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const deleteRecordsRequest = request(ApiKey.DELETE_RECORDS, {
  topics: array(
    "0+",
    struct("DeleteRecordsTopic", {
      name: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("DeleteRecordsPartition", { partitionIndex: int32("0+"), offset: int64("0+") }),
      ),
    }),
  ),
  timeoutMs: int32("0+"),
});
export type DeleteRecordsRequest = ValueOf<typeof deleteRecordsRequest>;

export const deleteRecordsResponse = response(ApiKey.DELETE_RECORDS, {
  throttleTimeMs: int32("0+"),
  topics: array(
    "0+",
    struct("DeleteRecordsTopicResult", {
      name: string("0+", { entityType: "topicName", mapKey: true }),
      partitions: array(
        "0+",
        struct("DeleteRecordsPartitionResult", {
          partitionIndex: int32("0+", { mapKey: true }),
          lowWatermark: int64("0+"),
          errorCode: int16("0+"),
        }),
      ),
    }),
  ),
});
export type DeleteRecordsResponse = ValueOf<typeof deleteRecordsResponse>;
export type DeleteRecordsResponseInput = InputOf<typeof deleteRecordsResponse>;
