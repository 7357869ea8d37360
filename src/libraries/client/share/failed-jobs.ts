import { messageOf } from "../../../common/core/errors.ts";
import { clientError } from "../errors.ts";
import { errorMessageOf } from "../failures/cause.ts";
import { DeadLetterTopic, failureFacts } from "../failures/dead-letter-topic.ts";
import { retryLaterIn } from "../failures/handler-errors.ts";
import { attemptsMaxFor, retryDelayMs, type RetryPolicy } from "../failures/retry-policy.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import { BlockedQueueWarning, type FailedJobsContext } from "./blocked-queue.ts";
import type { ShareRecord } from "./share-record.ts";

/**
 * Applies the options `retry` and `deadLetter`. A job stays locked while it waits for its next attempt: the protocol has
 * no release with a delay, and each release would bring the job closer to the group's delivery limit.
 */
export class FailedJobs {
  readonly #context: FailedJobsContext;
  readonly #policy: RetryPolicy;
  readonly #deadLetters: DeadLetterTopic | undefined;
  readonly #blocked: BlockedQueueWarning;
  readonly #writing = new Set<Promise<unknown>>();

  constructor(context: FailedJobsContext, policy: RetryPolicy) {
    this.#context = context;
    this.#policy = policy;
    this.#blocked = new BlockedQueueWarning(context);
    const { deadLetter } = policy;
    this.#deadLetters =
      deadLetter === undefined ? undefined : new DeadLetterTopic(context.cluster, deadLetter);
  }

  /** Throws if the dead letter topic cannot keep letters, before any job depends on it. */
  async prepare(): Promise<void> {
    if (this.#deadLetters === undefined) return;
    const { closing: signal } = this.#context;
    await this.#deadLetters.checkExists({ signal }, this.#policy.declaredDeadLetter);
    await this.#deadLetters.checkKeepsLetters({ signal }, this.#policy.declaredDeadLetter);
  }

  /**
   * **A job on its last delivery goes to the dead letter topic without running.** If it ran and the process ended, the
   * broker would drop it. Returns whether the record is such a job.
   */
  takesLastDelivery(record: ShareRecord): boolean {
    const { deliveryCount } = record;
    if (this.#deadLetters === undefined || deliveryCount < this.#context.settings.deliveryLimit)
      return false;
    const cause = `it was delivered ${deliveryCount} times, which is the limit of the group`;
    void record.reject(cause);
    return true;
  }

  /** Schedules the next attempt of a job, or gives it up. Returns `undefined` if the broker is to reject it. */
  handle(
    chunk: AcquiredChunk,
    record: ShareRecord,
    isRejected: boolean,
    cause: unknown,
  ): Promise<void> | undefined {
    const { cluster, buffer } = this.#context;
    if (isRejected || record.attempt >= attemptsMaxFor(cluster, this.#policy, cause)) {
      if (this.#deadLetters === undefined) return undefined;
      const reason = cause ?? (isRejected ? "it was rejected" : "it was released");
      const writing = this.#giveUp(this.#deadLetters, chunk, record, reason);
      const ended: Promise<unknown> = writing
        .catch(() => undefined)
        .then(() => this.#writing.delete(ended));
      this.#writing.add(ended);
      return writing;
    }
    const later = retryLaterIn(cause);
    const isDeferred = later !== undefined;
    const pauseMs = later?.afterMs;
    const waitMs = pauseMs ?? retryDelayMs(cluster, this.#policy, record.attempt + chunk.deferrals);
    cluster.logger.warn("a job failed and is retried", {
      ...factsOf(record),
      delayMs: Math.round(waitMs),
      reason: errorMessageOf(cause ?? "it was released"),
    });
    buffer.addLater(
      chunk.again(record, isDeferred ? "deferral" : "retry"),
      waitMs,
      pauseMs !== undefined,
    );
    this.#blocked.watch();
    return Promise.resolve();
  }

  /** Resolves when the dead letters are written, at the latest after the time. */
  async written(timeoutMs: number): Promise<void> {
    if (this.#writing.size === 0) return;
    const deadline = this.#context.cluster.deadline({ timeoutMs });
    await deadline.within(Promise.all(this.#writing)).catch(() => undefined);
  }

  /** The consumer has released its jobs. */
  released(): void {
    this.#blocked.stop();
  }

  /** Drops dead letters that are not written: their jobs were released. */
  async close(): Promise<void> {
    await this.#deadLetters?.close({ drainMs: 0 });
  }

  /** **A job is accepted only after its dead letter is written**, and stays locked until then, so it is never in neither place. */
  async #giveUp(
    deadLetters: DeadLetterTopic,
    chunk: AcquiredChunk,
    record: ShareRecord,
    cause: unknown,
  ): Promise<void> {
    const { cluster, options, closing } = this.#context;
    const { deadLetter } = this.#policy;
    const facts = failureFacts(options.group, record.attempt, cause);
    const { topic, offset, origin, keyBytes, valueBytes, headers } = chunk.originalOf(record);
    const partition = chunk.requestPartition ?? chunk.partition;
    const source = { topic, partition, offset, origin, keyBytes, valueBytes, headers };
    const accept = chunk.keep(record);
    let refusal: unknown = clientError("CLOSED", "the consumer is closed");
    const isWritten = await deadLetters.sendPatiently(source, facts, {
      signal: closing,
      // All entries about a job must be in one partition. A key sees to that for the first letters.
      followsPartition: chunk.requestPartition !== undefined || keyBytes === null,
      isWanted: () => record.lockRemainingMs > 0,
      onRefused: (thrown) => {
        refusal = thrown;
        cluster.logger.error("a dead letter cannot be written; its job stays locked", {
          ...factsOf(record),
          deadLetter,
          reason: messageOf(thrown),
        });
      },
    });
    if (!isWritten) throw refusal;
    cluster.logger.warn("a job went to the dead letter topic", {
      ...factsOf(record),
      deadLetter,
      reason: facts.error,
    });
    await accept();
  }
}

function factsOf({ topic, partition, offset, attempt }: ShareRecord) {
  return { topic, partition, offset, attempt };
}
