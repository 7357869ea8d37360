/** ShareGroupHeartbeat, version 1 (KIP-932): members join, stay and leave, and get the partitions that they read. */

import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponseInput,
} from "../../../../common/protocol/messages/share-group-heartbeat.ts";
import type { Decision } from "../../runtime/coordinator-machine.ts";
import { GroupChange } from "../consumer/group-change.ts";
import { LEAVE_EPOCH, refuse, type Refusal } from "../consumer/heartbeat-request.ts";
import { samePartitions } from "../consumer/topic-partitions.ts";
import type { GroupMachine } from "../group-machine.ts";
import { groupTombstone, type GroupRecord } from "../group-records.ts";
import type { GroupRequestContext } from "../group-request.ts";
import { scheduleSession } from "../member-timers.ts";
import { assignShared, type SharedTopic } from "./assign-shared.ts";
import { restoreLostState } from "./lost-share-state.ts";
import type { ShareMember } from "./share-group-records.ts";
import type { ShareGroup } from "./share-group.ts";
import { initializeMissing } from "./share-state-partitions.ts";

type Reply = ShareGroupHeartbeatResponseInput;

const MEMBER_ID_LENGTH_MAX = 36;

/** Why a request is refused whatever the state of its group is. */
export function checkShareHeartbeat(request: ShareGroupHeartbeatRequest): Refusal | undefined {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames } = request;
  const isIdValid = memberId.trim() !== "" && memberId.length <= MEMBER_ID_LENGTH_MAX;
  const reason =
    groupId.trim() === ""
      ? "GroupId can't be empty."
      : !isIdValid
        ? `MemberId must have 1 to ${MEMBER_ID_LENGTH_MAX} characters.`
        : rackId?.trim() === ""
          ? "RackId can't be empty."
          : memberEpoch < LEAVE_EPOCH
            ? "MemberEpoch is invalid."
            : memberEpoch === 0 && (subscribedTopicNames?.length ?? 0) === 0
              ? "SubscribedTopicNames must be set in first request."
              : undefined;
  return reason === undefined ? undefined : refuse(ErrorCode.INVALID_REQUEST, reason);
}

export function decideShareGroupHeartbeat(
  machine: GroupMachine,
  context: GroupRequestContext,
  request: ShareGroupHeartbeatRequest,
): Decision<GroupRecord, Reply> {
  const { groupId, memberId, memberEpoch } = request;
  const known = machine.group(groupId);
  const change = new GroupChange(machine);
  const isJoin = memberEpoch === 0;
  if (known?.type === "classic" && known.isEmpty && isJoin) change.write(groupTombstone(groupId));
  else if (known === undefined ? !isJoin : known.type !== "share") {
    const what = known === undefined ? "not found" : "is not a share group";
    return refused(refuse(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} ${what}.`));
  }
  const group = machine.shareGroup(groupId);
  const refusal = checkMember(machine, group, request);
  if (refusal !== undefined) return refused(refusal);
  if (memberEpoch === LEAVE_EPOCH && group !== undefined) {
    removeShareMember(machine, group, memberId, change);
    return change.decision({ memberId, memberEpoch, heartbeatIntervalMs: 0 });
  }
  return change.decision(heartbeat(machine, context, request, change));
}

function checkMember(
  machine: GroupMachine,
  group: ShareGroup | undefined,
  { groupId, memberId, memberEpoch }: ShareGroupHeartbeatRequest,
): Refusal | undefined {
  const { maxSize } = machine.inputs.settings.share;
  if (group?.member(memberId) === undefined) {
    if (memberEpoch !== 0) {
      const message = `Member ${memberId} is not a member of group ${groupId}.`;
      return refuse(ErrorCode.UNKNOWN_MEMBER_ID, message);
    }
    if ((group?.memberCount ?? 0) < maxSize) return undefined;
    const message = `The share group has reached its maximum capacity of ${maxSize} members.`;
    return refuse(ErrorCode.GROUP_MAX_SIZE_REACHED, message);
  }
  const current = group.current(memberId);
  const isKnown =
    memberEpoch <= 0 ||
    memberEpoch === current.memberEpoch ||
    memberEpoch === current.previousMemberEpoch;
  if (isKnown) return undefined;
  const message = `The member has epoch ${memberEpoch}, and its group knows ${current.memberEpoch}. It must join again.`;
  return refuse(ErrorCode.FENCED_MEMBER_EPOCH, message);
}

function heartbeat(
  machine: GroupMachine,
  context: GroupRequestContext,
  request: ShareGroupHeartbeatRequest,
  change: GroupChange,
): Reply {
  const { groupId, memberId, subscribedTopicNames: names } = request;
  const known = machine.shareGroup(groupId)?.member(memberId);
  const updated: ShareMember = {
    rackId: request.rackId ?? known?.rackId ?? null,
    clientId: context.clientId,
    clientHost: `/${context.clientHost}`,
    subscribedTopicNames:
      names === null ? (known?.subscribedTopicNames ?? []) : [...new Set(names)].sort(),
  };
  const common = { kind: "share-group", groupId, entry: memberId } as const;
  const isSame = JSON.stringify(known) === JSON.stringify(updated);
  if (!isSame) change.write({ ...common, part: "member", value: updated });
  const group = machine.shareGroup(groupId)!;
  const isSubscriptionChanged =
    known?.subscribedTopicNames.join() !== updated.subscribedTopicNames.join();
  if (isSubscriptionChanged || isOutdated(machine, group)) writeShareEpoch(machine, group, change);
  restoreLostState(machine, group);
  initializeMissing(machine, group, change);
  assignIfDue(machine, group, change);
  const before = group.current(memberId);
  const target = group.target(memberId);
  const { epoch } = group.assignment;
  const isChanged = !samePartitions(before.assignedPartitions, target);
  if (isChanged || before.memberEpoch !== epoch) {
    const value = {
      memberEpoch: epoch,
      previousMemberEpoch: before.memberEpoch,
      state: 0,
      assignedPartitions: [...target],
    };
    change.write({ ...common, part: "current", value });
  }
  scheduleSession(machine, groupId, memberId);
  const isAsked = request.memberEpoch === 0 || names !== null || isChanged;
  return {
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch: epoch,
    heartbeatIntervalMs: machine.shareSettings(groupId).heartbeatIntervalMs,
    assignment: isAsked ? { topicPartitions: [...target] } : null,
  };
}

/** Whether topics changed since the last epoch, or partitions got state that the assignment does not have. */
function isOutdated(machine: GroupMachine, group: ShareGroup): boolean {
  const { image } = machine;
  const topics = (): Iterable<string> => group.subscribedTopics();
  if (group.currentHash.differsFrom(group.metadataHash, image, topics)) return true;
  const { state, compared, assignment } = group;
  if (group.epoch > assignment.epoch) return false;
  if (compared?.state === state && compared.assignmentEpoch === assignment.epoch) return false;
  group.compared = { state, assignmentEpoch: assignment.epoch };
  const assigned = new Set<string>();
  for (const [memberId] of group.members()) {
    for (const { topicId, partitions } of group.target(memberId)) {
      for (const partition of partitions) assigned.add(`${topicId}:${partition}`);
    }
  }
  const subscribed = group.subscribedTopics();
  return group.state.initializedTopics.some(
    ({ topicId, topicName, partitions }) =>
      subscribed.has(topicName) &&
      image.topicById(topicId) !== undefined &&
      partitions.some((partition) => !assigned.has(`${topicId}:${partition}`)),
  );
}

function writeShareEpoch(machine: GroupMachine, group: ShareGroup, change: GroupChange): void {
  const { groupId } = group;
  const value = {
    epoch: group.epoch + 1,
    metadataHash: group.currentHash.compute(machine.image, group.subscribedTopics()),
  };
  change.write({ kind: "share-group", part: "metadata", groupId, entry: "", value });
  group.compared = undefined;
}

function assignIfDue(machine: GroupMachine, group: ShareGroup, change: GroupChange): void {
  if (group.epoch <= group.assignment.epoch) return;
  const { groupId } = group;
  const nowMs = machine.inputs.nowMs();
  const sinceMs = nowMs - group.assignment.timestampMs;
  if (sinceMs >= 0 && sinceMs < machine.shareSettings(groupId).assignmentIntervalMs) return;
  const members = [...group.members()];
  const topics: SharedTopic[] = [];
  for (const { topicId, topicName, partitions } of group.state.initializedTopics) {
    if (machine.image.topicById(topicId) === undefined) continue;
    const subscribers = members.flatMap(([, { subscribedTopicNames }], i) =>
      subscribedTopicNames.includes(topicName) ? [i] : [],
    );
    topics.push({ topicId, partitions, subscribers });
  }
  const common = { kind: "share-group", groupId } as const;
  for (const [i, topicPartitions] of assignShared(members.length, topics).entries()) {
    const entry = members[i]![0];
    if (group.hasTarget(entry) && samePartitions(group.target(entry), topicPartitions)) continue;
    change.write({ ...common, part: "target", entry, value: { topicPartitions } });
  }
  const value = { assignmentEpoch: group.epoch, assignmentTimestamp: nowMs };
  change.write({ ...common, part: "target-metadata", entry: "", value });
}

export function removeShareMember(
  machine: GroupMachine,
  group: ShareGroup,
  memberId: string,
  change: GroupChange,
): void {
  change.write(...group.memberTombstones(memberId));
  writeShareEpoch(machine, group, change);
  if (!group.isEmpty) return;
  const value = { assignmentEpoch: group.epoch, assignmentTimestamp: 0 };
  const { groupId } = group;
  change.write({ kind: "share-group", part: "target-metadata", groupId, entry: "", value });
}

function refused({ errorCode, errorMessage }: Refusal): Decision<GroupRecord, Reply> {
  return { records: [], reply: failedShareHeartbeat(errorCode, errorMessage) };
}

export function failedShareHeartbeat(errorCode: ErrorCode, errorMessage: string | null): Reply {
  return { errorCode, errorMessage, memberId: null, memberEpoch: 0, heartbeatIntervalMs: 0 };
}
