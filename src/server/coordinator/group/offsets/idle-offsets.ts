/** Chooses the offsets that outlive Kafka's retention time. Without them, a job that pauses for a week repeats or skips records. */

import { largest } from "../../../../common/core/lists.ts";
import { ConfigResourceType } from "../../../metadata/image.ts";
import type { Group, GroupMachine } from "../group-machine.ts";
import { NO_EXPIRE_TIME } from "../group-records.ts";
import type { StoredOffset } from "./offset-store.ts";

/** The heap memory of an empty group and of an offset, without their strings. Both are rounded up. */
const GROUP_BYTES = 4000;
const OFFSET_BYTES = 400;
const CHARACTER_BYTES = 2;
/**
 * Once a topic has deleted all that a group has read, the group can repeat nothing, and its offsets only let it report
 * the records that it has missed. They stay for a quarter with a margin, so that abandoned groups still end.
 */
const AFTER_RECORDS_MS = 100 * 86_400_000;

/**
 * Keeps the most recently used groups that fit into the shard's memory for them. A group keeps all of these offsets
 * or none, because a part would make it continue in some partitions and begin again in others.
 */
export function keptOffsets(
  machine: GroupMachine,
  overdue: ReadonlyMap<Group, readonly StoredOffset[]>,
): Set<StoredOffset> {
  const { image, inputs } = machine;
  const kept = new Set<StoredOffset>();
  let bytesLeft = inputs.settings.idleOffsetsBytesMax;
  if (bytesLeft === 0) return kept;
  const lives = new Map<string, number>();
  const recordLifeMs = ({ topic }: StoredOffset): number => {
    if (!lives.has(topic))
      lives.set(
        topic,
        inputs.settings.recordLifeMs(image.configsOf(ConfigResourceType.TOPIC, topic)),
      );
    return lives.get(topic)!;
  };
  const idleGroups = Array.from(overdue).flatMap(([group, all]) => {
    const offsets = all.filter(
      ({ topic, expireTimestampMs }) =>
        expireTimestampMs === NO_EXPIRE_TIME && image.topic(topic) !== undefined,
    );
    if (offsets.length === 0) return [];
    const idleMs = inputs.nowMs() - lastUseMs(machine, group);
    const isUseful = offsets.some((offset) => idleMs < recordLifeMs(offset) + AFTER_RECORDS_MS);
    return isUseful ? [{ groupId: group.groupId, offsets, idleMs }] : [];
  });
  for (const { groupId, offsets } of idleGroups.sort((a, b) => a.idleMs - b.idleMs)) {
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

/** The offset of a quiet partition can be much older than the group's last run. */
function lastUseMs({ offsets }: GroupMachine, group: Group): number {
  return largest(
    Array.from(offsets.ofGroup(group.groupId), (one) => retentionBaseMs(group, one)),
    0,
  );
}

/** Start of the retention time of an offset. */
export function retentionBaseMs(group: Group, offset: StoredOffset): number {
  const sinceEmpty =
    group.type === "classic" && group.protocolType !== null && group.state === "Empty";
  return sinceEmpty ? (group.stateSinceMs ?? offset.commitTimestampMs) : offset.commitTimestampMs;
}

/** An offset has the group's id once, and the topic's name also in its key. */
function bytesOf(groupId: string, offsets: readonly StoredOffset[]): number {
  return offsets.reduce(
    (sum, { topic, metadata }) =>
      sum + OFFSET_BYTES + CHARACTER_BYTES * (groupId.length + 2 * topic.length + metadata.length),
    GROUP_BYTES + CHARACTER_BYTES * groupId.length,
  );
}
