import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import type { Deadline } from "../cluster/deadline.ts";
import type { KafkaError } from "../errors/errors.ts";
import type { InstanceLock } from "./epoch/instance-lock.ts";

/** An offset in a partition, as groups store it. */
export interface OffsetToCommit extends TopicPartition {
  /** The offset of the record to be read next. */
  readonly offset: number;
  /** The leader epoch of the record before it, -1 if it is not known (KIP-320). */
  readonly leaderEpoch: number;
  /** A free-form string that is stored with the offset. Default empty. */
  readonly metadata?: string | undefined;
  /** The id of the topic that was read. Default: the id that the topic has in the client's metadata. */
  readonly topicId?: Uuid | undefined;
}

/** Identifies a member to its coordinator, in commits and transactions (KIP-447). */
export interface GroupMetadata {
  readonly group: string;
  /** The member id; empty before the first join, and for commits from outside the group. */
  readonly memberId: string;
  /** The generation of a classic group, or the member epoch (KIP-848); -1 before the first join. */
  readonly generationId: number;
  /** The instance id of a static member (KIP-345); null for other members. */
  readonly instanceId: string | null;
}

/** Why partitions are revoked. */
export type RevocationReason =
  /** The group assigns them to another member. Offsets can be committed before. */
  | "rebalance"
  /** Other members may read them already, so nothing can be committed. */
  | "lost"
  /** This member leaves the group. */
  | "closing";

/** An assigned partition. */
export interface GivenPartition extends TopicPartition {
  /** The id of the topic, in group protocols that have it. */
  readonly topicId?: Uuid | undefined;
}

/** Gets the partitions that a group assigns and revokes. */
export interface MembershipListener {
  /**
   * Partitions are revoked. Finish and commit the records under way before the promise resolves; the group waits for
   * that up to `rebalanceTimeoutMs`. If the group goes on without the member meanwhile, `signal` is aborted: other
   * members may read the partitions, and nothing can be committed.
   */
  onRevoked(
    partitions: readonly TopicPartition[],
    reason: RevocationReason,
    signal?: AbortSignal,
  ): Promise<void>;
  /**
   * Partitions are assigned in addition to those that the member owns. If the promise rejects, the member leaves the
   * group and fails with that error.
   */
  onAssigned(partitions: readonly GivenPartition[]): Promise<void>;
  /**
   * The membership has ended with an error that no retry helps with. Call `join` to join again. Not called if a pending
   * call of `join` rejects with the error.
   */
  onFailed(error: KafkaError): void;
}

/**
 * Membership in a group, whichever protocol it uses. Heartbeats are sent between `join` and `leave`. Listeners are
 * called one at a time.
 */
export interface Membership {
  /** `classic` (JoinGroup, SyncGroup), `consumer` (KIP-848) or `share` (KIP-932). */
  readonly protocol: "classic" | "consumer" | "share";
  readonly metadata: GroupMetadata;
  /** The partitions that this member owns. */
  readonly assignment: readonly TopicPartition[];
  /**
   * Joins the group. Resolves once the first assignment is taken; rejects with the error that ends the membership. The
   * deadline only ends the waiting: call `leave` to stop joining.
   */
  join(deadline: Deadline): Promise<void>;
  /** Changes the subscription; the group rebalances. */
  subscribe(subscription: Subscription): void;
  /** Asks for a rebalance. The reason goes to the broker's log (KIP-800). */
  rejoin(reason: string): void;
  /**
   * Reports that the consumer made progress or waits for records. A member that owns partitions leaves without such a
   * call for `maxPollIntervalMs`, so that others read them, and joins again with the next call. Cheap enough to call
   * for every batch.
   */
  polled(): void;
  /**
   * Returns whether the session may have ended by this time of the monotonic clock. If so, the member begins to give its
   * partitions up as lost, without waiting for its timer. Cheap enough to call for every record.
   */
  loseIfExpired(nowMs: number): boolean;
  /**
   * Stores offsets for the group. Retries while the coordinator moves, and after rebalances in which the member keeps
   * the partitions. Throws `ILLEGAL_GENERATION`, `UNKNOWN_MEMBER_ID` and others if the group has moved on, and
   * `OffsetCommitError` if single partitions were refused.
   */
  commit(offsets: readonly OffsetToCommit[], deadline: Deadline): Promise<void>;
  /** Fetches the committed offsets; partitions without one are missing in the result. */
  fetchCommitted(
    partitions: readonly TopicPartition[],
    deadline: Deadline,
  ): Promise<readonly OffsetToCommit[]>;
  /** Fetches all offsets of the group, without waiting for the transactions of other members. */
  listCommitted(deadline: Deadline): Promise<readonly OffsetToCommit[]>;
  /** Gives all partitions up and leaves the group. A static member keeps its place. Never throws. */
  leave(deadline: Deadline): Promise<void>;
}

/** The topics that a member subscribes to. */
export type Subscription =
  | { readonly kind: "topics"; readonly topics: readonly string[] }
  | PatternSubscription;

/** The topics whose names match, without the internal topics of the brokers. */
export interface PatternSubscription {
  readonly kind: "pattern";
  /** In RE2 syntax. It must match the whole name. */
  readonly pattern: string;
  /** Is used instead if `pattern` has syntax that RE2 lacks, such as look-around. */
  readonly fallback?: RegExp | undefined;
}

/** Options of a membership. Times are in milliseconds. */
export interface MembershipOptions {
  readonly group: string;
  /** `auto` uses the new protocol if the broker serves it, unless the group is a classic one with members. */
  readonly protocol: "auto" | "classic" | "consumer";
  readonly subscription: Subscription;
  /** The instance id of a static member (KIP-345). */
  readonly instanceId?: string | undefined;
  readonly rack?: string | undefined;
  /** The assignors for the classic protocol, in order of preference. */
  readonly assignors: readonly ("range" | "roundrobin" | "sticky" | "cooperative-sticky")[];
  /**
   * Classic protocol: assignors to add if the group supports none of `assignors`. From then on the member gives all
   * partitions up in each rebalance, because the group may choose any of them (KIP-429).
   */
  readonly otherAssignors?: MembershipOptions["assignors"] | undefined;
  /** The assignor for the new protocol: `uniform` or `range`. Default: the broker's first assignor. */
  readonly remoteAssignor?: string | undefined;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** New protocol: the interval of heartbeats if the coordinator asks for Kafka's default. Any other interval is the operator's choice. */
  readonly preferredIntervalMs?: number | undefined;
  /** New protocol: with a lock, a member that is not static removes its crashed predecessors, and its successor can remove it. */
  readonly lock?: InstanceLock | undefined;
  readonly rebalanceTimeoutMs: number;
  readonly maxPollIntervalMs: number;
  /**
   * Classic protocol: how often metadata is refreshed, to find new topics that match the pattern and, as leader, new
   * partitions. Default 5 minutes.
   */
  readonly metadataMaxAgeMs?: number | undefined;
}
