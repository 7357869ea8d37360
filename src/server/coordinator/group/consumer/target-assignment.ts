/**
 * Computes the target assignment of a group: the partitions that each member shall have. Members move on to it with
 * their heartbeats (`reconcile.ts`).
 */

import { assert } from "../../../../common/core/assert.ts";
import type { MetadataImage } from "../../../metadata/image.ts";
import { isAssigning, startAssigning, type AssignmentSlices } from "../assignment-slices.ts";
import type { GroupMachine } from "../group-machine.ts";
import type { Assignor, MemberToAssign, TopicToAssign } from "./assignors/assignor.ts";
import { assignors } from "./assignors/assignors.ts";
import type { ConsumerGroup } from "./consumer-group.ts";
import type { GroupChange } from "./group-change.ts";
import { samePartitions } from "./topic-partitions.ts";

/**
 * Computes the assignment for the current epoch of the group, unless the last one is too recent: changes that come
 * together get one assignment.
 */
export function assignIfDue(
  machine: GroupMachine,
  group: ConsumerGroup,
  change: GroupChange,
): void {
  if (group.epoch <= group.assignment.epoch || isAssigning(group)) return;
  const { timestampMs } = group.assignment;
  const sinceMs = machine.inputs.nowMs() - timestampMs;
  const { assignmentIntervalMs } = machine.consumerSettings(group.groupId);
  // The clock may have been set back.
  if (sinceMs >= 0 && sinceMs < assignmentIntervalMs) return;
  const members = membersToAssign(group, machine.image);
  const assignor = assignors.get(assignorName(machine, group.members()));
  assert(assignor !== undefined, "the selected assignor must be configured");
  startAssigning(machine, group, targetSlices(machine, group, members, assignor), change);
}

function* targetSlices(
  machine: GroupMachine,
  group: ConsumerGroup,
  members: readonly MemberToAssign[],
  assignor: Assignor,
): AssignmentSlices {
  const { epoch } = group;
  const targets = yield* assignor(members);
  return (change) => writeTargets(machine, group, epoch, members, targets, change);
}

/** The assignor with the most votes of members; without a vote the first that is configured. */
export function assignorName(
  machine: GroupMachine,
  members: Iterable<readonly [string, { readonly serverAssignor: string | null }]>,
): string {
  const configured = machine.inputs.settings.consumer.assignors;
  const votes = new Map<string, number>();
  for (const [, { serverAssignor }] of members) {
    if (serverAssignor === null || !configured.includes(serverAssignor)) continue;
    votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1);
  }
  let elected = configured[0]!;
  let most = 0;
  for (const [name, count] of votes) {
    if (count <= most) continue;
    elected = name;
    most = count;
  }
  return elected;
}

function writeTargets(
  machine: GroupMachine,
  group: ConsumerGroup,
  epoch: number,
  members: readonly MemberToAssign[],
  targets: readonly MemberToAssign["assigned"][],
  change: GroupChange,
): void {
  const { groupId } = group;
  const common = { kind: "consumer-group", groupId } as const;
  for (const [i, topicPartitions] of targets.entries()) {
    const { memberId, assigned } = members[i]!;
    // It may have left during the computation.
    if (group.member(memberId) === undefined) continue;
    if (group.hasTarget(memberId) && samePartitions(topicPartitions, assigned)) continue;
    change.write({ ...common, part: "target", entry: memberId, value: { topicPartitions } });
  }
  const value = { assignmentEpoch: epoch, assignmentTimestamp: machine.inputs.nowMs() };
  change.write({ ...common, part: "target-metadata", entry: "", value });
}

function membersToAssign(group: ConsumerGroup, image: MetadataImage): MemberToAssign[] {
  const members: MemberToAssign[] = [];
  /** By the names and the regular expression of the subscription. */
  const known = new Map<readonly string[], Map<string, readonly TopicToAssign[]>>();
  for (const [memberId, member] of group.members()) {
    const regex = member.subscribedTopicRegex ?? "";
    const ofNames = known.getOrInsertComputed(member.subscribedTopicNames, () => new Map());
    const topics = ofNames.getOrInsertComputed(regex, () =>
      existingTopics(group.topicsOf(member), image),
    );
    const assigned = group.target(memberId);
    members.push({ memberId, instanceId: member.instanceId, topics, assigned });
  }
  return members;
}

function existingTopics(names: readonly string[], image: MetadataImage): TopicToAssign[] {
  const topics: TopicToAssign[] = [];
  for (const name of names) {
    const topic = image.topic(name);
    if (topic === undefined) continue;
    topics.push({ topicId: topic.id, partitionCount: topic.partitions.length });
  }
  return topics;
}
