import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, string, struct, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";
import { voterListener } from "../structs/quorum.ts";

/** v1 times of fetches (KIP-836). v2 directory ids and addresses (KIP-853). */
export const describeQuorumRequest = request(ApiKey.DESCRIBE_QUORUM, {
  topics: array(
    "0+",
    struct("TopicData", {
      topicName: string("0+", { entityType: "topicName" }),
      partitions: array("0+", struct("PartitionData", { partitionIndex: int32("0+") })),
    }),
  ),
});
export type DescribeQuorumRequest = ValueOf<typeof describeQuorumRequest>;

const replicaState = struct("ReplicaState", {
  replicaId: int32("0+", { entityType: "brokerId" }),
  replicaDirectoryId: uuid("2+"),
  logEndOffset: int64("0+"),
  lastFetchTimestamp: int64("1+", { default: -1, ignorable: true }),
  lastCaughtUpTimestamp: int64("1+", { default: -1, ignorable: true }),
});

export const describeQuorumResponse = response(ApiKey.DESCRIBE_QUORUM, {
  errorCode: int16("0+"),
  errorMessage: string("2+", { nullableVersions: "2+", ignorable: true }),
  topics: array(
    "0+",
    struct("TopicData", {
      topicName: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("PartitionData", {
          partitionIndex: int32("0+"),
          errorCode: int16("0+"),
          errorMessage: string("2+", { nullableVersions: "2+", ignorable: true }),
          leaderId: int32("0+", { entityType: "brokerId" }),
          leaderEpoch: int32("0+"),
          highWatermark: int64("0+"),
          currentVoters: array("0+", replicaState),
          observers: array("0+", replicaState),
        }),
      ),
    }),
  ),
  nodes: array(
    "2+",
    struct("Node", {
      nodeId: int32("2+", { entityType: "brokerId", mapKey: true }),
      listeners: array("2+", voterListener),
    }),
  ),
});
export type DescribeQuorumResponse = ValueOf<typeof describeQuorumResponse>;
