/** ConsumerGroupDescribe, versions 0 and 1 (KIP-848). v1: the type of each member (KIP-1099). */

import type { Uuid } from "../../../../common/core/uuid.ts";
import type { MetadataImage } from "../../../metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { ConsumerGroupDescribeResponseInput } from "../../../../common/protocol/messages/consumer-group-describe.ts";
import type { ElementOf } from "../../../../common/protocol/schema.ts";
import type { GroupMachine } from "../group-machine.ts";
import type { ConsumerMember, CurrentAssignment } from "./consumer-group-records.ts";
import type { ConsumerGroup } from "./consumer-group.ts";
import { assignorName } from "./target-assignment.ts";
import type { TopicPartitions } from "./topic-partitions.ts";

export type DescribedConsumerGroup = ElementOf<ConsumerGroupDescribeResponseInput["groups"]>;
type DescribedMember = ElementOf<DescribedConsumerGroup["members"]>;

interface NamedPartitions extends TopicPartitions {
  readonly topicName: string;
}

const MemberType = { CLASSIC: 0, CONSUMER: 1 } as const;

/** Describes the committed state of a group. */
export function describeConsumerGroup(
  machine: GroupMachine,
  groupId: string,
): DescribedConsumerGroup {
  const group = machine.committedGroup(groupId);
  if (group?.type !== "consumer") {
    const what = group === undefined ? "not found" : "is not a consumer group";
    const errorMessage = `Group ${groupId} ${what}.`;
    return { ...undescribedEpochGroup(groupId, ErrorCode.GROUP_ID_NOT_FOUND), errorMessage };
  }
  const members = [...group.committedMembers()];
  return {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: group.committedState(),
    groupEpoch: group.committedEpoch,
    assignmentEpoch: group.committedAssignment.epoch,
    assignorName: assignorName(machine, members),
    members: members.map(([memberId, member]) =>
      describeMember(machine.image, group, memberId, member),
    ),
  };
}

/** The description of a group that cannot be read here. */
export function undescribedEpochGroup(
  groupId: string,
  errorCode: ErrorCode,
): DescribedConsumerGroup & { readonly members: [] } {
  return {
    errorCode,
    groupId,
    groupState: "",
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: "",
    members: [],
  };
}

function describeMember(
  image: MetadataImage,
  group: ConsumerGroup,
  memberId: string,
  member: ConsumerMember,
): DescribedMember {
  const current = group.committedCurrent(memberId);
  return {
    memberId,
    instanceId: member.instanceId,
    rackId: member.rackId,
    memberEpoch: current.memberEpoch,
    clientId: member.clientId,
    clientHost: member.clientHost,
    subscribedTopicNames: member.subscribedTopicNames,
    subscribedTopicRegex: member.subscribedTopicRegex,
    assignment: { topicPartitions: withNames(image, heldPartitions(current)) },
    targetAssignment: { topicPartitions: withNames(image, group.committedTarget(memberId)) },
    memberType: member.classicMemberMetadata === null ? MemberType.CONSUMER : MemberType.CLASSIC,
  };
}

/** A member is responsible for a partition until it has revoked it. */
function heldPartitions(current: CurrentAssignment): TopicPartitions[] {
  const held = new Map<Uuid, number[]>();
  for (const list of [current.assignedPartitions, current.partitionsPendingRevocation]) {
    for (const { topicId, partitions } of list) {
      held.set(topicId, [...(held.get(topicId) ?? []), ...partitions]);
    }
  }
  return Array.from(held, ([topicId, partitions]) => ({
    topicId,
    partitions: partitions.sort((a, b) => a - b),
  }));
}

/** Topics that were deleted are left out. */
export function withNames(
  image: MetadataImage,
  assigned: readonly TopicPartitions[],
): NamedPartitions[] {
  const named: NamedPartitions[] = [];
  for (const { topicId, partitions } of assigned) {
    const topicName = image.topicById(topicId)?.name;
    if (topicName !== undefined) named.push({ topicId, topicName, partitions });
  }
  return named;
}
