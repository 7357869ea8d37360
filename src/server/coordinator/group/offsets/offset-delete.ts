/** OffsetDelete, version 0: deletes offsets of topics that the group does not subscribe to (KIP-496). */

import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Decision } from "../../runtime/coordinator-machine.ts";
import type { Group, GroupMachine } from "../group-machine.ts";
import { offsetTombstone, type GroupRecord } from "../group-records.ts";

/** An error for all, or one for each partition in the order of the request. */
export type DeletedOffsets =
  | { readonly error: typeof ErrorCode.NONE; readonly partitions: readonly ErrorCode[] }
  | { readonly error: ErrorCode };

export function decideOffsetDelete(
  machine: GroupMachine,
  groupId: string,
  offsets: readonly TopicPartition[],
): Decision<GroupRecord, DeletedOffsets> {
  const group = machine.group(groupId);
  const error = validateOffsetDelete(group);
  if (group === undefined || error !== ErrorCode.NONE) return { records: [], reply: { error } };
  const records: GroupRecord[] = [];
  const partitions: ErrorCode[] = [];
  for (const { topic, partition } of offsets) {
    if (group.isSubscribedTo(topic)) {
      partitions.push(ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC);
      continue;
    }
    partitions.push(ErrorCode.NONE);
    const exists =
      machine.offsets.get(groupId, topic, partition) !== undefined ||
      machine.offsets.isUnstable(groupId, topic, partition);
    if (exists) records.push(offsetTombstone(groupId, topic, partition));
  }
  return { records, reply: { error: ErrorCode.NONE, partitions } };
}

function validateOffsetDelete(group: Group | undefined): ErrorCode {
  if (group === undefined || group.type === "share") return ErrorCode.GROUP_ID_NOT_FOUND;
  if (group.type !== "classic") return ErrorCode.NONE;
  if (group.state === "Dead") return ErrorCode.GROUP_ID_NOT_FOUND;
  // The subscriptions of other protocols are unknown, so the group must have no members.
  return group.state === "Empty" || group.usesConsumerProtocol
    ? ErrorCode.NONE
    : ErrorCode.NON_EMPTY_GROUP;
}
