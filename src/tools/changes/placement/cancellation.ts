import { revertMoves } from "./revert-moves.ts";
import { listPartitionReassignments } from "../../../libraries/client/calls/reassignments.ts";
import { alterReplicaLogDirs } from "../../../libraries/client/calls/log-dirs.ts";
import type { Cluster, CallOptions } from "../../../libraries/client/cluster/cluster.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { difference, type Change, type Plan } from "../plan.ts";
import { pushAll } from "../../../common/core/lists.ts";
import type { PlannedLogDirMove } from "./plan/plan-types.ts";

export interface Cancellation extends Change, TopicPartition {
  /** The directory in which a replica stays, if the move is between log directories. */
  readonly place?: { readonly brokerId: number; readonly path: string };
}

export interface CancellationOptions extends CallOptions {
  /** Default: all topics. */
  readonly topics?: readonly string[];
  /** The running moves between log directories, which are cancelled too. */
  readonly local?: readonly PlannedLogDirMove[];
}

export interface CancellationPlan extends Plan<Cancellation> {
  /** The partitions whose replicas `apply` has left in another order. */
  readonly reordered: readonly string[];
}

/** Partitions that are moving keep their old replicas and directories, so no record is lost. */
export async function planCancellation(
  cluster: Cluster,
  { topics = [], local = [], ...call }: CancellationOptions = {},
): Promise<CancellationPlan> {
  const changes: Cancellation[] = [
    ...(await listPartitionReassignments(cluster, null, call)).map((move) =>
      cancellationOf(move, "adding", move.addingReplicas.join()),
    ),
    ...local.map((move) => ({
      ...cancellationOf(move, `directory on broker ${move.brokerId}`, move.to),
      place: { brokerId: move.brokerId, path: move.from },
    })),
  ];
  const reordered: string[] = [];
  return {
    changes: changes.filter(({ topic }) => topics.length === 0 || topics.includes(topic)),
    empty: "No partition is moving.",
    reordered,
    async apply(open) {
      const moves = open.filter(({ place }) => place === undefined);
      const reverted = await revertMoves(cluster, moves, call);
      pushAll(reordered, reverted.reordered);
      const cancelled = new Map(reverted.outcomes.map((outcome) => [outcome.name, outcome]));
      const places = open.flatMap(({ topic, partition, place }) =>
        place === undefined ? [] : { topic, partition, ...place },
      );
      return [
        // A move without an outcome has just finished.
        ...moves.map(({ name }) => ({
          error: cancelled.get(name)?.error,
          unchanged: !cancelled.has(name),
        })),
        ...(await alterReplicaLogDirs(cluster, places)),
      ];
    },
  };
}

function cancellationOf(
  { topic, partition }: TopicPartition,
  field: string,
  target: string,
): Cancellation {
  const name = topicPartitionName(topic, partition);
  return {
    kind: "partition",
    name,
    action: "reset",
    differences: [difference(field, target, null)],
    topic,
    partition,
  };
}
