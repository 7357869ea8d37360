import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Uuid } from "../../../../common/core/uuid.ts";
import type { Random } from "../../../../common/platform/random.ts";
import type { KafkaError } from "../../errors/errors.ts";
import type { AfterRevocation, MemberEffect, MemberEvents } from "../member/member-events.ts";
import type { ByKind, DecisionTable } from "../member/state-table.ts";
import type { Subscription } from "../membership.ts";

/**
 * States, events and effects of a member of the new protocol (KIP-848). `epoch-machine.ts` decides, `epoch-member.ts`
 * acts.
 *
 *     idle ──join──► joining ──heartbeat──► stable ◄──────────────────────────────────┐
 *                                             │                                       │
 *                                             ├─target lacks partitions─► revoking ───┤
 *                                             │                              │        │
 *                                             └─target has new ones────► assigning ───┘
 *
 * From every state:
 * - The coordinator fences the member, or the session expired: losing → joining.
 * - The consumer makes no progress: losing → stalled → joining with the next poll.
 * - An error that no retry helps with: losing → idle.
 * - The consumer closes: leaving → closed.
 *
 * `losing` is skipped if there is nothing to revoke.
 */

/** What stays the same for the whole membership. */
export interface EpochConfig {
  readonly group: string;
  /** Chosen by the client (KIP-1082), for as long as the member exists. */
  readonly memberId: string;
  /** The instance id of a static member; null for other members. */
  readonly instanceId: string | null;
  /** How long the coordinator keeps a member without heartbeats. The coordinator's own setting decides. */
  readonly sessionTimeoutMs: number;
}

/** What decisions depend on besides state and event. */
export interface EpochInputs {
  readonly config: EpochConfig;
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  readonly random: Random;
}

/** Epoch of a member that is in no group. */
export const NO_EPOCH = -1;
/** Epochs with which a member joins, leaves for good, or leaves as a static member that may come back. */
export const JOIN_EPOCH = 0;
export const LEAVE_EPOCH = -1;
export const LEAVE_STATIC_EPOCH = -2;

/** A partition with the id of its topic: a topic that is created again under the same name is another one. */
export interface GroupPartition extends TopicPartition {
  readonly topicId: Uuid;
}

/** The data of a member, in every state. */
export interface EpochData {
  /** The last epoch that the coordinator confirmed; {@link NO_EPOCH} while the member is in no group. */
  readonly epoch: number;
  /** The partitions that the consumer reads, until the listener has revoked them. */
  readonly owned: readonly GroupPartition[];
  /** The partitions in `owned` that the listener is revoking now. */
  readonly revoking: readonly GroupPartition[];
  /** The partitions that the member should own, as far as the names of their topics are known. */
  readonly target: readonly GroupPartition[];
  readonly subscription: Subscription;
  /** Number of the last listener call or request to leave: events with an older number are ignored. */
  readonly ticket: number;
  /** Number of coming heartbeats that do not wait for the whole interval. */
  readonly eager: number;
  /** Refused heartbeats in a row that may be retried. */
  readonly failures: number;
  /** Since when another process holds the instance id, in monotonic milliseconds. */
  readonly unreleasedSinceMs: number | null;
}

/** The fields of each state besides its kind and data. */
interface StateFields {
  /** Not in the group: before `join`, or after a failure. */
  idle: unknown;
  /** Sends heartbeats with epoch 0 until the coordinator accepts one. */
  joining: unknown;
  /** Owns its target assignment. */
  stable: unknown;
  /** The listener revokes partitions that are not in the target. */
  revoking: unknown;
  /** The listener takes new partitions of the target. */
  assigning: unknown;
  /** The member is no longer in the group, and the listener gives everything up. `then` follows. */
  losing: { then: AfterRevocation };
  /** Has left because the consumer did not poll in time. Joins again with the next poll. */
  stalled: unknown;
  /** Leaves for good. It waits for a listener call that was under way, the last revocation, or the heartbeat that leaves. */
  leaving: { step: "listener" | "revocation" | "request" };
  closed: unknown;
}

export type EpochStates = ByKind<StateFields, { readonly data: EpochData }>;
export type EpochState = EpochStates[keyof EpochStates];

/** The fields of each event besides its kind. */
interface EventFields {
  /** The consumer joins the group. */
  join: unknown;
  /** The subscription changed. */
  subscribed: { subscription: Subscription };
  /** `sentEpoch` is {@link JOIN_EPOCH} for a request to join, and `sentAtMs` is by the monotonic clock. */
  heartbeatAnswered: {
    sentEpoch: number;
    sentAtMs: number;
    errorCode: number;
    errorMessage: string | null;
    epoch: number;
  };
  /** A heartbeat could not be sent, and a retry would not help. */
  heartbeatFailed: { error: KafkaError };
  /** The target assignment changed, or more names of its topics are known. */
  targetChanged: { target: readonly GroupPartition[] };
  /** The coordinator refused a commit of this epoch. */
  commitRefused: { epoch: number; errorCode: number };
}

export type EpochEvents = MemberEvents & ByKind<EventFields>;
export type EpochEvent = EpochEvents[keyof EpochEvents];

/** What `epoch-member.ts` does after a decision. */
export type EpochEffect =
  | MemberEffect<GroupPartition>
  /** Starts heartbeats with the first one at once. */
  | { readonly kind: "startHeartbeats" }
  /** Sends the next heartbeat at once, or after the one under way, because the member has news. */
  | { readonly kind: "heartbeatNow" }
  | { readonly kind: "heartbeatAfter"; readonly delayMs: number }
  /** The next heartbeat has all fields, not only those that changed. */
  | { readonly kind: "sendAllFields" }
  | { readonly kind: "sendLeave"; readonly ticket: number; readonly epoch: number }
  /** Leaves without waiting for the response: the member comes back, or has failed. */
  | { readonly kind: "postLeave"; readonly epoch: number };

export interface EpochStep {
  readonly state: EpochState;
  readonly effects: readonly EpochEffect[];
}

/** A decision for every state and every event. */
export type EpochTable = DecisionTable<EpochStates, EpochEvents, EpochInputs, EpochStep>;

/** A member before it joins. */
export function newEpochMember(subscription: Subscription): EpochState {
  return {
    kind: "idle",
    data: {
      epoch: NO_EPOCH,
      owned: [],
      revoking: [],
      target: [],
      subscription,
      ticket: 0,
      eager: 0,
      failures: 0,
      unreleasedSinceMs: null,
    },
  };
}
