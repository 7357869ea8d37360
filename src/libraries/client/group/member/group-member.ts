import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { brokerError, clientError, type KafkaError } from "../../errors/errors.ts";
import { forgetCoordinator } from "../coordinator.ts";
import { fetchOffsets } from "../group-offsets.ts";
import type {
  GroupMetadata,
  Membership,
  MembershipListener,
  MembershipOptions,
  OffsetToCommit,
  Subscription,
} from "../membership.ts";
import { Departure } from "./departure.ts";
import { Heartbeats } from "./heartbeats.ts";
import { commitAsMember, type CommittingMember } from "./member-commit.ts";
import type { MemberEffect, MemberEvents } from "./member-events.ts";
import { MemberListener } from "./member-listener.ts";
import { MemberWaiters } from "./member-waiters.ts";
import { PollWatch } from "./poll-watch.ts";
import { SessionWatch } from "./session-watch.ts";

type MemberEvent = MemberEvents[keyof MemberEvents];

interface MemberState {
  readonly kind: string;
  readonly data: { readonly owned: readonly TopicPartition[] };
}

/** What a state machine decides. */
export interface Decision<State, Effect> {
  readonly state: State;
  readonly effects: readonly Effect[];
}

/**
 * Carries out what the state machine of a membership decides: timers, calls of the listener, and promises of callers.
 * Subclasses send the requests of their protocol.
 */
export abstract class GroupMember<
  State extends MemberState,
  Event extends { readonly kind: string },
  Effect extends { readonly kind: string },
>
  implements Membership, CommittingMember
{
  abstract readonly protocol: Membership["protocol"];
  abstract readonly metadata: GroupMetadata;
  protected readonly cluster: Cluster;
  protected readonly options: MembershipOptions;
  protected readonly heartbeats: Heartbeats;
  protected readonly departure: Departure;
  protected readonly waiters = new MemberWaiters();
  protected state: State;
  readonly #listener: MemberListener;
  readonly #polls: PollWatch;
  readonly #session: SessionWatch;
  /** A former coordinator can hold a JoinGroup for minutes, and only the other brokers know that it was replaced. */
  readonly #stopWatching: (() => void) | undefined;
  #isReleased = false;
  #losses = 0;

  constructor(
    cluster: Cluster,
    options: MembershipOptions,
    listener: MembershipListener,
    start: { readonly state: State; readonly heartbeatIntervalMs: number },
  ) {
    const { clock } = cluster.platform;
    this.cluster = cluster;
    this.options = options;
    this.state = start.state;
    this.departure = new Departure(cluster, options.group);
    this.heartbeats = new Heartbeats(clock, start.heartbeatIntervalMs, () => this.heartbeat());
    this.#listener = new MemberListener(cluster, listener, this);
    this.#polls = new PollWatch(clock, options.maxPollIntervalMs, () =>
      this.dispatch({ kind: "pollExpired" }),
    );
    this.#stopWatching = cluster.leaderWatch.subscribe(() => undefined);
    this.#session = new SessionWatch(clock, () => this.dispatch({ kind: "sessionExpired" }));
  }

  abstract join(deadline: Deadline): Promise<void>;
  abstract subscribe(subscription: Subscription): void;
  abstract rejoin(reason: string): void;
  abstract fetchCommitted(
    partitions: readonly TopicPartition[],
    deadline: Deadline,
  ): Promise<readonly OffsetToCommit[]>;
  abstract refused(errorCode: number, by: GroupMetadata): void;
  abstract ready(): Promise<void>;
  abstract moved(generationId: number): Promise<boolean>;

  protected abstract decide(state: State, event: Event | MemberEvent): Decision<State, Effect>;
  /** Carries out an effect of the protocol, and leaves the others to {@link performCommon}. */
  protected abstract perform(effect: Effect): void;
  /** Whether progress of the consumer is an event in this state. */
  protected abstract get awaitsPoll(): boolean;
  /** Sends one heartbeat. Never rejects. */
  protected abstract heartbeat(): Promise<void>;
  /** Stops what the subclass has started. Called once. */
  protected abstract released(): void;

  get assignment(): readonly TopicPartition[] {
    return this.state.data.owned;
  }

  get losses(): number {
    return this.#losses;
  }

  polled(): void {
    this.#polls.polled();
    if (this.awaitsPoll) this.dispatch({ kind: "polled" });
  }

  loseIfExpired(nowMs: number): boolean {
    return this.#session.check(nowMs);
  }

  commit(offsets: readonly OffsetToCommit[], deadline: Deadline): Promise<void> {
    return commitAsMember(this, this.cluster, offsets, deadline);
  }

  listCommitted(deadline: Deadline): Promise<readonly OffsetToCommit[]> {
    return fetchOffsets(
      this.cluster,
      { group: this.options.group, partitions: null, withResets: true },
      deadline,
    );
  }

  async leave(deadline: Deadline): Promise<void> {
    const leave = (): void => this.dispatch({ kind: "leave" });
    if (!(await this.departure.within(deadline, this.waiters, leave))) this.#release();
  }

  absence(): KafkaError {
    return absenceError(this.options.group, this.state.kind === "stalled");
  }

  /** Throws `CLOSED` after {@link leave}. */
  protected checkOpen(): void {
    const { kind } = this.state;
    if (kind === "closed" || kind === "leaving") throw leftError(this.options.group);
  }

  protected nowMs(): number {
    return this.cluster.platform.clock.monotonicMs();
  }

  protected dispatch(event: Event | MemberEvent): void {
    if (this.#isReleased) return;
    const before = this.state;
    const { state, effects } = this.decide(before, event);
    this.state = state;
    if (before.kind !== state.kind) {
      const { group, memberId, generationId } = this.metadata;
      const change = { group, memberId, generationId, from: before.kind, by: event.kind };
      this.cluster.logger.trace(`group member ${state.kind}`, change);
    }
    for (const effect of effects) this.perform(effect);
    this.waiters.changed();
  }

  protected performCommon(effect: MemberEffect<TopicPartition>): void {
    switch (effect.kind) {
      case "revoke":
        if (effect.reason === "lost") this.#losses++;
        void this.#listener
          .revoked(effect.partitions, effect.reason)
          .then(() => this.dispatch({ kind: "listenerDone", ticket: effect.ticket, error: null }));
        return;
      case "assign":
        void this.#listener
          .assigned(effect.partitions)
          .then((error) => this.dispatch({ kind: "listenerDone", ticket: effect.ticket, error }));
        return;
      case "abortRevocation":
        this.#losses++;
        return this.#listener.abortRevocation();
      case "stopHeartbeats":
        this.heartbeats.stop();
        return this.#session.stop();
      case "extendSession":
        return this.#session.extend(effect.untilMs);
      case "expectPolls":
        return this.#polls.expect();
      case "forgetCoordinator":
        return forgetCoordinator(this.cluster, this.options.group);
      case "joined":
        return this.waiters.joined();
      case "stalled":
        this.#polls.stop();
        return warnOfStall(this.cluster, this.options);
      case "failed":
        this.#polls.stop();
        if (!this.waiters.failed(effect.error)) this.#listener.failed(effect.error);
        return;
      case "closed":
        return this.#release();
    }
  }

  #release(): void {
    this.#isReleased = true;
    this.#stopWatching?.();
    this.heartbeats.stop();
    this.#polls.stop();
    this.#session.stop();
    this.released();
    this.waiters.closed(leftError(this.options.group));
  }
}

/** The error of calls after the member has left. */
export function leftError(group: string): KafkaError {
  return clientError("CLOSED", `group ${group}: the member has left`);
}

/** The error of calls that need a generation while the member has none. */
function absenceError(group: string, isStalled: boolean): KafkaError {
  return isStalled
    ? clientError("MAX_POLL_EXCEEDED", `group ${group}: the consumer did not poll in time`, {
        context: { group },
      })
    : brokerError(ErrorCode.UNKNOWN_MEMBER_ID, { group });
}

/** Logs that a member left because the consumer did not poll in time. */
function warnOfStall({ logger }: Cluster, { group, maxPollIntervalMs }: MembershipOptions): void {
  logger.warn("a member left its group because the consumer did not poll in time", {
    group,
    maxPollIntervalMs,
    remedy: "Process fewer records at a time, or give it longer (maxPollIntervalMs).",
  });
}
