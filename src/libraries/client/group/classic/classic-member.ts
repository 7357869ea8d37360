import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Timer } from "../../../../common/platform/clock.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { JoinGroupResponse } from "../../../../common/protocol/messages/join-group.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { asKafkaError } from "../../errors/errors.ts";
import type { Assignor, CustomAssignor } from "../assignors/assignor.ts";
import { assignorsOf } from "../assignors/assignors.ts";
import { forgetAfter } from "../coordinator.ts";
import { fetchOffsets } from "../group-offsets.ts";
import { GroupMember } from "../member/group-member.ts";
import { HEARTBEAT_RETRY_MS } from "../member/heartbeats.ts";
import type {
  GroupMetadata,
  MembershipListener,
  MembershipOptions,
  OffsetToCommit,
  Subscription,
} from "../membership.ts";
import { TopicWatch } from "../topic-watch.ts";
import { ClassicCoordinator } from "./classic-coordinator.ts";
import { decideClassic } from "./classic-machine.ts";
import {
  newMember,
  NO_GENERATION,
  type ClassicConfig,
  type ClassicEffect,
  type ClassicEvent,
  type ClassicState,
  type ClassicStep,
} from "./classic-state.ts";
import {
  isSameGeneration,
  lead,
  leadCustom,
  unknownAssignor,
  watchOnly,
  type EncodedAssignment,
} from "./lead.ts";
import { decodeAssignment, decodeAssignmentData, encodeSubscription } from "./member-bytes.ts";
import type { RawAssignors } from "./raw-assignors.ts";

/** Timeout of JoinGroup and SyncGroup beyond the time that the group waits for its members. */
const REBALANCE_MARGIN_MS = 5_000;
/** Default of `metadataMaxAgeMs`. */
const METADATA_MAX_AGE_MS = 300_000;

/** The members of a generation, and what their leader assigned to them. */
interface LedGeneration {
  readonly joined: JoinGroupResponse;
  readonly assignments: readonly EncodedAssignment[];
}

/** A member of a classic group (JoinGroup, SyncGroup, Heartbeat, LeaveGroup). */
export class ClassicMember extends GroupMember<ClassicState, ClassicEvent, ClassicEffect> {
  readonly protocol = "classic";
  readonly #config: ClassicConfig;
  readonly #assignors: readonly Assignor[];
  readonly #otherAssignors: readonly Assignor[];
  readonly #custom: CustomAssignor | undefined;
  readonly #raw: RawAssignors | undefined;
  #customData: Buffer | null = null;
  readonly #coordinator: ClassicCoordinator;
  readonly #watch: TopicWatch;
  #retryTimer: Timer | undefined;
  /** The last response to JoinGroup, for SyncGroup. */
  #joined: JoinGroupResponse | undefined;
  /** The assignments of the last generation that this member led. */
  #led: LedGeneration | undefined;
  /** The assignment of the last response to SyncGroup: sticky assignors get it with the next subscription. */
  #assigned: { readonly partitions: readonly TopicPartition[]; readonly generation: number } = {
    partitions: [],
    generation: NO_GENERATION,
  };

  /** With `custom` assignors, the options name no assignors. */
  constructor(
    cluster: Cluster,
    options: MembershipOptions,
    listener: MembershipListener,
    custom?: CustomAssignor | RawAssignors,
  ) {
    const { group, sessionTimeoutMs, rebalanceTimeoutMs, heartbeatIntervalMs } = options;
    super(cluster, options, listener, { state: newMember, heartbeatIntervalMs });
    const instanceId = options.instanceId ?? null;
    if (custom !== undefined && "protocols" in custom) this.#raw = custom;
    else this.#custom = custom;
    this.heartbeats.countsFromResponse = this.#raw !== undefined;
    this.#assignors = assignorsOf(options.assignors);
    this.#otherAssignors = assignorsOf(options.otherAssignors ?? []);
    // As in Kafka: members keep partitions only if every assignor that the group may choose allows it.
    const isCooperative =
      this.#raw === undefined && this.#assignors.every((assignor) => assignor.isCooperative);
    this.#config = {
      group,
      instanceId,
      rebalancing: isCooperative ? "cooperative" : "eager",
      canOfferMore: this.#otherAssignors.length > 0,
      sessionTimeoutMs,
    };
    this.#coordinator = new ClassicCoordinator(cluster, {
      group,
      instanceId,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
    });
    this.#watch = new TopicWatch(cluster, {
      group,
      subscription: options.subscription,
      maxAgeMs: options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS,
      onTopics: (topics) => this.dispatch({ kind: "subscribed", topics }),
      onLayout: () =>
        this.dispatch({ kind: "rejoinRequested", reason: "the partitions of topics changed" }),
    });
  }

  get metadata(): GroupMetadata {
    const { memberId, generation } = this.state.data;
    const { group, instanceId } = this.#config;
    return { group, memberId, generationId: generation, instanceId };
  }

  /** By the monotonic clock. After this time the group may have removed the member. */
  get sessionUntilMs(): number {
    return this.state.data.sessionUntilMs;
  }

  async join(deadline: Deadline): Promise<void> {
    const topics = await this.#watch.topics(deadline);
    this.checkOpen();
    await this.waiters.untilJoined(deadline, () => this.dispatch({ kind: "join", topics }));
  }

  subscribe(subscription: Subscription): void {
    this.#watch.subscribe(subscription);
  }

  rejoin(reason: string): void {
    this.dispatch({ kind: "rejoinRequested", reason });
  }

  fetchCommitted(
    partitions: readonly TopicPartition[],
    deadline: Deadline,
  ): Promise<readonly OffsetToCommit[]> {
    const { group } = this.#config;
    return fetchOffsets(this.cluster, { group, partitions, requireStable: true }, deadline);
  }

  override leave(deadline: Deadline): Promise<void> {
    this.#watch.stop();
    return super.leave(deadline);
  }

  refused(errorCode: number, { memberId, generationId: generation }: GroupMetadata): void {
    const sentAtMs = this.nowMs();
    const answer = { by: "commit", memberId, generation, errorCode, sentAtMs } as const;
    this.dispatch({ kind: "coordinatorAnswered", ...answer });
  }

  async ready(): Promise<void> {
    while (this.state.kind === "syncing") await this.waiters.untilChanged();
  }

  async moved(generationId: number): Promise<boolean> {
    while (["joining", "pausing", "syncing"].includes(this.state.kind))
      await this.waiters.untilChanged();
    const { kind, data } = this.state;
    const hasGeneration = ["revoking", "settling", "stable"].includes(kind);
    return hasGeneration && data.generation !== NO_GENERATION && data.generation !== generationId;
  }

  protected get awaitsPoll(): boolean {
    return this.state.kind === "stalled" || this.state.kind === "revoking";
  }

  protected decide(state: ClassicState, event: ClassicEvent): ClassicStep {
    const { random } = this.cluster.platform;
    return decideClassic(state, event, { config: this.#config, nowMs: this.nowMs(), random });
  }

  protected perform(effect: ClassicEffect): void {
    const { clock } = this.cluster.platform;
    switch (effect.kind) {
      case "sendJoin":
        return this.#request(effect.ticket, this.#sendJoin(effect.ticket, effect.reason));
      case "sendSync":
        return this.#request(effect.ticket, this.#sendSync(effect.ticket));
      case "sendLeave":
        return this.#sendLeave(effect.memberId, effect.ticket);
      case "postLeave":
        return this.#postLeave(effect.memberId, effect.reason);
      case "retryAfter":
        this.#retryTimer = clock.setTimer(effect.delayMs, () =>
          this.dispatch({ kind: "retryDue", ticket: effect.ticket }),
        );
        return;
      case "startHeartbeats":
        return this.heartbeats.start();
      case "heartbeatSoon":
        return this.heartbeats.after(HEARTBEAT_RETRY_MS);
      case "joined":
        this.#raw?.onJoined({
          ...this.metadata,
          leaderId: this.#joined?.leader ?? "",
          protocolName: this.state.data.protocolName ?? "",
          assigned: this.#assigned.partitions,
        });
        return this.performCommon(effect);
      case "failed":
        this.#watch.stop();
        return this.performCommon(effect);
      default:
        return this.performCommon(effect);
    }
  }

  #request(ticket: number, response: Promise<ClassicEvent>): void {
    void response
      .catch((thrown: unknown): ClassicEvent => ({
        kind: "requestFailed",
        ticket,
        error: asKafkaError(thrown),
      }))
      .then((event) => this.#answered(ticket, event));
  }

  #answered(ticket: number, event: ClassicEvent): void {
    const member = this.metadata;
    const isAwaited = this.state.kind === "syncing" && this.state.data.ticket === ticket;
    this.dispatch(event);
    if (!isAwaited || event.kind !== "syncAnswered" || event.errorCode !== ErrorCode.NONE) return;
    if (this.state.data.generation === member.generationId)
      this.#custom?.synced(this.#customData, member);
  }

  async #sendJoin(ticket: number, reason: string): Promise<ClassicEvent> {
    this.#coordinator.abandon();
    const { memberId } = this.state.data;
    const protocols = this.#raw?.protocols() ?? this.#protocols();
    const response = await this.#coordinator.join(
      { memberId, protocols, reason },
      this.#rebalanceDeadline(),
    );
    this.#joined = response;
    const { errorCode, generationId: generation, protocolName, leader } = response;
    return {
      kind: "joinAnswered",
      ticket,
      answer: {
        errorCode,
        memberId: response.memberId,
        generation,
        protocolName,
        isLeader: leader !== "" && leader === response.memberId,
      },
    };
  }

  #protocols(): ReturnType<RawAssignors["protocols"]> {
    const { topics, owned } = this.state.data;
    const offered = this.#custom === undefined ? this.#offered() : [this.#custom];
    return offered.map((assignor) => ({
      name: assignor.name,
      metadata: encodeSubscription({
        topics,
        userData: assignor.userData(this.#assigned.partitions, this.#assigned.generation),
        owned,
        generation: this.#assigned.generation,
        rack: this.options.rack ?? null,
      }),
    }));
  }

  async #sendSync(ticket: number): Promise<ClassicEvent> {
    const deadline = this.#rebalanceDeadline();
    const member = this.metadata;
    const { protocolName } = this.state.data;
    // The member may join again while the leader waits for metadata.
    const checkWanted = this.#coordinator.wanted("SyncGroup");
    const assignments = await this.#lead(deadline, checkWanted);
    checkWanted();
    const sentAtMs = this.nowMs();
    const response = await this.#coordinator.sync(member, { protocolName, assignments }, deadline);
    const { errorCode } = response;
    const assignment = errorCode === ErrorCode.NONE ? decodeAssignment(response.assignment) : [];
    if (errorCode === ErrorCode.NONE) {
      this.#assigned = { partitions: assignment, generation: member.generationId };
      if (this.#custom !== undefined) this.#customData = decodeAssignmentData(response.assignment);
    }
    return { kind: "syncAnswered", ticket, errorCode, assignment, sentAtMs };
  }

  #offered(): readonly Assignor[] {
    const { offersMore } = this.state.data;
    return offersMore ? [...this.#assignors, ...this.#otherAssignors] : this.#assignors;
  }

  /** The assignments that SyncGroup carries: those of all members from the leader, none from the others. */
  async #lead(deadline: Deadline, checkWanted: () => void): Promise<readonly EncodedAssignment[]> {
    const joined = this.#joined;
    const { isLeader, protocolName, topics } = this.state.data;
    if (this.#raw !== undefined) {
      // The subscriptions of the others are unknown, so each member watches the partitions of its own topics.
      await this.#watch.lead(topics, false, deadline);
      checkWanted();
      if (joined === undefined || !isLeader) return [];
      return this.#raw.assign(protocolName ?? "", joined.members);
    }
    if (joined === undefined || !isLeader) {
      this.#watch.follow();
      return [];
    }
    if (this.#custom !== undefined)
      return joined.skipAssignment ? [] : leadCustom(joined.members, this.#custom);
    if (joined.skipAssignment) {
      const assigned = (): Promise<readonly TopicPartition[]> =>
        this.#coordinator.assigned(deadline);
      await watchOnly(joined.members, this.#watch, assigned, deadline);
      return [];
    }
    const led = this.#led;
    // The coordinator keeps the first assignments of a generation, even if this member did not get the response.
    if (led !== undefined && isSameGeneration(led.joined, joined)) return led.assignments;
    const assignor = this.#offered().find(({ name }) => name === protocolName);
    if (assignor === undefined) throw unknownAssignor(this.#config.group, protocolName);
    const assignments = await lead(joined.members, assignor, this.#watch, deadline);
    checkWanted();
    this.#led = { joined, assignments };
    return assignments;
  }

  #rebalanceDeadline(): Deadline {
    const { requestTimeoutMs } = this.cluster;
    const { rebalanceTimeoutMs } = this.options;
    const timeoutMs = Math.max(requestTimeoutMs, rebalanceTimeoutMs + REBALANCE_MARGIN_MS);
    return this.cluster.deadline({ timeoutMs });
  }

  protected async heartbeat(): Promise<void> {
    const member = this.metadata;
    const { group, memberId, generationId: generation } = member;
    // A member that the group has forgotten has no id until it has joined again.
    if (memberId === "") return;
    const sentAtMs = this.nowMs();
    const { requestTimeoutMs } = this.cluster;
    const timeoutMs = Math.min(requestTimeoutMs, this.#config.sessionTimeoutMs);
    try {
      const errorCode = await this.#coordinator.heartbeat(
        member,
        this.cluster.deadline({ timeoutMs }),
      );
      if (errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED && this.#raw?.toleratesRefusal())
        return;
      const answer = { by: "heartbeat", memberId, generation, errorCode, sentAtMs } as const;
      this.dispatch({ kind: "coordinatorAnswered", ...answer });
      if (errorCode === ErrorCode.NONE) this.#raw?.onHeartbeat(member);
      this.#watch.compareKnown();
    } catch (thrown) {
      const reason = asKafkaError(thrown).message;
      this.cluster.logger.debug("a heartbeat got no response", { group, reason });
      forgetAfter(this.cluster, group, thrown);
      this.heartbeats.after(HEARTBEAT_RETRY_MS);
    }
  }

  #sendLeave(memberId: string, ticket: number): void {
    // A JoinGroup in flight would keep the member in the group until its response.
    this.#coordinator.abandon();
    void this.departure
      .send((deadline) => this.#coordinator.leave(memberId, "the consumer is closed", deadline))
      .then(() => this.dispatch({ kind: "leaveDone", ticket }));
  }

  #postLeave(memberId: string, reason: string): void {
    this.#coordinator.abandon();
    this.departure.post((deadline) => this.#coordinator.leave(memberId, reason, deadline));
  }

  protected released(): void {
    this.#watch.stop();
    this.#retryTimer?.cancel();
    this.#coordinator.abandon();
    this.#coordinator.close();
  }
}
