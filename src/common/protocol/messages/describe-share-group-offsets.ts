import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v1 lag (KIP-1226). */
export const describeShareGroupOffsetsRequest = request(ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS, {
  groups: array(
    "0+",
    struct("DescribeShareGroupOffsetsRequestGroup", {
      groupId: string("0+", { entityType: "groupId" }),
      topics: array(
        "0+",
        struct("DescribeShareGroupOffsetsRequestTopic", {
          topicName: string("0+", { entityType: "topicName" }),
          partitions: array("0+", "int32"),
        }),
        { nullableVersions: "0+" },
      ),
    }),
  ),
});
export type DescribeShareGroupOffsetsRequest = ValueOf<typeof describeShareGroupOffsetsRequest>;

export const describeShareGroupOffsetsResponse = response(ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS, {
  throttleTimeMs: int32("0+"),
  groups: array(
    "0+",
    struct("DescribeShareGroupOffsetsResponseGroup", {
      groupId: string("0+", { entityType: "groupId" }),
      topics: array(
        "0+",
        struct("DescribeShareGroupOffsetsResponseTopic", {
          topicName: string("0+", { entityType: "topicName" }),
          topicId: uuid("0+"),
          partitions: array(
            "0+",
            struct("DescribeShareGroupOffsetsResponsePartition", {
              partitionIndex: int32("0+"),
              startOffset: int64("0+"),
              leaderEpoch: int32("0+"),
              lag: int64("1+", { default: -1, ignorable: true }),
              errorCode: int16("0+"),
              errorMessage: string("0+", { nullableVersions: "0+", default: null }),
            }),
          ),
        }),
      ),
      errorCode: int16("0+"),
      errorMessage: string("0+", { nullableVersions: "0+", default: null }),
    }),
  ),
});
export type DescribeShareGroupOffsetsResponse = ValueOf<typeof describeShareGroupOffsetsResponse>;
export type DescribeShareGroupOffsetsResponseInput = InputOf<
  typeof describeShareGroupOffsetsResponse
>;
