import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 replica ids. */
export const offsetForLeaderEpochRequest = request(ApiKey.OFFSET_FOR_LEADER_EPOCH, {
  replicaId: int32("3+", { default: -2, ignorable: true, entityType: "brokerId" }),
  topics: array(
    "0+",
    struct("OffsetForLeaderTopic", {
      topic: string("0+", { entityType: "topicName", mapKey: true }),
      partitions: array(
        "0+",
        struct("OffsetForLeaderPartition", {
          partition: int32("0+"),
          currentLeaderEpoch: int32("2+", { default: -1, ignorable: true }),
          leaderEpoch: int32("0+"),
        }),
      ),
    }),
  ),
});
export type OffsetForLeaderEpochRequest = ValueOf<typeof offsetForLeaderEpochRequest>;

export const offsetForLeaderEpochResponse = response(ApiKey.OFFSET_FOR_LEADER_EPOCH, {
  throttleTimeMs: int32("2+", { ignorable: true }),
  topics: array(
    "0+",
    struct("OffsetForLeaderTopicResult", {
      topic: string("0+", { entityType: "topicName", mapKey: true }),
      partitions: array(
        "0+",
        struct("EpochEndOffset", {
          errorCode: int16("0+"),
          partition: int32("0+"),
          leaderEpoch: int32("1+", { default: -1, ignorable: true }),
          endOffset: int64("0+", { default: -1 }),
        }),
      ),
    }),
  ),
});
export type OffsetForLeaderEpochResponse = ValueOf<typeof offsetForLeaderEpochResponse>;
export type OffsetForLeaderEpochResponseInput = InputOf<typeof offsetForLeaderEpochResponse>;
