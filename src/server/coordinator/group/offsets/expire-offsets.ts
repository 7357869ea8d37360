/** Deletes offsets after their retention time, and empty groups without offsets. */

import { suspendedOf } from "../../../metadata/topic-notes.ts";
import { NO_DECISION, type Decision } from "../../runtime/coordinator-machine.ts";
import { groupTombstones } from "../delete-groups.ts";
import type { Group, GroupMachine } from "../group-machine.ts";
import { NO_EXPIRE_TIME, offsetTombstone, type GroupRecord } from "../group-records.ts";
import { keptOffsets, retentionBaseMs } from "./idle-offsets.ts";
import type { StoredOffset } from "./offset-store.ts";

const EXPIRY_TIMER = "expire-offsets";

/** Runs the expiry regularly until the shard closes. */
export function scheduleExpiry(machine: GroupMachine): void {
  const intervalMs = machine.inputs.settings.offsetsRetentionCheckIntervalMs;
  machine.timers.schedule(
    EXPIRY_TIMER,
    intervalMs,
    (at) => {
      scheduleExpiry(at);
      return decideExpireOffsets(at);
    },
    intervalMs,
  );
}

/** Deletes expired offsets. The records of groups are independent, so they may be in several batches. */
export function decideExpireOffsets(machine: GroupMachine): Decision<GroupRecord, undefined> {
  // The state of share groups is in another topic, and only DeleteGroups deletes them.
  const groups = [...machine.groups()].filter(({ type }) => type !== "share");
  const overdue = new Map(groups.map((group) => [group, overdueOffsets(machine, group)]));
  const kept = keptOffsets(machine, overdue);
  const records: GroupRecord[] = [];
  for (const [group, offsets] of overdue) {
    const { groupId } = group;
    const expired = offsets.filter((offset) => !kept.has(offset));
    for (const { topic, partition } of expired)
      records.push(offsetTombstone(groupId, topic, partition));
    const isNothingLeft =
      expired.length === machine.offsets.countOf(groupId) &&
      !machine.offsets.hasOpenTransaction(groupId);
    if (isNothingLeft && group.isEmpty)
      for (const record of groupTombstones(group)) records.push(record);
  }
  return records.length === 0 ? NO_DECISION : { records, reply: undefined, divisible: true };
}

/** The offsets that Kafka would delete now. */
function overdueOffsets(machine: GroupMachine, group: Group): StoredOffset[] {
  if (!mayExpire(group)) return [];
  const { offsets, inputs } = machine;
  const nowMs = inputs.nowMs();
  return [...offsets.ofGroup(group.groupId)].filter(
    (offset) =>
      !group.isSubscribedTo(offset.topic) &&
      isExpired(group, offset, nowMs, inputs.settings.offsetsRetentionMs) &&
      !isCleanupSuspended(machine, offset.topic) &&
      !offsets.isUnstable(group.groupId, offset.topic, offset.partition),
  );
}

/** The offsets of an old recovery point would otherwise expire before their consumers have started. */
function isCleanupSuspended({ image }: GroupMachine, name: string): boolean {
  const topic = image.topic(name);
  return topic !== undefined && suspendedOf(image, topic).length > 0;
}

/** Whether offsets can expire in the current state of the group. */
function mayExpire(group: Group): boolean {
  if (group.type !== "classic" || group.protocolType === null) return true;
  if (group.state === "Empty") return true;
  return (
    group.state === "Stable" && group.usesConsumerProtocol && group.subscribedTopics !== undefined
  );
}

function isExpired(
  group: Group,
  offset: StoredOffset,
  nowMs: number,
  retentionMs: number,
): boolean {
  if (offset.expireTimestampMs !== NO_EXPIRE_TIME) return nowMs >= offset.expireTimestampMs;
  return nowMs - retentionBaseMs(group, offset) >= retentionMs;
}
