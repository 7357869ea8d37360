/**
 * OffsetFetch, versions 1 to 10.
 *
 * v2: null topics stand for all, and the group has an error of its own. v7: stable offsets (KIP-447).
 * v8: several groups. v9: member epochs (KIP-848). v10: topic ids.
 */

import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Decision } from "../../runtime/coordinator-machine.ts";
import type { EpochMember } from "../epoch-member.ts";
import type { GroupMachine } from "../group-machine.ts";
import type { StoredOffset } from "./offset-store.ts";
import { isRestoringGroups } from "../../../metadata/restore-order.ts";

/** The requested offsets of one group. */
export interface OffsetsWanted {
  readonly groupId: string;
  readonly memberId: string | null;
  /** -1 when the request names no member. */
  readonly memberEpoch: number;
  /** `null` stands for all offsets of the group. */
  readonly topics: readonly TopicWanted[] | null;
}

export interface TopicWanted {
  readonly name: string;
  /** The zero id when unknown. */
  readonly topicId: string;
  readonly partitions: readonly number[];
}

export interface FetchedPartition {
  readonly partitionIndex: number;
  readonly committedOffset: number;
  readonly committedLeaderEpoch: number;
  readonly metadata: string;
  readonly errorCode: ErrorCode;
}

export interface FetchedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly FetchedPartition[];
}

/** The offsets of one group, or its error. */
export type FetchedOffsets =
  | { readonly error: typeof ErrorCode.NONE; readonly topics: readonly FetchedTopic[] }
  | { readonly error: ErrorCode };

/** Reads the offsets whose records are committed. */
export function readOffsets(machine: GroupMachine, wanted: OffsetsWanted): FetchedOffsets {
  const { groupId } = wanted;
  const group = machine.committedGroup(groupId);
  if (group !== undefined && group.type !== "classic") {
    const error = validateFetch(wanted, group.committedEpochMember(wanted.memberId ?? ""));
    if (error !== ErrorCode.NONE) return { error };
  }
  const { offsets } = machine;
  return wanted.topics === null
    ? allOffsets(offsets.committedOfGroup(groupId), (offset) => fetched(offset))
    : namedOffsets(machine, wanted.topics, (topic, partition, topicId) =>
        fetchedOf(partition, topicId, offsets.getCommitted(groupId, topic, partition)),
      );
}

/**
 * Reads the newest offsets; the reply waits until their records are committed. Partitions with a pending
 * offset of an open transaction are UNSTABLE_OFFSET_COMMIT.
 */
export function decideStableOffsets(
  machine: GroupMachine,
  wanted: OffsetsWanted,
): Decision<never, FetchedOffsets> {
  return { records: [], reply: stableOffsets(machine, wanted) };
}

function stableOffsets(machine: GroupMachine, wanted: OffsetsWanted): FetchedOffsets {
  const { groupId } = wanted;
  const group = machine.group(groupId);
  if (group !== undefined && group.type !== "classic") {
    const error = validateFetch(wanted, group.epochMember(wanted.memberId ?? ""));
    if (error !== ErrorCode.NONE) return { error };
  }
  const { offsets } = machine;
  return wanted.topics === null
    ? allOffsets(offsets.ofGroup(groupId), (offset) =>
        offsets.isUnstable(groupId, offset.topic, offset.partition)
          ? none(offset.partition, ErrorCode.UNSTABLE_OFFSET_COMMIT)
          : fetched(offset),
      )
    : namedOffsets(machine, wanted.topics, (topic, partition, topicId) =>
        offsets.isUnstable(groupId, topic, partition)
          ? none(partition, ErrorCode.UNSTABLE_OFFSET_COMMIT)
          : fetchedOf(partition, topicId, offsets.get(groupId, topic, partition)),
      );
}

/** A request that names a member must have its current epoch. */
function validateFetch(wanted: OffsetsWanted, member: EpochMember | undefined): ErrorCode {
  if (wanted.memberId === null && wanted.memberEpoch < 0) return ErrorCode.NONE;
  if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  return wanted.memberEpoch === member.memberEpoch ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH;
}

/** An offset that a restore may still set is unstable. If it were missing, a member would skip or repeat records. */
function namedOffsets(
  { image }: GroupMachine,
  wanted: readonly TopicWanted[],
  offsetOf: (topic: string, partition: number, topicId: string) => FetchedPartition,
): FetchedOffsets {
  const topics = wanted.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map((partition) => {
      const found = offsetOf(name, partition, topicId);
      const isAwaited = found.committedOffset < 0 && isRestoringGroups(image, name);
      return isAwaited ? none(partition, ErrorCode.UNSTABLE_OFFSET_COMMIT) : found;
    }),
  }));
  return { error: ErrorCode.NONE, topics };
}

function allOffsets(
  offsets: Iterable<StoredOffset>,
  partitionOf: (offset: StoredOffset) => FetchedPartition,
): FetchedOffsets {
  const byTopic = new Map<
    string,
    { name: string; topicId: string; partitions: FetchedPartition[] }
  >();
  for (const offset of offsets) {
    const topic = byTopic.getOrInsertComputed(offset.topic, () => ({
      name: offset.topic,
      topicId: ZERO_UUID,
      partitions: [],
    }));
    topic.partitions.push(partitionOf(offset));
  }
  return { error: ErrorCode.NONE, topics: [...byTopic.values()] };
}

function fetchedOf(
  partition: number,
  topicId: string,
  offset: StoredOffset | undefined,
): FetchedPartition {
  // The offset belongs to a deleted topic of the same name.
  return offset === undefined || isOtherTopic(offset.topicId, topicId)
    ? none(partition, ErrorCode.NONE)
    : fetched(offset);
}

function isOtherTopic(a: string, b: string): boolean {
  return a !== b && a !== ZERO_UUID && b !== ZERO_UUID;
}

function fetched(offset: StoredOffset): FetchedPartition {
  return {
    partitionIndex: offset.partition,
    committedOffset: offset.offset,
    committedLeaderEpoch: offset.leaderEpoch,
    metadata: offset.metadata,
    errorCode: ErrorCode.NONE,
  };
}

/** The result for a partition without an offset, or with an error. */
export function none(partition: number, errorCode: ErrorCode): FetchedPartition {
  return {
    partitionIndex: partition,
    committedOffset: -1,
    committedLeaderEpoch: -1,
    metadata: "",
    errorCode,
  };
}
