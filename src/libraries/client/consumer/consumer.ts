import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors/errors.ts";
import type { GroupMetadata, OffsetToCommit } from "../group/membership.ts";
import {
  checkPartitions,
  checkPlace,
  checkWork,
  consumerCloseOptions,
  refuseWorkerOptions,
  type BatchesOptions,
  type ConsumerCloseOptions,
} from "../reading/consumer-arguments.ts";
import { ConsumerRecord } from "../reading/consumer-record.ts";
import { RecordIterator } from "../reading/record-iterator.ts";
import { callInSpan, isThenable } from "../reading/record-work.ts";
import type { AnyRecord } from "../reading/topic-decoder.ts";
import { asDecoded, type RecordOf, type TopicsToRead } from "../reading/topic-selection.ts";
import type { ConsumeOptions, Position } from "./consumer-options.ts";
import { ConsumerSession, type ConsumerParts } from "./consumer-session.ts";
import type { ConsumerCore } from "./core/consumer-core.ts";
import { isRecent, knowsLag } from "./core/known-lag.ts";
import { seekToEnds, seekToTime } from "./core/seeking.ts";
import { offsetsToCommit, type Done } from "./group/offsets-to-commit.ts";
import type { Rebalance } from "./group/rebalance-events.ts";
import { BatchIterator } from "./loops/batch-iterator.ts";
import { Poller, type PollOptions } from "./loops/poller.ts";
import type { AssignedPartition } from "./state/assigned-partition.ts";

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
  readonly current: number | undefined;
  /** The sum over `partitions`, however old their last responses are. */
  readonly total: number;
  /** Partitions for which a broker has answered since they were assigned. */
  readonly partitions: readonly PartitionLag[];
}

let readCore: (consumer: Consumer) => ConsumerCore;

/** For the tools that read ranges of partitions. */
export function coreOf(consumer: Consumer): ConsumerCore {
  return readCore(consumer);
}

/**
 * Reads topics, alone or as a member of a group. It returns the records of a partition in order, each once. It
 * retries by itself; a non-retriable error ends the loop with a `KafkaError`.
 *
 * It starts when the program asks for the first record, or calls {@link ready}. One loop runs at a time: over
 * single records (`for await (const record of consumer)`), over {@link batches}, with {@link forEach} or
 * {@link forEachBatch}, or with calls of {@link poll}. For concurrent calls, retries and dead letters, use a worker.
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
  readonly #session: ConsumerSession;
  readonly #core: ConsumerCore;
  readonly #poller: Poller;

  static {
    readCore = (consumer) => consumer.#core;
    // `pipeline` takes an object with these methods for a stream. It would otherwise iterate, and so commit what its stages still hold.
    for (const name of ["on", "pipe", "readable", "readableStream"])
      Object.defineProperty(this.prototype, name, { value: refuseStream });
  }

  /** Throws `INVALID_ARGUMENT` for invalid topics and options. */
  constructor(
    cluster: Cluster,
    topics: T,
    options: ConsumeOptions = {},
    parts: ConsumerParts = {},
  ) {
    refuseWorkerOptions(options, "consume");
    this.#session = new ConsumerSession(cluster, topics, options, { ...parts, owner: this });
    this.#core = this.#session.core;
    this.#poller = new Poller(this.#session);
  }

  // Loops

  /** Iterates over single records. */
  [Symbol.asyncIterator](): AsyncIterableIterator<RecordOf<T>> {
    return asDecoded(new RecordIterator(this.#session));
  }

  /** Iterates over batches. The records of a batch count as processed when the program asks for the next one. */
  batches(options: BatchesOptions = {}): AsyncIterableIterator<RecordOf<T>[]> {
    return asDecoded(new BatchIterator(this.#session, options));
  }

  /** Calls `work` for each record, one at a time. Resolves when there are no more records, and rejects with the first error. */
  forEach(work: (record: RecordOf<T>) => unknown): Promise<void>;
  async forEach(work: (record: never) => unknown, options?: unknown): Promise<void> {
    checkWork(work);
    refuseWorkerOptions(options, "forEach");
    for await (const record of new RecordIterator(this.#session, { hasSpans: false })) {
      const working = callInSpan(this.#core, work, record as never);
      if (isThenable(working)) await working;
    }
  }

  /** Like {@link forEach}, but calls `work` with batches, each of one partition. */
  async forEachBatch(
    work: (records: RecordOf<T>[]) => unknown,
    options: BatchesOptions = {},
  ): Promise<void> {
    checkWork(work);
    refuseWorkerOptions(options, "forEachBatch");
    const batches = new BatchIterator(this.#session, options, { hasSpans: false });
    for await (const batch of batches) {
      for (const records of batches.byPartition(batch))
        await callInSpan(this.#core, work, records as never[]);
    }
  }

  /**
   * Returns up to `max` records, or none after `maxWaitMs`. Returns none immediately if there is nothing more to read.
   */
  async poll(maxWaitMs: number, options: PollOptions = {}): Promise<RecordOf<T>[]> {
    this.#checkOpen();
    const records: unknown[] = await this.#poller.poll(maxWaitMs, options);
    return records as RecordOf<T>[];
  }

  // Positions and partitions

  /** Joins the group, or finds the partitions. Resolves when the position in each partition is known, and the group has its start. */
  async ready(): Promise<void> {
    this.#checkOpen();
    await this.#session.start();
    await this.#core.positioned();
    const partitions = [...this.#core.partitions.values()];
    if (partitions.some(({ progress }) => progress.start !== undefined))
      await this.#session.committer.queue.settled();
  }

  /** The partitions that this consumer reads. */
  get assignment(): readonly TopicPartition[] {
    return this.#core.topicPartitions();
  }

  /** Iterates over assignments and revocations from now on, until the consumer is closed. */
  rebalances(): AsyncIterableIterator<Rebalance> {
    return this.#session.events.subscribe();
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
    return seekToTime(this.#core, this.#these(partitions), Number(time));
  }

  /** Continues at the oldest record. */
  async seekToBeginning(partitions?: readonly TopicPartition[]): Promise<readonly Position[]> {
    await this.ready();
    return seekToEnds(this.#core, this.#these(partitions), "earliest");
  }

  /** Continues with records that are written from now on. */
  async seekToEnd(partitions?: readonly TopicPartition[]): Promise<readonly Position[]> {
    await this.ready();
    return seekToEnds(this.#core, this.#these(partitions), "latest");
  }

  // Committing

  /**
   * Commits offsets for the group. Without an argument: the position of the program. In the body of a loop that
   * includes its record or batch.
   *
   * With a record or several: these and all earlier ones of their partitions. With positions: these offsets, each that of
   * the next record to read.
   *
   * While the consumer closes, commits work as long as it waits for the program.
   */
  async commit(done?: Done): Promise<void> {
    const session = this.#session;
    const { committer, core } = session;
    this.#checkCommit();
    session.group();
    const offsets =
      done === undefined
        ? undefined
        : offsetsToCommit(done, (all) => committer.queue.identify(all));
    await session.whileMember(async (wasAway) => {
      this.#checkCommit();
      if (wasAway && offsets === undefined) await core.positioned();
      core.lost.clear();
      await committer.commit(offsets ?? core.handedOutOffsets());
    });
  }

  /** Called by a producer after a transaction with these offsets was committed. */
  committed(offsets: readonly OffsetToCommit[]): void {
    this.#session.transactions.committed(offsets);
  }

  /** Identifies this consumer in the commits of a transaction (KIP-447). */
  groupMetadata(): GroupMetadata {
    return this.#session.groupMetadata();
  }

  /** The offsets for a transaction that names these records. Throws as `commitOffsets` describes. */
  positionsToCommit(records?: readonly AnyRecord[]): readonly OffsetToCommit[] {
    this.#session.group();
    return this.#session.transactions.offsetsOf(records);
  }

  // Closing

  /**
   * Ends loops, commits processed records and leaves the group. Waits up to `drainMs` (default 5,000) for a record
   * that a loop is processing; after that another member reads it again. When the option `signal` closes the
   * consumer, it waits as long as necessary.
   *
   * The body of a loop that awaits this call waits for itself, so leave the loop first. Records from {@link poll} are
   * only waited for if `drainMs` is set.
   *
   * Rejects if offsets could not be committed. The consumer is closed anyway.
   */
  async close(options: ConsumerCloseOptions = {}): Promise<void> {
    await this.#session.close(consumerCloseOptions.read(options).drainMs);
  }

  /** Whether {@link close} was called, or the signal was aborted. */
  get isClosed(): boolean {
    return this.#session.isClosed;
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

  #checkOpen(): void {
    if (this.isClosed) throw clientError("CLOSED", "the consumer was closed");
  }

  #these(partitions: readonly TopicPartition[] | undefined): AssignedPartition[] {
    checkPartitions(partitions);
    const { partitions: read, away } = this.#core;
    if (partitions === undefined) return [...read.values(), ...away.values()];
    return partitions.map((partition) => this.#core.assigned(partition));
  }
}

function refuseStream(): never {
  throw clientError(
    "INVALID_ARGUMENT",
    "a consumer is no stream, because it would commit records that a later stage has not written",
    {
      remedy:
        "Use consumer.forEach or a worker, and await the write of each record or batch there.",
    },
  );
}
