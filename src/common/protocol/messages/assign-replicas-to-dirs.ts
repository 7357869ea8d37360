import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int64, struct, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const assignReplicasToDirsRequest = request(ApiKey.ASSIGN_REPLICAS_TO_DIRS, {
  brokerId: int32("0+", { entityType: "brokerId" }),
  brokerEpoch: int64("0+", { default: -1 }),
  directories: array(
    "0+",
    struct("DirectoryData", {
      id: uuid("0+"),
      topics: array(
        "0+",
        struct("TopicData", {
          topicId: uuid("0+"),
          partitions: array("0+", struct("PartitionData", { partitionIndex: int32("0+") })),
        }),
      ),
    }),
  ),
});
export type AssignReplicasToDirsRequest = ValueOf<typeof assignReplicasToDirsRequest>;

export const assignReplicasToDirsResponse = response(ApiKey.ASSIGN_REPLICAS_TO_DIRS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  directories: array(
    "0+",
    struct("DirectoryData", {
      id: uuid("0+"),
      topics: array(
        "0+",
        struct("TopicData", {
          topicId: uuid("0+"),
          partitions: array(
            "0+",
            struct("PartitionData", { partitionIndex: int32("0+"), errorCode: int16("0+") }),
          ),
        }),
      ),
    }),
  ),
});
export type AssignReplicasToDirsResponse = ValueOf<typeof assignReplicasToDirsResponse>;
