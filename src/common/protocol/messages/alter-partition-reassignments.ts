import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, string, struct } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/** v1 may forbid another replication factor (KIP-860). */
export const alterPartitionReassignmentsRequest = request(ApiKey.ALTER_PARTITION_REASSIGNMENTS, {
  timeoutMs: int32("0+", { default: 60000 }),
  allowReplicationFactorChange: bool("1+", { default: true }),
  topics: array(
    "0+",
    struct("ReassignableTopic", {
      name: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("ReassignablePartition", {
          partitionIndex: int32("0+"),
          replicas: array("0+", "int32", {
            nullableVersions: "0+",
            default: null,
            entityType: "brokerId",
          }),
        }),
      ),
    }),
  ),
});
export type AlterPartitionReassignmentsRequest = ValueOf<typeof alterPartitionReassignmentsRequest>;

export const alterPartitionReassignmentsResponse = response(ApiKey.ALTER_PARTITION_REASSIGNMENTS, {
  throttleTimeMs: int32("0+"),
  allowReplicationFactorChange: bool("1+", { default: true, ignorable: true }),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+" }),
  responses: array(
    "0+",
    struct("ReassignableTopicResponse", {
      name: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("ReassignablePartitionResponse", {
          partitionIndex: int32("0+"),
          errorCode: int16("0+"),
          errorMessage: string("0+", { nullableVersions: "0+" }),
        }),
      ),
    }),
  ),
});
export type AlterPartitionReassignmentsResponse = ValueOf<
  typeof alterPartitionReassignmentsResponse
>;
