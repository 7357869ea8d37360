import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from "../../../../common/protocol/messages/consumer-group-heartbeat.ts";
import type { InputOf } from "../../../../common/protocol/schema.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { kafkaError } from "../../errors/errors.ts";
import type { MembershipOptions, PatternSubscription, Subscription } from "../membership.ts";
import { partitionsWithout, sameWords } from "../partition-set.ts";
import {
  JOIN_EPOCH,
  type EpochConfig,
  type EpochData,
  type GroupPartition,
} from "./epoch-state.ts";
import { keyOf } from "./epoch-transitions.ts";
import { PatternResolver } from "./pattern-resolver.ts";
import type { TopicIdPartitions } from "./topic-names.ts";

/** Since version 1 members choose their ids (KIP-1082), and may subscribe to a pattern. */
const HEARTBEAT_VERSION_MIN = 1;
export const consumerGroupHeartbeatCall = {
  ...apiCall(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse),
  minVersion: HEARTBEAT_VERSION_MIN,
};

/** The value of an unchanged rebalance timeout. */
const NO_TIMEOUT = -1;

type HeartbeatRequest = InputOf<typeof consumerGroupHeartbeatRequest>;
/** The state of a member that heartbeats report. */
export type ReportedState = Pick<EpochData, "subscription" | "owned">;

export interface HeartbeatAnswer {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly epoch: number;
  readonly intervalMs: number;
  /** The partitions that the member should own; null if they did not change. */
  readonly assignment: readonly TopicIdPartitions[] | null;
}

/** The response to a heartbeat, whichever kind of group it is of. */
export function heartbeatAnswer(answer: {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  readonly assignment: { readonly topicPartitions: readonly TopicIdPartitions[] } | null;
}): HeartbeatAnswer {
  const { errorCode, errorMessage, memberEpoch, heartbeatIntervalMs, assignment } = answer;
  return {
    errorCode,
    errorMessage,
    epoch: memberEpoch,
    intervalMs: heartbeatIntervalMs,
    assignment: assignment?.topicPartitions ?? null,
  };
}

/** A response after the end of the session would come too late. */
export function heartbeatDeadline(cluster: Cluster, { sessionTimeoutMs }: EpochConfig): Deadline {
  return cluster.deadline({ timeoutMs: Math.min(cluster.requestTimeoutMs, sessionTimeoutMs) });
}

/** Sends the heartbeats of one member, in the protocol of its kind of group. */
export interface MemberHeartbeats {
  /** Makes the next heartbeat send all fields, not only those that changed. */
  sendAllFields(): void;
  send(epoch: number, now: ReportedState): Promise<HeartbeatAnswer>;
  /** Leaves the group with LEAVE_EPOCH or LEAVE_STATIC_EPOCH. Resolves with the error code. */
  leave(epoch: number, deadline: Deadline): Promise<number>;
}

/**
 * Sends ConsumerGroupHeartbeat: all fields when the member joins and after a failed heartbeat, else those that changed
 * since the last accepted one.
 */
export class EpochHeartbeats implements MemberHeartbeats {
  readonly #cluster: Cluster;
  readonly #config: EpochConfig;
  readonly #options: MembershipOptions;
  /** What the last accepted heartbeat reported. */
  #reported: ReportedState | undefined;
  #pattern: PatternResolver | undefined;
  #leaves = 0;

  constructor(cluster: Cluster, config: EpochConfig, options: MembershipOptions) {
    this.#cluster = cluster;
    this.#config = config;
    this.#options = options;
  }

  sendAllFields(): void {
    this.#reported = undefined;
  }

  async send(epoch: number, { subscription, owned }: ReportedState): Promise<HeartbeatAnswer> {
    if (subscription.kind === "pattern") subscription = await this.#resolve(subscription);
    const now = { subscription, owned };
    const reported = epoch === JOIN_EPOCH ? undefined : this.#reported;
    const answer = await this.#request(
      epoch,
      reported === undefined ? this.#allFields(epoch, now) : this.#changedFields(reported, now),
      heartbeatDeadline(this.#cluster, this.#config),
    );
    this.#reported = answer.errorCode === 0 ? now : undefined;
    return heartbeatAnswer(answer);
  }

  async leave(epoch: number, deadline: Deadline): Promise<number> {
    this.#leaves++;
    const { errorCode } = await this.#request(epoch, {}, deadline);
    return errorCode;
  }

  async #resolve(subscription: PatternSubscription): Promise<Subscription> {
    if (this.#pattern?.subscription !== subscription)
      this.#pattern = new PatternResolver(this.#cluster, subscription, this.#options);
    const leaves = this.#leaves;
    const resolved = await this.#pattern.resolve();
    if (leaves === this.#leaves) return resolved;
    // A heartbeat after the leave would join again, and take partitions that nobody reads.
    throw kafkaError("the member has left", { code: "CLOSED", retriable: true });
  }

  async #request(epoch: number, about: HeartbeatRequest, deadline: Deadline) {
    const { group, memberId, instanceId } = this.#config;
    const connection = await this.#cluster.coordinatorOf(group, deadline);
    return connection.request(
      consumerGroupHeartbeatCall,
      { groupId: group, memberId, memberEpoch: epoch, instanceId, ...about },
      this.#cluster.bounds(deadline),
    );
  }

  #allFields(epoch: number, { subscription, owned }: ReportedState): HeartbeatRequest {
    return {
      rackId: this.#options.rack ?? null,
      rebalanceTimeoutMs: this.#options.rebalanceTimeoutMs,
      serverAssignor: this.#options.remoteAssignor ?? null,
      ...subscriptionFields(undefined, subscription),
      topicPartitions: epoch === JOIN_EPOCH ? [] : byTopicId(owned),
    };
  }

  #changedFields(before: ReportedState, now: ReportedState): HeartbeatRequest {
    const isOwned = samePartitions(before.owned, now.owned);
    return {
      rebalanceTimeoutMs: NO_TIMEOUT,
      ...(sameSubscription(before.subscription, now.subscription)
        ? {}
        : subscriptionFields(before.subscription, now.subscription)),
      ...(isOwned ? {} : { topicPartitions: byTopicId(now.owned) }),
    };
  }
}

/** The coordinator adds names and pattern together, so the other one is sent empty. */
function subscriptionFields(before: Subscription | undefined, now: Subscription): HeartbeatRequest {
  if (now.kind === "pattern") {
    return { subscribedTopicNames: [], subscribedTopicRegex: now.pattern };
  }
  const names = [...new Set(now.topics)].sort();
  return {
    subscribedTopicNames: names,
    ...(before?.kind === "pattern" ? { subscribedTopicRegex: "" } : {}),
  };
}

function sameSubscription(one: Subscription, other: Subscription): boolean {
  if (one.kind === "pattern") return other.kind === "pattern" && one.pattern === other.pattern;
  return other.kind === "topics" && sameWords(one.topics, other.topics);
}

function samePartitions(
  some: readonly GroupPartition[],
  others: readonly GroupPartition[],
): boolean {
  return some.length === others.length && partitionsWithout(some, others, keyOf).length === 0;
}

function byTopicId(partitions: readonly GroupPartition[]): TopicIdPartitions[] {
  return [...Map.groupBy(partitions, ({ topicId }) => topicId)].map(([topicId, of]) => ({
    topicId,
    partitions: of.map(({ partition }) => partition),
  }));
}
