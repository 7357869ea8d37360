/**
 * The assignor `simple` of share groups: every member gets partitions and every partition members. With more members than
 * partitions, several members read the same one.
 */

import type { TopicPartitions } from "../consumer/topic-partitions.ts";

export interface SharedTopic {
  readonly topicId: string;
  readonly partitions: readonly number[];
  /** The indexes of the members that subscribe to it. */
  readonly subscribers: readonly number[];
}

/** Returns the partitions of each member. */
export function assignShared(
  memberCount: number,
  topics: readonly SharedTopic[],
): TopicPartitions[][] {
  const assigned = Array.from({ length: memberCount }, (): TopicPartitions[] => []);
  let shift = 0;
  for (const { topicId, partitions, subscribers } of topics) {
    if (partitions.length === 0 || subscribers.length === 0) continue;
    const ofMember = new Map<number, number[]>();
    const count = Math.max(partitions.length, subscribers.length);
    for (let i = 0; i < count; i++) {
      const member = subscribers[(i + shift) % subscribers.length]!;
      const partition = partitions[i % partitions.length]!;
      ofMember.getOrInsert(member, []).push(partition);
    }
    // Members that got one partition more of this topic are not first with the next.
    shift += count % subscribers.length;
    for (const [member, own] of ofMember) assigned[member]!.push({ topicId, partitions: own });
  }
  return assigned;
}
