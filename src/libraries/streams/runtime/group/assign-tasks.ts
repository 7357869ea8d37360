import { dataIn } from "../../../client/admin/stream-programs/latest-values.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { shortKey } from "../../../client/admin/stream-programs/rebuild-offsets.ts";
import {
  compareMembers,
  type AssignorMember,
  type MemberAssignment,
} from "../../../client/group/assignors/assignor.ts";
import type { TypeOf } from "../../../client/options/kind.ts";
import { count, listOf, text } from "../../../client/options/kinds.ts";
import { declareData } from "../../../client/options/options.ts";
import { largest } from "../../../../common/core/lists.ts";
import type { TaskSpec } from "../layout.ts";
import { placeTasks } from "./place-tasks.ts";

export const ASSIGNOR = "moldau-streams";

const taskIds = listOf(text()).required();

const subscriptionData = declareData({
  /**
   * A nonce that differs in each JoinGroup, because the coordinator rebalances only for a changed
   * subscription.
   */
  join: text().required(),
  /** The {@link taskSignature} of the member's tasks. */
  signature: text().required(),
  endpoint: text(),
  standbys: count(0).required(),
  warm: taskIds,
  stored: taskIds,
});

export const assignmentData = declareData({
  /** The `join` nonce of the subscription that the leader has seen. */
  join: text().required(),
  /** The standby tasks, including active tasks that their current owner has not released yet. */
  standby: taskIds,
  warming: taskIds,
  owners: listOf(declareData({ instanceId: text(), endpoint: text(), tasks: taskIds })).required(),
});

export type SubscriptionData = TypeOf<typeof subscriptionData>;
export type AssignmentData = TypeOf<typeof assignmentData>;

/** A hash that is equal for instances whose tasks read the same partitions. */
export function taskSignature(tasks: readonly TaskSpec[]): string {
  return shortKey(
    tasks
      .flatMap(({ id, inputs }) => inputs.map(({ topic }) => `${id} ${topic}`))
      .sort()
      .join(),
  );
}

/**
 * Assigns the partitions of whole tasks, so that Kafka's tools show owners and lag. A partition that one member owns
 * goes to another only in the next generation (KIP-429): the owner's last commit would not be fenced in this one.
 * Members whose tasks differ from the leader's get none.
 */
export function assignTasks(
  tasks: readonly TaskSpec[],
  members: readonly AssignorMember[],
): Map<string, MemberAssignment> {
  const signature = taskSignature(tasks);
  const all = members
    .toSorted(compareMembers)
    .map((member) => ({ ...member, data: dataIn(member.userData ?? undefined, subscriptionData) }));
  const claims = new Map<string, string>();
  for (const { memberId, owned } of all.toSorted((a, b) => a.generation - b.generation)) {
    for (const partition of owned) claims.set(nameOfPartition(partition), memberId);
  }
  const claimantsOf = new Map(
    tasks.map(({ id, inputs }) => [
      id,
      inputs.flatMap((input) => claims.get(nameOfPartition(input)) ?? []),
    ]),
  );
  const able = all.filter(({ data }) => data?.signature === signature);
  const placements = placeTasks(
    tasks.map(({ id, stage, stores }) => ({ id, stage: stage.name, hasState: stores.length > 0 })),
    able.map(({ memberId, data }) => ({
      owned: new Set(
        tasks.map(({ id }) => id).filter((id) => claimantsOf.get(id)?.[0] === memberId),
      ),
      warm: new Set(data?.warm),
      stored: new Set(data?.stored),
    })),
    largest(
      able.map(({ data }) => data?.standbys ?? 0),
      0,
    ),
  );
  const shares = all.map((member) => {
    const { active = [], standby = [], warming = [] } = placements[able.indexOf(member)] ?? {};
    const granted = new Set(
      active.filter((id) => claimantsOf.get(id)?.every((claimant) => claimant === member.memberId)),
    );
    return {
      member,
      granted,
      warming,
      standby: [...standby, ...active.filter((id) => !granted.has(id))],
    };
  });
  const owners = shares.map(({ member, granted }) => ({
    instanceId: member.instanceId ?? undefined,
    endpoint: member.data?.endpoint,
    tasks: [...granted],
  }));
  return new Map(
    shares.map(({ member, granted, standby, warming }) => {
      const data: AssignmentData = { join: member.data?.join ?? "", standby, warming, owners };
      const partitions = tasks.flatMap(({ id, inputs }) => (granted.has(id) ? inputs : []));
      return [member.memberId, { partitions, userData: Buffer.from(JSON.stringify(data)) }];
    }),
  );
}
