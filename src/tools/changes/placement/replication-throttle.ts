/** Sets and clears throttles (KIP-73) as `kafka-reassign-partitions` does, regardless of who set them. */
import { smallest } from "../../../common/core/lists.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { describeCluster } from "../../../libraries/client/calls/brokers.ts";
import { ConfigResourceType } from "../../../libraries/client/calls/config-values.ts";
import {
  alterConfigs,
  describeConfigs,
  type ConfigAlteration,
} from "../../../libraries/client/calls/configs.ts";
import { checkOutcomes, valuesOf } from "../../../libraries/client/calls/outcome.ts";
import type { OngoingReassignment } from "../../../libraries/client/calls/reassignments.ts";
import {
  FOLLOWER_RATE,
  FOLLOWER_REPLICAS,
  LEADER_RATE,
  LEADER_REPLICAS,
  LOG_DIRS_RATE,
} from "./throttles/throttle-list.ts";

type Replicas = TopicPartition & { readonly replicas: readonly number[] };

export interface PlannedMoves {
  readonly wanted: readonly Replicas[];
  readonly current: readonly Replicas[];
  readonly ongoing: readonly OngoingReassignment[];
}

/** Limits the replicas of moves that are about to begin, on the brokers that send or receive them. */
export async function throttleMoves(
  cluster: Cluster,
  moves: PlannedMoves,
  bytesPerSecond: number,
): Promise<void> {
  const ongoing = new Map(moves.ongoing.map((one) => [nameOfPartition(one), one]));
  const current = new Map(moves.current.map((one) => [nameOfPartition(one), one]));
  const leaders = new Map<string, string[]>();
  const followers = new Map<string, string[]>();
  const brokers = new Set<number>();
  const topics = new Set(moves.wanted.map(({ topic }) => topic));
  // The new lists replace those of a topic, so they have to include its running moves.
  const all = [...moves.ongoing.filter(({ topic }) => topics.has(topic)), ...moves.wanted];
  for (const move of new Map(all.map((one) => [nameOfPartition(one), one])).values()) {
    const adding = ongoing.get(nameOfPartition(move))?.addingReplicas ?? [];
    const present = current.get(nameOfPartition(move))?.replicas ?? [];
    const sources = present.filter((id) => !adding.includes(id));
    const destinations = [...new Set([...move.replicas, ...adding])].filter(
      (id) => !sources.includes(id),
    );
    for (const id of [...sources, ...destinations]) brokers.add(id);
    add(leaders, move, sources);
    add(followers, move, destinations);
  }
  const rate = String(bytesPerSecond);
  await alterAll(cluster, [
    ...Array.from(topics, (name) => ({
      resource: { type: "topic" as const, name },
      changes: {
        [LEADER_REPLICAS]: leaders.get(name)?.join() ?? "",
        [FOLLOWER_REPLICAS]: followers.get(name)?.join() ?? "",
      },
    })),
    ...ofBrokers(brokers, { [LEADER_RATE]: rate, [FOLLOWER_RATE]: rate }),
  ]);
}

/** Limits moves between the directories of these brokers. */
export function throttleLogDirs(
  cluster: Cluster,
  brokers: ReadonlySet<number>,
  bytesPerSecond: number,
): Promise<void> {
  return alterAll(cluster, ofBrokers(brokers, { [LOG_DIRS_RATE]: String(bytesPerSecond) }));
}

/** The current limit of the replication between brokers; null without one. */
export async function throttleOf(
  cluster: Cluster,
  brokers: readonly number[],
  options: CallOptions = {},
): Promise<number | null> {
  const resources = brokers.map((id) => ({ type: ConfigResourceType.broker, name: String(id) }));
  const names = [LEADER_RATE, FOLLOWER_RATE];
  const described = await describeConfigs(cluster, resources, { ...options, names });
  const rates = described
    .flatMap(({ value }) => value ?? [])
    .filter(({ isDefault }) => !isDefault)
    .map(({ value }) => Number(value));
  return rates.length === 0 ? null : smallest(rates);
}

/**
 * Removes the rates of all brokers in service, and returns their ids. Controllers list no brokers, so through them only
 * the rates of the `involved` brokers and of the controllers are removed.
 */
export async function clearBrokerThrottles(
  cluster: Cluster,
  involved: readonly number[],
  options: CallOptions = {},
): Promise<number[]> {
  const listed = (await describeCluster(cluster, options)).brokers.map(({ id }) => id);
  const brokers = new Set(cluster.isOfControllers ? [...listed, ...involved] : listed);
  const changes = { [LEADER_RATE]: null, [FOLLOWER_RATE]: null, [LOG_DIRS_RATE]: null };
  await clearAll(cluster, ofBrokers(brokers, changes), options);
  return [...brokers].sort((a, b) => a - b);
}

export function clearTopicThrottles(
  cluster: Cluster,
  topics: readonly string[],
  options: CallOptions = {},
): Promise<void> {
  const changes = { [LEADER_REPLICAS]: null, [FOLLOWER_REPLICAS]: null };
  return clearAll(
    cluster,
    topics.map((name) => ({ resource: { type: "topic", name }, changes })),
    options,
  );
}

/** A topic or broker that does not exist any more has nothing to clear. */
async function clearAll(
  cluster: Cluster,
  alterations: readonly ConfigAlteration[],
  options: CallOptions,
): Promise<void> {
  const outcomes = await alterConfigs(cluster, alterations, options);
  checkOutcomes(outcomes, ["UNKNOWN_TOPIC_OR_PARTITION", "BROKER_ID_NOT_REGISTERED"]);
}

function ofBrokers(
  brokers: ReadonlySet<number>,
  changes: ConfigAlteration["changes"],
): ConfigAlteration[] {
  return Array.from(brokers, (id) => ({ resource: { type: "broker", name: String(id) }, changes }));
}

function add(
  lists: Map<string, string[]>,
  { topic, partition }: TopicPartition,
  brokers: readonly number[],
): void {
  const names = lists.getOrInsert(topic, []);
  for (const id of brokers) names.push(`${partition}:${id}`);
}

async function alterAll(cluster: Cluster, alterations: ConfigAlteration[]): Promise<void> {
  valuesOf(await alterConfigs(cluster, alterations));
}
