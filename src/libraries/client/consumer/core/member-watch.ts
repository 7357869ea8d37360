import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import type {
  ClassicGroupDescription,
  ConsumerGroupDescription,
} from "../../calls/group-descriptions.ts";

/** The default of `group.consumer.max.session.timeout.ms`. A member is not told the session timeout of its group. */
const CONSUMER_SESSION_MS = 60_000;
/** How long a coordinator may take to remove a member whose session has expired. */
const REMOVAL_MS = 5_000;

export type WatchedGroup = ClassicGroupDescription | ConsumerGroupDescription;

/** What is known about the member that has a partition. */
export interface Owner {
  /** For messages. */
  readonly name: string;
  /** Whether the partition stays with this member. */
  readonly keeps: boolean;
  /** Whether it was alive after the watching member had joined. */
  readonly wasAlive: boolean;
  /** Whether it was alive after the watch had begun. */
  readonly isAlive: boolean;
}

interface Sighting {
  readonly epoch: number;
  readonly committed: ReadonlyMap<string, number | undefined>;
  readonly isAlive: boolean;
}

/**
 * Tells live members from killed ones, which a coordinator lists until their sessions expire. A member is alive if it
 * joins, gets a higher epoch, commits another offset, or stays for longer than a session.
 */
export class MemberWatch {
  readonly #classicSessionMs: number;
  #sightings: ReadonlyMap<string, Sighting> | undefined;
  #coordinatorId: number | undefined;
  #sinceMs = 0;

  constructor(classicSessionMs: number) {
    this.#classicSessionMs = classicSessionMs;
  }

  /** The other members by the names of their partitions. `committed` must be newer than the description. */
  owners(
    group: WatchedGroup,
    committed: ReadonlyMap<string, number>,
    ownId: string,
    nowMs: number,
  ): Map<string, Owner> {
    // A new coordinator begins all sessions again.
    if (group.coordinatorId !== this.#coordinatorId) this.#sinceMs = nowMs;
    this.#coordinatorId = group.coordinatorId;
    const sessionMs = group.type === "Classic" ? this.#classicSessionMs : CONSUMER_SESSION_MS;
    const isSessionOver = nowMs - this.#sinceMs > sessionMs + REMOVAL_MS;
    // A static member may have returned without a rebalance.
    const hasRebalanced = group.members.some(
      (one) => one.memberId === ownId && one.instanceId === null,
    );
    const sightings = new Map<string, Sighting>();
    const owners = new Map<string, Owner>();
    for (const { member, epoch, kept, isUpToDate, hasAnswered } of statesOf(group)) {
      if (member.memberId === ownId) continue;
      const offsets = new Map(
        namesOf(member.assignment).map((name) => [name, committed.get(name)]),
      );
      const isAlive =
        this.#hasActed(member.memberId, epoch, offsets) || (isUpToDate && isSessionOver);
      sightings.set(member.memberId, { epoch, committed: offsets, isAlive });
      const name = `${member.instanceId ?? member.clientId} at ${member.host}`;
      const wasAlive = isAlive || (hasRebalanced && hasAnswered);
      for (const partition of offsets.keys())
        owners.set(partition, { name, keeps: kept.has(partition), wasAlive, isAlive });
    }
    this.#sightings = sightings;
    return owners;
  }

  #hasActed(memberId: string, epoch: number, committed: Sighting["committed"]): boolean {
    const last = this.#sightings?.get(memberId);
    if (last === undefined) return this.#sightings !== undefined;
    if (last.isAlive || epoch > last.epoch) return true;
    return [...committed].some(
      ([name, offset]) => last.committed.has(name) && last.committed.get(name) !== offset,
    );
  }
}

/** The members of both protocols in one form. `hasAnswered` says that a member has taken part in the last rebalance. */
function statesOf(group: WatchedGroup) {
  if (group.type === "Classic") {
    const isUpToDate = group.state === "Stable";
    return group.members.map((member) => {
      const kept = new Set(isUpToDate ? namesOf(member.assignment) : []);
      // A rebalance keeps a static member that does not answer.
      return {
        member,
        epoch: 0,
        kept,
        isUpToDate,
        hasAnswered: isUpToDate && member.instanceId === null,
      };
    });
  }
  return group.members.map((member) => {
    const epoch = member.memberEpoch;
    // A static member that has left has a negative epoch.
    const hasTarget = epoch >= 0 && group.assignmentEpoch >= group.groupEpoch;
    const kept = new Set(hasTarget ? namesOf(member.targetAssignment) : []);
    const isUpToDate = epoch >= group.groupEpoch;
    return { member, epoch, kept, isUpToDate, hasAnswered: isUpToDate };
  });
}

function namesOf(partitions: readonly TopicPartition[]): string[] {
  return partitions.map(({ topic, partition }) => topicPartitionName(topic, partition));
}
