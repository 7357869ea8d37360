import { messageOf } from "../../../common/core/errors.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors.ts";
import { createDeadLetterTopic } from "../failures/create-dead-letter-topic.ts";
import { DeadLetterTopic, failureFacts } from "../failures/dead-letter-topic.ts";
import type { AnyTopic } from "../topics/topic.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import type { ShareRecord } from "./share-record.ts";

interface FailedJobsContext {
  readonly cluster: Cluster;
  readonly options: { readonly group: string };
  readonly closing: AbortSignal;
}

/** Writes the dead letters of a share consumer. */
export class FailedJobs {
  readonly #context: FailedJobsContext;
  readonly #topic: AnyTopic | { readonly name: string };
  readonly #deadLetters: DeadLetterTopic;
  readonly #writing = new Set<Promise<unknown>>();

  constructor(context: FailedJobsContext, topic: string | AnyTopic) {
    this.#context = context;
    this.#topic = typeof topic === "string" ? { name: topic } : topic;
    this.#deadLetters = new DeadLetterTopic(context.cluster, this.#topic.name);
  }

  /** Creates the dead letter topic. Throws if it cannot keep letters, before any job depends on it. */
  async prepare(sources: readonly string[]): Promise<void> {
    const { cluster, closing: signal } = this.#context;
    await createDeadLetterTopic(cluster, this.#topic, sources, { signal });
    await this.#deadLetters.checkKeepsLetters({ signal }, this.#topic);
  }

  /** Resolves when the job has its letter, and is accepted. */
  giveUp(chunk: AcquiredChunk, record: ShareRecord, cause: unknown): Promise<void> {
    const writing = this.#write(chunk, record, cause);
    const ended: Promise<unknown> = writing
      .catch(() => undefined)
      .then(() => this.#writing.delete(ended));
    this.#writing.add(ended);
    return writing;
  }

  /** Resolves when the dead letters are written, at the latest after the time. */
  async written(timeoutMs: number): Promise<void> {
    if (this.#writing.size === 0) return;
    const deadline = this.#context.cluster.deadline({ timeoutMs });
    await deadline.within(Promise.all(this.#writing)).catch(() => undefined);
  }

  /** Drops dead letters that are not written: their jobs were released. */
  close(): Promise<void> {
    return this.#deadLetters.close({ drainMs: 0 });
  }

  /** **A job is accepted only after its dead letter is written**, and stays locked until then, so it is never in neither place. */
  async #write(chunk: AcquiredChunk, record: ShareRecord, cause: unknown): Promise<void> {
    const { cluster, options, closing } = this.#context;
    const { topic, partition, offset, attempt } = record;
    const fields = { topic, partition, offset, attempt, deadLetter: this.#topic.name };
    const facts = failureFacts(options.group, attempt, cause);
    const source = chunk.request ?? chunk.originalOf(record);
    const accept = chunk.keep(record);
    let refusal: unknown = clientError("CLOSED", "the consumer is closed");
    const isWritten = await this.#deadLetters.sendPatiently(source, facts, {
      signal: closing,
      isWanted: () => record.lockRemainingMs > 0,
      onRefused: (thrown) => {
        refusal = thrown;
        const message = "a dead letter cannot be written; its job stays locked";
        cluster.logger.error(message, { ...fields, reason: messageOf(thrown) });
      },
    });
    if (!isWritten) throw refusal;
    cluster.logger.warn("a job went to the dead letter topic", { ...fields, reason: facts.error });
    await accept();
  }
}
