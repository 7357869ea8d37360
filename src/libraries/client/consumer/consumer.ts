import type { Readable } from "node:stream";
import type { ReadableStream } from "node:stream/web";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors.ts";
import { RecordRetries } from "../failures/record-retries.ts";
import { checkDeadLetter } from "../failures/retry-policy.ts";
import { createMembership } from "../group/create-membership.ts";
import type {
  GroupMetadata,
  Membership,
  MembershipOptions,
  OffsetToCommit,
} from "../group/membership.ts";
import { renewalLocks } from "../group/renewal-lock.ts";
import type { ReadingRules } from "./state/consumer-context.ts";
import type { AssignedPartition } from "./state/assigned-partition.ts";
import type { BatchesOptions } from "../reading/batch-loop.ts";
import { BatchIterator } from "./loops/batch-iterator.ts";
import { Committer } from "./group/committer.ts";
import { TransactionOffsets } from "./group/transaction-offsets.ts";
import { limitedByLoop, offsetsToCommit, type Done } from "./group/offsets-to-commit.ts";
import {
  checkPartitions,
  checkPlace,
  checkWork,
  consumerCloseOptions,
  type ConsumerCloseOptions,
} from "../reading/consumer-arguments.ts";
import { isRecent, knowsLag } from "./core/known-lag.ts";
import { ConsumerCore, type ConsumerLoopOwner } from "./core/consumer-core.ts";
import { resolveOptions, type ConsumeOptions, type Position } from "./consumer-options.ts";
import { ConsumerRecord } from "../reading/consumer-record.ts";
import { ClientRegistration } from "../reading/client-registration.ts";
import { DeadLetterTopic } from "../failures/dead-letter-topic.ts";
import type { LoopContext } from "./loops/failed-calls.ts";
import { ForEach, type LoopPlan } from "./loops/for-each.ts";
import {
  forEachBatchOptions,
  laneLimitsOf,
  type ForEachBatchOptions,
  type ForEachOptions,
} from "./loops/for-each-options.ts";
import { CLOSE_DRAIN_MS } from "../reading/reading-core.ts";
import { GroupAssignment } from "./group/group-assignment.ts";
import { IdleConsumer, type KeptConsumers } from "../reading/idle-consumer.ts";
import { Poller, type PollOptions } from "./loops/poller.ts";
import { RebalanceEvents, type Rebalance } from "./group/rebalance-events.ts";
import { ConsumerDecoding } from "./loops/consumer-decoding.ts";
import { RecordIterator } from "../reading/record-iterator.ts";
import { seekToEnds, seekToTime } from "./core/seeking.ts";
import {
  nodeReadable,
  webReadable,
  type ReadableOptions,
  type WebReadableOptions,
} from "./loops/streams.ts";
import { assignTopics, checkGroupTopics } from "./core/topic-assignment.ts";
import { offsetWatchers } from "../reading/failed-transactions.ts";
import { TransactionReads } from "../reading/transaction-reads.ts";
import {
  TopicSelection,
  asDecoded,
  type RecordOf,
  type TopicsToRead,
} from "../reading/topic-selection.ts";

/** Members keep their partitions through a rebalance. */
const ASSIGNORS: MembershipOptions["assignors"] = ["cooperative-sticky"];
/** Most other clients offer one of these by default. */
const OTHER_ASSIGNORS: MembershipOptions["assignors"] = ["range", "roundrobin", "sticky"];

/** The position of a consumer in a partition, and the end of that partition. */
export interface PartitionLag extends TopicPartition {
  /** Offset of the next record. */
  readonly position: number;
  /** The end of the records that this consumer can read, as of the last response. */
  readonly end: number;
  /** The number of offsets between `position` and `end`. */
  readonly lag: number;
}

/** How far a consumer is behind. */
export interface Lag {
  /**
   * The number of offsets up to the ends of all assigned partitions. It is `undefined` while that is unknown, as in an
   * outage, so use it for probes and alerts.
   */
  readonly current?: number | undefined;
  /** The sum over `partitions`, however old their last responses are. */
  readonly total: number;
  /** Partitions for which a broker has answered since they were assigned. */
  readonly partitions: readonly PartitionLag[];
}

/** Parts that the client or a test passes in. */
export interface ConsumerParts {
  readonly createMembership?: typeof createMembership | undefined;
  readonly kept?: KeptConsumers | undefined;
  readonly rules?: ReadingRules | undefined;
}

/** The parts with which a worker runs the consumer's loop. */
type Inside = LoopContext & { loop(plan: LoopPlan): ForEach };

let readInside: (consumer: Consumer) => Inside;

export function insideOf(consumer: Consumer): Inside {
  return readInside(consumer);
}

/**
 * Reads topics, alone or as a member of a group. It returns the records of a partition in order, each once. It
 * retries by itself; a non-retriable error ends the loop with a `KafkaError`.
 *
 * It starts when the program asks for the first record, or calls {@link ready}. One loop runs at a time: over
 * single records (`for await (const record of consumer)`), over {@link batches}, with {@link forEach} or
 * {@link forEachBatch}, as a stream, or with calls of {@link poll}.
 *
 * A record counts as processed when the program asks for the next one, after the body of the loop has returned. In
 * a group the consumer commits processed records once a second (see the option `commit`), before partitions are
 * revoked, at the end of the loop and on {@link close}. So after a crash at most the last second is processed
 * again, and no record is lost. Committed offsets never go back, unless the program seeks.
 *
 * If a loop is left by an error or by `break`, its record or batch is not processed, and the next loop begins with
 * it. If it is processed before a `break`, say so in the body: with `await consumer.commit()`, or, without a group,
 * with `consumer.seek(record, record.offset + 1)`. The same skips a record that cannot be processed.
 *
 * If a loop has ended and no other one starts soon, the consumer releases its connections and memory, and leaves
 * its group, so that others read its partitions. The next loop or call continues where it was, unless another
 * member has committed since.
 */
export class Consumer<const T extends TopicsToRead = TopicsToRead>
  implements AsyncIterable<RecordOf<T>>, AsyncDisposable
{
  readonly #core: ConsumerCore;
  readonly #committer: Committer;
  readonly #transactionOffsets: TransactionOffsets;
  readonly #events = new RebalanceEvents();
  readonly #owner: ConsumerLoopOwner;
  readonly #poller: Poller;
  readonly #loopContext: LoopContext;
  readonly #deadLetters: DeadLetterTopic | undefined;
  readonly #createMembership: typeof createMembership;
  readonly #idle: IdleConsumer;
  readonly #registration: ClientRegistration;
  /** Set while the consumer leaves its group because no loop was running. Never rejects. */
  #leaving: Promise<void> | undefined;
  #starting: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  static {
    readInside = (consumer) => ({ ...consumer.#loopContext, loop: (plan) => consumer.#loop(plan) });
  }

  /** Throws `INVALID_ARGUMENT` for invalid topics and options. */
  constructor(
    cluster: Cluster,
    topics: T,
    options: ConsumeOptions = {},
    parts: ConsumerParts = {},
  ) {
    const selection = TopicSelection.forConsumer(topics, cluster);
    const resolved = resolveOptions(options, cluster.rack);
    const { group, retryPolicy } = resolved;
    checkDeadLetter(retryPolicy?.deadLetter, selection.names);
    const metrics = cluster.metrics.addConsumer(resolved.group, resolved.instanceId);
    this.#core = new ConsumerCore(cluster, selection, resolved, metrics, parts.rules);
    this.#committer = new Committer(this.#core);
    this.#transactionOffsets = new TransactionOffsets(this.#core, this.#committer.queue);
    this.#createMembership = parts.createMembership ?? createMembership;
    this.#deadLetters = DeadLetterTopic.forDecodeErrors(cluster, resolved.onDecodeError);
    this.#registration = new ClientRegistration(this.#core, this, parts.kept, () => this.#stop());
    this.#idle = new IdleConsumer(cluster, resolved.group, () => this.#leaveWhenIdle());
    const decoding = new ConsumerDecoding(this.#core, this.#deadLetters);
    this.#loopContext = {
      core: this.#core,
      decoding,
      commits: this.#committer.queue,
      transactions: this.#transactionOffsets,
      retries:
        retryPolicy && group !== undefined
          ? new RecordRetries(cluster, group, retryPolicy)
          : undefined,
    };
    this.#owner = {
      core: this.#core,
      decoding,
      start: () => {
        this.#idle.stop();
        return this.#start();
      },
      finish: () => this.#finish(),
      ended: () => {
        if (this.#closing === undefined) this.#idle.loopEnded(this.#isToCommit);
      },
    };
    this.#poller = new Poller(this.#owner);
    this.#registration.listen();
  }

  // Loops

  /** Iterates over single records. */
  [Symbol.asyncIterator](): AsyncIterableIterator<RecordOf<T>> {
    this.#checkNoRetries("for await");
    return asDecoded(new RecordIterator(this.#owner));
  }

  /** Iterates over batches. The records of a batch count as processed when the program asks for the next one. */
  batches(options: BatchesOptions = {}): AsyncIterableIterator<RecordOf<T>[]> {
    this.#checkNoRetries("batches");
    return asDecoded(new BatchIterator(this.#owner, options));
  }

  /**
   * Calls `work` for each record, several at a time if the options say so. A record counts as processed when its `work`
   * and that of all earlier records has resolved. Resolves when there are no more records. Rejects with the first error
   * of `work`, or with the error that ended the loop, once all calls have ended. With the option `retry` or `deadLetter`, an
   * error of `work` fails only its record, and a record with a dead letter counts as processed.
   */
  async forEach(
    work: (record: RecordOf<T>) => unknown,
    options: ForEachOptions = {},
  ): Promise<void> {
    checkWork(work);
    const handler = { each: work as (record: ConsumerRecord) => unknown };
    await this.#loop({ ...laneLimitsOf(options), handlerFor: () => handler }).run();
  }

  /**
   * Like {@link forEach}, but calls `work` with batches, each of one partition. With the option `retry` or `deadLetter`, the
   * records of a batch that has failed are passed again in batches of one, so `work` must tolerate repeated records.
   */
  async forEachBatch(
    work: (records: RecordOf<T>[]) => unknown,
    options: ForEachBatchOptions = {},
  ): Promise<void> {
    checkWork(work);
    const handler = { batch: work as (records: ConsumerRecord[]) => unknown };
    const { concurrency, ...batches } = forEachBatchOptions.read(options);
    await this.#loop({
      ...laneLimitsOf({ concurrency }),
      batches,
      handlerFor: () => handler,
    }).run();
  }

  #loop(plan: LoopPlan): ForEach {
    return new ForEach(this.#owner, this.#loopContext, plan);
  }

  /**
   * The records as a Node stream in object mode. The consumer commits nothing of it, whatever its option `commit` says,
   * because later streams of a pipeline still hold records. Commit when the pipeline has ended:
   *
   *     await pipeline(consumer.readable(), sink);
   *     await consumer.commit();
   *
   * For a stream without an end, call `await consumer.commit(record)` from time to time, when the record and all
   * earlier ones are written. If the program reads this stream itself with `for await`, `readable({ commit: "read" })`
   * commits a record after the program asks for the next one.
   */
  readable(options: ReadableOptions = {}): Readable {
    this.#checkNoRetries("readable");
    return nodeReadable(this.#owner, options);
  }

  /** The records as a web stream. */
  readableStream(options: WebReadableOptions = {}): ReadableStream<RecordOf<T>> {
    this.#checkNoRetries("readableStream");
    return webReadable(this.#owner, options) as ReadableStream<unknown> as ReadableStream<
      RecordOf<T>
    >;
  }

  /**
   * Returns up to `max` records, or none after `maxWaitMs`. Returns none immediately if there is nothing more to read.
   */
  async poll(maxWaitMs: number, options: PollOptions = {}): Promise<RecordOf<T>[]> {
    this.#checkOpen();
    this.#checkNoRetries("poll");
    const records: unknown[] = await this.#poller.poll(maxWaitMs, options);
    return records as RecordOf<T>[];
  }

  // Positions and partitions

  /** Joins the group, or finds the partitions. Resolves when the position in each partition is known, and the group has its start. */
  async ready(): Promise<void> {
    this.#checkOpen();
    this.#idle.stop();
    await this.#start();
    await this.#core.positioned();
    const partitions = [...this.#core.partitions.values()];
    if (partitions.some(({ progress }) => progress.start !== undefined))
      await this.#committer.queue.settled();
  }

  /** The partitions that this consumer reads. */
  get assignment(): readonly TopicPartition[] {
    return this.#core.topicPartitions();
  }

  /** Iterates over assignments and revocations from now on, until the consumer is closed. */
  rebalances(): AsyncIterableIterator<Rebalance> {
    return this.#events.subscribe();
  }

  /** Offset of the next record; `undefined` while it is not known. */
  position(partition: TopicPartition): number | undefined {
    const { wanted, position } = this.#core.assigned(partition);
    return wanted?.kind === "start" ? undefined : position;
  }

  /** How far the consumer is behind, without a request to the brokers. */
  lag(): Lag {
    const { readCommitted } = this.#core.options;
    const partitions: PartitionLag[] = [];
    let total = 0;
    for (const assigned of this.#core.partitions.values()) {
      const end = assigned.readableEnd(readCommitted);
      if (end < 0) continue;
      const { topic, partition, position } = assigned;
      const lag = Math.max(0, end - position);
      partitions.push({ topic, partition, position, end, lag });
      total += lag;
    }
    const current = knowsLag(this.#core) ? total : undefined;
    return { current, total, partitions };
  }

  /** Whether all existing records were read, as of the last responses of the brokers. It is false if they have stopped answering. */
  get atEnd(): boolean {
    const core = this.#core;
    const isAnswered = (one: AssignedPartition): boolean =>
      one.isPaused || one.isFinished || isRecent(core, one.answeredMs);
    return core.isAtEnd && [...core.partitions.values()].every(isAnswered);
  }

  /**
   * The partitions in which the consumer waits at records that the cluster cannot repair, each with the broker's remedy.
   * Only brokers of Moldau report them.
   */
  get losses(): readonly (TopicPartition & { readonly offset: number; readonly remedy: string })[] {
    return [...this.#these(undefined)].flatMap(
      ({ topic, partition, fetchOffset, lostOffset: offset, damageRemedy: remedy }) =>
        offset >= 0 && offset === fetchOffset && remedy !== undefined
          ? { topic, partition, offset, remedy }
          : [],
    );
  }

  /** Bytes that are buffered, and those that pending responses may add. */
  get bufferedBytes(): number {
    return this.#core.heldBytes;
  }

  /** Returns no records of these partitions, or of all, until {@link resume}. They stay assigned. */
  pause(partitions?: readonly TopicPartition[]): void {
    for (const partition of this.#these(partitions)) this.#core.pause(partition);
  }

  resume(partitions?: readonly TopicPartition[]): void {
    for (const partition of this.#these(partitions)) this.#core.resume(partition);
  }

  /** The partitions that are paused. */
  get paused(): readonly TopicPartition[] {
    const paused = [...this.#core.partitions.values()].filter(({ isPaused }) => isPaused);
    return paused.map(({ topic, partition }) => ({ topic, partition }));
  }

  // Seeking

  /**
   * Continues to read a partition at this offset. Later commits follow the new position, even if it is lower.
   * Throws `INVALID_ARGUMENT` for a record of a topic that has been re-created since.
   */
  seek(partition: TopicPartition, offset: number): void {
    checkPlace(partition, offset);
    const assigned = this.#core.assigned(partition);
    if (partition instanceof ConsumerRecord && assigned.isOfOtherTopic(partition.topicId)) {
      throw clientError("INVALID_ARGUMENT", `the record is of a deleted topic ${partition.topic}`, {
        remedy: "To seek in the new topic with that name, pass { topic, partition }.",
      });
    }
    this.#core.seek(assigned, offset);
  }

  /** Continues at the first record with this timestamp (milliseconds since 1970) or a later one. */
  async seekToTime(
    time: number | Date,
    partitions?: readonly TopicPartition[],
  ): Promise<readonly Position[]> {
    await this.ready();
    return seekToTime(this.#core, this.#toSeek(partitions), Number(time));
  }

  /** Continues at the oldest record. */
  async seekToBeginning(partitions?: readonly TopicPartition[]): Promise<readonly Position[]> {
    await this.ready();
    return seekToEnds(this.#core, this.#toSeek(partitions), "earliest");
  }

  /** Continues with records that are written from now on. */
  async seekToEnd(partitions?: readonly TopicPartition[]): Promise<readonly Position[]> {
    await this.ready();
    return seekToEnds(this.#core, this.#toSeek(partitions), "latest");
  }

  // Committing

  /**
   * Commits offsets for the group. Without an argument: the position of the program. In the body of a loop that
   * includes its record or batch; in {@link forEach} only with `commit: "manual"` and one record at a time.
   *
   * With a record or several: these and all earlier ones of their partitions. In a concurrent {@link forEach} the commit
   * stops at the first unfinished record, and a later one makes up for that. With positions: these offsets, each that of
   * the next record to read.
   *
   * While the consumer closes, commits work as long as it waits for the program.
   */
  async commit(done?: Done): Promise<void> {
    this.#checkCommit();
    this.#inGroup();
    const core = this.#core;
    const offsets =
      done === undefined
        ? undefined
        : limitedByLoop(
            core,
            done,
            offsetsToCommit(done, (all) => this.#committer.queue.identify(all)),
          );
    if (offsets === undefined) this.#checkNoStream();
    const wasAway = core.membership === undefined || this.#leaving !== undefined;
    try {
      await this.#start();
      this.#checkCommit();
      if (wasAway && offsets === undefined) await core.positioned();
      core.lost.clear();
      await this.#committer.commit(offsets ?? this.#positions());
    } finally {
      this.#idle.used(this.#isToCommit);
    }
  }

  /** Called by a producer after a transaction with these offsets was committed. */
  committed(offsets: readonly OffsetToCommit[]): void {
    this.#transactionOffsets.committed(offsets);
  }

  /** Identifies this consumer in the commits of a transaction (KIP-447). */
  groupMetadata(): GroupMetadata {
    const group = this.#inGroup();
    const instanceId = this.#core.options.instanceId ?? null;
    const metadata = this.#core.membership?.metadata ?? {
      group,
      memberId: "",
      generationId: -1,
      instanceId,
    };
    renewalLocks.set(metadata, this.#committer.queue.lock);
    offsetWatchers.set(metadata, (offsets, written) => {
      this.#core.loop?.checkTransaction?.();
      return this.#transactionOffsets.watch(offsets, written);
    });
    return metadata;
  }

  /**
   * The positions for a transaction to commit. Throws `INVALID_ARGUMENT` unless the option `commit` is `manual`:
   * offsets that the consumer commits by itself would remain if the transaction is aborted. Throws
   * `TRANSACTION_ABORTED` if another member has become the owner of records that the program got.
   */
  positionsToCommit(): readonly OffsetToCommit[] {
    this.#inGroup();
    this.#core.loop?.checkTransaction?.();
    if (this.#core.options.commit !== "manual") {
      throw clientError(
        "INVALID_ARGUMENT",
        "offsets of a transaction must not be committed outside of it as well",
        { remedy: 'Consume with { commit: "manual" }.' },
      );
    }
    this.#checkLost();
    this.#checkNoStream();
    const { partition: only, endOffset = Infinity } = this.#core.loop?.caller ?? {};
    const positions =
      only === undefined
        ? this.#positions()
        : [only.offsetToCommit(Math.min(only.position, endOffset))];
    return this.#transactionOffsets.offer(positions);
  }

  /** The next owner reads uncommitted records again, so their results must not be committed here. */
  #checkLost(): void {
    const only = this.#core.loop?.caller?.partition;
    const lost = only === undefined ? [...this.#core.lost.values()] : only.isGone ? [only] : [];
    if (lost.length === 0) return;
    for (const { name } of lost) this.#core.lost.delete(name);
    const names = lost.map(({ name }) => name).join(", ");
    const reads = TransactionReads.current;
    throw clientError(
      "TRANSACTION_ABORTED",
      `the group took ${names} away while records were processed; another member reads them again, unless their topic was deleted`,
      { retriable: lost.every((partition) => reads?.has(partition) === true) },
    );
  }

  // Closing

  /**
   * Ends loops, commits processed records and leaves the group. Waits up to `drainMs` (default 5,000) for a record
   * that a loop is processing; after that another member reads it again. When the option `signal` closes the
   * consumer, it waits as long as necessary.
   *
   * If the body of the loop itself waits for this call, its record is not waited for: call `commit()` before if it
   * is processed, or leave the loop with `break` and close the consumer after it. Records from {@link poll} are
   * only waited for if `drainMs` is set.
   *
   * Rejects if offsets could not be committed. The consumer is closed anyway.
   */
  close(options: ConsumerCloseOptions = {}): Promise<void> {
    try {
      const { drainMs } = consumerCloseOptions.read(options);
      // oxlint-disable-next-line typescript/unbound-method -- it marks a stack frame and is not called
      this.#closing ??= this.#close(drainMs ?? this.#core.drainMsOf(this.close));
      return this.#closing;
    } catch (thrown) {
      return Promise.reject(thrown);
    }
  }

  /** Whether {@link close} was called, or the signal was aborted. */
  get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /** Whether a loop is processing a record. */
  get isAtWork(): boolean {
    return this.#core.loop?.isAtWork === true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #checkCommit(): void {
    if (!this.#core.isDrained) return;
    throw clientError("CLOSED", "the consumer was closed", {
      remedy: "Close it after the last commit, or give close() more time with drainMs.",
    });
  }

  #checkNoStream(): void {
    if (!this.#isToCommit || this.#core.loop?.isConcurrent !== true) return;
    throw clientError(
      "INVALID_ARGUMENT",
      "a stream is being read: the consumer does not know which records are processed",
      {
        remedy:
          "Pass the last processed record: consumer.commit(record). For a transaction, use poll or batches.",
      },
    );
  }

  #checkNoRetries(loop: string): void {
    if (this.#loopContext.retries === undefined) return;
    const message = `retry and deadLetter do not work with ${loop}, because the consumer cannot see the program's errors there`;
    throw clientError("INVALID_ARGUMENT", message, { remedy: "Use forEach or forEachBatch." });
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw clientError("CLOSED", "the consumer was closed");
  }

  #inGroup(): string {
    const { group } = this.#core.options;
    if (group !== undefined) return group;
    throw clientError("INVALID_ARGUMENT", "a consumer without a group has no committed offsets");
  }

  #these(partitions: readonly TopicPartition[] | undefined): AssignedPartition[] {
    checkPartitions(partitions);
    const { partitions: read, away } = this.#core;
    if (partitions === undefined) return [...read.values(), ...away.values()];
    return partitions.map((partition) => this.#core.assigned(partition));
  }

  /** The dead letter topic is left out unless it is named, because a seek there would repeat or skip requests. */
  #toSeek(partitions: readonly TopicPartition[] | undefined): AssignedPartition[] {
    const { deadLetter } = this.#core;
    return this.#these(partitions).filter(
      ({ topic }) => partitions !== undefined || topic !== deadLetter,
    );
  }

  #positions(): OffsetToCommit[] {
    const positions: OffsetToCommit[] = [];
    for (const partition of this.#core.partitions.values()) {
      if (partition.wanted?.kind === "start") continue;
      // The group revokes a deleted topic only after a while. Until then it would fail the commits of the other topics.
      const isMissing = this.#core.cluster.knownTopic(partition.topic) === undefined;
      if (isMissing && !partition.progress.hasMoved) continue;
      positions.push(partition.offsetToCommit(this.#core.handedOutOffset(partition)));
    }
    return positions;
  }

  /** Whether the program still has to commit records. */
  get #isToCommit(): boolean {
    return this.#core.loop?.awaitsCommit === true;
  }

  /**
   * Leaves the group because no loop has been running for a while. The next loop or call joins again and continues at
   * the same positions.
   */
  #leaveWhenIdle(): Promise<void> {
    if (this.#closing !== undefined) return Promise.resolve();
    this.#leaving ??= this.#leave(this.#core.membership).finally(() => {
      this.#leaving = undefined;
    });
    return this.#leaving;
  }

  async #leave(membership: Membership | undefined): Promise<void> {
    if (membership !== undefined) await this.#leaveGroup(membership);
    if (this.#idle.isIdle && this.#closing === undefined) this.#suspend();
  }

  #suspend(): void {
    this.#registration.suspend();
    this.#core.suspend();
  }

  async #leaveGroup(membership: Membership): Promise<void> {
    const core = this.#core;
    this.#starting = undefined;
    core.cluster.logger.info("no loop reads the records of a consumer, so it left its group", {
      group: core.options.group,
      remedy: "Close consumers that are not needed any more.",
    });
    for (const [name, partition] of core.partitions) core.away.set(name, partition);
    this.#committer.stop();
    await membership.leave(core.cluster.deadline());
    // Leaving may have timed out. The next member must not send the commits of this one.
    await this.#committer.queue.settled();
    core.history.forgetCommits();
    if (core.membership === membership) core.membership = undefined;
  }

  #start(): Promise<void> {
    if (this.#closing === undefined) this.#registration.resume();
    if (this.#closing !== undefined || this.#core.isStopping) return Promise.resolve();
    this.#starting ??= this.#begin().catch((thrown: unknown) => {
      // The next loop tries again.
      this.#starting = undefined;
      // Closing while it starts is no error.
      if (this.#closing !== undefined || this.#core.isStopping) return;
      throw thrown;
    });
    if (this.#core.membership !== undefined && this.#leaving === undefined) this.#committer.start();
    return this.#starting;
  }

  async #begin(): Promise<void> {
    const core = this.#core;
    const { group, partitions } = core.options;
    if (group === undefined) {
      await assignTopics(core, partitions, core.options.metadataMaxAgeMs);
      return;
    }
    await this.#leaving;
    // The consumer may have released its connections while a call waited.
    this.#registration.resume();
    await IdleConsumer.relieve(core.cluster, group);
    await checkGroupTopics(core);
    await this.#loopContext.retries?.prepare(core.closing);
    if (core.options.from === "latest") await core.noteTopics(core.selection.names ?? null);
    const options = this.#membershipOptions(group);
    const assignment = new GroupAssignment(
      core,
      this.#committer,
      this.#events,
      options.rebalanceTimeoutMs,
      (error) => {
        core.membership = undefined;
        this.#starting = undefined;
        this.#committer.stop();
        core.fail(error);
      },
    );
    const membership = await this.#createMembership(core.cluster, options, assignment);
    // Nothing would end a member that joins after `close`, so it would keep its partitions.
    if (core.isStopping) return;
    core.membership = membership;
    assignment.onJoining();
    await membership.join(core.cluster.deadline({ timeoutMs: Infinity, signal: core.closing }));
    if (!core.isDrained) this.#committer.start();
  }

  #membershipOptions(group: string): MembershipOptions {
    const { options, selection, deadLetter } = this.#core;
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

  /** A loop has read all records, or the consumer is closing. */
  async #finish(): Promise<void> {
    if (this.#core.isStopping) await this.close();
    else await this.#committer.finish();
  }

  /** The signal of the options was aborted. */
  #stop(): void {
    this.#core.loop?.stop?.(CLOSE_DRAIN_MS);
    // The loop gets the error.
    this.#core.stopThen(() => void this.close().catch(() => undefined));
  }

  async #close(drainMs: number): Promise<void> {
    const core = this.#core;
    this.#registration.ignoreSignal();
    this.#idle.stop();
    core.isStopping = true;
    core.loop?.stop?.(drainMs);
    core.wakeLoop();
    await this.#leaving;
    await core.drained(drainMs);
    core.isDrained = true;
    core.loop?.drained?.();
    this.#committer.stop();
    let failure: { readonly thrown: unknown } | undefined;
    try {
      if (core.membership !== undefined) await this.#committer.finish();
    } catch (thrown) {
      failure = { thrown };
    }
    // The member cannot leave while a rebalance still waits for the program's records.
    core.progressed();
    await core.membership?.leave(core.cluster.deadline());
    await core.close();
    await this.#deadLetters?.close();
    await this.#loopContext.retries?.close();
    core.cluster.metrics.remove(core.metrics);
    this.#events.close();
    if (failure !== undefined) throw failure.thrown;
  }
}
