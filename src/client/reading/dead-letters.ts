import { messageOf } from "../../core/errors.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { CloseOptions } from "../producer/engine/engine.ts";
import { Producer } from "../producer/producer.ts";
import type { HeaderValue } from "../topics/headers.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import type { RecordDecodeError } from "./topic-decoder.ts";

/** Prefix of the headers that describe the origin of a dead letter. */
export const DEAD_LETTER_PREFIX = "moldau.deadletter.";

/** The longest text of an error in a header, so that it does not make the dead letter too large. */
const FACT_LENGTH_MAX = 2_000;

/**
 * Sends records that cannot be decoded or processed to another topic, with the same key, value and headers. More headers describe
 * the origin and the error. The producer is created with the first record.
 */
export class DeadLetterTopic {
  readonly #cluster: Cluster;
  readonly #topic: string;
  #producer: Producer | undefined;

  constructor(cluster: Cluster, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  send({ record, part, cause }: RecordDecodeError): Promise<void> {
    return this.sendRecord(record, { part, error: messageOf(cause) });
  }

  /** `facts` become headers, after those of the origin. */
  async sendRecord(record: ConsumerRecord, facts: Readonly<Record<string, string>>): Promise<void> {
    const producer = (this.#producer ??= new Producer(this.#cluster));
    const headers: (readonly [name: string, value: HeaderValue])[] = [];
    for (const { key, value } of record.headers) headers.push([key, value]);
    const origin = {
      topic: record.topic,
      partition: `${record.partition}`,
      offset: `${record.offset}`,
      timestamp: `${record.timestamp}`,
      ...facts,
    };
    for (const [name, text] of Object.entries(origin)) {
      headers.push([`${DEAD_LETTER_PREFIX}${name}`, text.slice(0, FACT_LENGTH_MAX)]);
    }
    try {
      await producer.send(this.#topic, { key: record.keyBytes, value: record.valueBytes, headers });
    } catch (thrown) {
      // A producer that was refused its id stays unusable, even after the user has got the right to write.
      if (this.#producer === producer) this.#producer = undefined;
      void producer.close().catch(() => undefined);
      throw thrown;
    }
  }

  async close(options?: CloseOptions): Promise<void> {
    await this.#producer?.close(options);
  }
}
