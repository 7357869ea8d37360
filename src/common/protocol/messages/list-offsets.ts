import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/**
 * v2 isolation levels (KIP-98). v4 leader epochs (KIP-320). v7 greatest timestamp (KIP-734). v8
 * earliest local offset (KIP-405). v9 latest tiered offset (KIP-1005). v10 timeout (KIP-1075). v11
 * earliest offset that waits for its upload (KIP-1023).
 */
export const listOffsetsRequest = request(ApiKey.LIST_OFFSETS, {
  replicaId: int32("0+", { entityType: "brokerId" }),
  isolationLevel: int8("2+"),
  topics: array(
    "0+",
    struct("ListOffsetsTopic", {
      name: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("ListOffsetsPartition", {
          partitionIndex: int32("0+"),
          currentLeaderEpoch: int32("4+", { default: -1, ignorable: true }),
          timestamp: int64("0+", { saturates: true }),
        }),
      ),
    }),
  ),
  timeoutMs: int32("10+", { ignorable: true }),
});
export type ListOffsetsRequest = ValueOf<typeof listOffsetsRequest>;

export const listOffsetsResponse = response(ApiKey.LIST_OFFSETS, {
  throttleTimeMs: int32("2+", { ignorable: true }),
  topics: array(
    "0+",
    struct("ListOffsetsTopicResponse", {
      name: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("ListOffsetsPartitionResponse", {
          partitionIndex: int32("0+"),
          errorCode: int16("0+"),
          timestamp: int64("1+", { default: -1 }),
          offset: int64("1+", { default: -1 }),
          leaderEpoch: int32("4+", { default: -1 }),
        }),
      ),
    }),
  ),
});
export type ListOffsetsResponse = ValueOf<typeof listOffsetsResponse>;
export type ListOffsetsResponseInput = InputOf<typeof listOffsetsResponse>;
