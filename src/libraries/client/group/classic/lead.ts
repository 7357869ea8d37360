import {
  comparePartitions,
  nameOfPartition,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import type { JoinGroupResponse } from "../../../../common/protocol/messages/join-group.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { kafkaError, type KafkaError } from "../../errors/errors.ts";
import type { Assignor, AssignorMember, CustomAssignor } from "../assignors/assignor.ts";
import type { TopicWatch } from "../topic-watch.ts";
import { decodeSubscription, encodeAssignment } from "./member-bytes.ts";

/** One entry of the assignments in the leader's SyncGroup. */
export interface EncodedAssignment {
  readonly memberId: string;
  readonly assignment: Buffer;
}

/**
 * Computes the assignment of a group as its leader, for all topics that members subscribe to. The members may be other
 * clients. From then on the leader watches the partitions of these topics.
 */
export async function lead(
  members: JoinGroupResponse["members"],
  assignor: Assignor,
  watch: TopicWatch,
  deadline: Deadline,
): Promise<EncodedAssignment[]> {
  const read = readMembers(members);
  const layouts = await watch.lead(wantedBy(read), hasRacks(read), deadline);
  const assignment = assignor.assign(read, layouts);
  return [...assignment].map(([memberId, partitions]) => ({
    memberId,
    assignment: encodeAssignment(partitions.toSorted(comparePartitions)),
  }));
}

/** Computes the assignment with a custom assignor, which needs no metadata. */
export function leadCustom(
  members: JoinGroupResponse["members"],
  assignor: CustomAssignor,
): EncodedAssignment[] {
  return [...assignor.assign(readMembers(members))].map(([memberId, { partitions, userData }]) => ({
    memberId,
    assignment: encodeAssignment(partitions.toSorted(comparePartitions), userData),
  }));
}

/**
 * For a leader that comes back and keeps the assignment (KIP-814): only watches the partitions. Partitions may have
 * been added meanwhile, so the assignment from `assigned` is compared with them.
 */
export async function watchOnly(
  members: JoinGroupResponse["members"],
  watch: TopicWatch,
  assigned: () => Promise<readonly TopicPartition[]>,
  deadline: Deadline,
): Promise<void> {
  const read = readMembers(members);
  const layouts = await watch.lead(wantedBy(read), hasRacks(read), deadline);
  let known: ReadonlySet<string>;
  try {
    known = new Set((await assigned()).map(nameOfPartition));
  } catch {
    // Without permission to describe the group, the assignment stays as it is.
    return;
  }
  for (const [topic, partitions] of layouts) {
    const isAssigned = partitions.every(({ partition }) =>
      known.has(nameOfPartition({ topic, partition })),
    );
    if (!isAssigned) watch.markOutdated(topic);
  }
}

/** A new coordinator may not know the last generation, and give its number to other members. */
export function isSameGeneration(before: JoinGroupResponse, now: JoinGroupResponse): boolean {
  const { generationId, members } = now;
  if (before.generationId !== generationId || before.members.length !== members.length)
    return false;
  const known = new Map(before.members.map(({ memberId, metadata }) => [memberId, metadata]));
  return members.every(({ memberId, metadata }) => known.get(memberId)?.equals(metadata) === true);
}

function readMembers(members: JoinGroupResponse["members"]): AssignorMember[] {
  return members.map(({ memberId, groupInstanceId, metadata }) => ({
    memberId,
    instanceId: groupInstanceId,
    ...decodeSubscription(metadata),
  }));
}

function wantedBy(members: readonly AssignorMember[]): string[] {
  return [...new Set(members.flatMap(({ topics }) => topics))].sort();
}

function hasRacks(members: readonly AssignorMember[]): boolean {
  return members.some(({ rack }) => rack !== null);
}

/** The error when the group chose an assignor that this member did not offer. */
export function unknownAssignor(group: string, name: string | null): KafkaError {
  return kafkaError(
    `group ${group}: it chose the assignor ${name}, which this client does not know`,
    {
      code: "UNSUPPORTED_ASSIGNOR",
      context: { group },
    },
  );
}
