import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { randomUuid } from "../../../../common/platform/random.ts";
import { settlesWithin } from "../../../../common/platform/waiting.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { asKafkaError } from "../../errors/errors.ts";
import { forgetAfter } from "../coordinator.ts";
import { GroupMember } from "../member/group-member.ts";
import { HEARTBEAT_RETRY_MS } from "../member/heartbeats.ts";
import { fetchAsMember } from "../member/member-commit.ts";
import type {
  GroupMetadata,
  MembershipListener,
  MembershipOptions,
  OffsetToCommit,
  Subscription,
} from "../membership.ts";
import {
  EpochHeartbeats,
  type HeartbeatAnswer,
  type MemberHeartbeats,
} from "./epoch-heartbeats.ts";
import { decideEpoch } from "./epoch-machine.ts";
import {
  newEpochMember,
  type EpochConfig,
  type EpochEffect,
  type EpochEvent,
  type EpochState,
  type EpochStep,
} from "./epoch-state.ts";
import { Predecessors } from "./predecessors.ts";
import { TopicNames, type TopicIdPartitions } from "./topic-names.ts";

/** Kafka's default interval of heartbeats, which also applies until the coordinator has answered. */
const DEFAULT_INTERVAL_MS = 5_000;

/** How long a request that was refused for its epoch waits for a new epoch before it is sent again. */
const EPOCH_RETRY_MS = 1_000;

/** A kind of group whose members have epochs, and the heartbeats of its protocol. */
export interface EpochGroupKind {
  readonly protocol: "consumer" | "share";
  heartbeats(cluster: Cluster, config: EpochConfig, options: MembershipOptions): MemberHeartbeats;
}

/** Consumer groups of KIP-848. */
const consumerGroups: EpochGroupKind = {
  protocol: "consumer",
  heartbeats: (cluster, config, options) => new EpochHeartbeats(cluster, config, options),
};

/** A member of a consumer group of the new protocol (KIP-848), or of a share group (KIP-932). */
export class EpochMember extends GroupMember<EpochState, EpochEvent, EpochEffect> {
  readonly protocol: "consumer" | "share";
  readonly #config: EpochConfig;
  readonly #requests: MemberHeartbeats;
  readonly #names: TopicNames;
  /** Set until the first join. */
  #predecessors: Predecessors | undefined;

  constructor(
    cluster: Cluster,
    options: MembershipOptions,
    listener: MembershipListener,
    kind = consumerGroups,
  ) {
    const { group, sessionTimeoutMs, subscription } = options;
    const state: EpochState = newEpochMember(subscription);
    super(cluster, options, listener, { state, heartbeatIntervalMs: DEFAULT_INTERVAL_MS });
    const lock = options.instanceId === undefined ? options.lock : undefined;
    const uuid = randomUuid(cluster.platform.random);
    this.#config = {
      group,
      memberId: lock?.memberIdFrom(uuid) ?? uuid,
      instanceId: options.instanceId ?? null,
      sessionTimeoutMs,
    };
    if (lock?.isHeld === true) this.#predecessors = new Predecessors(cluster, group, lock);
    this.protocol = kind.protocol;
    this.#requests = kind.heartbeats(cluster, this.#config, options);
    this.#names = new TopicNames(cluster);
  }

  get metadata(): GroupMetadata {
    const { group, memberId, instanceId } = this.#config;
    // Epoch 0 asks to join: such a member is not in the group yet.
    const { epoch } = this.state.data;
    return { group, memberId, generationId: epoch > 0 ? epoch : -1, instanceId };
  }

  async join(deadline: Deadline): Promise<void> {
    this.checkOpen();
    const predecessors = this.#predecessors;
    this.#predecessors = undefined;
    if (predecessors !== undefined) {
      await predecessors.remove(deadline.signal);
      this.checkOpen();
      deadline.check();
    }
    await this.waiters.untilJoined(deadline, () => this.dispatch({ kind: "join" }));
  }

  subscribe(subscription: Subscription): void {
    this.dispatch({ kind: "subscribed", subscription });
  }

  /** Does nothing: in the new protocol the coordinator decides when to rebalance. */
  rejoin(reason: string): void {
    const { group } = this.#config;
    this.cluster.logger.debug("the coordinator rebalances groups of the new protocol by itself", {
      group,
      reason,
    });
  }

  fetchCommitted(
    partitions: readonly TopicPartition[],
    deadline: Deadline,
  ): Promise<readonly OffsetToCommit[]> {
    return fetchAsMember(this, this.cluster, partitions, deadline);
  }

  refused(errorCode: number, { generationId }: GroupMetadata): void {
    this.dispatch({ kind: "commitRefused", epoch: generationId, errorCode });
  }

  ready(): Promise<void> {
    return Promise.resolve();
  }

  async moved(generationId: number): Promise<boolean> {
    const { clock } = this.cluster.platform;
    // The coordinator may have been wrong about the epoch; the next heartbeat shows it.
    const retryAtMs = this.nowMs() + EPOCH_RETRY_MS;
    while (["stable", "revoking", "assigning"].includes(this.state.kind)) {
      if (this.state.data.epoch !== generationId || this.nowMs() >= retryAtMs) return true;
      await settlesWithin(clock, this.waiters.untilChanged(), retryAtMs - this.nowMs());
    }
    return false;
  }

  protected get awaitsPoll(): boolean {
    return this.state.kind === "stalled" || this.state.kind === "losing";
  }

  protected decide(state: EpochState, event: EpochEvent): EpochStep {
    const { random } = this.cluster.platform;
    return decideEpoch(state, event, { config: this.#config, nowMs: this.nowMs(), random });
  }

  protected perform(effect: EpochEffect): void {
    switch (effect.kind) {
      case "startHeartbeats":
        return this.heartbeats.start(0);
      case "heartbeatNow":
        return this.heartbeats.after(0);
      case "heartbeatAfter":
        return this.heartbeats.after(effect.delayMs);
      case "stopHeartbeats":
        this.#names.stop();
        return this.performCommon(effect);
      case "sendAllFields":
        return this.#requests.sendAllFields();
      case "sendLeave":
        return this.#sendLeave(effect.epoch, effect.ticket);
      case "postLeave":
        return this.departure.post((deadline) => this.#requests.leave(effect.epoch, deadline));
      default:
        return this.performCommon(effect);
    }
  }

  protected async heartbeat(): Promise<void> {
    const { epoch: sentEpoch, subscription, owned } = this.state.data;
    const sentAtMs = this.nowMs();
    let answer: HeartbeatAnswer;
    try {
      answer = await this.#requests.send(sentEpoch, { subscription, owned });
    } catch (thrown) {
      this.#heartbeatFailed(thrown);
      return;
    }
    const { errorCode, errorMessage, epoch, intervalMs, assignment } = answer;
    if (errorCode === ErrorCode.NONE && intervalMs > 0) this.#setInterval(intervalMs);
    const isCurrent = sentEpoch === this.state.data.epoch;
    const event = { sentEpoch, sentAtMs, errorCode, errorMessage, epoch };
    this.dispatch({ kind: "heartbeatAnswered", ...event });
    const isTaken = isCurrent && errorCode === ErrorCode.NONE && this.state.data.epoch === epoch;
    if (isTaken && assignment !== null) this.#resolveTarget(assignment);
  }

  #setInterval(askedMs: number): void {
    const ownMs = askedMs === DEFAULT_INTERVAL_MS ? this.options.preferredIntervalMs : undefined;
    this.heartbeats.intervalMs = ownMs ?? askedMs;
    // The coordinator assigns at most once a second, so a heartbeat that is slightly early would have to wait for the next one.
    this.heartbeats.countsFromResponse = ownMs !== undefined;
  }

  #heartbeatFailed(thrown: unknown): void {
    const error = asKafkaError(thrown);
    if (!error.retriable) {
      this.dispatch({ kind: "heartbeatFailed", error });
      return;
    }
    const { group } = this.#config;
    this.cluster.logger.debug("a heartbeat got no response", { group, reason: error.message });
    forgetAfter(this.cluster, group, error);
    this.#requests.sendAllFields();
    this.heartbeats.after(HEARTBEAT_RETRY_MS);
  }

  /** Finds the names of the topics in an assignment, which has only their ids. */
  #resolveTarget(assignment: readonly TopicIdPartitions[]): void {
    const ids = assignment.map(({ topicId }) => topicId);
    this.#names.resolve(ids, (names) => {
      const target = assignment.flatMap(({ topicId, partitions }) => {
        const topic = names.get(topicId);
        if (topic === undefined) return [];
        return partitions.map((partition) => ({ topic, partition, topicId }));
      });
      this.dispatch({ kind: "targetChanged", target });
    });
  }

  #sendLeave(epoch: number, ticket: number): void {
    void this.departure
      .send((deadline) => this.#requests.leave(epoch, deadline))
      .then(() => this.dispatch({ kind: "leaveDone", ticket }));
  }

  protected released(): void {
    this.#names.stop();
  }
}
