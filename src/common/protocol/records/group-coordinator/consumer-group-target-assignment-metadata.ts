import { int32, int64, message, string } from "../../schema.ts";

export const consumerGroupTargetAssignmentMetadataKey = message(
  "ConsumerGroupTargetAssignmentMetadataKey",
  { kind: "coordinator-key", apiKey: 6, versions: "0", flexibleVersions: "none" },
  { groupId: string("0") },
);

export const consumerGroupTargetAssignmentMetadataValue = message(
  "ConsumerGroupTargetAssignmentMetadataValue",
  { kind: "coordinator-value", apiKey: 6, versions: "0", flexibleVersions: "0+" },
  {
    assignmentEpoch: int32("0+"),
    assignmentTimestamp: int64("0+", { taggedVersions: "0+", tag: 0, default: 0, ignorable: true }),
  },
);
