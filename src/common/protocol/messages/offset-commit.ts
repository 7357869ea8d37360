import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/**
 * v5 no retention time (KIP-211). v6 leader epochs (KIP-320). v7 static members (KIP-345). v9
 * member epochs (KIP-848). v10 topic ids (KIP-848).
 */
export const offsetCommitRequest = request(ApiKey.OFFSET_COMMIT, {
  groupId: string("0+", { entityType: "groupId" }),
  generationIdOrMemberEpoch: int32("1+", { default: -1, ignorable: true }),
  memberId: string("1+", { ignorable: true }),
  groupInstanceId: string("7+", { nullableVersions: "7+", default: null }),
  retentionTimeMs: int64("2-4", { default: -1, ignorable: true, saturates: true }),
  topics: array(
    "0+",
    struct("OffsetCommitRequestTopic", {
      name: string("0-9", { ignorable: true, entityType: "topicName" }),
      topicId: uuid("10+", { ignorable: true }),
      partitions: array(
        "0+",
        struct("OffsetCommitRequestPartition", {
          partitionIndex: int32("0+"),
          committedOffset: int64("0+"),
          committedLeaderEpoch: int32("6+", { default: -1, ignorable: true }),
          committedMetadata: string("0+", { nullableVersions: "0+" }),
        }),
      ),
    }),
  ),
});
export type OffsetCommitRequest = ValueOf<typeof offsetCommitRequest>;

export const offsetCommitResponse = response(ApiKey.OFFSET_COMMIT, {
  throttleTimeMs: int32("3+", { ignorable: true }),
  topics: array(
    "0+",
    struct("OffsetCommitResponseTopic", {
      name: string("0-9", { ignorable: true, entityType: "topicName" }),
      topicId: uuid("10+", { ignorable: true }),
      partitions: array(
        "0+",
        struct("OffsetCommitResponsePartition", {
          partitionIndex: int32("0+"),
          errorCode: int16("0+"),
        }),
      ),
    }),
  ),
});
export type OffsetCommitResponse = ValueOf<typeof offsetCommitResponse>;
export type OffsetCommitResponseInput = InputOf<typeof offsetCommitResponse>;
