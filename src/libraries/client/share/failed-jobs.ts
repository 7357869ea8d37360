import { messageOf } from "../../../common/core/errors.ts";
import { yieldToEventLoop } from "../../../common/platform/waiting.ts";
import { clientError, withGrant } from "../errors/errors.ts";
import { createDeadLetterTopic } from "../retries/create-dead-letter-topic.ts";
import {
  DeadLetterTopic,
  failureFacts,
  type LetterFacts,
  type LetterSource,
} from "../retries/dead-letter-topic.ts";
import { readLetterEntry } from "../failures/letter-headers.ts";
import type { AnyTopic } from "../topics/topic.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import type { ShareCore } from "./share-core.ts";
import type { ShareRecord } from "./share-record.ts";
import { remedyIn } from "../diagnostics/cause.ts";

/** The cause of a job that was moved without having run. It may be the one that kills the process, so it stays a suspect. */
export const SUSPECT = {
  errorName: "CrashSuspect",
  error: "it was delivered together with a job that may crash its process",
};

/** The cause of a job that has lost two deliveries. It runs beside few of its kind, and is a suspect only if it loses another. */
export const PROBATION = {
  errorName: "Redelivered",
  error: "it was delivered several times, as after crashes of its process",
};

/** From this delivery on, a job is suspected of killing its process. That is the third, unless the group's limit is lower than four. */
export function suspectFrom({ settings }: ShareCore): number {
  return Math.min(3, Math.max(2, settings.deliveryLimit - 1));
}

/** Writes jobs to the dead letter topic. **A job is accepted only after its entry is written**, so it is never in neither place. */
export class FailedJobs {
  hasLetters = false;
  readonly #core: ShareCore;
  readonly #topic: AnyTopic | { readonly name: string };
  readonly #deadLetters: DeadLetterTopic;
  readonly #writing = new Set<Promise<unknown>>();

  constructor(core: ShareCore, topic: string | AnyTopic) {
    this.#core = core;
    this.#topic = typeof topic === "string" ? { name: topic } : topic;
    this.#deadLetters = new DeadLetterTopic(core.cluster, this.#topic.name);
  }

  /** Creates the dead letter topic. Throws if it cannot keep letters, before any job depends on it. */
  async prepare(): Promise<void> {
    const { cluster, selection, closing: signal } = this.#core;
    await createDeadLetterTopic(cluster, this.#topic, selection.names ?? [], { signal });
    await this.#deadLetters.checkKeepsLetters({ signal }, this.#topic);
  }

  /** Resolves when the job has its letter, and is accepted. */
  giveUp(chunk: AcquiredChunk, job: ShareRecord, cause: unknown): Promise<void> {
    return this.track(this.#writeLetter(chunk, job, cause));
  }

  /**
   * Makes the job a request for a rerun, which has new attempts and deliveries. It keeps the facts of an earlier request unless `news`
   * has others. Never rejects: a job that cannot be moved is taken again, and that costs no delivery.
   */
  move(chunk: AcquiredChunk, job: ShareRecord, news: LetterFacts): Promise<void> {
    const { cluster, options, buffer } = this.#core;
    const source = chunk.sourceOf(job);
    const former = chunk.request && readLetterEntry(source.headers);
    const { attempts, error, errorName, dueMs } = former ?? { attempts: 0 };
    const facts = { group: options.group, attempts, error, errorName, dueMs, ...news };
    const fields = this.#fieldsOf(job);
    const moving = this.#deadLetters.sendRequest(source, facts).then(
      () => {
        cluster.logger.info("a job was moved to the dead letter topic as a rerun", fields);
        return job.accept().catch(() => undefined);
      },
      (thrown: unknown) => {
        if (job.isAcknowledged) return;
        const message = "a job cannot be moved to the dead letter topic, so it stays in its queue";
        cluster.logger.warn(message, { ...fields, reason: messageOf(thrown) });
        buffer.putBack(chunk, job, { isUnmovable: true });
        this.#core.wakeLoop();
      },
    );
    return this.track(moving);
  }

  /** Writes a request, and leaves the acknowledgement to the caller. */
  request(source: LetterSource, facts: LetterFacts): Promise<void> {
    return this.track(this.#deadLetters.sendRequest(source, facts));
  }

  /** Ends the lease of a job: with a marker after its success, or with a request that has the `news`. Never rejects. */
  async endLease(source: LetterSource, news: LetterFacts | "success"): Promise<void> {
    const { cluster, options } = this.#core;
    const { group } = options;
    try {
      if (news === "success") await this.#deadLetters.sendMarker(source, group);
      else await this.request(source, { group, attempts: 0, ...news });
    } catch (thrown) {
      const message =
        "the lease of a long job cannot be ended, so the job runs again when it is due";
      cluster.logger.warn(message, { group, ...source.origin, reason: messageOf(thrown) });
    }
  }

  /** Resolves when the entries are written, at the latest after the time. */
  async written(timeoutMs: number): Promise<void> {
    const { cluster } = this.#core;
    const deadline = cluster.deadline({ timeoutMs });
    // A job whose wait has just been cancelled is moved a few promises later.
    await yieldToEventLoop(cluster.platform.clock);
    await deadline.within(Promise.allSettled(this.#writing)).catch(() => undefined);
  }

  /** Drops the entries that are not written: their jobs were released. */
  close(): Promise<void> {
    return this.#deadLetters.close({ drainMs: 0 });
  }

  /** Makes {@link written} wait for this too. */
  track(writing: Promise<void>): Promise<void> {
    this.#writing.add(writing);
    return writing.finally(() => this.#writing.delete(writing));
  }

  #fieldsOf({ topic, partition, offset }: ShareRecord) {
    const { group, deadLetter } = this.#core.options;
    return { group, topic, partition, offset, deadLetter };
  }

  async #writeLetter(chunk: AcquiredChunk, job: ShareRecord, cause: unknown): Promise<void> {
    const { cluster, options, closing } = this.#core;
    const fields = { ...this.#fieldsOf(job), attempt: job.attempt };
    const facts = failureFacts(options.group, job.attempt, cause);
    this.hasLetters = true;
    const accept = chunk.keep(job);
    let refusal: unknown = clientError("CLOSED", "the consumer is closed");
    const isWritten = await this.#deadLetters.sendPatiently(chunk.sourceOf(job), facts, {
      signal: closing,
      isWanted: () => job.lockRemainingMs > 0,
      onRefused: (thrown) => {
        refusal = withGrant(thrown, this.#core.permissions);
        const message = "a dead letter cannot be written; its job stays locked";
        cluster.logger.error(message, {
          ...fields,
          reason: messageOf(thrown),
          remedy: remedyIn(refusal),
        });
      },
    });
    if (!isWritten) throw refusal;
    cluster.logger.warn("a job went to the dead letter topic", { ...fields, reason: facts.error });
    await accept();
  }
}
