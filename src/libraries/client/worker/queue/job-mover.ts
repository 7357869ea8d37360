import { messageOf } from "../../../../common/core/errors.ts";
import { DeadLetterTopic } from "../../failures/dead-letter-topic.ts";
import type { FailureNote } from "../../failures/commit-note.ts";
import { readLetterEntry } from "../../failures/letter-headers.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { AcquiredChunk } from "../../share/acquired-chunk.ts";
import type { ShareCore } from "../../share/share-core.ts";
import type { ShareRecord } from "../../share/share-record.ts";

/** How long a stop waits for the jobs that are being moved. After that such a job may run twice. */
const STOP_MS = 2_000;

/** Whether an operator has made this request from a letter. The request of a moved job has no attempts. */
export function wasLetter(request: ConsumerRecord | undefined): boolean {
  return request !== undefined && readLetterEntry(request.headers)?.attempts !== 0;
}

/** Moves jobs to the dead letter topic as requests for a rerun. There they have new attempts and deliveries, and hold up no partition. */
export class JobMover {
  readonly #core: ShareCore;
  readonly #topic: DeadLetterTopic;
  readonly #moves = new Set<Promise<unknown>>();

  constructor(core: ShareCore, deadLetter: string) {
    this.#core = core;
    this.#topic = new DeadLetterTopic(core.cluster, deadLetter);
  }

  /** Never rejects. A job that cannot be moved is taken again, and that costs no delivery. */
  move(
    chunk: AcquiredChunk,
    job: ShareRecord,
    cause: Partial<Pick<FailureNote, "name" | "message">>,
  ): Promise<unknown> {
    const { cluster, options, buffer } = this.#core;
    const { group } = options;
    const { topic, partition, offset } = job;
    const fields = { group, topic, partition, offset };
    const attempts =
      chunk.request === undefined ? 0 : readLetterEntry(chunk.request.headers)?.attempts;
    const facts = { group, attempts, error: cause.message, errorName: cause.name };
    const moving: Promise<unknown> = this.#topic
      .sendRequest(chunk.request ?? chunk.originalOf(job), facts)
      .then(
        // **The job is accepted only after its request is written**, so it is never in neither place.
        () => {
          cluster.logger.info("a job was moved to the dead letter topic as a rerun", fields);
          return job.accept().catch(() => undefined);
        },
        (thrown: unknown) => {
          if (job.isAcknowledged) return;
          const message = "a job cannot be moved to the dead letter topic, so it runs here again";
          cluster.logger.warn(message, { ...fields, reason: messageOf(thrown) });
          buffer.putBack(chunk, job);
          this.#core.wakeLoop();
        },
      )
      .then(() => this.#moves.delete(moving));
    this.#moves.add(moving);
    return moving;
  }

  async drained(): Promise<void> {
    const { cluster } = this.#core;
    // The jobs whose waits the stop has cancelled get here a few promises later.
    await new Promise<void>((resolve) => cluster.platform.clock.defer(resolve));
    const deadline = cluster.deadline({ timeoutMs: STOP_MS });
    await deadline.within(Promise.all(this.#moves)).catch(() => undefined);
  }

  close(): Promise<void> {
    return this.#topic.close({ drainMs: 0 });
  }
}
