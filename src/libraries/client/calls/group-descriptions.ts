import { MoldauError } from "../../../common/core/errors.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { ConsumerGroupDescribeResponse } from "../../../common/protocol/messages/consumer-group-describe.ts";
import type { DescribeGroupsResponse } from "../../../common/protocol/messages/describe-groups.ts";
import type { ShareGroupDescribeResponse } from "../../../common/protocol/messages/share-group-describe.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
  decodeSubscribedTopics,
} from "../group/classic/member-bytes.ts";
import { aclOperationsOf, type AclOperation } from "./names/acl-operations.ts";
import { groupStateOf, type GroupState, type GroupType } from "./names/group-types.ts";

/** The fields that members of all types of groups have. */
export interface GroupMember {
  readonly memberId: string;
  /** The instance id of a static member (KIP-345); null for other members. */
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  /** Address of the client as the broker sees it. */
  readonly host: string;
  /** The partitions that the member reads. */
  readonly assignment: readonly TopicPartition[];
}

/** The fields that all types of groups have. */
export interface GroupDescription {
  readonly group: string;
  readonly type: GroupType;
  readonly state: GroupState;
  /** `consumer`, `share`, `streams`, or the protocol type of other classic groups. */
  readonly protocolType: string;
  /** The assignor, such as `range`; empty if there is none at the moment. */
  readonly assignor: string;
  /** The address of the group's coordinator, as `host:port`. */
  readonly coordinator: string;
  /** The node id of the group's coordinator. */
  readonly coordinatorId: number;
  readonly members: readonly GroupMember[];
  /** The operations that this client may perform on the group, if requested (KIP-430). */
  readonly authorizedOperations: readonly AclOperation[] | null;
}

/** The broker that sent a description. */
export interface DescribedBy {
  readonly where: string;
  readonly coordinatorId: number;
  readonly withOperations: boolean;
}

/** A member of a classic group. */
export interface ClassicGroupMember extends GroupMember {
  /** The topics that the member subscribes to; empty for members that are not consumers. */
  readonly topics: readonly string[];
}

/** A classic group (JoinGroup, SyncGroup). */
export interface ClassicGroupDescription extends GroupDescription {
  readonly type: "Classic";
  readonly members: readonly ClassicGroupMember[];
}

/** A member of a consumer group. */
export interface ConsumerGroupMember extends GroupMember {
  readonly memberEpoch: number;
  readonly topics: readonly string[];
  /** The pattern that the member subscribes to, in RE2 syntax. */
  readonly topicPattern: string | null;
  /** The partitions that the member gets in the current rebalance. */
  readonly targetAssignment: readonly TopicPartition[];
  /** Whether the member still uses the classic protocol; null if the broker does not report this (KIP-1099). */
  readonly isClassic: boolean | null;
}

/** A group of the new protocol (KIP-848). */
export interface ConsumerGroupDescription extends GroupDescription {
  readonly type: "Consumer";
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly members: readonly ConsumerGroupMember[];
}

/** A member of a share group. */
export interface ShareGroupMember extends GroupMember {
  readonly memberEpoch: number;
  readonly topics: readonly string[];
}

/** A share group (KIP-932). */
export interface ShareGroupDescription extends GroupDescription {
  readonly type: "Share";
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly members: readonly ShareGroupMember[];
}

type WireClassicGroup = ElementOf<DescribeGroupsResponse["groups"]>;
type WireConsumerGroup = ElementOf<ConsumerGroupDescribeResponse["groups"]>;
type WireShareGroup = ElementOf<ShareGroupDescribeResponse["groups"]>;

export function classicGroupOf(wire: WireClassicGroup, by: DescribedBy): ClassicGroupDescription {
  const ofConsumers = wire.protocolType === CONSUMER_PROTOCOL_TYPE;
  return {
    ...commonOf(wire, by),
    type: "Classic",
    protocolType: wire.protocolType,
    assignor: wire.protocolData,
    members: wire.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      rackId: null,
      clientId: member.clientId,
      host: hostOf(member.clientHost),
      topics: ofConsumers ? decoded(decodeSubscribedTopics, member.memberMetadata) : [],
      assignment: ofConsumers ? decoded(decodeAssignment, member.memberAssignment) : [],
    })),
  };
}

/** Members of other protocols may send bytes that are no subscription. */
function decoded<T>(decode: (bytes: Buffer) => readonly T[], bytes: Buffer): readonly T[] {
  if (bytes.length === 0) return [];
  try {
    return decode(bytes);
  } catch (thrown) {
    if (thrown instanceof MoldauError) return [];
    throw thrown;
  }
}

export function consumerGroupOf(
  wire: WireConsumerGroup,
  by: DescribedBy,
): ConsumerGroupDescription {
  return {
    ...commonOf(wire, by),
    type: "Consumer",
    protocolType: CONSUMER_PROTOCOL_TYPE,
    assignor: wire.assignorName,
    groupEpoch: wire.groupEpoch,
    assignmentEpoch: wire.assignmentEpoch,
    members: wire.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      clientId: member.clientId,
      host: hostOf(member.clientHost),
      memberEpoch: member.memberEpoch,
      topics: member.subscribedTopicNames,
      topicPattern: member.subscribedTopicRegex === "" ? null : member.subscribedTopicRegex,
      assignment: partitionsOf(member.assignment),
      targetAssignment: partitionsOf(member.targetAssignment),
      isClassic: member.memberType < 0 ? null : member.memberType === 0,
    })),
  };
}

export function shareGroupOf(wire: WireShareGroup, by: DescribedBy): ShareGroupDescription {
  return {
    ...commonOf(wire, by),
    type: "Share",
    protocolType: "share",
    assignor: wire.assignorName,
    groupEpoch: wire.groupEpoch,
    assignmentEpoch: wire.assignmentEpoch,
    members: wire.members.map((member) => ({
      memberId: member.memberId,
      instanceId: null,
      rackId: member.rackId,
      clientId: member.clientId,
      host: hostOf(member.clientHost),
      memberEpoch: member.memberEpoch,
      topics: member.subscribedTopicNames,
      assignment: partitionsOf(member.assignment),
    })),
  };
}

type WireGroup = Pick<WireClassicGroup, "groupId" | "groupState" | "authorizedOperations">;

/** The common fields of a group. */
export function commonOf(
  { groupId: group, groupState, authorizedOperations }: WireGroup,
  { where, coordinatorId, withOperations }: DescribedBy,
) {
  return {
    group,
    state: groupStateOf(groupState),
    coordinator: where,
    coordinatorId,
    authorizedOperations: withOperations ? aclOperationsOf(authorizedOperations) : null,
  };
}

/** Java adds a slash before an address without a host name. */
export function hostOf(text: string): string {
  return text.startsWith("/") ? text.slice(1) : text;
}

type WireAssignment = ElementOf<WireShareGroup["members"]>["assignment"];

function partitionsOf({ topicPartitions }: WireAssignment): TopicPartition[] {
  return topicPartitions.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}
