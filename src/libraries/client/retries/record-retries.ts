import { describeError } from "../../../common/logging/json-line.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerRecord } from "../reading/consumer-record.ts";
import { RecordDecodeError } from "../reading/topic-decoder.ts";
import { errorMessageOf } from "../diagnostics/cause.ts";
import {
  DeadLetterTopic,
  failureFacts,
  isRerun,
  type LetterFacts,
  type LetterSource,
} from "./dead-letter-topic.ts";
import type { FailureNote } from "../failures/commit-note.ts";
import { letterRemedy, remedyFor } from "../failures/failure-text.ts";
import { ProcessCrash, retryLaterIn } from "../failures/handler-errors.ts";
import { readLetterEntry } from "../failures/letter-headers.ts";
import type { PartitionFailures } from "../failures/partition-failures.ts";
import { UnreadRequest } from "./rerun-decoder.ts";
import {
  attemptsMaxFor,
  crashDelayMs,
  retryDelayMs,
  type RetryPolicy,
} from "../failures/retry-policy.ts";
import { AuthorizationError } from "../errors/errors.ts";
import { grantRemedy, type Permission } from "../errors/permissions.ts";

/** After this many errors a record counts as blocked, and its warning names a way out. */
const BLOCKED_ERRORS = 6;
/** A single crash may have another cause, whatever `retry.attempts` says. */
const CRASHES_MIN = 3;

/** What becomes of a failed record. `cancelled` leaves it unfinished. */
export type Recovery = "retry" | "dead" | "cancelled";

/** A record whose handler has thrown, as its loop passes it on. */
export interface FailedRecord {
  /** Gets the delay before the retry. */
  readonly onWait?: (delayMs: number) => void;
  readonly record: ConsumerRecord;
  readonly failures: PartitionFailures;
  /** Aborted when the record must wait no longer, because of a revocation, a seek or a shutdown. */
  readonly signal: AbortSignal;
  /** The partition's `successes` when the call began, if other records run at the same time. */
  readonly successesBefore?: number;
  /** Called with `true` while a letter is being sent, and with `false` afterwards. A revocation should wait meanwhile. */
  readonly onWriting: (isWriting: boolean) => void;
}

/** A record whose dead letter is acknowledged. */
export interface WrittenLetter {
  readonly record: ConsumerRecord;
  readonly error: unknown;
  readonly attempts: number;
}

/** The record is unfinished until this resolves. It never rejects. */
export type LetterListener = (letter: WrittenLetter) => Promise<void>;

/** Applies the options `retry` and `deadLetter` to failed records. It knows neither loops nor commits. */
export class RecordRetries {
  /** Set for a worker, whose letters are logged as errors. */
  readonly #onLetter: LetterListener | undefined;
  readonly #grant: string | undefined;
  readonly #cluster: Cluster;
  readonly #group: string;
  readonly #policy: RetryPolicy;
  readonly #deadLetters: DeadLetterTopic | undefined;

  constructor(
    cluster: Cluster,
    group: string,
    policy: RetryPolicy,
    worker?: { readonly onLetter: LetterListener; readonly permissions: readonly Permission[] },
  ) {
    this.#onLetter = worker?.onLetter;
    this.#grant = worker && grantRemedy(worker.permissions);
    this.#cluster = cluster;
    this.#group = group;
    this.#policy = policy;
    const { deadLetter } = policy;
    this.#deadLetters =
      deadLetter === undefined ? undefined : new DeadLetterTopic(cluster, deadLetter);
  }

  /** Throws if the dead letter topic cannot keep letters, before any record depends on it. */
  async prepare(signal: AbortSignal): Promise<void> {
    await this.#deadLetters?.checkExists(
      { signal, timeoutMs: Infinity },
      this.#policy.declaredDeadLetter,
    );
    await this.#deadLetters?.checkKeepsLetters({ signal }, this.#policy.declaredDeadLetter);
  }

  /**
   * Counts an error, and then writes the record's letter or waits until its retry is due. `errors` is the number of the record's
   * errors in this loop, including those that use up no attempt. Never rejects.
   */
  async recover(failed: FailedRecord, thrown: unknown, errors: number): Promise<Recovery> {
    const { record, failures, signal, successesBefore } = failed;
    const cluster = this.#cluster;
    const nowMs = cluster.platform.clock.nowMs();
    let note = failures.failed(record.offset, thrown, nowMs, successesBefore);
    const isCrash = thrown instanceof ProcessCrash;
    const limit = Math.max(
      attemptsMaxFor(cluster, this.#policy, thrown),
      isCrash ? CRASHES_MIN : 1,
    );
    let message = "a record failed and is retried";
    if (note.attempts >= limit && !signal.aborted) {
      // A rerun that fails adds no letter to the list, and must not block the requests after it.
      const isCounted = limit > 1 && (failures.isOfJob || !isRerun(record));
      if (!isCounted || failures.mayGiveUp(record.offset))
        return this.#giveUp(failed, note, thrown, isCounted);
      note = failures.hold(note, "giveUpMax");
      message += " without a limit, because its partition has reached retry.giveUpMax";
    } else if (errors === BLOCKED_ERRORS) {
      // The default logger leaves out repeated messages, and must not leave out the one with the remedy.
      message += ` after ${errors} errors`;
    }
    const afterMs = isCrash
      ? crashDelayMs(cluster, thrown, note.attempts + 1 >= limit)
      : retryLaterIn(thrown)?.afterMs;
    const delayMs = afterMs ?? retryDelayMs(cluster, this.#policy, Math.max(errors, note.attempts));
    cluster.logger.warn(message, {
      ...this.#fieldsOf(record, note),
      delayMs: Math.round(delayMs),
      error: loggable(thrown),
      ...((note.heldBy !== undefined || errors === BLOCKED_ERRORS || isCrash) &&
        this.#remedyOf(failed, note)),
    });
    failed.onWait?.(delayMs);
    await cluster.deadline({ timeoutMs: Infinity, signal }).wait(delayMs);
    return signal.aborted ? "cancelled" : "retry";
  }

  /** Writes the letter of a record that no handler may get, without a retry. Never rejects. */
  reject(failed: FailedRecord, error: Error): Promise<Recovery> {
    const nowMs = this.#cluster.platform.clock.nowMs();
    const note = failed.failures.failed(failed.record.offset, error, nowMs);
    return this.#giveUp(failed, note, error, false);
  }

  /** Drops letters that are not written. Their records are unfinished. */
  async close(): Promise<void> {
    await this.#deadLetters?.close({ drainMs: 0 });
  }

  /** **A record is done only after its dead letter is acknowledged**, so it is never in neither place. */
  async #giveUp(
    failed: FailedRecord,
    note: FailureNote,
    thrown: unknown,
    isCounted: boolean,
  ): Promise<Recovery> {
    const { record, failures, signal, onWriting } = failed;
    const { logger } = this.#cluster;
    const fields = { ...this.#fieldsOf(record, note), deadLetter: this.#policy.deadLetter };
    const isUnread = thrown instanceof UnreadRequest;
    const facts = isUnread ? formerFacts(record) : failureFacts(this.#group, note.attempts, thrown);
    const isWritten = await this.#deadLetters?.sendPatiently(record, facts, {
      signal,
      onWriting,
      onRefused: (refusal) => {
        const remedy = this.#remedyOf(failed, failures.hold(note, "deadLetter"));
        const reason = errorMessageOf(refusal);
        logger.error("a dead letter cannot be written; its record waits", {
          ...fields,
          reason,
          ...remedy,
          ...(refusal instanceof AuthorizationError && this.#grant && { remedy: this.#grant }),
        });
      },
    });
    if (isWritten !== true) return "cancelled";
    if (isCounted) failures.gaveUp(record.offset);
    else failures.forget(record.offset);
    if (isUnread) {
      logger.warn("no member that reads its topic was found, so a rerun is a dead letter again", {
        ...fields,
        remedy: `Start a member of the group that reads ${record.origin.topic}, and run the letter again.`,
      });
      return "dead";
    }
    const isUndecodable = thrown instanceof RecordDecodeError;
    const message = isUndecodable
      ? "a record cannot be decoded, and went to the dead letter topic"
      : "a record went to the dead letter topic";
    // The remedy of a RecordDecodeError itself is to use a dead letter topic.
    const remedy = letterRemedy(this.#group, isUndecodable ? thrown.cause : thrown);
    const level = this.#onLetter === undefined ? "warn" : "error";
    logger[level](message, { ...fields, error: loggable(thrown), remedy });
    if (this.#onLetter === undefined) return "dead";
    onWriting(true);
    await this.#onLetter({ record, error: thrown, attempts: note.attempts });
    onWriting(false);
    return "dead";
  }

  #fieldsOf(record: LetterSource, note: FailureNote): Record<string, string | number> {
    const { topic, partition, offset, origin } = record;
    const attempt = note.name === "RetryLater" ? note.attempts + 1 : note.attempts;
    const fields = { group: this.#group, topic, partition, offset, attempt };
    if (!isRerun(record)) return fields;
    return { ...fields, rerunOf: `${origin.topic}-${origin.partition}@${origin.offset}` };
  }

  #remedyOf({ record, failures }: FailedRecord, note: FailureNote): { remedy: string } {
    const { topic, partition } = record;
    const { deadLetter, declaredDeadLetter } = this.#policy;
    const topics = deadLetter === undefined ? [] : [declaredDeadLetter ?? deadLetter];
    return {
      remedy: remedyFor(this.#group, { ...note, topic, partition }, topics, !failures.isOfJob),
    };
  }
}

/** The facts of the letter that a request was made from. */
function formerFacts(request: LetterSource): LetterFacts {
  const { group, attempts, part, error, errorName } = readLetterEntry(request.headers) ?? {};
  return { group, attempts, part, error, errorName };
}

/** The error itself if a logger can read it, and otherwise its message. */
export function loggable(thrown: unknown): Error | string {
  if (!(thrown instanceof Error)) return errorMessageOf(thrown);
  try {
    describeError(thrown);
    return thrown;
  } catch {
    return errorMessageOf(thrown);
  }
}
