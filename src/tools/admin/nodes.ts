/** The nodes of a cluster: roles, racks, directories, and how far their replicas are behind. */
import { topicPartitionName } from "../../common/core/topic-partition.ts";
import type { TopicDescription } from "../../libraries/client/calls/describe-topics.ts";
import type { ClusterFacts } from "./health/cluster-facts.ts";
import type { LogDir } from "../../libraries/client/calls/log-dirs.ts";
import type { QuorumDescription } from "../../libraries/client/calls/quorum.ts";

/** A broker, a controller, or both. */
export interface NodeDescription {
  readonly id: number;
  readonly roles: readonly ("broker" | "controller")[];
  /** Null if it is not known. */
  readonly host: string | null;
  readonly port: number | null;
  readonly rack: string | null;
  /** Whether this node is the active controller. */
  readonly isActive: boolean;
  /** Registered, but not in service; null for a controller. */
  readonly isFenced: boolean | null;
  /** Whether it was asked and did not answer. */
  readonly isSilent: boolean;
  /** Partitions that it leads. */
  readonly leaders: number;
  /** Partitions whose preferred leader it is. */
  readonly preferredLeaders: number;
  readonly replicas: number;
  /** The number of this node's replicas that are behind their leaders. */
  readonly outOfSync: number;
  /** How much smaller they are than their leaders; null if the brokers do not report sizes. */
  readonly behindBytes: number | null;
  /** Records behind in the metadata log. */
  readonly metadataLag: number | null;
  /** Null if the broker does not answer, or not for this client. */
  readonly logDirs: readonly LogDir[] | null;
}

export interface NodesDescription {
  readonly nodes: readonly NodeDescription[];
  /** Null if no controller answers, or if the cluster does not describe it for this client. */
  readonly quorum: QuorumDescription | null;
  /** Partitions that another broker than their preferred leader leads. */
  readonly awayFromPreferred: number;
}

/** Describes all nodes, in the order of their ids. The facts must have the replicas of the directories. */
export function nodesOf(facts: ClusterFacts): NodesDescription {
  const { topics } = facts;
  const brokers = facts.isOfControllers ? [] : facts.nodes;
  const quorum = typeof facts.quorum === "string" ? null : facts.quorum;
  const dirsOf = new Map<number, readonly LogDir[]>();
  for (const { id, logDirs } of brokers) if (logDirs !== undefined) dirsOf.set(id, logDirs);
  const { countsOf, awayFromPreferred } = countReplicas(topics, dirsOf);
  // A voter with a new disk is an observer too. Its entry as a voter counts, which falls behind.
  const members = new Map(
    [...(quorum?.observers ?? []), ...(quorum?.voters ?? [])].map((one) => [one.replicaId, one]),
  );
  const voters = quorum?.voters.map(({ replicaId }) => replicaId);
  const controllerIds = voters ?? (facts.isOfControllers ? facts.nodes.map(({ id }) => id) : []);
  const ids = new Set([...brokers.map(({ id }) => id), ...controllerIds]);
  const nodes = [...ids]
    .sort((a, b) => a - b)
    .map((id): NodeDescription => {
      const broker = brokers.find((one) => one.id === id);
      const asked = facts.nodes.find((one) => one.id === id);
      const endpoint = members.get(id)?.endpoints[0] ?? asked;
      const count = countsOf(id);
      return {
        ...count,
        id,
        roles: [
          ...(broker === undefined ? [] : (["broker"] as const)),
          ...(controllerIds.includes(id) ? (["controller"] as const) : []),
        ],
        host: broker?.host ?? endpoint?.host ?? null,
        port: broker?.port ?? endpoint?.port ?? null,
        rack: broker?.rack ?? null,
        isActive: id === quorum?.leaderId,
        isFenced: broker?.isFenced ?? null,
        isSilent: asked?.failure !== undefined,
        behindBytes: dirsOf.size === 0 ? null : count.behindBytes,
        metadataLag: members.get(id)?.lag ?? null,
        logDirs: dirsOf.get(id) ?? null,
      };
    });
  return { nodes, quorum, awayFromPreferred };
}

/** Counts leaders and replicas of each broker, and those that are behind. */
export function countReplicas(
  topics: readonly TopicDescription[],
  dirsOf: ReadonlyMap<number, readonly LogDir[]>,
) {
  const sizes = new Map<string, number>();
  for (const [id, logDirs] of dirsOf) {
    for (const replica of logDirs.flatMap(({ replicas }) => replicas)) {
      if (replica.isFuture) continue;
      sizes.set(`${id} ${topicPartitionName(replica.topic, replica.partition)}`, replica.sizeBytes);
    }
  }
  const counts = new Map<number, Counts>();
  const countsOf = (id: number): Counts => {
    const found = counts.getOrInsertComputed(id, () => ({
      leaders: 0,
      preferredLeaders: 0,
      replicas: 0,
      outOfSync: 0,
      behindBytes: 0,
    }));
    return found;
  };
  let awayFromPreferred = 0;
  for (const { name, partitions } of topics) {
    for (const { partition, leader, replicas, isr } of partitions) {
      const [preferred = -1] = replicas;
      countsOf(preferred).preferredLeaders++;
      if (leader !== null) countsOf(leader).leaders++;
      if (leader !== null && leader !== preferred) awayFromPreferred++;
      const place = topicPartitionName(name, partition);
      for (const id of replicas) {
        const count = countsOf(id);
        count.replicas++;
        if (isr.includes(id)) continue;
        count.outOfSync++;
        const missing = (sizes.get(`${leader} ${place}`) ?? 0) - (sizes.get(`${id} ${place}`) ?? 0);
        const isKnown = leader !== null && dirsOf.has(leader) && dirsOf.has(id);
        count.behindBytes =
          isKnown && count.behindBytes !== null ? count.behindBytes + Math.max(0, missing) : null;
      }
    }
  }
  return { countsOf, awayFromPreferred };
}

interface Counts {
  leaders: number;
  preferredLeaders: number;
  replicas: number;
  outOfSync: number;
  behindBytes: number | null;
}
