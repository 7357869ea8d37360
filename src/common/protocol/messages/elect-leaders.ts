import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v1 unclean elections (KIP-460). */
export const electLeadersRequest = request(ApiKey.ELECT_LEADERS, {
  electionType: int8("1+"),
  topicPartitions: array(
    "0+",
    struct("TopicPartitions", {
      topic: string("0+", { entityType: "topicName", mapKey: true }),
      partitions: array("0+", "int32"),
    }),
    { nullableVersions: "0+" },
  ),
  timeoutMs: int32("0+", { default: 60000 }),
});
export type ElectLeadersRequest = ValueOf<typeof electLeadersRequest>;

export const electLeadersResponse = response(ApiKey.ELECT_LEADERS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("1+"),
  replicaElectionResults: array(
    "0+",
    struct("ReplicaElectionResult", {
      topic: string("0+", { entityType: "topicName" }),
      partitionResult: array(
        "0+",
        struct("PartitionResult", {
          partitionId: int32("0+"),
          errorCode: int16("0+"),
          errorMessage: string("0+", { nullableVersions: "0+" }),
        }),
      ),
    }),
  ),
});
export type ElectLeadersResponse = ValueOf<typeof electLeadersResponse>;
export type ElectLeadersResponseInput = InputOf<typeof electLeadersResponse>;
