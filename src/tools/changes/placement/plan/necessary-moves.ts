/** Plans the moves that a goal demands, and redirects running moves that cannot end. */
import type { KafkaError } from "../../../../libraries/client/errors/errors.ts";
import {
  idsOf,
  isInSync,
  isNewOn,
  lowest,
  type Draft,
  type DraftBroker,
  type DraftPartition,
} from "./draft.ts";
import type { MoveGoal } from "./plan-types.ts";
import { noLeader, noSpace, tooFewBrokers } from "./refusals.ts";
import { hasRoom, setLocations, Shares, sumOf } from "./shares.ts";
import { awaitedReplicas } from "./waits.ts";

/** Whether the goal forbids replicas of its partitions on a broker. */
export function mustLeave(goal: MoveGoal, id: number): boolean {
  if (goal.kind === "remove") return goal.brokers.includes(id);
  if (goal.kind === "replace") return id === goal.broker && id !== goal.by;
  return goal.kind === "move" && !goal.to.includes(id);
}

export function planNecessaryMoves(
  draft: Draft,
  goal: MoveGoal,
  partitions: readonly DraftPartition[],
): KafkaError | undefined {
  const allowed = [...draft.brokers.values()].filter(({ id }) => !mustLeave(goal, id));
  const targets = allowed.filter(({ isOpen }) => isOpen);
  const shares = new Shares([...draft.brokers.values()], draft.partitions.length);
  // The largest come first, because the small ones can fill the gaps.
  for (const partition of partitions.toSorted((a, b) => b.bytes - a.bytes)) {
    const { origins, observed } = partition;
    const factor = goal.kind === "resize" ? goal.replicas : origins.length;
    const isDemanded = factor !== origins.length || origins.some(({ id }) => mustLeave(goal, id));
    if (!isDemanded && awaitedReplicas(partition).every(({ isLive }) => isLive)) continue;
    if (observed.leader === null) {
      if (isDemanded) return noLeader(partition);
      continue;
    }
    const chosen = chooseReplicas(partition, factor, { goal, targets, shares });
    if (chosen.length === factor) setLocations(partition, chosen);
    else if (isDemanded) {
      const full = targets.filter((broker) => !chosen.includes(broker));
      return chosen.length + full.length < factor
        ? tooFewBrokers(goal, partition, allowed)
        : noSpace(partition, idsOf(full));
    }
  }
  return undefined;
}

interface Choices {
  readonly goal: MoveGoal;
  readonly targets: readonly DraftBroker[];
  readonly shares: Shares;
}

/** Returns fewer than `factor` brokers if no more are suitable. */
function chooseReplicas(
  partition: DraftPartition,
  factor: number,
  { goal, targets, shares }: Choices,
): DraftBroker[] {
  const { origins, observed } = partition;
  // A reassignment that removes more replicas than it adds ends only when all remaining ones are in sync.
  const needsAll = factor < observed.replicas.length - observed.adding.length;
  const staying = origins.filter(
    ({ id, isLive, isAssignable }) =>
      isAssignable &&
      !mustLeave(goal, id) &&
      (isLive || !(needsAll || observed.adding.includes(id))),
  );
  const others = targets.filter((broker) => !origins.includes(broker) && fits(partition, broker));
  const chosen: DraftBroker[] = [];
  const isUnused = (broker: DraftBroker): boolean => !chosen.includes(broker);
  const sharingRack = (broker: DraftBroker): number =>
    sumOf(chosen, ({ rack }) => Number(rack === broker.rack));
  while (chosen.length < factor) {
    const next =
      lowest(staying.filter(isUnused), (broker) => [
        !broker.isLive,
        !isInSync(partition, broker),
        sharingRack(broker),
        broker !== origins[0],
        shares.crowding(broker, partition),
      ]) ??
      lowest(others.filter(isUnused), (broker) => [
        sharingRack(broker) > 0,
        isNewOn(partition, broker),
        goal.kind === "replace" && broker.id !== goal.by,
        !hasRoom(broker, partition),
        sharingRack(broker),
        shares.crowding(broker, partition),
      ]);
    if (next === undefined) break;
    chosen.push(next);
  }
  return chosen;
}

function fits(partition: DraftPartition, broker: DraftBroker): boolean {
  const { bytes } = partition;
  if (!isNewOn(partition, broker) || broker.logDirCount === null) return true;
  return (
    bytes <= broker.roomBytes + sumOf(broker.logDirs, ({ reserveBytes }) => reserveBytes) &&
    broker.logDirs.some(({ roomBytes, reserveBytes }) => bytes <= roomBytes + reserveBytes)
  );
}
