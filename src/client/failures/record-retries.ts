import type { Cluster } from "../cluster/cluster.ts";
import { RecordDecodeError } from "../reading/topic-decoder.ts";
import { errorMessageOf } from "./cause.ts";
import { DeadLetterTopic, failureFacts, isRerun, type LetterSource } from "./dead-letter-topic.ts";
import type { PartitionFailures } from "./partition-failures.ts";
import { attemptsMaxFor, retryDelayMs, type RetryPolicy } from "./retry-policy.ts";

/** The result of one more attempt. `cancelled` means that the record stays unfinished. */
export type Attempt = "succeeded" | "cancelled" | { readonly thrown: unknown };

/** How a failed record has ended. Only `cancelled` leaves it unfinished. */
export type Recovery = "succeeded" | "dead" | "cancelled";

/** A record whose handler has thrown, as its loop passes it on. */
export interface FailedRecord {
  readonly record: LetterSource;
  readonly failures: PartitionFailures;
  /** Aborted when the record must wait no longer, because of a revocation, a seek or a shutdown. */
  readonly signal: AbortSignal;
  /** Calls the handler again. Never rejects. */
  readonly attempt: () => Promise<Attempt>;
  /** Called with `true` while a letter is being sent, and with `false` afterwards. A revocation should wait meanwhile. */
  readonly onWriting: (isWriting: boolean) => void;
}

/** Applies the options `retry` and `deadLetter` to the records of a consumer group. It knows neither loops nor commits. */
export class RecordRetries {
  readonly #cluster: Cluster;
  readonly #group: string;
  readonly #policy: RetryPolicy;
  readonly #deadLetters: DeadLetterTopic | undefined;

  constructor(cluster: Cluster, group: string, policy: RetryPolicy) {
    this.#cluster = cluster;
    this.#group = group;
    this.#policy = policy;
    const { deadLetter } = policy;
    this.#deadLetters =
      deadLetter === undefined ? undefined : new DeadLetterTopic(cluster, deadLetter);
  }

  /** Throws if the dead letter topic cannot keep letters, before any record depends on it. */
  async prepare(signal: AbortSignal): Promise<void> {
    await this.#deadLetters?.checkExists({ signal, timeoutMs: Infinity });
    await this.#deadLetters?.checkKeepsLetters({ signal });
  }

  /** Retries a record after its first error, until it succeeds, has a dead letter, or is cancelled. Never rejects. */
  async recover(failed: FailedRecord, firstThrown: unknown): Promise<Recovery> {
    const { record, failures, signal } = failed;
    const cluster = this.#cluster;
    for (let thrown = firstThrown; ;) {
      const attempts = failures.failed(record.offset, thrown, cluster.platform.clock.nowMs());
      const limit = attemptsMaxFor(cluster, this.#policy, thrown);
      let message = "a record failed and is retried";
      if (attempts >= limit && !signal.aborted) {
        // A rerun that fails adds no letter to the list, and must not block the requests after it.
        if (limit === 1 || isRerun(record)) return this.#giveUp(failed, thrown);
        if (failures.tryToGiveUp()) {
          const recovery = await this.#giveUp(failed, thrown);
          if (recovery === "cancelled") failures.undoGiveUp();
          return recovery;
        }
        failures.hold(record.offset, "giveUpMax");
        message += " without a limit, because its partition has reached retry.giveUpMax";
      }
      const delayMs = retryDelayMs(cluster, this.#policy, attempts);
      cluster.logger.warn(message, {
        ...this.#fieldsOf(failed),
        delayMs: Math.round(delayMs),
        error: loggable(thrown),
      });
      await cluster.deadline({ timeoutMs: Infinity, signal }).wait(delayMs);
      const attempt = signal.aborted ? "cancelled" : await failed.attempt();
      if (attempt === "succeeded") failures.succeeded(record.offset);
      if (typeof attempt === "string") return attempt;
      ({ thrown } = attempt);
    }
  }

  /** Writes the letter of a record that no handler can get, without a retry. Never rejects. */
  reject(failed: FailedRecord, error: Error): Promise<Recovery> {
    failed.failures.failed(failed.record.offset, error, this.#cluster.platform.clock.nowMs());
    return this.#giveUp(failed, error);
  }

  /** Drops letters that are not written. Their records are unfinished. */
  async close(): Promise<void> {
    await this.#deadLetters?.close({ drainMs: 0 });
  }

  /** **A record is done only after its dead letter is acknowledged**, so it is never in neither place. */
  async #giveUp(failed: FailedRecord, thrown: unknown): Promise<Recovery> {
    const { record, failures, signal, onWriting } = failed;
    const { logger } = this.#cluster;
    const fields = { ...this.#fieldsOf(failed), deadLetter: this.#policy.deadLetter };
    const facts = failureFacts(this.#group, failures.attemptsOf(record.offset), thrown);
    const isWritten = await this.#deadLetters?.sendPatiently(record, facts, {
      signal,
      followsPartition: true,
      onWriting,
      onRefused: (refusal) => {
        failures.hold(record.offset, "deadLetter");
        const reason = errorMessageOf(refusal);
        logger.error("a dead letter cannot be written; its record waits", { ...fields, reason });
      },
    });
    if (isWritten !== true) return "cancelled";
    failures.forget(record.offset);
    const message =
      thrown instanceof RecordDecodeError
        ? "a record cannot be decoded, and went to the dead letter topic"
        : "a record went to the dead letter topic";
    logger.warn(message, { ...fields, error: loggable(thrown) });
    return "dead";
  }

  #fieldsOf({ record, failures }: FailedRecord): Record<string, string | number> {
    const { topic, partition, offset } = record;
    return { group: this.#group, topic, partition, offset, attempt: failures.attemptsOf(offset) };
  }
}

function loggable(thrown: unknown): Error | string {
  return thrown instanceof Error ? thrown : errorMessageOf(thrown);
}
