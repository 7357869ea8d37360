/** What every request of a member does to its group: updates the member, the epochs, and the assignments. */

import type { Uuid } from "../../../../common/core/uuid.ts";
import { sameProtocols } from "../classic/classic-protocols.ts";
import type { FoundMember } from "../find-member.ts";
import type { GroupMachine } from "../group-machine.ts";
import { MemberState } from "../member-state.ts";
import { scheduleRevocation } from "../member-timers.ts";
import type { ConsumerMember, CurrentAssignment } from "./consumer-group-records.ts";
import type { ConsumerGroup } from "./consumer-group.ts";
import type { GroupChange } from "./group-change.ts";
import { dropUnusedRegex, writeEpoch } from "./group-epoch.ts";
import { reconcile } from "./reconcile.ts";

import { assignIfDue } from "./target-assignment.ts";
import type { TopicPartitions } from "./topic-partitions.ts";
import type { MayDescribe } from "./visible-topics.ts";

/** The topics that match each regular expression of the group and of the request now. */
export type RegexTopics = ReadonlyMap<string, readonly string[]>;

export interface MemberStep {
  readonly found: FoundMember<ConsumerMember>;
  /** The member with what the request says. */
  readonly updated: ConsumerMember;
  /** The partitions that the member says it has; `null` when it says nothing. */
  readonly owned: readonly TopicPartitions[] | null;
  readonly regexTopics: RegexTopics;
  /** `undefined` without an authorizer. */
  readonly mayDescribe?: MayDescribe | undefined;
}

/** The assignment of a member before and after its request. */
export interface AdvancedMember {
  readonly before: CurrentAssignment;
  readonly current: CurrentAssignment;
}

/** Adds the member if it is new, and moves it towards its target. */
export function advanceMember(
  machine: GroupMachine,
  groupId: string,
  step: MemberStep,
  change: GroupChange,
): AdvancedMember {
  const { found, updated, owned } = step;
  const { memberId, member: known } = found;
  const common = { kind: "consumer-group", groupId, entry: memberId } as const;
  if (found.replaces !== undefined) replaceStaticMember(machine, groupId, found, change);
  if (known === undefined || !isSameMember(known, updated)) {
    change.write({ ...common, part: "member", value: updated });
  }
  const group = machine.consumerGroup(groupId)!;
  const isSubscriptionChanged = known === undefined || !isSameSubscription(known, updated);
  const isRegexChanged = updateRegexes(machine, group, step, change);
  // A new member without topics changes no assignment, so the others need not hear of it.
  const isIdle = known === undefined && group.topicsOf(updated).length === 0;
  if ((isSubscriptionChanged && !isIdle) || isRegexChanged) writeEpoch(machine, group, change);
  refreshAssignment(machine, group, change);
  const before = group.current(memberId);
  const isChanged = isSubscriptionChanged || isRegexChanged;
  const current = nextAssignment(machine, group, memberId, owned, isChanged);
  if (current !== before) {
    change.write({ ...common, part: "current", value: current });
    scheduleRevocation(machine, group, memberId);
  }
  return { before, current };
}

/** Begins an epoch when the topics have changed, and computes the assignment when it is due. */
export function refreshAssignment(
  machine: GroupMachine,
  group: ConsumerGroup,
  change: GroupChange,
): void {
  if (areTopicsChanged(machine, group)) writeEpoch(machine, group, change);
  assignIfDue(machine, group, change);
}

function isSameMember(a: ConsumerMember, b: ConsumerMember): boolean {
  return (
    isSameSubscription(a, b) &&
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    isSameClassic(a.classicMemberMetadata, b.classicMemberMetadata)
  );
}

function isSameClassic(
  a: ConsumerMember["classicMemberMetadata"],
  b: ConsumerMember["classicMemberMetadata"],
): boolean {
  if (a === null || b === null) return a === b;
  return (
    a.sessionTimeoutMs === b.sessionTimeoutMs &&
    sameProtocols(a.supportedProtocols, b.supportedProtocols)
  );
}

/** Whether the assignment stays valid. */
function isSameSubscription(a: ConsumerMember, b: ConsumerMember): boolean {
  return (
    isSameList(a.subscribedTopicNames, b.subscribedTopicNames) &&
    (a.subscribedTopicRegex ?? "") === (b.subscribedTopicRegex ?? "") &&
    a.serverAssignor === b.serverAssignor
  );
}

/** Stores the topics of regular expressions that match others than before. Returns whether that changes the topics of the group. */
function updateRegexes(
  machine: GroupMachine,
  group: ConsumerGroup,
  { found, updated, regexTopics, mayDescribe }: MemberStep,
  change: GroupChange,
): boolean {
  const { groupId } = group;
  let isChanged = false;
  for (const [regex, matching] of regexTopics) {
    const known = group.regex(regex);
    const isFirst = known === undefined;
    const nowMs = machine.inputs.nowMs();
    if (isFirst && updated.subscribedTopicRegex !== regex) continue;
    const topics =
      mayDescribe === undefined
        ? matching
        : group.visibleTopics.of(matching, { mayDescribe, isFirst, nowMs });
    if (known !== undefined && isSameList(known.topics, topics)) continue;
    const { provenance } = machine.image;
    const value = { topics, version: provenance.offset, timestamp: nowMs };
    change.write({ kind: "consumer-group", part: "regex", groupId, entry: regex, value });
    isChanged ||= !isFirst || topics.length > 0;
  }
  const dropped = found.member?.subscribedTopicRegex ?? "";
  if (dropped !== "" && dropped !== updated.subscribedTopicRegex) {
    dropUnusedRegex(group, dropped, change);
  }
  return isChanged;
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((name, i) => name === b[i]));
}

/** Whether the subscribed topics have other partitions or racks than at the last epoch. */
function areTopicsChanged(machine: GroupMachine, group: ConsumerGroup): boolean {
  const topics = (): Iterable<string> => group.subscribedTopics();
  return group.currentHash.differsFrom(group.metadataHash, machine.image, topics);
}

function nextAssignment(
  machine: GroupMachine,
  group: ConsumerGroup,
  memberId: string,
  owned: readonly TopicPartitions[] | null,
  isSubscriptionChanged: boolean,
): CurrentAssignment {
  const current = group.current(memberId);
  const targetEpoch = group.assignment.epoch;
  const isSettled = current.state === MemberState.STABLE && current.memberEpoch === targetEpoch;
  if (isSettled && !isSubscriptionChanged) return current;
  const { image } = machine;
  const subscribed = new Set<Uuid>();
  for (const name of group.topicsOf(group.member(memberId)!)) {
    const topic = image.topic(name);
    if (topic !== undefined) subscribed.add(topic.id);
  }
  const isSubscribed = (topicId: Uuid): boolean => subscribed.has(topicId);
  return reconcile({
    current,
    target: group.target(memberId).filter(({ topicId }) => isSubscribed(topicId)),
    targetEpoch,
    owned,
    isSubscriptionChanged,
    isSubscribed,
    isHeldByOther: (topicId, partition) => {
      const holder = group.holder(topicId, partition);
      return holder !== undefined && holder !== memberId;
    },
  });
}

/** A restarted static member gets the records of its former self, and so its partitions. */
function replaceStaticMember(
  machine: GroupMachine,
  groupId: string,
  { memberId, member, replaces }: FoundMember<ConsumerMember>,
  change: GroupChange,
): void {
  const group = machine.consumerGroup(groupId);
  if (group === undefined || member === undefined || replaces === undefined) return;
  const target = group.target(replaces);
  const current = { ...group.current(replaces), memberEpoch: 0, previousMemberEpoch: 0 };
  const common = { kind: "consumer-group", groupId, entry: memberId } as const;
  change.write(...group.memberTombstones(replaces));
  change.write({ ...common, part: "member", value: member });
  change.write({ ...common, part: "target", value: { topicPartitions: target } });
  change.write({ ...common, part: "current", value: current });
}
