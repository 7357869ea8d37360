/** ShareGroupDescribe, version 1 (KIP-932). */

import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { ShareGroupDescribeResponseInput } from "../../../../common/protocol/messages/share-group-describe.ts";
import type { ElementOf } from "../../../../common/protocol/schema.ts";
import { undescribedEpochGroup, withNames } from "../consumer/consumer-group-describe.ts";
import type { GroupMachine } from "../group-machine.ts";

export type DescribedShareGroup = ElementOf<ShareGroupDescribeResponseInput["groups"]>;

const ASSIGNOR = "simple";

/** Describes the committed state of a group. */
export function describeShareGroup(machine: GroupMachine, groupId: string): DescribedShareGroup {
  const group = machine.committedGroup(groupId);
  if (group?.type !== "share") {
    const what = group === undefined ? "not found" : "is not a share group";
    const errorMessage = `Group ${groupId} ${what}.`;
    return { ...undescribedEpochGroup(groupId, ErrorCode.GROUP_ID_NOT_FOUND), errorMessage };
  }
  return {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: group.committedState(),
    groupEpoch: group.committedEpoch,
    assignmentEpoch: group.committedAssignment.epoch,
    assignorName: ASSIGNOR,
    members: [...group.committedMembers()].map(([memberId, member]) => {
      const { memberEpoch, assignedPartitions } = group.committedCurrent(memberId);
      const assignment = { topicPartitions: withNames(machine.image, assignedPartitions) };
      return { memberId, memberEpoch, ...member, assignment };
    }),
  };
}
