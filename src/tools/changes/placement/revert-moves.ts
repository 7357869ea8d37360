/** Cancels moves and restores the order of their replicas, because the first replica is the preferred leader. */
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import {
  describeTopics,
  type PartitionDescription,
} from "../../../libraries/client/calls/describe-topics.ts";
import type { PartitionOutcome } from "../../../libraries/client/calls/outcome.ts";
import {
  listPartitionReassignments,
  type OngoingReassignment,
} from "../../../libraries/client/calls/reassignments.ts";
import { expectedError } from "../../../libraries/client/calls/requests/settle.ts";
import { cancelMoves, reassignKeepingFactor } from "./partition-moves.ts";

export interface RevertedMoves {
  /** One outcome for each move that was still running. */
  readonly outcomes: readonly PartitionOutcome[];
  /** The partitions that keep another order. Apache Kafka refuses to reorder the replicas of a cordoned broker. */
  readonly reordered: readonly string[];
}

type Leadership = Pick<PartitionDescription, "leader" | "isr">;

export async function revertMoves(
  cluster: Cluster,
  partitions: readonly TopicPartition[] | null,
  options: CallOptions = {},
): Promise<RevertedMoves> {
  const moves = await listPartitionReassignments(cluster, partitions, options);
  if (moves.length === 0) return { outcomes: [], reordered: [] };
  const leaderships = await leadershipsOf(cluster, moves, options);
  const outcomes = await cancelMoves(cluster, moves, options);
  const cancelled = new Set(
    outcomes.filter(({ error }) => error === undefined).map(nameOfPartition),
  );
  const orders = moves.flatMap((move) => {
    const replicas = orderBefore(move, leaderships.get(nameOfPartition(move)));
    const isNeeded =
      cancelled.has(nameOfPartition(move)) && replicas.join() !== orderAfterCancel(move).join();
    return isNeeded ? { topic: move.topic, partition: move.partition, replicas } : [];
  });
  if (orders.length === 0) return { outcomes, reordered: [] };
  const results = await reassignKeepingFactor(cluster, orders, options).catch(expectedError);
  const failed =
    results instanceof KafkaError ? orders : results.filter(({ error }) => error !== undefined);
  return { outcomes, reordered: failed.map(nameOfPartition) };
}

/**
 * The cluster does not store the order from before a move. The planner gives new replicas the positions of those that
 * leave, so this reverses that, unless the leader shows that another replica was the first. So a leader that only stands
 * in for a restarted broker can become the preferred one.
 */
export function orderBefore(move: OngoingReassignment, state: Leadership | undefined): number[] {
  const leaving = [...move.removingReplicas];
  const replaced = move.targetReplicas.flatMap((id) =>
    move.addingReplicas.includes(id) ? (leaving.shift() ?? []) : id,
  );
  const order = [...replaced, ...leaving];
  const [first = -1] = order;
  const leader = state?.leader ?? first;
  if (leader === first || state?.isr.includes(first) !== true) return order;
  const plain = orderAfterCancel(move);
  const mayHaveBeenFirst = leader === plain[0] || move.removingReplicas.includes(leader);
  return mayHaveBeenFirst ? [leader, ...plain.filter((id) => id !== leader)] : order;
}

/** The controller lists the replicas that were to leave last. */
function orderAfterCancel({ replicas, addingReplicas }: OngoingReassignment): number[] {
  return replicas.filter((id) => !addingReplicas.includes(id));
}

async function leadershipsOf(
  cluster: Cluster,
  moves: readonly TopicPartition[],
  options: CallOptions,
): Promise<ReadonlyMap<string, Leadership>> {
  // Controllers do not describe topics.
  if (cluster.isOfControllers) return new Map();
  const topics = await describeTopics(
    cluster,
    [...new Set(moves.map(({ topic }) => topic))],
    options,
  );
  return new Map(
    topics.flatMap(({ name: topic, value }) =>
      (value?.partitions ?? []).map(
        (state) => [nameOfPartition({ topic, partition: state.partition }), state] as const,
      ),
    ),
  );
}
