/** Sends the requests of steps. Only a later observation says whether a step is done. */
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { UnsupportedError, type KafkaError } from "../../../../libraries/client/errors/errors.ts";
import {
  unregisterBroker,
  unregisterController,
} from "../../../../libraries/client/calls/brokers.ts";
import { alterConfigs } from "../../../../libraries/client/calls/configs.ts";
import { alterReplicaLogDirs } from "../../../../libraries/client/calls/log-dirs.ts";
import { only, type PartitionOutcome } from "../../../../libraries/client/calls/outcome.ts";
import { addRaftVoter } from "../../../../libraries/client/calls/quorum.ts";
import {
  alterPartitionReassignments,
  electLeaders,
} from "../../../../libraries/client/calls/reassignments.ts";
import { chunksOf } from "../../../../libraries/client/calls/requests/routes.ts";
import { expectedError } from "../../../../libraries/client/calls/requests/settle.ts";
import { cancelMoves, reassignKeepingFactor } from "../partition-moves.ts";
import type { PlannedMove } from "../plan/plan-types.ts";
import type { Transfer } from "../throttles/decide-throttles.ts";
import { CORDONED_LOG_DIRS } from "./cordon.ts";
import type { NodeStep, PartitionStep } from "./job.ts";
import { transferOf, type Observation } from "./observation.ts";
import { removeVoterSafely, voterKeyOf } from "./remove-voter.ts";

/** A controller limits the records that one request may write. */
const PARTITIONS_PER_REQUEST_MAX = 1000;
/** An earlier attempt, or the node itself, has already made the change. */
const ALREADY_DONE: ReadonlySet<string> = new Set([
  "DUPLICATE_VOTER",
  "VOTER_NOT_FOUND",
  "BROKER_ID_NOT_REGISTERED",
]);

export async function takeNodeStep(cluster: Cluster, step: NodeStep): Promise<void> {
  try {
    await sendNodeStep(cluster, step);
  } catch (thrown) {
    if (!ALREADY_DONE.has(expectedError(thrown).code)) throw thrown;
  }
}

async function sendNodeStep(cluster: Cluster, step: NodeStep): Promise<void> {
  switch (step.kind) {
    case "cordon":
    case "uncordon": {
      const changes = { [CORDONED_LOG_DIRS]: step.value };
      only(
        await alterConfigs(cluster, [
          { resource: { type: "broker", name: String(step.id) }, changes },
        ]),
      );
      return;
    }
    case "unregister":
      return unregisterBroker(cluster, step.id);
    case "add-voter":
      return addRaftVoter(cluster, { ...voterKeyOf(step.voter), endpoints: step.voter.endpoints });
    case "remove-voter":
      return removeVoterSafely(cluster, step.voter);
  }
}

/** Removes a controller's registration, which would block upgrades. Brokers do not list these registrations. */
export async function forgetController(cluster: Cluster, id: number): Promise<void> {
  try {
    await unregisterController(cluster, id);
  } catch (thrown) {
    const isAbsent = expectedError(thrown).code === "CONTROLLER_ID_NOT_REGISTERED";
    if (!isAbsent && !(thrown instanceof UnsupportedError)) throw thrown;
  }
}

/** Returns the errors of the steps that were refused. */
export async function takePartitionSteps(
  cluster: Cluster,
  observed: Observation,
  steps: readonly PartitionStep[],
): Promise<Map<PartitionStep, KafkaError>> {
  const errors = new Map<PartitionStep, KafkaError>();
  const send = async <S extends PartitionStep>(
    all: readonly S[],
    request: (chunk: S[]) => Promise<readonly PartitionOutcome<unknown>[]>,
  ): Promise<void> => {
    for (const chunk of chunksOf(all, PARTITIONS_PER_REQUEST_MAX)) {
      const outcomes = await request(chunk);
      for (const [index, step] of chunk.entries()) {
        const error = outcomes[index]?.error;
        if (error !== undefined) errors.set(step, error);
      }
    }
  };
  await send(
    steps.filter((step) => step.kind === "move"),
    (moves) => reassign(cluster, observed, moves),
  );
  await send(
    steps.filter((step) => step.kind === "log-dir"),
    (moves) =>
      alterReplicaLogDirs(
        cluster,
        moves.map((move) => ({ ...move, path: move.to })),
      ),
  );
  await send(
    steps.filter((step) => step.kind === "elect"),
    (partitions) => electLeaders(cluster, "preferred", partitions),
  );
  return errors;
}

async function reassign(
  cluster: Cluster,
  observed: Observation,
  moves: readonly PlannedMove[],
): Promise<readonly PartitionOutcome[]> {
  // A redirected move would count its abandoned replicas as old ones, which a later cancellation would keep.
  const abandoned = moves.filter((move) => {
    const { adding = [], isr = [] } = observed.partitionsByName.get(nameOfPartition(move)) ?? {};
    return (
      adding.some((id) => !move.replicas.includes(id)) && !adding.some((id) => isr.includes(id))
    );
  });
  if (abandoned.length > 0) await cancelMoves(cluster, abandoned);
  // A broker answers that it has no such replica yet, and remembers the directory.
  const places = moves.flatMap(({ topic, partition, logDirs }) =>
    logDirs.map((dir) => ({ topic, partition, ...dir })),
  );
  if (places.length > 0) await alterReplicaLogDirs(cluster, places);
  const mayChangeFactor =
    abandoned.length > 0 || moves.some(({ before, replicas }) => before.length !== replicas.length);
  return mayChangeFactor
    ? alterPartitionReassignments(cluster, moves)
    : reassignKeepingFactor(cluster, moves);
}

/** The copying that these steps cause. */
export function transfersOf(observed: Observation, steps: readonly PartitionStep[]): Transfer[] {
  return steps.flatMap((step) => {
    const state = observed.partitionsByName.get(nameOfPartition(step));
    if (state === undefined || step.kind === "elect") return [];
    return step.kind === "move"
      ? transferOf(state, step.replicas)
      : { ...transferOf(state), within: [step.brokerId] };
  });
}
