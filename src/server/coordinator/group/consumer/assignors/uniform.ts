/**
 * The assignor `uniform`: every member gets the same number of partitions, as far as its subscription allows, and
 * keeps as many as possible of those that it has.
 */

import type { Uuid } from "../../../../../common/core/uuid.ts";
import type { TopicPartitions } from "../topic-partitions.ts";
import { STEPS_PER_SLICE, type Assignor, type MemberToAssign } from "./assignor.ts";
import { areSubscriptionsEqual } from "./subscribers.ts";
import { assignUnequal } from "./uniform-unequal.ts";

export const assignUniform: Assignor = function* (members) {
  if (members.length === 0) return [];
  return yield* areSubscriptionsEqual(members) ? assignEqual(members) : assignUnequal(members);
};

const FREE = 0;
const TAKEN = 1;

/** A member that keeps partitions, or gets some. */
interface Share {
  kept: TopicPartitions[];
  count: number;
  /** Whether `kept` is what the member had. */
  isUnchanged: boolean;
}

function* assignEqual(
  members: readonly MemberToAssign[],
): Generator<undefined, readonly (readonly TopicPartitions[])[], undefined> {
  const { topics } = members[0]!;
  const taken = new Map<Uuid, Uint8Array>();
  let total = 0;
  for (const { topicId, partitionCount } of topics) {
    taken.set(topicId, new Uint8Array(partitionCount));
    total += partitionCount;
  }
  const quota = Math.floor(total / members.length);
  /** How many members may have one partition more than the quota. */
  let larger = total % members.length;
  const shares: Share[] = [];
  for (const { assigned } of members) {
    const share = keep(assigned, taken, larger > 0 ? quota + 1 : quota);
    if (share.count > quota) larger--;
    shares.push(share);
    if (shares.length % STEPS_PER_SLICE === 0) yield;
  }
  const free = freePartitions(taken);
  let steps = 0;
  for (const share of shares) {
    if (share.count > quota) continue;
    const missing = quota - share.count + (larger > 0 ? 1 : 0);
    if (larger > 0) larger--;
    if (missing === 0) continue;
    share.kept = withAdded(share.kept, free, missing);
    share.isUnchanged = false;
    steps += missing;
    if (steps < STEPS_PER_SLICE) continue;
    steps = 0;
    yield;
  }
  return shares.map(({ kept, isUnchanged }, i) => (isUnchanged ? members[i]!.assigned : kept));
}

/** Keeps up to `limit` partitions that still exist and that no other member keeps. */
function keep(
  assigned: readonly TopicPartitions[],
  taken: ReadonlyMap<Uuid, Uint8Array>,
  limit: number,
): Share {
  const kept: TopicPartitions[] = [];
  let count = 0;
  let isUnchanged = true;
  for (const { topicId, partitions } of assigned) {
    const states = taken.get(topicId);
    const left: number[] = [];
    for (const partition of partitions) {
      if (states?.[partition] !== FREE || count === limit) continue;
      states[partition] = TAKEN;
      left.push(partition);
      count++;
    }
    if (left.length !== partitions.length) isUnchanged = false;
    if (left.length > 0) kept.push({ topicId, partitions: left });
  }
  return { kept, count, isUnchanged };
}

/** The partitions that no member keeps, topic by topic. */
function* freePartitions(
  taken: ReadonlyMap<Uuid, Uint8Array>,
): Generator<{ topicId: Uuid; partition: number }, undefined, undefined> {
  for (const [topicId, states] of taken) {
    for (let partition = 0; partition < states.length; partition++) {
      if (states[partition] === FREE) yield { topicId, partition };
    }
  }
}

/** Adds the next free partitions to those of a member. */
export function withAdded(
  kept: readonly TopicPartitions[],
  free: Iterator<{ topicId: Uuid; partition: number }, undefined, undefined>,
  count: number,
): TopicPartitions[] {
  const added = new Map<Uuid, number[]>();
  for (let i = 0; i < count; i++) {
    const next = free.next();
    if (next.done === true) break;
    const { topicId, partition } = next.value;
    added.getOrInsert(topicId, []).push(partition);
  }
  const joined = kept.map(({ topicId, partitions }) => {
    const more = added.get(topicId);
    if (more === undefined) return { topicId, partitions };
    added.delete(topicId);
    return { topicId, partitions: [...partitions, ...more].sort((a, b) => a - b) };
  });
  for (const [topicId, partitions] of added) joined.push({ topicId, partitions });
  return joined;
}
