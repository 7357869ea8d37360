import { comparePartitions, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import {
  compareMembers,
  type Assignment,
  type Assignor,
  type AssignorMember,
  type PartitionLayout,
  type TopicLayouts,
} from "./assignor.ts";

/**
 * Kafka's range assignor: in each topic the subscribed members get neighbouring partitions, in the order of the
 * members; if the number does not divide evenly, the first ones get one more. Topics with the same number of partitions
 * and the same members are assigned alike, so partitions with the same number go to one member (co-partitioning).
 *
 * Members with a rack first get partitions with a replica in it, as long as the shares stay the same (KIP-881). Not
 * used if every partition has a replica in every rack.
 */
export const rangeAssignor: Assignor = {
  name: "range",
  isCooperative: false,
  userData: () => null,
  assign: assignRanges,
};

function assignRanges(members: readonly AssignorMember[], topics: TopicLayouts): Assignment {
  const sorted = [...members].sort(compareMembers);
  const assignment = new Map<string, TopicPartition[]>();
  for (const { memberId } of members) assignment.set(memberId, []);
  const shares: TopicShare[] = [];
  for (const [topic, partitions] of topics) {
    const wanting = sorted.filter((member) => member.topics.includes(topic));
    if (wanting.length > 0) shares.push(new TopicShare(topic, partitions, wanting, assignment));
  }
  const usesRacks = shares.some((share) => share.isRackAware);
  if (usesRacks) assignInRacks(shares);
  for (const share of shares) share.assignInOrder(() => true);
  if (usesRacks) for (const partitions of assignment.values()) partitions.sort(comparePartitions);
  return assignment;
}

/** Assigns the partitions with a replica in the members' own racks. Co-partitioned topics stay so. */
function assignInRacks(shares: readonly TopicShare[]): void {
  const alike = Map.groupBy(shares, ({ partitions, members }) =>
    JSON.stringify([partitions.length, members.map(({ memberId }) => memberId)]),
  );
  for (const group of alike.values()) {
    const [share] = group;
    if (group.length > 1) assignTogether(group);
    else if (share?.isRackAware === true) {
      share.assignInOrder((member, partition) => share.isNear(member, partition));
    }
  }
}

/** Assigns partitions of one number in all topics to the first member whose rack has replicas of all of them. */
function assignTogether(shares: readonly TopicShare[]): void {
  const [first] = shares;
  if (first === undefined) return;
  const open = new Set(first.members);
  for (let index = 0; index < first.partitions.length && open.size > 0; index++) {
    for (const member of open) {
      const isFit = shares.every(
        (share) => share.openingsOf(member) > 0 && share.isNear(member, share.partitions[index]!),
      );
      if (!isFit) continue;
      for (const share of shares) share.give(member, share.partitions[index]!.partition);
      if (shares.every((share) => share.openingsOf(member) === 0)) open.delete(member);
      break;
    }
  }
}

/** How many partitions of a topic its members still get. */
class TopicShare {
  readonly partitions: readonly PartitionLayout[];
  readonly members: readonly AssignorMember[];
  readonly isRackAware: boolean;
  readonly #topic: string;
  readonly #assignment: ReadonlyMap<string, TopicPartition[]>;
  readonly #free: Set<number>;
  readonly #given = new Map<string, number>();
  readonly #quota: number;
  /** Members that may still get one partition more than the others. */
  #extras: number;

  constructor(
    topic: string,
    partitions: readonly PartitionLayout[],
    members: readonly AssignorMember[],
    assignment: ReadonlyMap<string, TopicPartition[]>,
  ) {
    this.#topic = topic;
    this.#assignment = assignment;
    this.partitions = partitions;
    this.members = members;
    this.#free = new Set(partitions.map(({ partition }) => partition));
    this.#quota = Math.floor(partitions.length / members.length);
    this.#extras = partitions.length % members.length;
    this.isRackAware = isRackAware(members, partitions);
  }

  /** The number of partitions that a member may still get. */
  openingsOf({ memberId }: AssignorMember): number {
    const most = this.#quota + (this.#extras > 0 ? 1 : 0);
    return Math.max(0, most - (this.#given.get(memberId) ?? 0));
  }

  /** Whether a partition has a replica in the member's rack. True for members without a rack. */
  isNear({ rack }: AssignorMember, { racks }: PartitionLayout): boolean {
    return rack === null || racks.includes(rack);
  }

  give({ memberId }: AssignorMember, partition: number): void {
    const count = (this.#given.get(memberId) ?? 0) + 1;
    this.#given.set(memberId, count);
    if (count === this.#quota + 1) this.#extras--;
    this.#free.delete(partition);
    this.#assignment.get(memberId)?.push({ topic: this.#topic, partition });
  }

  /** Assigns to each member in order the first free partitions that `mayHave` allows. */
  assignInOrder(mayHave: (member: AssignorMember, partition: PartitionLayout) => boolean): void {
    for (const member of this.members) {
      let openings = this.openingsOf(member);
      if (openings === 0) continue;
      for (const layout of this.partitions) {
        if (openings === 0) break;
        if (!this.#free.has(layout.partition) || !mayHave(member, layout)) continue;
        this.give(member, layout.partition);
        openings--;
      }
    }
  }
}

function isRackAware(
  members: readonly AssignorMember[],
  partitions: readonly PartitionLayout[],
): boolean {
  const all = new Set(partitions.flatMap(({ racks }) => racks));
  if (!members.some(({ rack }) => rack !== null && all.has(rack))) return false;
  return !partitions.every(({ racks }) => new Set(racks).size === all.size);
}
