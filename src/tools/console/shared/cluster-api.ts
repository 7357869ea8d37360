/** Types of the console's API for the cluster, its nodes, and moves of replicas. */

import type { HealthInfo } from "./health-api.ts";

/** `GET /api/cluster`: what does not change from second to second. */
export interface ClusterInfo {
  readonly clusterId: string;
  /** The active controller; -1 if it is unknown. */
  readonly controllerId: number;
  readonly brokers: readonly BrokerInfo[];
  /** Version of the console's server. */
  readonly moldauVersion: string;
  /** `other` is any other Kafka. Some figures exist only for Moldau. */
  readonly product: "moldau" | "other";
  /** This user may not describe the cluster, and sees only some of its topics and figures. */
  readonly isLimited?: true;
  /** The brokers have no authorizer, so they hide no topic and no group. Missing if they have one, or if that is unknown. */
  readonly showsAll?: true;
  /** Finalized feature level of `metadata.version`. */
  readonly metadataVersion?: string;
  /** The console shows the connectors of a Connect cluster. */
  readonly hasConnectors?: true;
  /** `bootstrap.servers` for the snippets. */
  readonly bootstrap: string;
  /** Address of the schema registry, for the snippets. */
  readonly registry?: string;
  /** How clients log in, for the snippets. */
  readonly login?: ClientLogin;
  /** How `moldau console` connects, for the snippets. With logins it has only `tls`. */
  readonly connection?: ClientConnection | undefined;
  /** When the broker started. Known only for Moldau. */
  readonly startedMs?: number;
}

export interface ClientConnection {
  readonly profile?: string | undefined;
  readonly tls?: { readonly hasCa: boolean; readonly hasCertificate: boolean } | undefined;
  readonly sasl?: Pick<ClientLogin, "user" | "mechanism"> | undefined;
}

export interface ClientLogin {
  readonly user: string;
  /** `sasl.mechanism`. */
  readonly mechanism: string;
  readonly isEncrypted: boolean;
}

export interface BrokerInfo {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack?: string;
  readonly isController: boolean;
  /** Registered, but not in service: the controller gets no heartbeats from it. */
  readonly isFenced?: true;
  readonly partitions: number;
  readonly leaders: number;
  readonly logDirs: readonly Omit<LogDirRow, "replicas">[];
}

/** `GET /api/nodes`: brokers and controllers, and the partitions that move between them. */
export interface NodesInfo {
  readonly health: HealthInfo;
  readonly atMs: number;
  readonly nodes: readonly NodeRow[];
  /** As in {@link ClusterInfo}: directories and quorum are missing, and only this user's topics are counted. */
  readonly isLimited?: true;
  /** The quorum of controllers, if the cluster describes it. */
  readonly quorum?: QuorumInfo;
  /** Partitions that another broker than their preferred leader leads. */
  readonly awayFromPreferred: number;
  readonly moves: readonly MoveRow[];
  /** Limit of the replication between brokers, in bytes per second. */
  readonly throttle?: number;
}

export interface NodeRow {
  readonly id: number;
  readonly roles: readonly ("broker" | "controller")[];
  readonly address?: string;
  readonly rack?: string;
  /** The active controller. */
  readonly isActive: boolean;
  /** `fenced`: registered, but not in service. */
  readonly state: "in service" | "fenced" | "unknown";
  /** Set if the node was asked and did not answer. */
  readonly isSilent?: true;
  readonly leaders: number;
  readonly preferredLeaders: number;
  readonly replicas: number;
  /** Replicas that are behind their leaders, and by how much. */
  readonly outOfSync: number;
  readonly behindBytes?: number;
  /** Records behind in the metadata log. */
  readonly metadataLag?: number;
  /** Missing if the broker does not answer, or not for this user. */
  readonly logDirs?: readonly LogDirRow[];
  /** Missing if the node does not report it. */
  readonly damage?: DamageRow;
  /** The background work that has succeeded or is stalled. Missing if the node does not report it. */
  readonly work?: readonly WorkRow[];
}

export interface WorkRow {
  readonly name: string;
  /** Missing if the work has not succeeded since the node started. */
  readonly successAgeMs?: number;
  /** The causes for which it is stalled. */
  readonly causes: readonly string[];
}

export interface DamageRow {
  /** Damaged replicas, including that of the metadata log. */
  readonly damaged: number;
  /** Counted since the start of the node. */
  readonly repairs: number;
  readonly acceptedLosses: number;
  readonly isScrubScheduled: boolean;
  /** Missing before the first complete scrub. */
  readonly scrubAgeMs?: number;
  /** Progress from 0 to 1, while a scrub runs. */
  readonly scrubShare?: number;
}

export interface LogDirRow {
  readonly path: string;
  readonly replicas: number;
  readonly usedBytes: number;
  readonly totalBytes?: number;
  readonly freeBytes?: number;
  readonly error?: string;
}

export interface QuorumInfo {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly voters: readonly QuorumMember[];
  readonly observers: readonly QuorumMember[];
}
export interface QuorumMember {
  readonly id: number;
  /** Records behind the leader. */
  readonly lag: number;
  readonly lastCaughtUpMs?: number;
}

/** A partition whose new replicas are not in sync yet. */
export interface MoveRow {
  readonly topic: string;
  readonly partition: number;
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  readonly copiedBytes?: number;
  readonly totalBytes?: number;
}

/**
 * `GET /api/requests`: requests to the broker that serves the console, counted since it started. Latencies are
 * measured since the console began to record. For any other Kafka the answer is 404.
 */
export interface RequestFigures {
  /** Without it the figures are those of all brokers. */
  readonly broker?: number;
  readonly atMs: number;
  readonly rows: readonly {
    readonly api: string;
    readonly count: number;
    readonly bytes: number;
    /** From request to response, waiting included. Percentiles are upper bounds of histogram buckets. */
    readonly latency?: {
      readonly count: number;
      readonly meanMs: number;
      readonly p50Ms: number;
      readonly p99Ms: number;
    };
  }[];
}
