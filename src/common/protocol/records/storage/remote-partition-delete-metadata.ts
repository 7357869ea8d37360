import { int32, int64, int8, message, nested } from "../../schema.ts";
import { topicIdPartition } from "../../structs/remote-storage.ts";

export const remotePartitionDeleteMetadataRecord = message(
  "RemotePartitionDeleteMetadataRecord",
  { kind: "metadata", apiKey: 2, versions: "0", flexibleVersions: "0+" },
  {
    topicIdPartition: nested("0+", topicIdPartition),
    brokerId: int32("0+"),
    eventTimestampMs: int64("0+"),
    remotePartitionDeleteState: int8("0+"),
  },
);
