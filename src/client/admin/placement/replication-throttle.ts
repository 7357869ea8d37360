/** Sets and clears throttles (KIP-73) as `kafka-reassign-partitions` does, regardless of who set them. */
import { smallest } from "../../../core/lists.ts";
import type { TopicPartition } from "../../../core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { describeCluster } from "../brokers.ts";
import { ConfigResourceType } from "../config-values.ts";
import { alterConfigs, describeConfigs, type ConfigAlteration } from "../configs.ts";
import { valueOf } from "../outcome.ts";
import type { OngoingReassignment } from "../reassignments.ts";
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
  options: CallOptions = {},
): Promise<void> {
  const ongoing = new Map(moves.ongoing.map((one) => [keyOf(one), one]));
  const current = new Map(moves.current.map((one) => [keyOf(one), one]));
  const leaders = new Map<string, string[]>();
  const followers = new Map<string, string[]>();
  const brokers = new Set<number>();
  for (const move of moves.wanted) {
    const adding = ongoing.get(keyOf(move))?.addingReplicas ?? [];
    const present = current.get(keyOf(move))?.replicas ?? [];
    const sources = present.filter((id) => !adding.includes(id));
    const destinations = [...move.replicas, ...adding].filter((id) => !sources.includes(id));
    for (const id of [...sources, ...destinations]) brokers.add(id);
    add(leaders, move, sources);
    add(followers, move, destinations);
  }
  const topics = new Set(moves.wanted.map(({ topic }) => topic));
  const rate = String(bytesPerSecond);
  await alterAll(
    cluster,
    [
      ...Array.from(topics, (name) => ({
        resource: { type: "topic" as const, name },
        changes: {
          [LEADER_REPLICAS]: leaders.get(name)?.join() ?? "",
          [FOLLOWER_REPLICAS]: followers.get(name)?.join() ?? "",
        },
      })),
      ...ofBrokers(brokers, { [LEADER_RATE]: rate, [FOLLOWER_RATE]: rate }),
    ],
    options,
  );
}

/** Limits moves between the directories of these brokers. */
export function throttleLogDirs(
  cluster: Cluster,
  brokers: ReadonlySet<number>,
  bytesPerSecond: number,
): Promise<void> {
  return alterAll(cluster, ofBrokers(brokers, { [LOG_DIRS_RATE]: String(bytesPerSecond) }), {});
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

/** Removes the limits of all brokers and of some topics. Call it when no partition moves any more. */
export async function clearThrottle(
  cluster: Cluster,
  topics: readonly string[],
  options: CallOptions = {},
): Promise<{ readonly brokers: readonly number[] }> {
  const described = await describeCluster(cluster, options);
  const brokers = new Set(described.brokers.map(({ id }) => id));
  const changes = { [LEADER_RATE]: null, [FOLLOWER_RATE]: null, [LOG_DIRS_RATE]: null };
  await alterAll(
    cluster,
    [
      ...ofBrokers(brokers, changes),
      ...topics.map((name) => ({
        resource: { type: "topic" as const, name },
        changes: { [LEADER_REPLICAS]: null, [FOLLOWER_REPLICAS]: null },
      })),
    ],
    options,
  );
  return { brokers: [...brokers].sort((a, b) => a - b) };
}

function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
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
  const names = lists.get(topic) ?? [];
  lists.set(topic, names);
  for (const id of brokers) names.push(`${partition}:${id}`);
}

async function alterAll(
  cluster: Cluster,
  alterations: readonly ConfigAlteration[],
  options: CallOptions,
): Promise<void> {
  for (const outcome of await alterConfigs(cluster, alterations, options)) valueOf(outcome);
}
