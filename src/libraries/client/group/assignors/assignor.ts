import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { compareText } from "../../../../common/core/lists.ts";
import type { GroupMetadata } from "../membership.ts";

/** The data of a member that its group's leader has. */
export interface AssignorMember {
  readonly memberId: string;
  /** The instance id of a static member (KIP-345); null for other members. */
  readonly instanceId: string | null;
  readonly topics: readonly string[];
  /** The partitions that the member owns, and the generation in which it got them (-1 if it is not known). */
  readonly owned: readonly TopicPartition[];
  readonly generation: number;
  readonly rack: string | null;
  /** Data that the assignor keeps with the member. */
  readonly userData: Buffer | null;
}

/** A partition, and the racks in which it has replicas. */
export interface PartitionLayout {
  readonly partition: number;
  readonly racks: readonly string[];
}

/** The existing topics that members subscribe to, with their partitions in order. */
export type TopicLayouts = ReadonlyMap<string, readonly PartitionLayout[]>;

/** The partitions by member id. Every member has an entry. */
export type Assignment = ReadonlyMap<string, readonly TopicPartition[]>;

export type AssignorName = "range" | "roundrobin" | "sticky" | "cooperative-sticky";

/** Assigns the partitions of a classic group, with the name and the encoding of the Kafka assignor. */
export interface Assignor {
  readonly name: AssignorName | "RoundRobinAssigner";
  /** Whether members may keep their partitions through a rebalance (KIP-429). */
  readonly isCooperative: boolean;
  /** The user data in the member's next subscription, from its last assignment and the generation of that. */
  userData(assignment: readonly TopicPartition[], generation: number): Buffer | null;
  assign(members: readonly AssignorMember[], topics: TopicLayouts): Assignment;
}

/** What the leader sends to one member. */
export interface MemberAssignment {
  readonly partitions: readonly TopicPartition[];
  readonly userData: Buffer | null;
}

/** A cooperative assignor of a library above the client. It knows its partitions, and sends data with them. */
export interface CustomAssignor {
  readonly name: string;
  /** Called for each JoinGroup. */
  userData(): Buffer;
  /** By member id. */
  assign(members: readonly AssignorMember[]): ReadonlyMap<string, MemberAssignment>;
  /** The member has accepted the assignment of a generation. Its listener may still be applying it. */
  synced(userData: Buffer | null, member: GroupMetadata): void;
}

/**
 * The order of members in Kafka's range and round robin assignors: static members first, by instance id, then by member
 * id.
 */
export function compareMembers(a: AssignorMember, b: AssignorMember): number {
  if (a.instanceId !== null && b.instanceId !== null) {
    return compareText(a.instanceId, b.instanceId);
  }
  if (a.instanceId !== null) return -1;
  if (b.instanceId !== null) return 1;
  return compareText(a.memberId, b.memberId);
}
