/** Decides which replicas move where. */
import { comparePartitions } from "../../../../common/core/topic-partition.ts";
import { largest, pushAll } from "../../../../common/core/lists.ts";
import type { KafkaError } from "../../../../libraries/client/errors/errors.ts";
import { balance } from "./balancer.ts";
import {
  draftOf,
  idsOf,
  isChanged,
  isFull,
  isInSync,
  isNewOn,
  type Draft,
  type DraftBroker,
  type DraftPartition,
} from "./draft.ts";
import { planLeaders } from "./leaders.ts";
import { planLogDirs, type LogDirPlan } from "./log-dir-moves.ts";
import { mustLeave, planNecessaryMoves } from "./necessary-moves.ts";
import type {
  BrokerLoad,
  MoveGoal,
  MovePlan,
  MoveWait,
  ObservedCluster,
  PlannedMove,
} from "./plan-types.ts";
import { noSpace, refusedGoal } from "./refusals.ts";
import { logDirShortcomings, risksOfMoves, shortcomingsOf } from "./risks.ts";
import { setLocations, sumOf, type Location } from "./shares.ts";
import { sizeWaitOf, waitOf } from "./waits.ts";

type LogDirPlans = ReadonlyMap<DraftBroker, LogDirPlan>;

/**
 * The requests that bring a cluster to a goal. A moving partition counts by its target, so the plan for a cluster
 * that is on its way has only reasons to wait.
 */
export function decideMoves(cluster: ObservedCluster, goal: MoveGoal): MovePlan {
  const draft = draftOf(cluster);
  const isConcerned = concernOf(goal);
  const refusal =
    refusedGoal(draft, goal) ??
    planNecessaryMoves(draft, goal, draft.partitions.filter(isConcerned));
  if (refusal !== undefined) return refused(refusal);

  const open = [...draft.brokers.values()].filter(
    ({ id, isOpen }) => isOpen && !mustLeave(goal, id),
  );
  const balances = goal.kind === "add" || goal.kind === "balance";
  const receivers = open.filter(({ id }) => goal.kind !== "add" || goal.brokers.includes(id));
  const waits = balances ? balanceBrokers(draft, open, receivers) : [];
  const movesLogs = goal.kind === "balance" && waits.length === 0;
  let logDirs = planAllLogDirs(draft, open, movesLogs);
  // The free space of a broker can suffice in sum, and still be split over its directories.
  while ([...logDirs.values()].some(({ unplaced }) => unplaced.length > 0)) {
    for (const [{ id }, { unplaced }] of logDirs) {
      if (!balances && unplaced[0] !== undefined) return refused(noSpace(unplaced[0], [id]));
      for (const partition of unplaced) setLocations(partition, partition.origins);
    }
    logDirs = planAllLogDirs(draft, open, movesLogs);
  }
  for (const partition of draft.partitions.filter(isChanged)) restoreOrder(partition);
  const concerned = draft.partitions.filter(isConcerned);
  const reorderable = concerned.filter(
    (partition) => isChanged(partition) || (balances && !partition.isFixed),
  );
  // A successor leads the partitions that the old broker has led.
  if (goal.kind !== "replace") planLeaders(draft, open, reorderable);

  const changed = draft.partitions.filter(isChanged).sort(byName);
  const unchanged = concerned.filter((partition) => !isChanged(partition)).sort(byName);
  pushAll(
    waits,
    unchanged.flatMap((partition) => waitOf(partition, goal) ?? []),
  );
  const moves = changed.map((partition) => moveOf(partition, logDirs));
  const logDirMoves = [...logDirs.values()].flatMap((plan) => plan.moves);
  const elections = (balances ? unchanged.filter(needsElection) : []).map(
    ({ observed: { topic, partition } }) => ({ topic, partition }),
  );
  const risks = [...risksOfMoves(changed), ...(balances ? shortcomingsOf(draft, receivers) : [])];
  if (movesLogs)
    for (const [broker, plan] of logDirs) pushAll(risks, logDirShortcomings(broker, plan));
  return { refusal, moves, logDirMoves, elections, waits, risks, loads: loadsOf(draft) };
}

function refused(refusal: KafkaError): MovePlan {
  return { refusal, moves: [], logDirMoves: [], elections: [], waits: [], risks: [], loads: [] };
}

/** A goal neither waits for the running moves of other partitions nor redirects them. */
function concernOf(goal: MoveGoal): (partition: DraftPartition) => boolean {
  if (goal.kind === "balance") return () => true;
  if (goal.kind === "move" || goal.kind === "resize") {
    const topics = new Set(goal.topics);
    return ({ observed }) => topics.has(observed.topic);
  }
  const ids = new Set(goal.kind === "replace" ? [goal.broker] : goal.brokers);
  return ({ observed, locations }) =>
    observed.replicas.some((id) => ids.has(id)) || locations.some(({ id }) => ids.has(id));
}

/** Waits if only some brokers have reported sizes, because the moves for a wrong estimate would have to be undone. */
function balanceBrokers(
  { partitions }: Draft,
  open: readonly DraftBroker[],
  receivers: readonly DraftBroker[],
): MoveWait[] {
  if (open.some(({ logDirCount }) => logDirCount !== null)) {
    const waits = partitions.flatMap((partition) => sizeWaitOf(partition) ?? []);
    if (waits.length > 0) return waits;
  }
  const largestFit = new Map<Location, number>();
  for (const broker of receivers) {
    const rooms = broker.logDirs.map((logDir) =>
      isFull(logDir) ? -1 : Math.max(0, logDir.roomBytes),
    );
    largestFit.set(broker, broker.logDirCount === null ? Infinity : largest(rooms, -1));
  }
  const joining = receivers.length < open.length ? receivers : undefined;
  balance(
    open,
    partitions,
    (location, { bytes }) => bytes <= (largestFit.get(location) ?? -1),
    joining,
  );
  return [];
}

function planAllLogDirs(
  { partitions }: Draft,
  open: readonly DraftBroker[],
  movesLogs: boolean,
): LogDirPlans {
  const brokers = open.filter(({ logDirCount }) => (logDirCount ?? 0) > 1);
  return new Map(brokers.map((broker) => [broker, planLogDirs(broker, partitions, movesLogs)]));
}

/** Replicas that stay keep their order, and new ones take the positions of those that leave. */
function restoreOrder(partition: DraftPartition): void {
  const { origins, locations } = partition;
  const arriving = locations.filter((broker) => !origins.includes(broker));
  const ordered = origins.flatMap((broker) =>
    locations.includes(broker) ? broker : (arriving.shift() ?? []),
  );
  setLocations(partition, [...ordered, ...arriving]);
}

function byName(a: DraftPartition, b: DraftPartition): number {
  return comparePartitions(a.observed, b.observed);
}

function moveOf(partition: DraftPartition, logDirs: LogDirPlans): PlannedMove {
  const { observed, origins, locations, bytes, isSizeKnown } = partition;
  const arriving = locations.filter((broker) => isNewOn(partition, broker));
  return {
    topic: observed.topic,
    partition: observed.partition,
    before: idsOf(origins),
    replicas: idsOf(locations),
    copyBytes: isSizeKnown || arriving.length === 0 ? bytes * arriving.length : null,
    logDirs: arriving.flatMap((broker) => {
      const path = logDirs.get(broker)?.paths.get(partition);
      return path === undefined ? [] : [{ brokerId: broker.id, path }];
    }),
  };
}

function needsElection(partition: DraftPartition): boolean {
  const [preferred] = partition.locations;
  if (partition.isMoving || preferred?.isOpen !== true) return false;
  return isInSync(partition, preferred) && partition.observed.leader !== preferred.id;
}

function loadsOf({ brokers, partitions }: Draft): MovePlan["loads"] {
  const loadsBy = (
    replicasOf: (partition: DraftPartition) => readonly number[],
  ): ((id: number) => BrokerLoad) => {
    const replicas = partitions.flatMap((partition) =>
      replicasOf(partition).map((id, index) => ({ id, index, partition })),
    );
    const byBroker = Map.groupBy(replicas, ({ id }) => id);
    return (id) => {
      const held = byBroker.get(id) ?? [];
      const isKnown = held.every(({ partition }) => partition.isSizeKnown);
      return {
        bytes: isKnown ? sumOf(held, ({ partition }) => partition.bytes) : null,
        replicas: held.length,
        leaders: held.filter(({ index }) => index === 0).length,
      };
    };
  };
  const before = loadsBy(({ observed }) =>
    observed.replicas.filter((id) => !observed.adding.includes(id)),
  );
  const after = loadsBy(({ locations }) => idsOf(locations));
  return [...brokers.keys()].map((brokerId) => ({
    brokerId,
    before: before(brokerId),
    after: after(brokerId),
  }));
}
