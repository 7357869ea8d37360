import { bytes, int32, int64, int8, message, nested } from "../../schema.ts";
import { remoteLogSegmentId } from "../../structs/remote-storage.ts";

export const remoteLogSegmentMetadataUpdateRecord = message(
  "RemoteLogSegmentMetadataUpdateRecord",
  { kind: "metadata", apiKey: 1, versions: "0", flexibleVersions: "0+" },
  {
    remoteLogSegmentId: nested("0+", remoteLogSegmentId),
    brokerId: int32("0+"),
    eventTimestampMs: int64("0+"),
    customMetadata: bytes("0+", { nullableVersions: "0+", default: null }),
    remoteLogSegmentState: int8("0+"),
  },
);
