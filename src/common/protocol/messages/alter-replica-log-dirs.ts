import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const alterReplicaLogDirsRequest = request(ApiKey.ALTER_REPLICA_LOG_DIRS, {
  dirs: array(
    "0+",
    struct("AlterReplicaLogDir", {
      path: string("0+", { mapKey: true }),
      topics: array(
        "0+",
        struct("AlterReplicaLogDirTopic", {
          name: string("0+", { entityType: "topicName", mapKey: true }),
          partitions: array("0+", "int32"),
        }),
      ),
    }),
  ),
});
export type AlterReplicaLogDirsRequest = ValueOf<typeof alterReplicaLogDirsRequest>;

export const alterReplicaLogDirsResponse = response(ApiKey.ALTER_REPLICA_LOG_DIRS, {
  throttleTimeMs: int32("0+"),
  results: array(
    "0+",
    struct("AlterReplicaLogDirTopicResult", {
      topicName: string("0+", { entityType: "topicName" }),
      partitions: array(
        "0+",
        struct("AlterReplicaLogDirPartitionResult", {
          partitionIndex: int32("0+"),
          errorCode: int16("0+"),
        }),
      ),
    }),
  ),
});
export type AlterReplicaLogDirsResponseInput = InputOf<typeof alterReplicaLogDirsResponse>;
