import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct, uuid } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { knownLeaderOfTopic, leaderEndpoint, quorumNodeEndpoint } from "../structs/quorum.ts";

/** v1 candidates by id and directory, addresses of the leader (KIP-853). */
export const endQuorumEpochRequest = request(ApiKey.END_QUORUM_EPOCH, {
  clusterId: string("0+", { nullableVersions: "0+", default: null }),
  topics: array(
    "0+",
    struct("TopicData", {
      topicName: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("PartitionData", {
          partitionIndex: int32("0+"),
          leaderId: int32("0+", { entityType: "brokerId" }),
          leaderEpoch: int32("0+"),
          preferredSuccessors: array("0", "int32", { ignorable: true }),
          preferredCandidates: array(
            "1+",
            struct("ReplicaInfo", {
              candidateId: int32("1+", { entityType: "brokerId" }),
              candidateDirectoryId: uuid("1+"),
            }),
            { ignorable: true },
          ),
        }),
      ),
    }),
  ),
  leaderEndpoints: array("1+", leaderEndpoint, { ignorable: true }),
});
export type EndQuorumEpochRequest = ValueOf<typeof endQuorumEpochRequest>;
export type EndQuorumEpochRequestInput = InputOf<typeof endQuorumEpochRequest>;

export const endQuorumEpochResponse = response(ApiKey.END_QUORUM_EPOCH, {
  errorCode: int16("0+"),
  topics: array("0+", knownLeaderOfTopic),
  nodeEndpoints: array("1+", quorumNodeEndpoint, { taggedVersions: "1+", tag: 0 }),
});
export type EndQuorumEpochResponseInput = InputOf<typeof endQuorumEpochResponse>;
