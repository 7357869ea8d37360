import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { sharePartition } from "../structs/share-groups.ts";

/** v1 number of records that are done (KIP-1226). */
export const readShareGroupStateSummaryRequest = request(ApiKey.READ_SHARE_GROUP_STATE_SUMMARY, {
  groupId: string("0+"),
  topics: array(
    "0+",
    struct("ReadStateSummaryData", {
      topicId: uuid("0+"),
      partitions: array("0+", sharePartition),
    }),
  ),
});
export type ReadShareGroupStateSummaryRequest = ValueOf<typeof readShareGroupStateSummaryRequest>;

export const readShareGroupStateSummaryResponse = response(ApiKey.READ_SHARE_GROUP_STATE_SUMMARY, {
  results: array(
    "0+",
    struct("ReadStateSummaryResult", {
      topicId: uuid("0+"),
      partitions: array(
        "0+",
        struct("PartitionResult", {
          partition: int32("0+"),
          errorCode: int16("0+"),
          errorMessage: string("0+", { nullableVersions: "0+", default: null }),
          stateEpoch: int32("0+"),
          leaderEpoch: int32("0+"),
          startOffset: int64("0+"),
          deliveryCompleteCount: int32("1+", { default: -1, ignorable: true }),
        }),
      ),
    }),
  ),
});
export type ReadShareGroupStateSummaryResponseInput = InputOf<
  typeof readShareGroupStateSummaryResponse
>;
