/**
 * The assignor `range`: for each topic, the members get ranges of partitions in the order of their ids, the first
 * ones one partition more. Members with equal subscriptions get the same partitions of topics with equal partition
 * counts, so that their topics can be joined.
 */

import { compareText } from "../../../../../common/core/lists.ts";
import type { TopicPartitions } from "../topic-partitions.ts";
import {
  STEPS_PER_SLICE,
  type Assignor,
  type MemberToAssign,
  type TopicToAssign,
} from "./assignor.ts";
import { subscribersOf } from "./subscribers.ts";

export const assignRange: Assignor = function* (members) {
  const order = members.map((_, i) => i).sort((a, b) => compareMembers(members[a]!, members[b]!));
  const assigned: TopicPartitions[][] = members.map(() => []);
  let steps = 0;
  for (const { topic, subscribers } of yield* subscribersOf(members, order)) {
    steps += assignTopic(topic, subscribers, assigned);
    if (steps < STEPS_PER_SLICE) continue;
    steps = 0;
    yield;
  }
  return assigned;
};

/** Returns how many members got partitions. */
function assignTopic(
  { topicId, partitionCount }: TopicToAssign,
  subscribers: readonly number[],
  assigned: readonly TopicPartitions[][],
): number {
  const share = Math.floor(partitionCount / subscribers.length);
  const longer = partitionCount % subscribers.length;
  let next = 0;
  let member = 0;
  while (next < partitionCount) {
    const count = member < longer ? share + 1 : share;
    const first = next;
    const partitions = Array.from({ length: count }, (_, i) => first + i);
    assigned[subscribers[member]!]!.push({ topicId, partitions });
    next += count;
    member++;
  }
  return member;
}

/** Static members come first, by instance id: they keep their ranges when they restart with another member id. */
function compareMembers(a: MemberToAssign, b: MemberToAssign): number {
  if (a.instanceId !== null && b.instanceId !== null)
    return compareText(a.instanceId, b.instanceId);
  if (a.instanceId !== null) return -1;
  return b.instanceId !== null ? 1 : compareText(a.memberId, b.memberId);
}
