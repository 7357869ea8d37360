/** Chooses the offsets that outlive Kafka's retention time. Without them, a job that pauses for a week repeats or skips records. */

import type { Group, GroupMachine } from "../group-machine.ts";
import { NO_EXPIRE_TIME } from "../group-records.ts";
import type { StoredOffset } from "./offset-store.ts";

/** The heap memory of an empty group and of an offset, without their strings. Both are rounded up. */
const GROUP_BYTES = 4000;
const OFFSET_BYTES = 400;
const CHARACTER_BYTES = 2;

/**
 * Keeps the groups with the newest commits that fit into the shard's memory for them. A group keeps all of these offsets
 * or none, because a part would make it continue in some partitions and begin again in others.
 */
export function keptOffsets(
  { image, inputs }: GroupMachine,
  overdue: ReadonlyMap<Group, readonly StoredOffset[]>,
): Set<StoredOffset> {
  const kept = new Set<StoredOffset>();
  let bytesLeft = inputs.settings.idleOffsetsBytesMax;
  if (bytesLeft === 0) return kept;
  const idleGroups = Array.from(overdue, ([{ groupId }, all]) => {
    const offsets = all.filter(
      ({ topic, expireTimestampMs }) =>
        expireTimestampMs === NO_EXPIRE_TIME && image.topic(topic) !== undefined,
    );
    const lastCommitMs = offsets.reduce((ms, offset) => Math.max(ms, offset.commitTimestampMs), 0);
    return { groupId, offsets, lastCommitMs };
  }).filter(({ offsets }) => offsets.length > 0);
  for (const { groupId, offsets } of idleGroups.sort((a, b) => b.lastCommitMs - a.lastCommitMs)) {
    const bytes = bytesOf(groupId, offsets);
    if (bytes > bytesLeft) {
      inputs.logger.warn(
        "the offsets of an idle group expire, because the memory for such groups is full",
        { groupId, remedy: "Delete unused groups, or set a long offsets.retention.minutes." },
      );
      continue;
    }
    bytesLeft -= bytes;
    for (const offset of offsets) kept.add(offset);
  }
  return kept;
}

/** An offset has the group's id once, and the topic's name also in its key. */
function bytesOf(groupId: string, offsets: readonly StoredOffset[]): number {
  return offsets.reduce(
    (sum, { topic, metadata }) =>
      sum + OFFSET_BYTES + CHARACTER_BYTES * (groupId.length + 2 * topic.length + metadata.length),
    GROUP_BYTES + CHARACTER_BYTES * groupId.length,
  );
}
