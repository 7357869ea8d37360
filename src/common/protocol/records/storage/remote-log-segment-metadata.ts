import { array, bool, bytes, int32, int64, int8, message, nested } from "../../schema.ts";
import { remoteLogSegmentId, segmentLeaderEpoch } from "../../structs/remote-storage.ts";

export const remoteLogSegmentMetadataRecord = message(
  "RemoteLogSegmentMetadataRecord",
  { kind: "metadata", apiKey: 0, versions: "0", flexibleVersions: "0+" },
  {
    remoteLogSegmentId: nested("0+", remoteLogSegmentId),
    startOffset: int64("0+"),
    endOffset: int64("0+"),
    brokerId: int32("0+"),
    maxTimestampMs: int64("0+"),
    eventTimestampMs: int64("0+"),
    segmentLeaderEpochs: array("0+", segmentLeaderEpoch),
    segmentSizeInBytes: int32("0+"),
    customMetadata: bytes("0+", { nullableVersions: "0+", default: null }),
    remoteLogSegmentState: int8("0+"),
    txnIndexEmpty: bool("0+", { taggedVersions: "0+", tag: 0 }),
  },
);
