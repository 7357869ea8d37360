import {
  alterPartitionReassignments,
  type ReassignOptions,
} from "../../../libraries/client/calls/reassignments.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { difference, type Change, type Plan } from "../plan.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import type { Observation } from "./loop/observation.ts";
import { Observer } from "./loop/observer.ts";
import { draftOf } from "./plan/draft.ts";
import { risksOfMoves } from "./plan/risks.ts";
import { setLocations } from "./plan/shares.ts";
import type { PartitionStep } from "./loop/job.ts";
import { pausedWriteNotes } from "./loop/paused-writes.ts";

export interface WantedReplicas extends TopicPartition {
  readonly replicas: readonly number[];
}

export interface ReplicaChange extends Change, WantedReplicas {}

/** Plans replicas that the user has chosen. The warnings are those of a job that chooses the same replicas. */
export async function planReassignment(
  cluster: Cluster,
  wanted: readonly WantedReplicas[],
  options: ReassignOptions = {},
): Promise<Plan<ReplicaChange>> {
  const observed = await orUnknown(new Observer(cluster).observe(BRIEFLY));
  return {
    changes: wanted.map(({ topic, partition, replicas }) => {
      const name = nameOfPartition({ topic, partition });
      const before = observed?.partitionsByName.get(name)?.replicas.join() ?? "unknown";
      const differences = [difference("replicas", before, replicas.join())];
      return { kind: "partition", name, action: "alter", differences, topic, partition, replicas };
    }),
    warnings:
      observed === undefined
        ? ["The cluster cannot be described, so the risks of the new replicas are unknown."]
        : risksOf(observed, wanted),
    apply: (open) => alterPartitionReassignments(cluster, open, options),
  };
}

function risksOf(observed: Observation, wanted: readonly WantedReplicas[]): string[] {
  const { brokers, partitions } = draftOf(observed);
  const targets = new Map(wanted.map((move) => [nameOfPartition(move), move.replicas]));
  // The controller refuses a move to an unknown broker.
  const changed = partitions.filter(({ name }) =>
    targets.get(name)?.every((id) => brokers.has(id)),
  );
  for (const partition of changed)
    setLocations(
      partition,
      targets.get(partition.name)!.map((id) => brokers.get(id)!),
    );
  const steps = changed.map(
    ({ name, observed: { topic, partition, replicas: before } }): PartitionStep => {
      const move = { topic, partition, before, replicas: targets.get(name)! };
      return { kind: "move", ...move, copyBytes: null, logDirs: [] };
    },
  );
  return [
    ...risksOfMoves(changed).map(({ message }) => message),
    ...pausedWriteNotes(observed, steps),
  ];
}
