import { int32, int64, message, string } from "../../schema.ts";

export const shareGroupTargetAssignmentMetadataKey = message(
  "ShareGroupTargetAssignmentMetadataKey",
  { kind: "coordinator-key", apiKey: 12, versions: "0", flexibleVersions: "none" },
  { groupId: string("0") },
);

export const shareGroupTargetAssignmentMetadataValue = message(
  "ShareGroupTargetAssignmentMetadataValue",
  { kind: "coordinator-value", apiKey: 12, versions: "0", flexibleVersions: "0+" },
  {
    assignmentEpoch: int32("0+"),
    assignmentTimestamp: int64("0+", { taggedVersions: "0+", tag: 0, default: 0, ignorable: true }),
  },
);
