import { array, message, string } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { targetPartitions } from "../../structs/groups.ts";

export const shareGroupTargetAssignmentMemberKey = message(
  "ShareGroupTargetAssignmentMemberKey",
  { kind: "coordinator-key", apiKey: 13, versions: "0", flexibleVersions: "none" },
  { groupId: string("0"), memberId: string("0") },
);

export const shareGroupTargetAssignmentMemberValue = message(
  "ShareGroupTargetAssignmentMemberValue",
  { kind: "coordinator-value", apiKey: 13, versions: "0", flexibleVersions: "0+" },
  {
    topicPartitions: array("0+", targetPartitions),
  },
);
export type ShareGroupTargetAssignmentMemberValue = ValueOf<
  typeof shareGroupTargetAssignmentMemberValue
>;
