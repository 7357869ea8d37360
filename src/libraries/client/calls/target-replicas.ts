/** A moving partition lists its old and its new replicas, but only its target says how many replicas it has. */
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { KafkaError } from "../errors/errors.ts";
import type { PartitionDescription, TopicDescription } from "./describe-topics.ts";
import { listPartitionReassignments } from "./reassignments.ts";
import { expectedError } from "./requests/settle.ts";

/** Topics must stay readable while no controller answers. */
const ANSWER_MS_MAX = 2000;

export interface TargetedPartition extends PartitionDescription {
  /** The replicas after the running move, if any. Null if the controller does not say whether a move is running. */
  readonly target: readonly number[] | null;
  /** Whether a replica is out of sync that no move is adding. */
  readonly isUnderReplicated: boolean;
}

export interface TargetedTopic extends TopicDescription {
  readonly partitions: readonly TargetedPartition[];
}

/**
 * Adds the targets of running moves to topics, and corrects their replication factors. A move ends as soon as all
 * replicas are in sync, so the controller is asked only if one is not.
 */
export async function withTargets(
  cluster: Cluster,
  topics: readonly TopicDescription[],
  { signal }: CallOptions = {},
): Promise<TargetedTopic[]> {
  const moves = topics.some(({ partitions }) => partitions.some(mayMove))
    ? await listPartitionReassignments(cluster, null, { timeoutMs: ANSWER_MS_MAX, signal }).catch(
        expectedError,
      )
    : [];
  const byName =
    moves instanceof KafkaError
      ? undefined
      : new Map(moves.map((move) => [topicPartitionName(move.topic, move.partition), move]));
  return topics.map((topic) => {
    const partitions = topic.partitions.map((described): TargetedPartition => {
      const { partition, replicas, isr } = described;
      const move = byName?.get(topicPartitionName(topic.name, partition));
      const target =
        byName === undefined && mayMove(described) ? null : (move?.targetReplicas ?? replicas);
      const isUnderReplicated = replicas.some(
        (id) => !isr.includes(id) && move?.addingReplicas.includes(id) !== true,
      );
      return { ...described, target, isUnderReplicated };
    });
    const known = partitions.find(({ target }) => target !== null)?.target;
    return { ...topic, partitions, replicationFactor: known?.length ?? topic.replicationFactor };
  });
}

/** The replication factor that a topic has after its running moves. */
export async function targetFactorOf(
  cluster: Cluster,
  topic: TopicDescription,
  options: CallOptions = {},
): Promise<number> {
  const [targeted = topic] = await withTargets(cluster, [topic], options);
  return targeted.replicationFactor;
}

export function replicationOf({
  replicationFactor,
  partitions,
}: TargetedTopic): Record<"replicationFactor" | "underReplicated", number> {
  const underReplicated = partitions.filter(({ isUnderReplicated }) => isUnderReplicated).length;
  return { replicationFactor, underReplicated };
}

function mayMove({ isr, replicas }: PartitionDescription): boolean {
  return replicas.length > 1 && isr.length < replicas.length;
}
