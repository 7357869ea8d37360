import { array, message, string } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { targetPartitions } from "../../structs/groups.ts";

export const consumerGroupTargetAssignmentMemberKey = message(
  "ConsumerGroupTargetAssignmentMemberKey",
  { kind: "coordinator-key", apiKey: 7, versions: "0", flexibleVersions: "none" },
  { groupId: string("0"), memberId: string("0") },
);

export const consumerGroupTargetAssignmentMemberValue = message(
  "ConsumerGroupTargetAssignmentMemberValue",
  { kind: "coordinator-value", apiKey: 7, versions: "0", flexibleVersions: "0+" },
  {
    topicPartitions: array("0+", targetPartitions),
  },
);
export type ConsumerGroupTargetAssignmentMemberValue = ValueOf<
  typeof consumerGroupTargetAssignmentMemberValue
>;
