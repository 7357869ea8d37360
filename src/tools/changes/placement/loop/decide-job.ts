/** Derives all that is left to do for a job from one observation. */
import { largestBytes } from "../plan/draft.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { named } from "../../../admin/health/health-check.ts";
import { voterStateOf } from "../../../admin/health/quorum-health.ts";
import { decideMoves } from "../plan/decide-moves.ts";
import type { MoveGoal, ObservedPartition } from "../plan/plan-types.ts";
import { withoutBucket } from "../plan/refusals.ts";
import {
  CORDONED_LOG_DIRS,
  cordonedValue,
  hasRemovalCordon,
  uncordonedValue,
  withoutRemovalCordon,
} from "./cordon.ts";
import {
  notReady,
  refused,
  stepsOf,
  type Job,
  type JobPlan,
  type NodeStep,
  type PartitionStep,
} from "./job.ts";
import {
  brokerOf,
  isMoving,
  runningLogDirMoves,
  targetOf,
  unrepairableOn,
  type BrokerState,
  type Observation,
} from "./observation.ts";
import { pausedWriteNotes } from "./paused-writes.ts";
import {
  AUTO_JOIN,
  isFetching,
  joinsByItself,
  joinSteps,
  leaveStep,
  quorumWarnings,
  rejoinWarnings,
  voterOf,
} from "./voter-steps.ts";

type NodesJob = Extract<Job, { readonly kind: "nodes" }>;

/** Throws if the job is refused. */
export function decideJob(observed: Observation, job: Job): JobPlan {
  return job.kind === "nodes" ? decideNodes(observed, job) : decideBrokers(observed, job);
}

function combined(parts: readonly Partial<JobPlan>[]): JobPlan {
  return {
    first: parts.flatMap(({ first = [] }) => first),
    requests: parts.flatMap(({ requests = [] }) => requests),
    running: parts.flatMap(({ running = [] }) => running),
    waits: parts.flatMap(({ waits = [] }) => waits),
    last: parts.flatMap(({ last = [] }) => last),
    warnings: parts.flatMap(({ warnings = [] }) => warnings),
    notes: parts.flatMap(({ notes = [] }) => notes),
    loads: parts.flatMap(({ loads = [] }) => loads),
  };
}

function decideNodes(observed: Observation, job: NodesJob): JobPlan {
  const { joining, leaving } = job;
  const parts = [decideVoters(observed, job)];
  const by = joining === undefined ? undefined : brokerOf(observed, joining.id);
  if (leaving === undefined) {
    if (by !== undefined) parts.push(decideBrokers(observed, { kind: "add", brokers: [by.id] }));
  } else if (leaving === joining?.id) {
    const plan = combined([...parts, decideRefill(observed, leaving)]);
    // Lost records must not keep the node from getting its vote and its other replicas back.
    return plan.first.length + plan.waits.length > 0
      ? plan
      : { ...plan, waits: repairWaits(observed, leaving) };
  } else if (isBroker(observed, leaving)) {
    if (joining !== undefined && by === undefined) {
      throw notReady(
        `node ${leaving} is a broker, but node ${joining.id} is not`,
        "Give the new node the same process.roles.",
      );
    }
    const goal: MoveGoal =
      by === undefined
        ? { kind: "remove", brokers: [leaving] }
        : { kind: "replace", broker: leaving, by: by.id };
    parts.push(decideBrokers(observed, goal));
  } else if (
    voterOf(observed.quorum, leaving) === undefined &&
    stepsOf(combined(parts)).length > 0
  ) {
    // A successor joins before the old node leaves, so this is no repetition of an interrupted command.
    throw refused(
      `the cluster has no node ${leaving} to replace`,
      `Check the id. If that node has been removed already, run: moldau node add ${joining?.id}`,
    );
  }
  return combined(parts);
}

function decideVoters(observed: Observation, { joining, leaving }: NodesJob): Partial<JobPlan> {
  const { quorum } = observed;
  if (quorum === null) {
    throw refused(
      "the cluster does not describe its quorum, so the roles of its nodes are unknown",
      "Use moldau broker add and moldau broker remove.",
    );
  }
  const joins =
    joining === undefined ? [] : joinSteps(quorum, joining, brokerOf(observed, joining.id));
  const joined = joining === undefined ? undefined : voterOf(quorum, joining.id);
  const isBehind = joined !== undefined && voterStateOf(quorum, joined) !== "in-sync";
  const waits = isBehind ? [`voter ${joined.replicaId} is copying the metadata log`] : [];
  if (leaving === undefined || leaving === joining?.id) return { first: joins, waits };
  // A successor gets its vote after the moves, so that cancelling them leaves the quorum as it was.
  const [first, last] = joined === undefined ? [[], joins] : [joins, []];
  const voter = voterOf(quorum, leaving);
  if (voter === undefined) return { first, waits, last };
  const { replicaId: id } = voter;
  const added = joins.flatMap((step) => (step.kind === "add-voter" ? [step.voter] : []));
  if (joining !== undefined && joined === undefined && added.length === 0) {
    throw refused(
      `node ${id} is a voter, but node ${joining.id} is not a controller`,
      "Give the new node the same process.roles.",
    );
  }
  const grown = { ...quorum, voters: [...quorum.voters, ...added] };
  const removal = leaveStep(grown, voter);
  const warnings = quorumWarnings(grown, [id]);
  // A dead voter only raises the majority, so it goes before the moves, which can take hours.
  if (!isFetching(quorum, id)) {
    const notes = added.map(
      ({ replicaId }) =>
        `Node ${id} is down, so node ${replicaId} takes over its vote first, and keeps it if you cancel the moves.`,
    );
    return { first: [...joins, removal], waits, warnings, notes };
  }
  const broker = brokerOf(observed, id);
  if (joinsByItself(broker)) {
    const notes = [`Node ${id} has ${AUTO_JOIN}=true, so it keeps its vote until it has stopped.`];
    return { first, waits, warnings, notes, last };
  }
  const notes = rejoinWarnings(id, broker?.settings);
  return { first, waits, warnings, notes, last: [...last, removal] };
}

/** A broker that was unregistered can still have replicas. */
export function isBroker(observed: Observation, id: number): boolean {
  return brokerOf(observed, id) !== undefined || replicasOn(observed, id).length > 0;
}

export function replicasOn({ partitions }: Observation, id: number): ObservedPartition[] {
  return partitions.filter(({ replicas }) => replicas.includes(id));
}

/** A broker with a new disk copies its replicas by itself. */
function decideRefill(observed: Observation, id: number): Partial<JobPlan> {
  const own = replicasOn(observed, id);
  const offline = own.filter(({ leader }) => leader === null).map(nameOfPartition);
  if (offline.length > 0) {
    throw notReady(
      `node ${id} cannot copy the partitions that have no leader: ${named(offline)}`,
      "Follow the advice of moldau cluster health.",
    );
  }
  const single = own.filter(({ replicas }) => replicas.length === 1).map(nameOfPartition);
  const behind = own.filter(({ isr }) => !isr.includes(id)).length;
  const broker = brokerOf(observed, id);
  if (behind > 0 && broker?.bucket === "missing") {
    const { reason, remedy } = withoutBucket(id);
    throw refused(reason, remedy);
  }
  return {
    first: broker !== undefined && hasRemovalCordon(broker) ? [uncordonStep(broker)] : [],
    waits: behind === 0 ? [] : [`broker ${id} is catching up in ${countText(behind, "partition")}`],
    notes:
      single.length === 0
        ? []
        : [
            `Node ${id} has the only replica of ${named(single)}, so no other broker has the records of its old disk.`,
          ],
  };
}

/** Throws if a broker cannot repair a replica by itself. */
function repairWaits(observed: Observation, id: number): string[] {
  const lost = unrepairableOn(observed, id);
  if (lost.length > 0) {
    throw refused(
      `node ${id} is back, but no other replica can supply its records of ${named(lost)}`,
      "Keep its old disk, and follow the advice of moldau cluster health.",
    );
  }
  const damaged = brokerOf(observed, id)?.damaged.map(nameOfPartition) ?? [];
  return damaged.length === 0 ? [] : [`broker ${id} is repairing ${named(damaged)}`];
}

function decideBrokers(observed: Observation, goal: MoveGoal): JobPlan {
  const { joining, leaving } = brokersOfGoal(goal);
  const reopened = observed.brokers.filter(
    (broker) => joining.includes(broker.id) && hasRemovalCordon(broker),
  );
  const brokers = observed.brokers.map((broker) =>
    reopened.includes(broker) ? withoutRemovalCordon(broker) : broker,
  );
  // A broker that has been unregistered is at its goal.
  const open =
    goal.kind === "remove"
      ? { ...goal, brokers: leaving.filter((id) => isBroker(observed, id)) }
      : goal;
  const plan = decideMoves({ brokers, partitions: observed.partitions }, open);
  if (plan.refusal !== undefined) throw plan.refusal;
  const awaited = new Set(plan.waits.map(nameOfPartition));
  for (const move of plan.moves) awaited.delete(nameOfPartition(move));
  const elections = plan.elections.map(({ topic, partition }): PartitionStep => {
    const state = observed.partitionsByName.get(nameOfPartition({ topic, partition }));
    return {
      kind: "elect",
      topic,
      partition,
      before: state?.leader ?? null,
      leader: state?.replicas[0] ?? -1,
    };
  });
  const moves: Omit<JobPlan, "last"> = {
    first: reopened.map(uncordonStep),
    requests: [
      ...plan.moves.map((move): PartitionStep => ({ kind: "move", ...move })),
      ...plan.logDirMoves.map((move): PartitionStep => ({ kind: "log-dir", ...move })),
      ...elections,
    ],
    running: observed.partitions
      .filter((state) => awaited.has(nameOfPartition(state)))
      .flatMap(runningSteps),
    waits: plan.waits.map(({ message }) => message),
    warnings: plan.risks
      .filter(({ kind }) => kind === "below-min-insync")
      .map(({ message }) => message),
    notes: plan.risks
      .filter(({ kind }) => kind !== "below-min-insync")
      .map(({ message }) => message),
    loads: plan.loads,
  };
  const notes = pausedWriteNotes(observed, [...moves.requests, ...moves.running]);
  return combined([moves, { notes }, ...leaving.map((id) => decideDeparture(observed, id))]);
}

function brokersOfGoal(goal: MoveGoal): Record<"joining" | "leaving", readonly number[]> {
  if (goal.kind === "replace") return { joining: [goal.by], leaving: [goal.broker] };
  return {
    joining: goal.kind === "add" ? goal.brokers : [],
    leaving: goal.kind === "remove" ? goal.brokers : [],
  };
}

function uncordonStep(broker: BrokerState): NodeStep {
  return { kind: "uncordon", id: broker.id, value: uncordonedValue(broker) };
}

function runningSteps(state: ObservedPartition): PartitionStep[] {
  const { topic, partition, replicas, adding, logs } = state;
  const steps = runningLogDirMoves(state).map((move): PartitionStep => ({
    kind: "log-dir",
    ...move,
  }));
  if (!isMoving(state)) return steps;
  const before = replicas.filter((id) => !adding.includes(id));
  const copyBytes = logs.length === 0 ? null : largestBytes(logs) * adding.length;
  return [
    ...steps,
    { kind: "move", topic, partition, before, replicas: targetOf(state), copyBytes, logDirs: [] },
  ];
}

/** A broker counts as empty only if its own log directories confirm the metadata. */
function decideDeparture(observed: Observation, id: number): Partial<JobPlan> {
  const broker = brokerOf(observed, id);
  if (broker === undefined) return {};
  const stored = broker.isFenced
    ? observed.brokers.flatMap((other) => other.stored)
    : broker.stored;
  const hidden = new Set(
    stored.map(({ topic }) => topic).filter((topic) => !observed.topicIds.has(topic)),
  );
  if (hidden.size > 0) {
    throw notReady(
      `broker ${id} may have replicas of topics that are not listed for this user: ${named([...hidden])}`,
      "Run the command as a user who may describe all topics.",
    );
  }
  if (broker.isFenced) return { last: [{ kind: "unregister", id }] };
  if (!broker.isAnswering)
    return { waits: [`broker ${id} does not answer, and is not fenced yet`] };
  const canCordon = broker.settings?.has(CORDONED_LOG_DIRS) === true;
  const first: NodeStep[] =
    canCordon && !broker.isCordoned ? [{ kind: "cordon", id, value: cordonedValue(broker) }] : [];
  return {
    first,
    waits:
      stored.length === 0
        ? []
        : [`broker ${id} still stores ${named(stored.map(nameOfPartition))}`],
  };
}
