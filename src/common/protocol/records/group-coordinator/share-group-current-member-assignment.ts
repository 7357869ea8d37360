import { array, int32, int8, message, string } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { topicPartitions } from "../../structs/groups.ts";

export const shareGroupCurrentMemberAssignmentKey = message(
  "ShareGroupCurrentMemberAssignmentKey",
  { kind: "coordinator-key", apiKey: 14, versions: "0", flexibleVersions: "none" },
  { groupId: string("0"), memberId: string("0") },
);

export const shareGroupCurrentMemberAssignmentValue = message(
  "ShareGroupCurrentMemberAssignmentValue",
  { kind: "coordinator-value", apiKey: 14, versions: "0", flexibleVersions: "0+" },
  {
    memberEpoch: int32("0+"),
    previousMemberEpoch: int32("0+"),
    state: int8("0+"),
    assignedPartitions: array("0+", topicPartitions),
  },
);
export type ShareGroupCurrentMemberAssignmentValue = ValueOf<
  typeof shareGroupCurrentMemberAssignmentValue
>;
