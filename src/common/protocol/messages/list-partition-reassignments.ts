import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const listPartitionReassignmentsRequest = request(ApiKey.LIST_PARTITION_REASSIGNMENTS, {
  timeoutMs: int32("0+", { default: 60000 }),
  topics: array(
    "0+",
    struct("ListPartitionReassignmentsTopics", {
      name: string("0+", { entityType: "topicName" }),
      partitionIndexes: array("0+", "int32"),
    }),
    { nullableVersions: "0+", default: null },
  ),
});
export type ListPartitionReassignmentsRequest = ValueOf<typeof listPartitionReassignmentsRequest>;

export const listPartitionReassignmentsResponse = response(ApiKey.LIST_PARTITION_REASSIGNMENTS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+" }),
  topics: array(
    "0+",
    struct("OngoingTopicReassignment", {
      name: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("OngoingPartitionReassignment", {
          partitionIndex: int32("0+"),
          replicas: array("0+", "int32", { entityType: "brokerId" }),
          addingReplicas: array("0+", "int32", { entityType: "brokerId" }),
          removingReplicas: array("0+", "int32", { entityType: "brokerId" }),
        }),
      ),
    }),
  ),
});
export type ListPartitionReassignmentsResponse = ValueOf<typeof listPartitionReassignmentsResponse>;
