import { messageOf } from "../../core/errors.ts";
import {
  DEAD_LETTER_FORMS,
  needsSmallerForm,
  omissionWarning,
  withOriginAsKey,
  type DeadLetterOrigin,
  type DeadLetterForm,
} from "../../records/dead-letter-forms.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { clientError, isKafkaError, type KafkaError } from "../errors.ts";
import { DEAD_LETTER_PREFIX } from "../failures/letter-headers.ts";
import { WRITE_LARGE_RECORDS } from "../options/topic-limits.ts";
import type { CloseOptions } from "../producer/engine/engine.ts";
import { Producer } from "../producer/producer.ts";
import type { RawRecord } from "../producer/records/producer-record.ts";
import type { HeaderValue } from "../topics/headers.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import type { RecordDecodeError } from "./topic-decoder.ts";

/** The longest text of an error in a header, so that it does not make the dead letter too large. */
const FACT_LENGTH_MAX = 2_000;
/** The same for the smallest form of a dead letter. The name of a topic still fits. */
const SHORT_FACT_LENGTH_MAX = 250;

type Header = readonly [name: string, value: HeaderValue];

/**
 * Sends records that cannot be decoded or processed to another topic, with the same key, value and headers. More headers describe
 * the origin and the error. Producers are created when they are first needed.
 */
export class DeadLetterTopic {
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #producers = new Map<DeadLetterForm["compression"], Producer>();
  #isClosed = false;

  /** The topic that the option `onDecodeError` names, if it names one. */
  static forDecodeErrors(
    cluster: Cluster,
    onDecodeError: string | { readonly deadLetter: string },
  ): DeadLetterTopic | undefined {
    return typeof onDecodeError === "object"
      ? new DeadLetterTopic(cluster, onDecodeError.deadLetter)
      : undefined;
  }

  constructor(cluster: Cluster, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  send({ record, part, cause }: RecordDecodeError): Promise<void> {
    return this.sendRecord(record, { part, error: messageOf(cause) });
  }

  /** `facts` become headers, after those of the origin. */
  async sendRecord(record: ConsumerRecord, facts: Readonly<Record<string, string>>): Promise<void> {
    let refusal: unknown;
    for (const { compression, omits } of DEAD_LETTER_FORMS) {
      refusal = await this.#write(compression, buildLetter(record, facts, omits), record);
      if (refusal !== undefined) continue;
      if (omits === undefined) return;
      const { topic, partition, offset } = record;
      const fields = { topic, partition, offset, deadLetter: this.#topic };
      return this.#cluster.logger.warn(omissionWarning(omits), fields);
    }
    throw refusal;
  }

  async close(options?: CloseOptions): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#producers.values(), (producer) => producer.close(options)));
  }

  /** Returns the error if the letter is too large, and throws other errors. */
  async #write(
    compression: DeadLetterForm["compression"],
    letter: RawRecord,
    origin: DeadLetterOrigin,
  ): Promise<KafkaError | undefined> {
    if (this.#isClosed) throw clientError("CLOSED", "the consumer is closed");
    const producer =
      this.#producers.get(compression) ??
      new Producer(this.#cluster, { ...WRITE_LARGE_RECORDS, compression });
    this.#producers.set(compression, producer);
    try {
      await producer.send(this.#topic, letter);
      return undefined;
    } catch (thrown) {
      if (isKafkaError(thrown) && needsSmallerForm(thrown.code)) return thrown;
      if (isKafkaError(thrown) && thrown.code === "INVALID_RECORD" && letter.key === null)
        return this.#write(compression, withOriginAsKey(letter, origin), origin);
      // A producer that was refused its id stays unusable, even after the user is allowed to write.
      if (this.#producers.get(compression) === producer) this.#producers.delete(compression);
      void producer.close().catch(() => undefined);
      throw thrown;
    }
  }
}

function buildLetter(
  record: ConsumerRecord,
  facts: Readonly<Record<string, string>>,
  omits: DeadLetterForm["omits"],
): RawRecord {
  const { topic, partition, offset, timestamp } = record;
  const origin = Object.entries({ topic, partition, offset, timestamp, ...facts });
  if (omits === "content") {
    origin.push(["truncated", "true"]);
    return { key: null, value: null, headers: factHeaders(origin, SHORT_FACT_LENGTH_MAX) };
  }
  const own = Array.from(record.headers, ({ key, value }): Header => [key, value]);
  const kept = omits === "origin" ? Object.entries({ topic }) : origin;
  const headers = [...own, ...factHeaders(kept, FACT_LENGTH_MAX)];
  return { key: record.keyBytes, value: record.valueBytes, headers };
}

function factHeaders(facts: readonly [string, string | number][], lengthMax: number): Header[] {
  return facts.map(([name, fact]) => [DEAD_LETTER_PREFIX + name, `${fact}`.slice(0, lengthMax)]);
}
