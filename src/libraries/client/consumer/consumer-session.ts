import type { Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors/errors.ts";
import { DeadLetterTopic } from "../retries/dead-letter-topic.ts";
import type { LetterListener } from "../retries/record-retries.ts";
import { checkDeadLetter, type RetryPolicy } from "../failures/retry-policy.ts";
import { createMembership } from "../group/create-membership.ts";
import type { GroupMetadata, Membership, MembershipOptions } from "../group/membership.ts";
import { renewalLocks } from "../group/renewal-lock.ts";
import { ConsumerLife, type Closable, type KeptConsumers } from "../reading/consumer-life.ts";
import { TopicSelection, type TopicsToRead } from "../reading/topic-selection.ts";
import { chosenOffsetListeners } from "../reading/transaction-reads.ts";
import { resolveOptions, type ConsumeOptions } from "./consumer-options.ts";
import { ConsumerCore, type ConsumerLoopOwner } from "./core/consumer-core.ts";
import { assignTopics, checkGroupTopics } from "./core/topic-assignment.ts";
import { Committer } from "./group/committer.ts";
import { GroupAssignment } from "./group/group-assignment.ts";
import { RebalanceEvents } from "./group/rebalance-events.ts";
import { TransactionOffsets } from "./group/transaction-offsets.ts";
import { ConsumerDecoding } from "./loops/consumer-decoding.ts";
import type { ReadingRules } from "./state/consumer-context.ts";

/** Members keep their partitions through a rebalance. */
const ASSIGNORS: MembershipOptions["assignors"] = ["cooperative-sticky"];
/** Most other clients offer one of these by default. */
const OTHER_ASSIGNORS: MembershipOptions["assignors"] = ["range", "roundrobin", "sticky"];

/** Parts that the client, a worker or a test passes in. */
export interface ConsumerParts {
  readonly createMembership?: typeof createMembership | undefined;
  readonly kept?: KeptConsumers | undefined;
  /** The entry in `kept`. */
  readonly owner?: Closable | undefined;
  readonly rules?: ReadingRules | undefined;
  /** With it, commits report failures, and the group also reads its dead letter topic. */
  readonly retryPolicy?: RetryPolicy | undefined;
  /** Gets the letters in a topic that only `onDecodeError` names. */
  readonly onLetter?: LetterListener | undefined;
}

/** The life of a consumer or a worker in its group: it joins, leaves while no loop runs, and closes. */
export class ConsumerSession implements ConsumerLoopOwner {
  readonly core: ConsumerCore;
  readonly decoding: ConsumerDecoding;
  readonly committer: Committer;
  readonly transactions: TransactionOffsets;
  readonly events = new RebalanceEvents();
  readonly #deadLetters: DeadLetterTopic | undefined;
  readonly #createMembership: typeof createMembership;
  readonly #life: ConsumerLife;

  /** Throws `INVALID_ARGUMENT` for invalid topics and options. */
  constructor(
    cluster: Cluster,
    topics: TopicsToRead,
    options: ConsumeOptions,
    parts: ConsumerParts,
  ) {
    const selection = new TopicSelection(topics, cluster.platform);
    const resolved = resolveOptions(options, cluster.rack, parts.retryPolicy);
    checkDeadLetter(parts.retryPolicy?.deadLetter, selection.names);
    const metrics = cluster.metrics.addConsumer(resolved.group, resolved.instanceId);
    const core = new ConsumerCore(cluster, selection, resolved, metrics, parts.rules);
    this.core = core;
    this.committer = new Committer(core);
    this.transactions = new TransactionOffsets(core, this.committer.queue);
    this.#createMembership = parts.createMembership ?? createMembership;
    this.#deadLetters = DeadLetterTopic.forDecodeErrors(cluster, resolved.onDecodeError);
    this.decoding = new ConsumerDecoding(core, this.#deadLetters, parts.onLetter);
    this.#life = new ConsumerLife(core, {
      kept: parts.kept,
      owner: parts.owner,
      begin: () => this.#begin(),
      leave: () => this.#leave(),
      close: (drainMs) => this.#close(drainMs),
      // The loop gets the error.
      onAbort: () => core.stopThen(() => void this.close().catch(() => undefined)),
    });
    this.#life.listen();
  }

  get isClosed(): boolean {
    return this.#life.isClosed;
  }

  start(): Promise<void> {
    this.#life.loopStarted();
    return this.#start();
  }

  /** A loop has read all records, or the consumer is closing. */
  async finish(): Promise<void> {
    if (this.core.isStopping) await this.close();
    else await this.committer.finish();
  }

  readonly ended = (): void => this.#life.loopEnded();

  /** Runs `work` as a member, also outside of a loop. */
  async whileMember(work: (wasAway: boolean) => Promise<void>): Promise<void> {
    const wasAway = this.core.membership === undefined || this.#life.leaving !== undefined;
    try {
      await this.#start();
      await work(wasAway);
    } finally {
      if (this.#life.isIdle) this.#life.loopEnded();
    }
  }

  /** Throws `INVALID_ARGUMENT` without a group. */
  group(): string {
    const { group } = this.core.options;
    if (group !== undefined) return group;
    throw clientError("INVALID_ARGUMENT", "a consumer without a group has no committed offsets");
  }

  groupMetadata(): GroupMetadata {
    const { membership, options } = this.core;
    const outside = { memberId: "", generationId: -1, instanceId: options.instanceId ?? null };
    const metadata = membership?.metadata ?? { group: this.group(), ...outside };
    renewalLocks.set(metadata, this.committer.queue.lock);
    chosenOffsetListeners.set(metadata, (offsets) => {
      for (const { topic, partition, offset } of offsets)
        this.core.find(topic, partition)?.progress.delivered?.dropBefore(offset);
    });
    return metadata;
  }

  close(drainMs = this.core.drainMs): Promise<void> {
    return this.#life.close(drainMs);
  }

  /** The next loop or call joins again, and continues at the same positions. */
  async #leave(): Promise<void> {
    const { membership } = this.core;
    if (membership !== undefined) await this.#leaveGroup(membership);
    if (!this.#life.isIdle) return;
    this.#life.suspend();
    this.core.suspend();
  }

  async #leaveGroup(membership: Membership): Promise<void> {
    const core = this.core;
    this.#life.forgetStart();
    core.cluster.logger.info("no loop reads the records of a consumer, so it left its group", {
      group: core.options.group,
      remedy: "Close consumers that are not needed any more.",
    });
    for (const [name, partition] of core.partitions) core.away.set(name, partition);
    this.committer.stop();
    await membership.leave(core.cluster.deadline());
    // Leaving may have timed out. The next member must not send the commits of this one.
    await this.committer.queue.settled();
    core.history.forgetCommits();
    if (core.membership === membership) core.membership = undefined;
  }

  #start(): Promise<void> {
    const starting = this.#life.start();
    const isMember = this.core.membership !== undefined && this.#life.leaving === undefined;
    if (isMember && !this.core.isStopping) this.committer.start();
    return starting;
  }

  async #begin(): Promise<void> {
    const core = this.core;
    const { group, partitions } = core.options;
    if (group === undefined) return assignTopics(core, partitions, core.options.metadataMaxAgeMs);
    await ConsumerLife.relieve(core.cluster, group);
    await checkGroupTopics(core);
    if (core.options.from === "latest") await core.noteTopics(core.selection.names ?? null);
    const options = this.#membershipOptions(group);
    const assignment = new GroupAssignment(core, this.committer, this.events, (error) => {
      core.membership = undefined;
      this.#life.forgetStart();
      this.committer.stop();
      core.fail(error);
    });
    const membership = await this.#createMembership(core.cluster, options, assignment);
    // Nothing would end a member that joins after `close`, so it would keep its partitions.
    if (core.isStopping) return;
    core.membership = membership;
    assignment.onJoining();
    await membership.join(core.cluster.deadline({ timeoutMs: Infinity, signal: core.closing }));
    if (!core.isDrained) this.committer.start();
  }

  #membershipOptions(group: string): MembershipOptions {
    const { options, selection, deadLetter } = this.core;
    // Other assignors balance all partitions together, and may give a member only those of the dead letter topic.
    const needsRange = deadLetter !== undefined && selection.names?.length === 1;
    return {
      group,
      protocol: options.groupProtocol,
      subscription: selection.subscription(deadLetter),
      instanceId: options.instanceId,
      rack: options.rack === "" ? undefined : options.rack,
      assignors: options.assignors ?? ASSIGNORS,
      otherAssignors: options.assignors === undefined ? OTHER_ASSIGNORS : undefined,
      remoteAssignor: options.remoteAssignor ?? (needsRange ? "range" : undefined),
      sessionTimeoutMs: options.sessionTimeoutMs,
      heartbeatIntervalMs: options.heartbeatIntervalMs,
      rebalanceTimeoutMs: options.rebalanceTimeoutMs,
      maxPollIntervalMs: options.maxPollIntervalMs,
      metadataMaxAgeMs: options.metadataMaxAgeMs,
    };
  }

  async #close(drainMs: number): Promise<void> {
    const core = this.core;
    core.isStopping = true;
    core.wakeLoop();
    await this.#life.leaving;
    await core.drained(drainMs);
    core.isDrained = true;
    this.committer.stop();
    let failure: { readonly thrown: unknown } | undefined;
    try {
      if (core.membership !== undefined) await this.committer.finish();
    } catch (thrown) {
      failure = { thrown };
    }
    // The member cannot leave while a rebalance still waits for the program's records.
    core.progressed();
    await core.membership?.leave(core.cluster.deadline());
    await core.close();
    await this.#deadLetters?.close();
    core.cluster.metrics.remove(core.metrics);
    this.events.close();
    if (failure !== undefined) throw failure.thrown;
  }
}
