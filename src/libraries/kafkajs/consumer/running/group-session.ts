import type { Cluster } from "../../../client/cluster/cluster.ts";
import { resolveOptions } from "../../../client/consumer/consumer-options.ts";
import { ConsumerCore } from "../../../client/consumer/core/consumer-core.ts";
import type { ReadHistory } from "../../../client/consumer/state/read-history.ts";
import { RecordRetries } from "../../../client/retries/record-retries.ts";
import { retryPolicyOf } from "../../../client/failures/retry-policy.ts";
import { ClassicMember } from "../../../client/group/classic/classic-member.ts";
import type {
  JoinedGeneration,
  RawAssignors,
} from "../../../client/group/classic/raw-assignors.ts";
import type {
  GroupMetadata,
  MembershipListener,
  RevocationReason,
} from "../../../client/group/membership.ts";
import { TopicSelection } from "../../../client/reading/topic-selection.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { ClientOwner } from "../../connection/client-owner.ts";
import type { Retry } from "../../connection/retry.ts";
import { KafkaJSNonRetriableError } from "../../errors/errors.ts";
import type { Logger } from "../../logger.ts";
import type { ConsumerSettings, RunSettings } from "../arguments.ts";
import type { Assigner } from "../assigners/types.ts";
import { events } from "../events.ts";
import type { TopicPartitions } from "../../admin/types.ts";
import { Dispatcher } from "./dispatcher.ts";
import { FetchEvents } from "./fetch-events.ts";
import { MissingTopics } from "./missing-topics.ts";
import { OffsetLedger, STOPPING_TIMEOUT_MS } from "./offset-ledger.ts";
import { OutageWatch } from "./outage-watch.ts";
import type { RunContext, RunControls } from "./run-context.ts";

/** How long a consumer that stops right after joining waits for its positions. */
const POSITIONS_WAIT_MS = 1_000;
/** The fetched bytes that a consumer holds at most, unless `maxBytes` is more. */
const BUFFER_BYTES = 64 * 1024 * 1024;
/** Keeps `metadataMaxAge: 0` from sending requests without a pause. */
const METADATA_AGE_MS_MIN = 50;

/** What a run takes from its consumer. */
export interface SessionOptions {
  readonly owner: ClientOwner;
  readonly logger: Logger;
  readonly consumer: ConsumerSettings;
  readonly settings: RunSettings;
  readonly assigners: readonly Assigner[];
  /** The subscribed topics, each with `fromBeginning`. */
  readonly topics: ReadonlyMap<string, boolean>;
  /** The topics that must exist. A topic whose `subscribe` was rejected is not among them. */
  readonly targetTopics: ReadonlySet<string>;
  readonly history: ReadHistory;
  /** The `retry` of the `Kafka`, with which kafkajs connects. */
  readonly connectRetry: Retry;
}

/** The membership of one run. It connects the client's member and fetcher with the assigners, handlers and events. */
export class GroupSession implements MembershipListener, RawAssignors {
  readonly run: RunContext;
  readonly ledger: OffsetLedger;
  readonly dispatcher: Dispatcher;
  readonly outages: OutageWatch;
  readonly #options: SessionOptions;
  readonly #topics: readonly string[];
  readonly #fetchEvents: FetchEvents;
  readonly #missingTopics: MissingTopics;
  /** The member id of the last generation, until the member joins again. */
  #joinedAs: string | undefined;
  #joinBeganMs: number;
  #hasWarnedOfJoin = false;
  #assignerFailure: { readonly thrown: unknown } | undefined;

  constructor(cluster: Cluster, options: SessionOptions, controls: RunControls) {
    const { owner, logger, settings, consumer } = options;
    const { groupId: group, sessionTimeoutMs, heartbeatIntervalMs, rebalanceTimeoutMs } = consumer;
    this.#options = options;
    const { deadLetter } = consumer.failures ?? {};
    // It comes last, so that the round-robin assigner deals the other partitions as it does without it.
    this.#topics = [...options.topics.keys(), ...(deadLetter === undefined ? [] : [deadLetter])];
    this.#fetchEvents = new FetchEvents(owner, cluster.platform.clock);
    this.#joinBeganMs = cluster.platform.clock.monotonicMs();
    const core = this.#createCore(cluster);
    const member = new ClassicMember(
      cluster,
      {
        group,
        protocol: "classic",
        subscription: { kind: "topics", topics: this.#topics },
        assignors: [],
        sessionTimeoutMs,
        heartbeatIntervalMs,
        rebalanceTimeoutMs,
        maxPollIntervalMs: Infinity,
        metadataMaxAgeMs: Math.max(METADATA_AGE_MS_MIN, consumer.metadataMaxAgeMs),
      },
      this,
      this,
    );
    core.membership = member;
    const { retryPolicy } = core.options;
    const retries = retryPolicy && new RecordRetries(cluster, group, retryPolicy);
    this.run = { owner, logger, settings, controls, core, member, topics: options.topics, retries };
    this.ledger = new OffsetLedger(this.run);
    this.dispatcher = new Dispatcher(this.run, this.ledger);
    this.outages = new OutageWatch(this.run, sessionTimeoutMs, options.connectRetry);
    this.#missingTopics = new MissingTopics(this.run, options.targetTopics, consumer.createsTopics);
  }

  #createCore(cluster: Cluster): ConsumerCore {
    const { consumer, topics, history, settings } = this.#options;
    const {
      groupId: group,
      fetchMinBytes,
      fetchWaitMs,
      fetchMaxBytes,
      fetchPartitionMaxBytes,
    } = consumer;
    const options = resolveOptions(
      {
        group,
        commit: settings.autoCommit ? "processed" : "manual",
        isolation: consumer.readCommitted ? "read_committed" : "read_uncommitted",
        fetchMinBytes,
        fetchWaitMs,
        fetchMaxBytes,
        fetchPartitionMaxBytes,
        prefetchMaxBytes: Math.max(BUFFER_BYTES, fetchMaxBytes),
      },
      cluster.rack,
      retryPolicyOf(consumer.failures ?? {}),
    );
    // The core needs a selection only for codecs. A list could not be empty, as a subscription of kafkajs can.
    const selection = new TopicSelection(/.*/, cluster.platform);
    return new ConsumerCore(cluster, selection, options, cluster.metrics.addConsumer(group), {
      startOf: (topic) => (topics.get(topic) === true ? "earliest" : "latest"),
      fetchesInRounds: true,
      mayNeverCommit: !settings.autoCommit,
      history,
      onReset: (partition) => this.dispatcher.onReset(partition),
      onFetch: (nodeId) => this.#fetchEvents.begin(nodeId),
    });
  }

  /** Resolves after the first join. It retries for as long as brokers are unavailable. */
  join(signal: AbortSignal): Promise<void> {
    const { member, core } = this.run;
    core.history.noteTopics(
      this.#topics.flatMap((topic) => core.cluster.knownTopic(topic) ?? []),
      false,
    );
    return member.join(core.cluster.deadline({ timeoutMs: Infinity, signal }));
  }

  /** The error of kafkajs for an error that has ended the membership or the reading. */
  errorOf(thrown: unknown): Error {
    // The member wraps the error of an assigner, and the program must get its own error back.
    return this.run.owner.errorOf(this.#assignerFailure?.thrown ?? thrown);
  }

  /** Waits for the handlers, commits and leaves the group. Never rejects. */
  async close(): Promise<void> {
    const { core, member } = this.run;
    this.ledger.hurry();
    await this.dispatcher.stop();
    await this.#lastCommit(async () => {
      // Without positions, a new group has no start to commit.
      await core.cluster
        .deadline({ timeoutMs: POSITIONS_WAIT_MS })
        .within(core.positioned())
        .catch(() => undefined);
      await this.ledger.handOver();
    });
    await member.leave(core.cluster.deadline({ timeoutMs: STOPPING_TIMEOUT_MS }));
    this.ledger.close();
    this.#fetchEvents.close();
    await core.close();
    await this.run.retries?.close().catch(() => undefined);
    core.cluster.metrics.remove(core.metrics);
  }

  // The listener of the membership

  onAssigned(partitions: readonly TopicPartition[]): Promise<void> {
    const { core } = this.run;
    core.reactivate();
    core.add(partitions);
    for (const partition of core.partitions.values()) this.dispatcher.update(partition);
    for (const { topic } of partitions) core.lookUpLeaders(topic);
    return Promise.resolve();
  }

  /** The assigners are eager, so all partitions are revoked together. */
  async onRevoked(_: unknown, reason: RevocationReason, signal?: AbortSignal): Promise<void> {
    const { core, logger } = this.run;
    const { groupId } = this.#options.consumer;
    const going = [...core.partitions.values()];
    for (const partition of going) partition.isRevoked = true;
    this.dispatcher.endWaits();
    if (reason === "rebalance") {
      await this.#lastCommit(async () => {
        // A handler may outlast the rebalance.
        await this.ledger.commitForRebalance();
        await this.dispatcher.drain(going, signal);
        if (signal?.aborted !== true) await this.ledger.handOver();
      });
    } else if (reason === "lost") {
      logger.warn("The consumer is no longer a member of its group, and has lost its partitions", {
        groupId,
      });
    }
    core.remove([...core.partitions.values()]);
    // A Fetch that waits at a broker for the old partitions would delay the first one for the new partitions.
    if (reason !== "closing") core.suspend();
  }

  onFailed(error: unknown): void {
    this.run.core.fail(error);
  }

  async #lastCommit(commit: () => Promise<void>): Promise<void> {
    try {
      await commit();
    } catch (thrown) {
      const details = { groupId: this.#options.consumer.groupId, error: messageOf(thrown) };
      this.run.logger.error("The last offsets of partitions could not be committed", details);
    }
  }

  // The assigners

  protocols(): ReturnType<RawAssignors["protocols"]> {
    this.#onJoining();
    try {
      return this.#options.assigners.map((one) => one.protocol({ topics: [...this.#topics] }));
    } catch (thrown) {
      this.#assignerFailure = { thrown };
      throw thrown;
    }
  }

  async assign(
    ...[name, members]: Parameters<RawAssignors["assign"]>
  ): ReturnType<RawAssignors["assign"]> {
    try {
      const assigner = this.#options.assigners.find((one) => one.name === name);
      if (assigner === undefined) {
        const message = `The group chose the assigner ${name}, but none of partitionAssigners has this name`;
        throw new KafkaJSNonRetriableError(message);
      }
      const assignments = await assigner.assign({
        members: members.map(({ memberId, metadata }) => ({ memberId, memberMetadata: metadata })),
        topics: [...this.#topics],
      });
      return assignments.map(({ memberId, memberAssignment }) => ({
        memberId,
        assignment: memberAssignment,
      }));
    } catch (thrown) {
      this.#assignerFailure = { thrown };
      throw thrown;
    }
  }

  #onJoining(): void {
    const { owner, logger, consumer } = this.#options;
    const { groupId } = consumer;
    const memberId = this.#joinedAs;
    this.#joinedAs = undefined;
    this.#assignerFailure = undefined;
    if (memberId !== undefined) {
      this.#joinBeganMs = this.#nowMs();
      logger.warn("The consumer joins its group again", { groupId, memberId });
      owner.instrumentation.emit(events.REBALANCING, { groupId, memberId });
    } else if (
      !this.#hasWarnedOfJoin &&
      this.#nowMs() - this.#joinBeganMs > consumer.sessionTimeoutMs
    ) {
      this.#hasWarnedOfJoin = true;
      logger.warn("The consumer could not join its group yet, and keeps trying", { groupId });
    }
  }

  onJoined(generation: JoinedGeneration): void {
    const { owner, logger, core, member } = this.run;
    const { group: groupId, memberId, leaderId } = generation;
    this.#joinedAs = memberId;
    this.#hasWarnedOfJoin = false;
    this.dispatcher.onJoined();
    this.#reportUnsubscribed(generation);
    // A program that seeks in all of its partitions would repeat or skip the requests in the dead letter topic.
    const assigned = partitionsByTopic(member.assignment).filter(
      ({ topic }) => topic !== core.deadLetter,
    );
    const payload = {
      groupId,
      memberId,
      leaderId,
      isLeader: leaderId === memberId,
      memberAssignment: Object.fromEntries(
        assigned.map(({ topic, partitions }) => [topic, partitions]),
      ),
      groupProtocol: generation.protocolName,
      duration: Math.round(this.#nowMs() - this.#joinBeganMs),
    };
    owner.instrumentation.emit(events.GROUP_JOIN, payload);
    logger.info("The consumer has joined its group", payload);
    this.#fetchEvents.emitWhileIdle(core);
  }

  #reportUnsubscribed({
    group: groupId,
    generationId,
    memberId,
    assigned,
  }: JoinedGeneration): void {
    const { owner, logger, topics } = this.#options;
    const { deadLetter } = this.run.core;
    const assignedTopics = [...new Set(assigned.map(({ topic }) => topic))].filter(
      (topic) => topic !== deadLetter,
    );
    const topicsNotSubscribed = assignedTopics.filter((topic) => !topics.has(topic));
    if (topicsNotSubscribed.length === 0) return;
    const topicsSubscribed = [...topics.keys()];
    const payload = {
      groupId,
      generationId,
      memberId,
      assignedTopics,
      topicsSubscribed,
      topicsNotSubscribed,
    };
    owner.instrumentation.emit(events.RECEIVED_UNSUBSCRIBED_TOPICS, payload);
    logger.warn(
      "The leader assigned topics that this consumer does not subscribe to or read",
      payload,
    );
  }

  onHeartbeat({ group: groupId, memberId, generationId: groupGenerationId }: GroupMetadata): void {
    this.run.owner.instrumentation.emit(events.HEARTBEAT, { groupId, memberId, groupGenerationId });
    this.ledger.catchUp();
    this.dispatcher.reportSlowHandlers();
    this.outages.onContact();
    this.#missingTopics.check();
  }

  /** kafkajs sends no heartbeat while a handler runs, and the permission may be back afterwards. */
  toleratesRefusal(): boolean {
    return this.dispatcher.isAtWork;
  }

  #nowMs(): number {
    return this.run.core.cluster.platform.clock.monotonicMs();
  }
}

/** Groups partitions by topic, with their numbers in ascending order. */
export function partitionsByTopic(partitions: Iterable<TopicPartition>): TopicPartitions[] {
  return [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, of]) => ({
    topic,
    partitions: of.map(({ partition }) => partition).sort((a, b) => a - b),
  }));
}
