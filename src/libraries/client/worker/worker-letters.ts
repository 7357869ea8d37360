import { Semaphore } from "../../../common/core/semaphore.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { isRerun } from "../retries/dead-letter-topic.ts";
import { loggable, type WrittenLetter } from "../retries/record-retries.ts";
import { asFirstDelivered } from "../retries/rerun-decoder.ts";
import type { ConsumerRecord } from "../reading/consumer-record.ts";
import { copyRecord } from "../reading/record-copy.ts";
import { RecordDecodeError } from "../reading/topic-decoder.ts";
import type { TopicSelection } from "../reading/topic-selection.ts";
import type { WorkerDeadLetter } from "./worker-function.ts";
import type { WorkerSettings } from "./worker-options.ts";

interface LetterContext {
  readonly cluster: Cluster;
  readonly selection: TopicSelection;
  /** Aborted when the worker has stopped. */
  readonly closing: AbortSignal;
}

/** Counts the dead letters of a worker, and calls `onDeadLetter` for each. */
export class WorkerLetters {
  count = 0;
  readonly #context: LetterContext;
  readonly #settings: WorkerSettings;
  readonly #turns: Semaphore;

  constructor(context: LetterContext, settings: WorkerSettings) {
    this.#context = context;
    this.#settings = settings;
    this.#turns = new Semaphore(settings.concurrency);
  }

  /**
   * **The record is committed only after its callback**, so a crash repeats the callback and does not skip it. An error or a
   * timeout ends the wait, because the letter is already stored. Never rejects.
   */
  async written(letter: WrittenLetter): Promise<void> {
    this.count++;
    if (this.#settings.onDeadLetter !== undefined)
      await this.#turns.run(() => this.#report(letter));
  }

  async #report(written: WrittenLetter): Promise<void> {
    const { cluster, closing } = this.#context;
    const { group, timeoutMs } = this.#settings;
    if (closing.aborted) return;
    const controller = new AbortController();
    try {
      await cluster
        .deadline({ timeoutMs, signal: closing })
        .within(this.#call(written, controller.signal));
    } catch (thrown) {
      controller.abort(thrown);
      if (closing.aborted) return;
      const { topic, partition, offset } = written.record.origin;
      cluster.logger.error("onDeadLetter has failed, and is not called again for this letter", {
        group,
        topic,
        partition,
        offset,
        error: loggable(thrown),
      });
    }
  }

  async #call({ record, error, attempts }: WrittenLetter, signal: AbortSignal): Promise<void> {
    const copy = isRerun(record) ? asFirstDelivered(record) : copyRecord(record);
    const { topic, partition, offset, keyBytes, valueBytes } = copy;
    const isDecoded = !(error instanceof RecordDecodeError) && (await this.#decode(copy));
    const letter: WorkerDeadLetter = {
      topic,
      partition,
      offset,
      keyBytes,
      valueBytes,
      record: isDecoded ? copy : undefined,
      error,
      attempts,
    };
    const { onDeadLetter } = this.#settings;
    await onDeadLetter?.(letter, { signal });
  }

  async #decode(copy: ConsumerRecord): Promise<boolean> {
    const decoder = this.#context.selection.decoderOf(copy.topic);
    try {
      if (decoder === undefined) copy.decoded(copy.keyBytes, copy.valueBytes, undefined);
      else await decoder.decode(copy);
      return true;
    } catch {
      return false;
    }
  }
}
