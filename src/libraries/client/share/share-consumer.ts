import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../cluster/cluster.ts";
import {
  checkWork,
  consumerCloseOptions,
  refuseQueueOptions,
  type BatchesOptions,
  type ConsumerCloseOptions,
} from "../reading/consumer-arguments.ts";
import { ConsumerLife, type KeptConsumers } from "../reading/consumer-life.ts";
import { RecordIterator } from "../reading/record-iterator.ts";
import { CLOSE_DRAIN_MS } from "../reading/reading-core.ts";
import { callInSpan, isThenable } from "../reading/record-work.ts";
import type { LoopOwner } from "../reading/record-taker.ts";
import { asDecoded, type TopicLike } from "../reading/topic-selection.ts";
import { clientError, withGrant } from "../errors/errors.ts";
import type { Topic } from "../topics/topic.ts";
import { AcknowledgeType } from "./acknowledgements.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import { FailedJobs } from "./failed-jobs.ts";
import { ShareBatches } from "./share-batches.ts";
import { FINISH_MS, ShareCore, type RefusedAcknowledgement } from "./share-core.ts";
import { ShareDecoding } from "./share-decoding.ts";
import type { ShareOptions } from "./share-options.ts";
import type { ShareRecord } from "./share-record.ts";
import { ShareReruns } from "./share-reruns.ts";

/** The default duration of locks. `share.record.lock.duration.ms` of the group decides. */
const LOCK_MS = 30_000;

/** How long records that no loop has started stay locked for the next loop. */
const NEXT_LOOP_MS = 5_000;

/** The topics of a share group: one, or several, declared or by name. */
export type TopicsToShare = TopicLike | readonly TopicLike[];

/** The type of a topic's records; for several topics a union over `topic`. */
export type ShareRecordOf<T> = T extends readonly (infer Each)[]
  ? ShareRecordOf<Each>
  : T extends Topic<infer _KIn, infer KOut, infer _VIn, infer VOut, infer H, infer N>
    ? ShareRecord<KOut | null, VOut, H, N>
    : T extends string
      ? ShareRecord<Buffer | null, Buffer | null, Readonly<Record<never, never>>, T>
      : ShareRecord;

/**
 * A member of a share group (KIP-932), which delivers records like a queue: one by one, to any member, without
 * order. A record is locked for the member that gets it, which accepts, releases or rejects it. Released records,
 * and those whose lock expires, are delivered again, so each is delivered at least once. A new group begins with the
 * first record, unless the option `from` or the group setting `share.auto.offset.reset` says otherwise.
 *
 * The consumer acquires the records that its loop can start, and renews their locks while the loop works on them.
 * So a job may take any time, and the backlog stays available to other members.
 *
 * The consumer joins when the program asks for the first record, or calls {@link ready}. One loop runs at a time:
 * over single records (`for await (const record of consumer)`), over {@link batches}, or with {@link forEach}. It
 * retries by itself; a non-retriable error ends the loop with a `KafkaError`. For concurrent calls and retries, use
 * a worker with `order: "none"`.
 *
 * Unless the option `acknowledge` is `explicit`, a record is accepted when the program asks for the next one, and
 * released if it leaves the loop by `break` or an error. The program can also acknowledge it earlier. If no other
 * loop starts soon, the consumer releases its records and leaves the group; the next loop joins again.
 */
export class ShareConsumer<const T extends TopicsToShare = TopicsToShare>
  implements AsyncIterable<ShareRecordOf<T>>, AsyncDisposable
{
  readonly #core: ShareCore;
  readonly #owner: LoopOwner<AcquiredChunk, ShareRecord>;
  readonly #decoding: ShareDecoding;
  readonly #failedJobs: FailedJobs | undefined;
  readonly #reruns: ShareReruns | undefined;
  readonly #life: ConsumerLife;

  /** Throws `INVALID_ARGUMENT` for invalid topics and options. */
  constructor(
    cluster: Cluster,
    topics: T,
    options: ShareOptions,
    parts: { readonly kept?: KeptConsumers | undefined } = {},
  ) {
    refuseQueueOptions(options, "share");
    const core = ShareCore.of(cluster, topics, options);
    const resolved = core.options;
    const { deadLetter } = resolved;
    this.#core = core;
    if (deadLetter !== undefined) {
      this.#failedJobs = new FailedJobs(core, options.deadLetter || deadLetter);
      this.#reruns = new ShareReruns(core, deadLetter, this.#failedJobs);
      core.giveUp = this.#failedJobs.giveUp.bind(this.#failedJobs);
    }
    const life = (this.#life = new ConsumerLife(core, {
      kept: parts.kept,
      owner: this,
      begin: () => this.#begin(),
      leave: () => this.#leave(),
      close: (drainMs) => this.#close(drainMs),
      onAbort: () => this.#stop(),
    }));
    core.onMembershipFailed = () => life.forgetStart();
    const decoding = (this.#decoding = new ShareDecoding(core));
    this.#owner = {
      core,
      decoding,
      start: () => {
        decoding.releaseFailed();
        core.loopStarted();
        life.loopStarted();
        return life.start();
      },
      ended: () => {
        core.loopEnded();
        life.loopEnded(keptMsOf(core));
      },
      finish: () => (core.isStopping ? this.close() : Promise.resolve()),
      done: (record) => {
        if (resolved.isImplicit) record.settle(AcknowledgeType.ACCEPT);
        record.finished();
      },
      left: (record) => {
        if (resolved.isImplicit) record.failed();
        record.finished();
        core.pace.failed();
      },
    };
    life.listen();
  }

  // Loops

  /** Iterates over single records. */
  [Symbol.asyncIterator](): AsyncIterableIterator<ShareRecordOf<T>> {
    return asDecoded(new RecordIterator(this.#owner));
  }

  /** Iterates over batches. */
  batches(options: BatchesOptions = {}): AsyncIterableIterator<ShareRecordOf<T>[]> {
    return asDecoded(new ShareBatches(this.#owner, options));
  }

  /** Calls `work` for each record, one at a time. Resolves when there are no more records, and rejects with the first error. */
  forEach(work: (record: ShareRecordOf<T>) => unknown): Promise<void>;
  async forEach(work: (record: never) => unknown, options?: unknown): Promise<void> {
    checkWork(work);
    refuseQueueOptions(options, "forEach");
    for await (const record of new RecordIterator(this.#owner, { hasSpans: false })) {
      try {
        const working = callInSpan(this.#core, work, record as never);
        if (isThenable(working)) await working;
      } catch (thrown) {
        if (this.#core.options.isImplicit) record.failed(thrown);
        throw thrown;
      }
    }
  }

  // The group

  /** Joins the group. The group may assign partitions a little later. */
  async ready(): Promise<void> {
    if (this.isClosed) throw clientError("CLOSED", "the consumer was closed");
    this.#life.loopStarted();
    await this.#life.start();
    this.#core.throwFailure();
  }

  /** The partitions that this member gets records of. Other members may share them. */
  get assignment(): readonly TopicPartition[] {
    return this.#core.topicPartitions();
  }

  /** The id of this member in its group; empty before it has joined. */
  get memberId(): string {
    return this.#core.member.memberId;
  }

  /**
   * Iterates over acknowledgements that the group refuses from now on, for records whose acknowledgement the program
   * did not wait for. Ends when the consumer is closed.
   */
  refusals(): AsyncIterableIterator<RefusedAcknowledgement> {
    return this.#core.refusals.subscribe();
  }

  // Closing

  /**
   * Ends loops, sends acknowledgements, releases records and leaves the group. Waits up to `drainMs` for records
   * that a loop is processing (default 5,000); after that
   * they are delivered again. When the option `signal` closes the consumer, it waits as long as necessary. Records
   * that are already acquired still reach the loop for up to a second.
   */
  async close(options: ConsumerCloseOptions = {}): Promise<void> {
    await this.#life.close(consumerCloseOptions.read(options).drainMs ?? this.#core.drainMs);
  }

  /** Whether {@link close} was called, or the signal was aborted. */
  get isClosed(): boolean {
    return this.#life.isClosed;
  }

  /** Whether a loop is processing a record. */
  get isAtWork(): boolean {
    return this.#core.loop?.isAtWork === true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The next loop joins again. */
  async #leave(): Promise<void> {
    const core = this.#core;
    this.#life.forgetStart();
    if (this.#failedJobs?.hasLetters) await this.#reruns?.skipLetters();
    const deadline = core.cluster.deadline();
    await Promise.all([core.suspend(deadline), this.#reruns?.stop(deadline)]);
    core.membership = undefined;
    this.#life.suspend();
  }

  async #begin(): Promise<void> {
    try {
      await this.#failedJobs?.prepare();
      await this.#core.join();
    } catch (thrown) {
      throw withGrant(thrown, this.#core.permissions);
    }
    void this.#reruns?.start();
  }

  /** The signal of the options was aborted. */
  #stop(): void {
    const core = this.#core;
    core.isEnding = true;
    core.afterAcquired(FINISH_MS, () => {
      core.stopThen(() => void this.close().catch(() => undefined));
    });
  }

  async #close(drainMs: number): Promise<void> {
    const core = this.#core;
    core.isEnding = true;
    const draining = core.cluster.deadline({ timeoutMs: drainMs });
    await new Promise<void>((resolve) => {
      core.afterAcquired(core.isStopping ? 0 : Math.min(drainMs, FINISH_MS), () => {
        core.isStopping = true;
        core.wakeLoop();
        resolve();
      });
    });
    await this.#life.leaving;
    await core.drained(draining.remainingMs());
    await this.#failedJobs?.written(CLOSE_DRAIN_MS);
    if (this.#failedJobs?.hasLetters) await this.#reruns?.skipLetters();
    const deadline = core.cluster.deadline();
    await Promise.all([core.close(deadline), this.#reruns?.stop(deadline)]);
    await this.#decoding.close();
    await this.#failedJobs?.close();
    core.cluster.metrics.remove(core.metrics);
  }
}

/** How long a consumer keeps its records after a loop has ended; `undefined` for the default. */
function keptMsOf({ buffer, options }: ShareCore): number | undefined {
  // The program may still acknowledge its records, as long as they are locked.
  if (buffer.hasHeld) return LOCK_MS;
  const hasJobs = buffer.hasUntaken && options.acquireMode === "record_limit";
  return hasJobs ? NEXT_LOOP_MS : undefined;
}
