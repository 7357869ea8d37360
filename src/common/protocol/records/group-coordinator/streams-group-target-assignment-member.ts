import { array, message, string } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { taskIds } from "../../structs/streams-groups.ts";

export const streamsGroupTargetAssignmentMemberKey = message(
  "StreamsGroupTargetAssignmentMemberKey",
  { kind: "coordinator-key", apiKey: 21, versions: "0", flexibleVersions: "none" },
  { groupId: string("0"), memberId: string("0") },
);

export const streamsGroupTargetAssignmentMemberValue = message(
  "StreamsGroupTargetAssignmentMemberValue",
  { kind: "coordinator-value", apiKey: 21, versions: "0", flexibleVersions: "0+" },
  {
    activeTasks: array("0+", taskIds),
    standbyTasks: array("0+", taskIds),
    warmupTasks: array("0+", taskIds),
  },
);
export type StreamsGroupTargetAssignmentMemberValue = ValueOf<
  typeof streamsGroupTargetAssignmentMemberValue
>;
