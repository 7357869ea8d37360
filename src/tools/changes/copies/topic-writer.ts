import type { Clock } from "../../../common/platform/clock.ts";
import type {
  RawRecord,
  RecordMetadata,
} from "../../../libraries/client/producer/records/producer-record.ts";
import type { Producer } from "../../../libraries/client/producer/producer.ts";
import { RateLimit } from "./rate-limit.ts";

export interface TopicWriterOptions {
  /** Closed by {@link TopicWriter.close}. */
  readonly producer: Producer;
  readonly topic: string;
  readonly clock: Clock;
  /** The most records per second. Default: no limit. */
  readonly perSecond?: number | undefined;
  /** Stops writing when aborted. Records that were sent before are still acknowledged. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Writes records to one topic at a limited rate. Waits while the producer's buffer is full, and counts written records.
 */
export class TopicWriter {
  /** Records passed to the producer. */
  sent = 0;
  /** Acknowledged records. */
  written = 0;
  /** The first error of a record. */
  error: unknown;
  readonly #options: TopicWriterOptions;
  readonly #rate: RateLimit;
  #last: Promise<RecordMetadata | undefined> = Promise.resolve(undefined);

  constructor(options: TopicWriterOptions) {
    this.#options = options;
    this.#rate = new RateLimit(options.clock, options.perSecond ?? Infinity);
  }

  /** Sends a record once rate and producer allow it. Returns false without sending it if the signal is aborted. */
  async write(record: RawRecord): Promise<boolean> {
    const { producer, topic, signal } = this.#options;
    await this.#rate.next(signal);
    await producer.ready();
    if (signal?.aborted === true) return false;
    this.sent++;
    this.#last = producer.send(topic, record).then(
      (metadata) => {
        this.written++;
        return metadata;
      },
      (thrown: unknown) => {
        this.error ??= thrown;
        return undefined;
      },
    );
    return true;
  }

  /**
   * Waits until every record is acknowledged or has failed. Returns the metadata of the last one, if it was written.
   */
  async close(): Promise<RecordMetadata | undefined> {
    await this.#options.producer.close();
    return this.#last;
  }
}
