/** Moves replicas between brokers: what to move, the start, the progress, and the end. */
import { largest } from "../../../core/lists.ts";
import { topicPartitionName, type TopicPartition } from "../../../core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { kafkaError, type KafkaError } from "../../errors.ts";
import { describeCluster, type BrokerDescription } from "../brokers.ts";
import { listTopics, type TopicDescription } from "../describe-topics.ts";
import { describeLogDirs } from "../log-dirs.ts";
import type { PartitionOutcome } from "../outcome.ts";
import {
  alterPartitionReassignments,
  listPartitionReassignments,
  type OngoingReassignment,
} from "../reassignments.ts";
import { Placement, type PlacedPartition } from "./replica-placement.ts";
import { throttleMoves } from "./replication-throttle.ts";

/** A change of the brokers that have replicas. */
export type MoveRequest =
  /** Brokers that have joined get their share of all replicas. */
  | { readonly kind: "add"; readonly brokers: readonly number[] }
  /** All replicas leave these brokers. */
  | { readonly kind: "remove"; readonly brokers: readonly number[] }
  /** The replicas of topics go to these brokers. */
  | { readonly kind: "move"; readonly topics: readonly string[]; readonly to: readonly number[] }
  /** Each partition of topics gets so many replicas. */
  | { readonly kind: "resize"; readonly topics: readonly string[]; readonly replicas: number };

/** A partition that gets other replicas. Both lists begin with the preferred leader. */
export interface PartitionMove extends PlacedPartition {
  readonly before: readonly number[];
}

/** A partition whose new replicas are not in sync yet. */
export interface MovingPartition extends OngoingReassignment {
  /** How much the new replicas have of the largest replica of this partition; null if the brokers do not say. */
  readonly copiedBytes: number | null;
  readonly totalBytes: number | null;
}

/**
 * The partitions that have to change. Changes nothing.
 * @throws KafkaError `BROKER_ID_NOT_REGISTERED`, `BROKER_NOT_AVAILABLE`, `LEADER_NOT_AVAILABLE`,
 * `INVALID_REPLICATION_FACTOR`, `UNKNOWN_TOPIC_OR_PARTITION`
 */
export async function planMoves(
  cluster: Cluster,
  request: MoveRequest,
  options: CallOptions = {},
): Promise<readonly PartitionMove[]> {
  const [{ brokers }, topics] = await Promise.all([
    describeCluster(cluster, { ...options, includeFencedBrokers: true }),
    listTopics(cluster, { ...options, includeInternal: true }),
  ]);
  const all = placed(topics);
  const before = new Map(all.map((one) => [nameOf(one), one.replicas]));
  return decide(request, brokers, topics, all).map((partition) => ({
    ...partition,
    before: before.get(nameOf(partition)) ?? [],
  }));
}

function decide(
  request: MoveRequest,
  brokers: readonly BrokerDescription[],
  topics: readonly TopicDescription[],
  all: readonly PlacedPartition[],
): readonly PlacedPartition[] {
  const inService = brokers.filter(({ isFenced }) => !isFenced);
  switch (request.kind) {
    case "add": {
      for (const id of request.brokers) requireInService(brokers, id);
      return new Placement(inService, all).join(request.brokers);
    }
    case "remove": {
      for (const id of request.brokers) requireRegistered(brokers, id);
      const leaving = new Set(request.brokers);
      const staying = inService.filter(({ id }) => !leaving.has(id));
      refuseLoss(topics, leaving, staying.length);
      return new Placement(staying, all).leave(leaving);
    }
    case "move": {
      for (const id of request.to) requireInService(brokers, id);
      const { partitions, others } = split(all, request.topics);
      const large = partitions.find(({ replicas }) => replicas.length > request.to.length);
      if (large !== undefined) {
        const { topic, replicas } = large;
        throw tooManyReplicas(
          `${topic} has ${replicas.length} replicas, which do not fit on ${counted(request.to.length)}`,
          topic,
          request.to.length,
        );
      }
      const leaving = new Set(partitions.flatMap(({ replicas }) => replicas));
      for (const id of request.to) leaving.delete(id);
      const chosen = inService.filter(({ id }) => request.to.includes(id));
      return new Placement(chosen, partitions, others).leave(leaving);
    }
    case "resize": {
      const { partitions, others } = split(all, request.topics);
      if (request.replicas > inService.length) {
        throw kafkaError(
          `${request.replicas} replicas need as many brokers, and ${inService.length} are in service`,
          { code: "INVALID_REPLICATION_FACTOR" },
        );
      }
      return new Placement(inService, partitions, others).resize(request.replicas);
    }
  }
}

/** The partitions of some topics, and those of all others, which count as load. */
function split(all: readonly PlacedPartition[], topics: readonly string[]) {
  const chosen = new Set(topics);
  const known = new Set(all.map(({ topic }) => topic));
  const missing = topics.find((topic) => !known.has(topic));
  if (missing !== undefined) {
    throw kafkaError(`there is no topic ${missing}`, { code: "UNKNOWN_TOPIC_OR_PARTITION" });
  }
  return {
    partitions: all.filter(({ topic }) => chosen.has(topic)),
    others: all.filter(({ topic }) => !chosen.has(topic)),
  };
}

function requireRegistered(brokers: readonly BrokerDescription[], id: number): BrokerDescription {
  const found = brokers.find((broker) => broker.id === id);
  if (found !== undefined) return found;
  const ids = brokers.map((broker) => broker.id).join(", ");
  throw kafkaError(`there is no broker ${id}`, {
    code: "BROKER_ID_NOT_REGISTERED",
    remedy: `These are registered: ${ids}.`,
  });
}

function requireInService(brokers: readonly BrokerDescription[], id: number): void {
  if (!requireRegistered(brokers, id).isFenced) return;
  throw kafkaError(`broker ${id} is not in service`, {
    code: "BROKER_NOT_AVAILABLE",
    remedy: "Start it first.",
  });
}

/** A partition needs a replica in sync that stays, or can be copied, and as many brokers as it has replicas. */
function refuseLoss(
  topics: readonly TopicDescription[],
  leaving: ReadonlySet<number>,
  staying: number,
): void {
  for (const { name, partitions } of topics) {
    for (const { partition, leader, replicas } of partitions) {
      if (!replicas.some((id) => leaving.has(id))) continue;
      const what = topicPartitionName(name, partition);
      if (leader === null) {
        throw kafkaError(`${what} has no leader, so its records cannot be copied`, {
          code: "LEADER_NOT_AVAILABLE",
          remedy: "Start the broker that has them again.",
        });
      }
      if (replicas.length > staying) {
        throw tooManyReplicas(
          `${what} has ${replicas.length} replicas, and only ${counted(staying)} would be left`,
          name,
          staying,
        );
      }
    }
  }
}

function counted(brokers: number): string {
  return brokers === 1 ? "1 broker" : `${brokers} brokers`;
}

function tooManyReplicas(message: string, topic: string, most: number): KafkaError {
  return kafkaError(message, {
    code: "INVALID_REPLICATION_FACTOR",
    ...(most === 0
      ? {}
      : {
          remedy: `Lower the replication factor first: moldau topic alter ${topic} --replicas ${most}`,
        }),
  });
}

/** All partitions with their replicas. */
function placed(topics: readonly TopicDescription[]): PlacedPartition[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partition, replicas }) => ({ topic: name, partition, replicas })),
  );
}

export interface StartMovesOptions extends CallOptions {
  /** Limits the replication of these partitions, so that clients keep their share of the network. */
  readonly bytesPerSecond?: number | undefined;
}

/**
 * Starts moves; one outcome for each. The brokers copy the records and then remove the old replicas, even if nothing
 * waits for it. A limit stays until `clearThrottle` is called.
 */
export async function startMoves(
  cluster: Cluster,
  moves: readonly PartitionMove[],
  { bytesPerSecond, ...options }: StartMovesOptions = {},
): Promise<readonly PartitionOutcome[]> {
  if (moves.length === 0) return [];
  if (bytesPerSecond !== undefined) {
    const ongoing = await listPartitionReassignments(cluster, null, options);
    const current = moves.map((move) => ({ ...move, replicas: move.before }));
    await throttleMoves(cluster, { wanted: moves, current, ongoing }, bytesPerSecond, options);
  }
  const wanted = moves.map(({ topic, partition, replicas }) => ({ topic, partition, replicas }));
  return alterPartitionReassignments(cluster, wanted, options);
}

/** The moves under way, of all partitions or of some, with their progress. */
export async function movesUnderWay(
  cluster: Cluster,
  partitions: readonly TopicPartition[] | null = null,
  options: CallOptions = {},
): Promise<readonly MovingPartition[]> {
  const ongoing = await listPartitionReassignments(cluster, partitions, options);
  if (ongoing.length === 0) return [];
  const sizes = await sizesOf(cluster, ongoing, options);
  return ongoing.map((one): MovingPartition => {
    const found = sizes?.get(nameOf(one));
    if (found === undefined) return { ...one, copiedBytes: null, totalBytes: null };
    const largestBytes = largest(found.values(), 0);
    let copiedBytes = 0;
    for (const id of one.addingReplicas) copiedBytes += found.get(id) ?? 0;
    return { ...one, copiedBytes, totalBytes: largestBytes * one.addingReplicas.length };
  });
}

/** Bytes of each replica, by partition and broker; `undefined` if the brokers do not say. */
async function sizesOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: CallOptions,
): Promise<ReadonlyMap<string, ReadonlyMap<number, number>> | undefined> {
  // The progress is useful without sizes, for which the client may lack permission.
  const described = await describeLogDirs(cluster, null, { ...options, partitions }).catch(
    () => undefined,
  );
  if (described === undefined) return undefined;
  const sizes = new Map<string, Map<number, number>>();
  for (const { value } of described) {
    for (const replica of value?.logDirs.flatMap(({ replicas }) => replicas) ?? []) {
      const name = nameOf(replica);
      const found = sizes.get(name) ?? new Map<number, number>();
      sizes.set(name, found.set(value?.brokerId ?? -1, replica.sizeBytes));
    }
  }
  return sizes;
}

/** Cancels moves that are under way; the partitions get their old replicas back. Returns one outcome for each. */
export async function cancelMoves(
  cluster: Cluster,
  partitions: readonly TopicPartition[] | null = null,
  options: CallOptions = {},
): Promise<readonly PartitionOutcome[]> {
  const ongoing = await listPartitionReassignments(cluster, partitions, options);
  if (ongoing.length === 0) return [];
  const none = ongoing.map(({ topic, partition }) => ({ topic, partition, replicas: null }));
  return alterPartitionReassignments(cluster, none, options);
}

function nameOf({ topic, partition }: TopicPartition): string {
  return topicPartitionName(topic, partition);
}
