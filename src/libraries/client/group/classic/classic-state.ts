import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Random } from "../../../../common/platform/random.ts";
import type { KafkaError } from "../../errors/errors.ts";
import type { AfterRevocation, MemberEffect, MemberEvents } from "../member/member-events.ts";
import type { ByKind, DecisionTable } from "../member/state-table.ts";

/**
 * States, events and effects of a member of a classic group. `classic-machine.ts` decides, `classic-member.ts` acts.
 *
 *     idle ──join──► joining ──JoinGroup──► syncing ──SyncGroup──► settling ──listener──► stable
 *                     ▲ ▲ │                                                                 │
 *                     │ │ └─refused─► pausing                                           rebalance
 *                     │ └──retry──────────┘                                                 │
 *                     └───────────────────────────── revoking ◄─────────────────────────────┘
 *
 * From every state:
 * - The group no longer knows the member, or the session expired: revoking (lost) → joining.
 * - The consumer makes no progress: revoking (lost) → stalled → joining with the next poll.
 * - An error that no retry helps with: revoking (lost) → idle.
 * - The consumer closes: leaving → closed.
 *
 * `revoking` is skipped if there is nothing to revoke.
 */

/** What stays the same for the whole membership. */
export interface ClassicConfig {
  readonly group: string;
  /** The instance id of a static member (KIP-345); null for other members. */
  readonly instanceId: string | null;
  /** `cooperative` members keep their partitions through a rebalance (KIP-429). */
  readonly rebalancing: "eager" | "cooperative";
  /** Whether the member has more assignors for a group that supports none of the first ones. */
  readonly canOfferMore: boolean;
  readonly sessionTimeoutMs: number;
}

/** What decisions depend on besides state and event. */
export interface ClassicInputs {
  readonly config: ClassicConfig;
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  readonly random: Random;
}

/** Generation of a member that is in none. */
export const NO_GENERATION = -1;

/** The data of a member, in every state. */
export interface MemberData {
  /** Given by the coordinator; empty before the first join, and after the group forgot the member. */
  readonly memberId: string;
  readonly generation: number;
  /** The assignor that the group agreed on. */
  readonly protocolName: string | null;
  readonly isLeader: boolean;
  /** The partitions that the consumer reads, until the listener has revoked them. */
  readonly owned: readonly TopicPartition[];
  /** The partitions in `owned` that the listener is revoking now. */
  readonly revoking: readonly TopicPartition[];
  /** The subscription, as names of topics. */
  readonly topics: readonly string[];
  /** The subscription of the last JoinGroup. */
  readonly joinedTopics: readonly string[];
  /** Why the member has to join again as soon as it can. */
  readonly rejoinReason: string | null;
  /** Until when the group keeps the member without further heartbeats, in monotonic milliseconds. */
  readonly sessionUntilMs: number;
  /** Number of the last request, listener call or pause: events with an older number are ignored. */
  readonly ticket: number;
  /** Whether the member offers all its assignors, after the group refused the first ones. Such a member is eager. */
  readonly offersMore: boolean;
  /** Failed attempts to join in a row. */
  readonly failures: number;
}

/** The fields of each state besides its kind and data. */
interface StateFields {
  /** Not in the group: before `join`, or after a failure. */
  idle: unknown;
  /** The listener revokes partitions. `then` follows. */
  revoking: { then: AfterRevocation };
  /** Waits for the response to JoinGroup, which comes when all members have joined. */
  joining: unknown;
  /** Waits before it joins again. */
  pausing: unknown;
  /** Waits for the response to SyncGroup. The leader computes the assignment first. */
  syncing: unknown;
  /** The listener applies a new assignment: it revokes partitions, then it takes those that are `coming`. */
  settling: { coming: readonly TopicPartition[] };
  /** Has its assignment and sends heartbeats. */
  stable: unknown;
  /** Has left because the consumer did not poll in time. Joins again with the next poll. */
  stalled: unknown;
  /** Leaves for good. It waits for a listener call that was under way, the last revocation, the id from JoinGroup, or LeaveGroup. */
  leaving: { step: "listener" | "revocation" | "id" | "request" };
  closed: unknown;
}

export type ClassicStates = ByKind<StateFields, { readonly data: MemberData }>;
export type ClassicState = ClassicStates[keyof ClassicStates];

/** The fields of a JoinGroup response that decisions need. */
export interface JoinAnswer {
  readonly errorCode: number;
  readonly memberId: string;
  readonly generation: number;
  readonly protocolName: string | null;
  readonly isLeader: boolean;
}

/** The fields of each event besides its kind. `sentAtMs` is by the monotonic clock. */
interface EventFields {
  /** The consumer joins the group. */
  join: { topics: readonly string[] };
  /** The subscription changed. */
  subscribed: { topics: readonly string[] };
  /** The program asks for a rebalance, or the partitions of a topic changed. */
  rejoinRequested: { reason: string };
  joinAnswered: { ticket: number; answer: JoinAnswer };
  syncAnswered: {
    ticket: number;
    errorCode: number;
    assignment: readonly TopicPartition[];
    sentAtMs: number;
  };
  /** JoinGroup or SyncGroup got no response. */
  requestFailed: { ticket: number; error: KafkaError };
  /** The pause before the next JoinGroup is over. */
  retryDue: { ticket: number };
  /** The coordinator answered a heartbeat, or refused a commit. An accepted heartbeat extends the session from `sentAtMs`. */
  coordinatorAnswered: {
    by: "heartbeat" | "commit";
    memberId: string;
    generation: number;
    errorCode: number;
    sentAtMs: number;
  };
}

export type ClassicEvents = MemberEvents & ByKind<EventFields>;
export type ClassicEvent = ClassicEvents[keyof ClassicEvents];

/** What `classic-member.ts` does after a decision. */
export type ClassicEffect =
  | MemberEffect<TopicPartition>
  | { readonly kind: "sendJoin"; readonly ticket: number; readonly reason: string }
  /** The leader computes the assignments first. */
  | { readonly kind: "sendSync"; readonly ticket: number }
  | { readonly kind: "sendLeave"; readonly ticket: number; readonly memberId: string }
  /** Leaves without waiting for the response: the member comes back, or has failed. */
  | { readonly kind: "postLeave"; readonly memberId: string; readonly reason: string }
  | { readonly kind: "retryAfter"; readonly ticket: number; readonly delayMs: number }
  /** Starts heartbeats, unless they have started. */
  | { readonly kind: "startHeartbeats" }
  /** Sends the next heartbeat soon, because the last one was not accepted. */
  | { readonly kind: "heartbeatSoon" };

export interface ClassicStep {
  readonly state: ClassicState;
  readonly effects: readonly ClassicEffect[];
}

/** A decision for every state and every event. */
export type ClassicTable = DecisionTable<ClassicStates, ClassicEvents, ClassicInputs, ClassicStep>;

/** A member before it joins. */
export const newMember: ClassicState = {
  kind: "idle",
  data: {
    memberId: "",
    generation: NO_GENERATION,
    protocolName: null,
    isLeader: false,
    owned: [],
    revoking: [],
    topics: [],
    joinedTopics: [],
    rejoinReason: null,
    sessionUntilMs: 0,
    ticket: 0,
    offersMore: false,
    failures: 0,
  },
};
