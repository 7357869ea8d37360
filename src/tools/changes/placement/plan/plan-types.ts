/** The input and the output of `decideMoves`. */
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { KafkaError } from "../../../../libraries/client/errors/errors.ts";

export interface ObservedLogDir {
  readonly path: string;
  readonly isOffline: boolean;
  readonly isCordoned: boolean;
  /** The size and the free space of the volume; null if unknown. */
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
}

export interface ObservedBroker {
  readonly id: number;
  readonly rack: string | null;
  readonly isFenced: boolean;
  /** Whether the broker takes no new replicas. That also follows if all its log directories are cordoned. */
  readonly isCordoned: boolean;
  /** Null if the broker has not described them. */
  readonly logDirs: readonly ObservedLogDir[] | null;
  /** Set only if other brokers have a bucket. It is unknown for a broker that does not answer. */
  readonly bucket?: "missing" | "unknown" | undefined;
}

/** The log of a replica, as its broker describes it. */
export interface ObservedLog {
  readonly brokerId: number;
  readonly logDir: string;
  readonly sizeBytes: number;
  /** Whether this is the copy of a running move between the broker's log directories. */
  readonly isFuture: boolean;
}

export interface ObservedPartition extends TopicPartition {
  /** During a move, these include `adding` and `removing`. A broker that is not registered counts as dead. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  readonly isr: readonly number[];
  readonly leader: number | null;
  /** Null if unknown. */
  readonly minInsyncReplicas: number | null;
  /** The partition's size is unknown if no broker has described a log. */
  readonly logs: readonly ObservedLog[];
}

export interface ObservedCluster {
  readonly brokers: readonly ObservedBroker[];
  /** All partitions, because those that stay count as load. */
  readonly partitions: readonly ObservedPartition[];
}

export type MoveGoal =
  /** Brokers that have joined get their share of bytes, replicas and leaders. */
  | { readonly kind: "add"; readonly brokers: readonly number[] }
  /** All replicas leave these brokers. */
  | { readonly kind: "remove"; readonly brokers: readonly number[] }
  /** The replicas of `broker` go to `by`, unless it has the partition, lacks the space or is in the wrong rack. */
  | { readonly kind: "replace"; readonly broker: number; readonly by: number }
  /** The replicas of topics go to these brokers. */
  | { readonly kind: "move"; readonly topics: readonly string[]; readonly to: readonly number[] }
  /** Each partition of topics gets this number of replicas. */
  | { readonly kind: "resize"; readonly topics: readonly string[]; readonly replicas: number }
  /** Brokers and their log directories get equal shares, as far as their disks allow. Cordoned directories are emptied. */
  | { readonly kind: "balance" };

/** A reassignment to request. Both lists begin with the preferred leader, and they may differ only in their order. */
export interface PlannedMove extends TopicPartition {
  /** The present replicas, or the target of the running move that this one replaces. */
  readonly before: readonly number[];
  readonly replicas: readonly number[];
  /** The bytes that the new replicas have to copy; null if unknown. */
  readonly copyBytes: number | null;
  /** The log directories for new replicas on brokers that have several. */
  readonly logDirs: readonly { readonly brokerId: number; readonly path: string }[];
}

/** A move between the log directories of one broker. */
export interface PlannedLogDirMove extends TopicPartition {
  readonly brokerId: number;
  readonly from: string;
  readonly to: string;
  readonly copyBytes: number;
}

/** A reason why the goal is not reached yet, although there is nothing to request for the partition. */
export interface MoveWait extends TopicPartition {
  readonly message: string;
}

/** A consequence or a shortcoming of a plan. */
export interface MoveRisk {
  readonly kind:
    | "below-min-insync"
    | "no-spare-replica"
    | "single-replica"
    | "fewer-racks"
    | "low-space"
    | "unknown-sizes"
    | "broker-left-out"
    | "stays-cordoned"
    | "uneven";
  readonly message: string;
}

export interface BrokerLoad {
  /** Null if the size of one of its partitions is unknown. */
  readonly bytes: number | null;
  readonly replicas: number;
  /** The number of partitions of which the broker is the preferred leader. */
  readonly leaders: number;
}

export interface MovePlan {
  /** Why the goal cannot be reached. All lists are then empty. */
  readonly refusal: KafkaError | undefined;
  readonly moves: readonly PlannedMove[];
  readonly logDirMoves: readonly PlannedLogDirMove[];
  /** Partitions whose preferred leader is in sync and should take over now. */
  readonly elections: readonly TopicPartition[];
  readonly waits: readonly MoveWait[];
  readonly risks: readonly MoveRisk[];
  /** The load of each broker without the running moves, and after the running and the planned ones. */
  readonly loads: readonly {
    readonly brokerId: number;
    readonly before: BrokerLoad;
    readonly after: BrokerLoad;
  }[];
}
