import { ZERO_UUID } from "../../../common/core/uuid.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { topicIdOf } from "../reading/leaders.ts";
import { warnOfMissingTopics } from "../reading/missing-topics.ts";
import type { RecordSource } from "../reading/record-taker.ts";
import { ReadingCore } from "../reading/reading-core.ts";
import { TopicSelection, type TopicsToRead } from "../reading/topic-selection.ts";
import { TopicTracker } from "../reading/topic-tracker.ts";
import type { ConsumerMetrics } from "../diagnostics/client-metrics.ts";
import { clientError, withGrant, type KafkaError } from "../errors/errors.ts";
import { checkDeadLetter } from "../failures/retry-policy.ts";
import { EventSubscribers } from "../reading/event-subscribers.ts";
import { EpochMember } from "../group/epoch/epoch-member.ts";
import type { GivenPartition, MembershipListener, MembershipOptions } from "../group/membership.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { AcknowledgeType, type Acknowledgement } from "./acknowledgements.ts";
import type { AcquiredChunk, JobListener } from "./acquired-chunk.ts";
import { GroupSettings } from "./group-settings.ts";
import { ShareBuffer } from "./share-buffer.ts";
import type { ShareMember } from "./share-calls.ts";
import { ShareFetcher, type ShareContext } from "./share-fetcher.ts";
import { shareGroups } from "./share-heartbeats.ts";
import {
  resolveShareOptions,
  type ResolvedShareOptions,
  type ShareOptions,
} from "./share-options.ts";
import { SharePace } from "./share-pace.ts";
import { SharePartition } from "./share-partition.ts";
import type { ShareRecord } from "./share-record.ts";
import type { Permission } from "../errors/permissions.ts";
import { memberPermissions } from "../reading/member-permissions.ts";

/** An acknowledgement that the group refused. The records are delivered again, unless they were accepted before. */
export interface RefusedAcknowledgement extends TopicPartition {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** The acknowledgement that was refused. `gap`: there are no records at these offsets. */
  readonly acknowledgement: "accept" | "release" | "reject" | "renew" | "gap";
  readonly error: KafkaError;
}

/** The names of the types of acknowledgements, by their numbers. */
const WORDS = ["gap", "accept", "release", "reject", "renew"] as const;

/**
 * The defaults of brokers (`group.share.session.timeout.ms`, `group.share.heartbeat.interval.ms`). The group's own
 * settings decide.
 */
const SESSION_TIMEOUT_MS = 45_000;
const HEARTBEAT_INTERVAL_MS = 5_000;

/** How long a loop that is to end may go on with the jobs that it has acquired. */
export const FINISH_MS = 1_000;

/** The state of a share consumer: assigned partitions, acquired records and their acknowledgements. */
export class ShareCore
  extends ReadingCore<AcquiredChunk>
  implements RecordSource<AcquiredChunk, ShareRecord>, ShareContext, MembershipListener
{
  readonly options: ResolvedShareOptions;
  readonly selection: TopicSelection;
  readonly partitions = new Map<string, SharePartition>();
  readonly buffer: ShareBuffer;
  readonly pace: SharePace;
  readonly settings: GroupSettings;
  /** Writes the letter of a share consumer that has a dead letter topic. A worker writes its letters itself. */
  giveUp: ((chunk: AcquiredChunk, job: ShareRecord, cause: unknown) => Promise<void>) | undefined;
  readonly jobs: JobListener = {
    finished: (durationMs) => this.pace.finished(durationMs),
    failed: (chunk, record, isRejected, cause) => {
      this.pace.failed();
      // The next delivery would be the last, and its letter would lack the cause.
      const isLast = cause !== undefined && record.deliveryCount + 1 >= this.settings.deliveryLimit;
      if (!isRejected && !isLast) return undefined;
      return this.giveUp?.(chunk, record, cause ?? "it was rejected");
    },
  };
  waitsUntilMs = Infinity;
  /** Whether the consumer is about to close, and acquires no more records. */
  isEnding = false;
  readonly refusals = new EventSubscribers<RefusedAcknowledgement>();
  /** A share group has no end. */
  readonly isFinished = false;
  /** Called when the membership has ended with an error. */
  onMembershipFailed: (() => void) | undefined;
  /** Called when a loop takes a record, or begins to wait for one. */
  onPolled: (() => void) | undefined;
  /** Whether the loop can hold no more reruns, or no more other jobs, for now. */
  isFull: ((ofReruns: boolean) => boolean) | undefined;
  readonly #fetcher: ShareFetcher;
  readonly #tracker: TopicTracker;
  #isLooping = false;
  /** The callers of {@link afterAcquired} that wait. */
  readonly #finishing = new Set<() => void>();
  #hasWarnedOfLocks = false;

  /** Throws `INVALID_ARGUMENT` for invalid topics and options. */
  static of(cluster: Cluster, topics: TopicsToRead, given: ShareOptions): ShareCore {
    const selection = new TopicSelection(topics, cluster.platform);
    if (selection.names === undefined)
      throw clientError("INVALID_ARGUMENT", "a share group reads topics by name, not by a pattern");
    const options = resolveShareOptions(given, cluster.rack);
    checkDeadLetter(options.deadLetter, selection.names);
    return new ShareCore(cluster, selection, options, cluster.metrics.addConsumer(options.group));
  }

  constructor(
    cluster: Cluster,
    selection: TopicSelection,
    options: ResolvedShareOptions,
    metrics: ConsumerMetrics,
    ownerSettings?: GroupSettings,
  ) {
    super(cluster, "share", metrics);
    this.selection = selection;
    this.options = options;
    this.buffer = new ShareBuffer(this, cluster.platform.clock);
    this.pace = new SharePace(options.maxRecords);
    this.settings = new GroupSettings(cluster, options, this.closing, ownerSettings);
    this.#fetcher = new ShareFetcher(this);
    this.#tracker = new TopicTracker(cluster, this.closing, {
      onTopics: () => this.#onTopics(),
      // The group waits for topics that do not exist yet.
      onMissing: () => undefined,
      onFailed: (thrown) => this.fail(thrown),
    });
  }

  get member(): ShareMember {
    const { group } = this.options;
    return { groupId: group, memberId: this.membership?.metadata.memberId ?? "" };
  }

  get permissions(): Permission[] {
    const { group, deadLetter, onDecodeError } = this.options;
    const targets = typeof onDecodeError === "object" ? [onDecodeError.deadLetter] : [];
    const sources = this.selection.names ?? [];
    return memberPermissions({ group, isShared: true, sources, deadLetter, targets });
  }

  override fail(thrown: unknown): void {
    super.fail(withGrant(thrown, this.permissions));
  }

  get room(): number {
    return this.roomFor(false);
  }

  roomFor(reruns: boolean): number {
    const isEnding = this.isEnding || this.isStopping || this.#finishing.size > 0;
    if (isEnding || this.isFailing || this.isHeldUp || this.isFull?.(reruns) === true) return 0;
    return this.isWaitedFor && this.buffer.needsRecords ? (this.loop?.room ?? 1) : 0;
  }

  override waitForChange(maxWaitMs = Infinity): Promise<void> {
    const change = super.waitForChange(maxWaitMs);
    this.waitsUntilMs = this.cluster.platform.clock.monotonicMs() + maxWaitMs;
    if (this.#finishing.size > 0 && !this.#hasAcquired) this.#finished();
    this.#fetcher.wake();
    this.onPolled?.();
    return change;
  }

  admits(record: ShareRecord): boolean {
    this.onPolled?.();
    if (record.deliveryCount > 1) this.pace.failed();
    const verdict = this.giveUp && this.verdictOn(record);
    if (verdict !== undefined) void record.reject(verdict);
    return verdict === undefined;
  }

  /**
   * Why a job becomes a dead letter without running. **None runs on its last delivery**, because the broker would drop it if the
   * process crashed.
   */
  verdictOn({ topic, deliveryCount }: ShareRecord): string | undefined {
    if (this.options.deadLetter === undefined) return undefined;
    if (deliveryCount >= this.settings.deliveryLimit)
      return `it was delivered ${deliveryCount} times, which is the limit of the group`;
    if (this.selection.includes(topic, false)) return undefined;
    return `this member does not read the topic ${topic}`;
  }

  loopStarted(): void {
    this.#isLooping = true;
    this.buffer.letGoOfAll();
  }

  loopEnded(): void {
    this.#isLooping = false;
    this.#finished();
  }

  /**
   * Acquires no more records, and calls `then` when the loop has started those that are acquired or on their way, at the
   * latest after the time. A released record would count as delivered.
   */
  afterAcquired(withinMs: number, then: () => void): void {
    const isPossible = this.#isLooping && this.options.acquireMode === "record_limit";
    if (!isPossible || withinMs <= 0 || !this.#hasAcquired) {
      then();
      return;
    }
    const finish = (): void => {
      timer.cancel();
      this.#finishing.delete(finish);
      then();
    };
    const timer = this.cluster.platform.clock.setTimer(withinMs, finish);
    this.#finishing.add(finish);
  }

  get #hasAcquired(): boolean {
    return !this.isHeldUp && (this.buffer.hasUntaken || this.acquiring.length > 0);
  }

  get acquiring(): Promise<void>[] {
    return this.#fetcher.acquiring;
  }

  #finished(): void {
    for (const finish of this.#finishing) finish();
  }

  retry(): void {
    this.#fetcher.wake();
  }

  putBack(chunk: AcquiredChunk, offset: number): void {
    chunk.releaseAt(offset);
  }

  /** A share group has no order to go back to. Records that were not accepted are delivered again. */
  leaveAt(): void {}

  lookUpLeaders(topic: string): void {
    this.#tracker.want(topic);
  }

  onRefused(partition: SharePartition, acknowledgement: Acknowledgement, error: KafkaError): void {
    const { firstOffset, lastOffset, type, answered } = acknowledgement;
    const { topic, partition: index } = partition;
    answered?.(error);
    if (type === AcknowledgeType.RENEW) this.#warnOfLocks(error);
    const refused = {
      topic,
      partition: index,
      firstOffset,
      lastOffset,
      acknowledgement: WORDS[type],
    };
    this.cluster.logger.debug("an acknowledgement was refused", {
      ...refused,
      reason: error.message,
    });
    this.refusals.publish({ ...refused, error });
  }

  #warnOfLocks({ code, message }: KafkaError): void {
    const isRefused = code === "UNSUPPORTED_VERSION" || code === "INVALID_RECORD_STATE";
    if (!isRefused || this.#hasWarnedOfLocks) return;
    this.#hasWarnedOfLocks = true;
    this.cluster.logger.warn(
      "a lock cannot be renewed, so slow jobs are delivered again; raise share.record.lock.duration.ms of the group",
      { group: this.options.group, reason: message },
    );
  }

  // Assignments

  /** Prepares the settings of the group, and joins it. */
  async join(): Promise<void> {
    const { cluster, closing } = this;
    await this.settings.prepare();
    if (this.isEnding) return;
    warnOfMissingTopics(cluster, this.selection, closing);
    this.membership = new EpochMember(cluster, this.#membershipOptions(), this, shareGroups);
    try {
      await this.membership.join(cluster.deadline({ timeoutMs: Infinity, signal: closing }));
    } catch (thrown) {
      this.membership = undefined;
      throw thrown;
    }
  }

  #membershipOptions(): MembershipOptions {
    const { options, selection } = this;
    return {
      group: options.group,
      protocol: "consumer",
      subscription: selection.subscription(),
      rack: options.rack,
      assignors: [],
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      heartbeatIntervalMs: HEARTBEAT_INTERVAL_MS,
      rebalanceTimeoutMs: SESSION_TIMEOUT_MS,
      maxPollIntervalMs: options.maxPollIntervalMs,
    };
  }

  onAssigned(partitions: readonly GivenPartition[]): Promise<void> {
    this.metrics.memberId = this.member.memberId;
    for (const given of partitions) {
      const { topic } = given;
      const topicId = given.topicId ?? topicIdOf(this.cluster, topic);
      if (topicId === ZERO_UUID) continue;
      const added = new SharePartition(given, topicId, this.selection.decoderOf(topic));
      this.partitions.set(added.key, added);
      this.lookUpLeaders(topic);
    }
    this.metrics.assignedPartitions = this.partitions.size;
    this.#fetcher.wake();
    return Promise.resolve();
  }

  /**
   * Requests no more records of these partitions. Acquired records stay locked for this member and are processed:
   * releasing them would only increase their delivery count.
   */
  onRevoked(partitions: readonly TopicPartition[]): Promise<void> {
    for (const { topic, partition } of partitions) {
      for (const [key, one] of this.partitions) {
        if (one.topic === topic && one.partition === partition) this.partitions.delete(key);
      }
    }
    this.metrics.assignedPartitions = this.partitions.size;
    return Promise.resolve();
  }

  onFailed(error: KafkaError): void {
    this.membership = undefined;
    this.onMembershipFailed?.();
    this.fail(error);
  }

  /** Releases all records, sends acknowledgements, leaves the group and closes connections, until {@link reactivate}. */
  async suspend(deadline: Deadline): Promise<void> {
    this.buffer.releaseAll();
    // Sessions have the id of the member, so it can leave the group while they end.
    await Promise.all([this.membership?.leave(deadline), this.#fetcher.close(deadline)]);
  }

  reactivate(): void {
    this.#fetcher.reactivate();
  }

  /** As {@link suspend}, and stops all activity in the background. */
  async close(deadline: Deadline): Promise<void> {
    if (this.closing.aborted) return;
    this.#tracker.close();
    await this.suspend(deadline);
    this.abort();
    this.partitions.clear();
    this.refusals.close();
    this.wakeLoop();
  }

  #onTopics(): void {
    // The partitions may have new leaders.
    for (const partition of this.partitions.values()) partition.retryAtMs = 0;
    this.#fetcher.wake();
  }
}
