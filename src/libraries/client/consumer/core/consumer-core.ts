import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import { ZERO_UUID, type Uuid } from "../../../../common/core/uuid.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Cluster, TopicMetadata } from "../../cluster/cluster.ts";
import type { ConsumerMetrics } from "../../diagnostics/client-metrics.ts";
import { brokerError, clientError, kafkaError } from "../../errors/errors.ts";
import { PartitionFailures } from "../../failures/partition-failures.ts";
import { rerunDecoder } from "../../retries/rerun-decoder.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import { TransactionReads } from "../../reading/transaction-reads.ts";
import { DeliveredRecords } from "../state/delivered-records.ts";
import { AssignedPartition } from "../state/assigned-partition.ts";
import type { ResolvedOptions, StartPlace } from "../consumer-options.ts";
import { Fetcher } from "../fetching/fetcher.ts";
import { leaderEpochOf, topicIdOf } from "../../reading/leaders.ts";
import { Positioner } from "../positions/positioner.ts";
import type { ReadingContext, ReadingRules } from "../state/consumer-context.ts";
import { HistorySweep } from "../state/history-sweep.ts";
import { ReadHistory } from "../state/read-history.ts";
import { RecordBuffer } from "../state/record-buffer.ts";
import type { TopicSelection } from "../../reading/topic-selection.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { ReadingCore, type RecordLoop } from "../../reading/reading-core.ts";
import type { LoopOwner, RecordTaker } from "../../reading/record-taker.ts";
import { TopicTracker } from "../../reading/topic-tracker.ts";
import { GroupEnd } from "./group-end.ts";
import { knowsLag } from "./known-lag.ts";
import { TOPIC_EPOCH_GAP } from "../../../../common/core/restored-topic.ts";

/** Records that follow each other within this time count as one poll, which saves reading the clock again. */
const POLL_STEP_MS = 100;

/** A loop over the records of a consumer. */
export interface ConsumerLoop extends RecordLoop<AssignedPartition> {
  /** The offset of the loop's single current record, if that is of this partition. */
  currentOffset?(partition: AssignedPartition): number | undefined;
  /** Records of the partition that wait for a retry stay unfinished, because of a seek or a revocation. */
  cancelWaits?(partition: AssignedPartition): void;
}

export type ConsumerRecordTaker = RecordTaker<AssignedPartition, ConsumerRecord>;

/** What loops need of a consumer. */
export interface ConsumerLoopOwner extends LoopOwner<AssignedPartition, ConsumerRecord> {
  readonly core: ConsumerCore;
}

/**
 * The state of a consumer and the parts that keep it going. Its owner decides which partitions it reads: those of a
 * group, or those that the program chose.
 */
export class ConsumerCore extends ReadingCore<AssignedPartition> implements ReadingContext {
  declare loop: ConsumerLoop | undefined;
  readonly options: ResolvedOptions;
  readonly deadLetter: string | undefined;
  readonly rules: ReadingRules;
  readonly selection: TopicSelection;
  readonly partitions = new Map<string, AssignedPartition>();
  /** Partitions that the member left because no loop was running. The program may still inspect them and seek. */
  readonly away = new Map<string, AssignedPartition>();
  /**
   * Partitions that the group took away while the program had uncommitted records of them. Their next owner reads these
   * records again. Only without automatic commits.
   */
  readonly lost = new Map<string, AssignedPartition>();
  readonly history: ReadHistory;
  onStartToSave: (() => void) | undefined;
  /** Whether `close` of the consumer no longer waits for the program. */
  isDrained = false;
  readonly buffer: RecordBuffer;
  readonly tracker: TopicTracker;
  readonly groupEnd = new GroupEnd(this);
  readonly #historySweep = new HistorySweep();
  readonly #fetcher: Fetcher;
  readonly #positioner: Positioner;
  #polledMs = -Infinity;

  constructor(
    cluster: Cluster,
    selection: TopicSelection,
    options: ResolvedOptions,
    metrics: ConsumerMetrics,
    rules: ReadingRules = {},
  ) {
    super(cluster, "consumer", metrics);
    this.selection = selection;
    this.options = options;
    this.deadLetter = options.retryPolicy?.deadLetter;
    this.rules = rules;
    this.history = rules.history ?? new ReadHistory();
    this.buffer = new RecordBuffer(
      { onFilled: () => this.wakeLoop(), onDrained: () => this.#onDrained() },
      metrics,
      cluster,
    );
    this.tracker = new TopicTracker(cluster, this.closing, {
      onTopics: (topics) => this.#onTopics(topics),
      onMissing: (topic) => this.#onMissing(topic),
      onFailed: (thrown) => this.fail(thrown),
    });
    metrics.knowsLag = lagKnowledgeOf(new WeakRef(this));
    this.#fetcher = new Fetcher(this);
    this.#positioner = new Positioner(this, () => this.membership);
  }

  /** Buffered bytes, and those that pending responses may add. */
  get heldBytes(): number {
    return this.buffer.bytes + this.#fetcher.reservedBytes;
  }

  /** Whether only an open transaction keeps the consumer from its end. */
  get waitsForTransaction(): boolean {
    return this.#fetcher.transactionWait.isWaiting;
  }

  /** Starts fetching again after an error. Partitions with an error report it again. */
  retry(): void {
    this.buffer.requeueFailures(this.partitions.values());
    this.#positioner.wake();
    this.#fetcher.wake();
  }

  /** Drops buffered records and closes connections, until {@link reactivate}. */
  suspend(): void {
    for (const partition of this.partitions.values()) {
      if (partition.wanted?.kind === "start") continue;
      this.buffer.drop(partition);
      partition.moveTo(partition.position, partition.positionEpoch);
    }
    this.tracker.close();
    void this.#fetcher.suspend();
  }

  reactivate(): void {
    this.tracker.reactivate();
    this.#fetcher.reactivate();
  }

  // Partitions

  find(topic: string, partition: number): AssignedPartition | undefined {
    return this.partitions.get(topicPartitionName(topic, partition));
  }

  /** The state of a partition. Throws `INVALID_ARGUMENT` if this consumer does not read it. */
  assigned({ topic, partition }: TopicPartition): AssignedPartition {
    const found = this.find(topic, partition);
    const known = found ?? this.away.get(topicPartitionName(topic, partition));
    if (known !== undefined) return known;
    const isNew = this.partitions.size === 0 && this.away.size === 0;
    throw clientError("INVALID_ARGUMENT", `this consumer does not read ${topic}-${partition}`, {
      context: { topic, partition },
      remedy: isNew
        ? "Wait until it has its partitions: await consumer.ready()."
        : "Name one of consumer.assignment; another member of the group may read this one.",
    });
  }

  /** Adds partitions. Those that this consumer reads already stay as they are. */
  add(partitions: readonly TopicPartition[], startsAt?: StartPlace): void {
    for (const { topic, partition } of partitions) {
      const name = topicPartitionName(topic, partition);
      if (this.partitions.has(name)) continue;
      const isDeadLetter = topic === this.deadLetter;
      const decoder = isDeadLetter ? rerunDecoder(this.selection) : this.selection.decoderOf(topic);
      const { retryPolicy } = this.options;
      const failures = retryPolicy && new PartitionFailures(retryPolicy);
      const added = new AssignedPartition({ topic, partition }, decoder, startsAt, failures);
      if (this.options.commit === "manual" && retryPolicy === undefined)
        added.progress.delivered = new DeliveredRecords();
      added.progress.keys = this.rules.keysOf?.(added);
      added.topicId = topicIdOf(this.cluster, topic);
      added.reads = this.history.open(name);
      added.resetsTo = isDeadLetter ? "earliest" : this.rules.startOf?.(topic);
      const offset = this.rules.offsetWithoutCommit?.(topic, partition);
      added.startsWithoutCommit = offset === undefined ? added.resetsTo : { offset };
      added.before = this.away.get(name);
      added.isPaused = added.before?.isPaused ?? false;
      this.away.delete(name);
      this.partitions.set(name, added);
    }
    this.metrics.assignedPartitions = this.partitions.size;
    void this.#historySweep.runIfDue(this);
    if (partitions.length > 0) this.groupEnd.reset();
    this.#positioner.wake();
  }

  /** Removes partitions and drops their buffered records. */
  remove(partitions: readonly AssignedPartition[]): void {
    for (const partition of partitions) {
      partition.isGone = true;
      this.loop?.cancelWaits?.(partition);
      this.buffer.drop(partition);
      if (partition.progress.uncommittedFrom >= 0 && this.options.commit === "manual") {
        this.lost.set(partition.name, partition);
      }
      if (this.partitions.get(partition.name) === partition) this.partitions.delete(partition.name);
    }
    this.metrics.assignedPartitions = this.partitions.size;
    this.wakeLoop();
  }

  /** Whether the assigned partitions were read to their ends; always false without `until`. */
  get isAssignmentRead(): boolean {
    if (!this.options.untilEnd) return false;
    for (const partition of this.partitions.values()) if (!partition.isFinished) return false;
    return true;
  }

  /** Whether all records were read, or are left to live members of the group; always false without `until`. */
  get isFinished(): boolean {
    if (!this.isAssignmentRead) return false;
    // A member that has failed has no partitions either, and its loop must get the error.
    return this.membership === undefined
      ? !this.isFailing
      : this.groupEnd.isReached(this.membership);
  }

  /** Whether all existing records were read, as of the last responses. */
  get isAtEnd(): boolean {
    const { readCommitted } = this.options;
    for (const partition of this.partitions.values()) {
      const end = partition.readableEnd(readCommitted);
      if (end < 0 || partition.position < end) return false;
    }
    return true;
  }

  /** The offset up to which the program has processed a partition. */
  doneOffset(partition: AssignedPartition): number {
    return partition.progress.committable(this.loop?.firstUndone(partition));
  }

  /** The offsets for a commit that the program asks for. */
  handedOutOffsets(): OffsetToCommit[] {
    return [...this.partitions.values()].flatMap((partition) => {
      if (partition.wanted?.kind === "start") return [];
      // The group revokes a deleted topic only after a while. Until then it would fail the commits of the other topics.
      const isMissing = this.cluster.knownTopic(partition.topic) === undefined;
      if (isMissing && !partition.progress.hasMoved) return [];
      const excluded = this.loop?.firstExcluded?.(partition);
      return partition.offsetToCommit(partition.progress.committable(excluded));
    });
  }

  /**
   * **The program gets no record after the member's session may have ended**, because another member may be running later ones. After a
   * freeze, the program can run before the session's timer does. Returns false if the partitions are lost, and otherwise counts as a poll.
   */
  confirmSession(): boolean {
    const { membership } = this;
    if (membership === undefined) return true;
    const nowMs = this.cluster.platform.clock.monotonicMs();
    if (membership.loseIfExpired(nowMs)) return false;
    if (nowMs - this.#polledMs < POLL_STEP_MS) return true;
    this.#polledMs = nowMs;
    membership.polled();
    return true;
  }

  isReplaced(partition: AssignedPartition): boolean {
    const cachedId = topicIdOf(this.cluster, partition.topic);
    return partition.isOfOtherTopic(cachedId) && !this.#isDisputed(cachedId);
  }

  /** Whether the metadata has a former id again, so that brokers disagree about which of two ids is the newer one. */
  #isDisputed(cachedId: Uuid): boolean {
    return this.history.pastIds.has(cachedId);
  }

  // Positions

  /** Continues to read a partition at another offset. */
  seek(partition: AssignedPartition, offset: number): void {
    partition.seeks++;
    this.loop?.cancelWaits?.(partition);
    partition.progress.seeking(offset);
    const isThere = offset === partition.position && partition.wanted === undefined;
    if (isThere && partition.failure === undefined) return;
    // An offset that was read keeps its epoch, so that a truncation is noticed. After an error the program knows of it.
    // But the place where a truncated log continues keeps its epoch too, because the next leader may lack even more.
    const { failure, position } = partition;
    const keepsEpoch =
      failure === undefined
        ? this.membership !== undefined
        : failure.code === "LOG_TRUNCATED" &&
          offset === failure.context.offset &&
          offset < position;
    const epoch = keepsEpoch ? partition.epochAt(offset) : -1;
    if (offset > partition.position) partition.leaderEpoch = -1;
    // The program has been told of the re-created topic, and chooses an offset in it.
    if (this.history.pastIds.has(partition.topicId)) {
      partition.topicId = topicIdOf(this.cluster, partition.topic);
    }
    partition.isMovedAway = partition.isGone;
    this.buffer.drop(partition);
    partition.moveTo(offset, epoch);
    if (partition.wanted?.kind === "start" && this.options.untilEnd)
      partition.startsAt = { offset };
    else partition.wanted = undefined;
    if (epoch < 0) partition.leaderEpoch = leaderEpochOf(this.cluster, partition);
    this.retry();
  }

  /** The records from this offset on were taken in a transaction that failed. */
  readAgain(partition: AssignedPartition, offset: number, isOutcomeKnown: boolean): void {
    this.lost.delete(partition.name);
    if (offset < partition.position) this.seek(partition, offset);
    if (isOutcomeKnown || this.membership === undefined) return;
    partition.startsWithoutCommit = { offset };
    partition.wanted = { kind: "start" };
    this.#positioner.wake();
  }

  /** Puts a record back that has not reached the program. */
  putBack(partition: AssignedPartition, offset: number): void {
    if (partition.isGone || partition.position <= offset) return;
    this.buffer.drop(partition);
    partition.moveTo(offset, partition.epochAt(offset));
    partition.wanted = undefined;
    this.#fetcher.wake();
  }

  /**
   * The program left a loop at this record, by `break` or an error, so the next loop begins with it. Does nothing if
   * the program has committed the record itself, or has moved the position since (`seeks`).
   */
  leaveAt(partition: AssignedPartition, offset: number, seeks: number): void {
    if (partition.seeks !== seeks) return;
    this.putBack(partition, partition.progress.resumeOffset(offset));
    TransactionReads.current?.left(partition);
  }

  pause(partition: AssignedPartition): void {
    partition.isPaused = true;
    this.buffer.setAside(partition);
  }

  resume(partition: AssignedPartition): void {
    partition.isPaused = false;
    this.buffer.enqueue(partition);
    this.#fetcher.wake();
  }

  /** Leaves the records of a partition in the buffer while a call processes one of them. */
  hold(partition: AssignedPartition): void {
    partition.isHeld = true;
    this.buffer.setAside(partition);
  }

  endHold(partition: AssignedPartition): void {
    partition.isHeld = false;
    this.buffer.enqueue(partition);
  }

  setRenewing(partition: AssignedPartition, isRenewing: boolean): void {
    partition.isRenewing = isRenewing;
    if (isRenewing) this.buffer.setAside(partition);
    else this.buffer.enqueue(partition);
  }

  // Waiting

  lookUpLeaders(topic: string): void {
    this.tracker.want(topic);
  }

  lookUpOffsets(): void {
    this.#positioner.wake();
  }

  requestRecords(): void {
    this.#fetcher.wake();
    this.wakeLoop();
  }

  /** Waits until each partition has a position or an error. Throws the error that ended the consumer. */
  async positioned(): Promise<void> {
    for (;;) {
      this.throwFailure();
      if (this.closing.aborted) throw clientError("CLOSED", "the consumer was closed");
      const isWaiting = [...this.partitions.values()].some(
        ({ wanted, failure }) => wanted?.kind === "start" && failure === undefined,
      );
      if (!isWaiting) return;
      await this.waitForChange();
    }
  }

  /** Stops all activity in the background. */
  async close(): Promise<void> {
    if (this.closing.aborted) return;
    // Ends the fetch sessions on their connections before the signal is aborted.
    this.tracker.close();
    this.abort();
    this.remove([...this.partitions.values()]);
    this.wakeLoop();
    await this.#fetcher.suspend();
  }

  #onDrained(): void {
    this.#fetcher.wakeForSpace();
    this.#positioner.wakeForDrained();
  }

  // Changes of topics

  /** Notes these topics, or all, so that later partitions are recognised. Retries until the cluster answers. */
  async noteTopics(names: readonly string[] | null): Promise<void> {
    const topics = await this.cluster.metadataOf(names, {
      timeoutMs: Infinity,
      signal: this.closing,
    });
    this.history.noteTopics(topics, names === null);
  }

  #onTopics(topics: readonly TopicMetadata[]): void {
    for (const { name, topicId, partitions, isInternal } of topics) {
      if (name === null) continue;
      for (const { partitionIndex, leaderEpoch } of partitions) {
        const known = this.partitions.get(topicPartitionName(name, partitionIndex));
        if (known === undefined) continue;
        if (leaderEpochOf(this.cluster, known) > known.leaderEpoch) known.retryAtMs = 0;
        if (topicId === ZERO_UUID) continue;
        if (known.topicId === ZERO_UUID) known.topicId = topicId;
        else if (known.topicId !== topicId) this.#onOtherId(known, topicId, leaderEpoch);
      }
      this.onTopic?.(name, partitions.length, isInternal);
    }
    this.#positioner.wake();
    this.requestRecords();
  }

  /** Called for each topic in a Metadata response, for owners that follow topics. */
  onTopic: ((topic: string, partitions: number, isInternal: boolean) => void) | undefined;

  #onOtherId(partition: AssignedPartition, topicId: Uuid, leaderEpoch: number): void {
    // A broker that lags behind still reports the former topic.
    if (this.history.pastIds.has(topicId)) return;
    this.history.pastIds.add(partition.topicId);
    // The epoch shows a restore also to consumers that may not read the settings of the topic.
    this.#onRecreated(partition, this.membership !== undefined && leaderEpoch >= TOPIC_EPOCH_GAP);
  }

  /** The topic was deleted and created again, so it is read from its beginning, unless a restore has given the group an offset. */
  #onRecreated(partition: AssignedPartition, isRestored: boolean): void {
    const { topic, partition: index, name } = partition;
    const warning = isRestored
      ? "a topic was restored and is read from the offset of the group"
      : "a topic was created again and is read from its beginning";
    this.cluster.logger.warn(warning, { topic, partition: index });
    if (this.options.onOutOfRange === "fail" && topic !== this.deadLetter) {
      const message = `partition ${name}: the topic was deleted and created again; its offsets mean other records`;
      this.buffer.drop(partition);
      this.buffer.fail(
        partition,
        kafkaError(message, {
          code: "INCONSISTENT_TOPIC_ID",
          errorCode: ErrorCode.INCONSISTENT_TOPIC_ID,
          retriable: false,
          context: { topic, partition: index },
        }),
      );
      return;
    }
    const { isPaused } = partition;
    this.remove([partition]);
    this.add([{ topic, partition: index }], isRestored ? undefined : "earliest");
    const added = this.assigned(partition);
    added.isPaused = isPaused;
    added.isRecreated = true;
    added.startsWithoutCommit = "earliest";
  }

  #onMissing(topic: string): void {
    if (this.membership !== undefined) return;
    const gone = [...this.partitions.values()].filter((partition) => partition.topic === topic);
    if (gone.length === 0) return;
    if (this.selection.names === undefined) {
      // A pattern selects existing topics only.
      this.remove(gone);
      return;
    }
    const code = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    this.fail(
      brokerError(code, { topic }, `topic ${topic} is gone: it was deleted while it was read`, {
        retriable: false,
      }),
    );
  }
}

/** The metrics outlive a closed consumer, and must not keep its state in memory. */
function lagKnowledgeOf(reference: WeakRef<ConsumerCore>): () => boolean {
  return () => {
    const core = reference.deref();
    return core !== undefined && !core.closing.aborted && knowsLag(core);
  };
}
