/** Explains why a partition has not reached its target. */
import { idsOf, isInSync, type DraftBroker, type DraftPartition } from "./draft.ts";
import type { MoveGoal, MoveWait } from "./plan-types.ts";

/** The replicas that have to be in sync before the controller ends the running move. */
export function awaitedReplicas(partition: DraftPartition): DraftBroker[] {
  const { adding, removing } = partition.observed;
  return partition.origins.filter(
    (broker) =>
      !isInSync(partition, broker) &&
      (adding.length < removing.length || adding.includes(broker.id)),
  );
}

export function waitOf(partition: DraftPartition, goal: MoveGoal): MoveWait | undefined {
  const { observed, origins, isMoving } = partition;
  // A broker that replaces itself has a new disk, and copies its replicas without a reassignment.
  const refilling = origins.filter(
    (broker) =>
      goal.kind === "replace" && broker.id === goal.broker && !isInSync(partition, broker),
  );
  if (!isMoving && refilling.length === 0) {
    const ids = observed.logs.filter(({ isFuture }) => isFuture).map(({ brokerId }) => brokerId);
    if (goal.kind !== "balance" || ids.length === 0) return undefined;
    return wait(partition, `is being copied to another log directory of ${brokersText(ids)}`);
  }
  if (observed.leader === null) {
    const ids = observed.replicas.filter((id) => !observed.adding.includes(id));
    return wait(partition, `has no leader; its records are on ${brokersText(ids)}`);
  }
  const awaited = isMoving ? awaitedReplicas(partition) : refilling;
  const dead = idsOf(awaited.filter(({ isLive }) => !isLive));
  if (dead.length > 0)
    return wait(partition, `waits for ${brokersText(dead)} to return to service`);
  const ids = idsOf(awaited);
  if (ids.length === 0) return wait(partition, "waits for the controller to end its move");
  return ids.some((id) => observed.adding.includes(id))
    ? wait(partition, `is being copied to ${brokersText(ids)}`)
    : wait(partition, `waits for ${brokersText(ids)} to catch up`);
}

/** The wait for a leader that has not described its logs. */
export function sizeWaitOf(partition: DraftPartition): MoveWait | undefined {
  const leader = partition.origins.find(({ id }) => id === partition.observed.leader);
  if (partition.isSizeKnown || leader?.logDirCount !== null || !leader.isOpen) return undefined;
  return wait(partition, `waits for broker ${leader.id} to report its size`);
}

function wait({ observed, name }: DraftPartition, reason: string): MoveWait {
  const { topic, partition } = observed;
  return { topic, partition, message: `${name} ${reason}` };
}

function brokersText(ids: readonly number[]): string {
  return `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;
}
