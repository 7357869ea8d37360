import { MoldauError } from "../../../common/core/errors.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { Producer } from "../../../libraries/client/producer/producer.ts";
import { refusedBytes } from "../../../libraries/client/producer/records/producer-error.ts";
import type {
  RawRecord,
  RecordMetadata,
} from "../../../libraries/client/producer/records/producer-record.ts";
import { cutSpans, type OffsetSpans, type Place } from "../../selection/offset-spans.ts";
import { RateLimit } from "./rate-limit.ts";

/** Errors that concern one record. The other records are still written. */
export const RECORD_ERRORS: ReadonlySet<string> = new Set([
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
]);
/** Writing stops after so many of these errors, because the result lists their records. */
export const REFUSALS_MAX = 1000;

export interface WriterOptions {
  /** Stops writing. Records that were sent before are still acknowledged. */
  readonly signal: AbortSignal;
  /** The most records per second. Default: no limit. */
  readonly perSecond?: number | undefined;
  /** Gets the number of acknowledged records. */
  readonly onWritten?: ((count: number) => void) | undefined;
}

/** What has happened, also after a failure or a stop. */
export interface Written {
  readonly count: number;
  readonly last?: RecordMetadata | undefined;
  readonly error?: unknown;
  /** The record that got the error, and the number of all that were sent in vain. */
  readonly failed?: (Place & { readonly count: number }) | undefined;
  /** Every record was sent, so `rest` has only the failed ones. */
  readonly isAllSent: boolean;
  /** The offsets in the source of the records that are not written. */
  readonly rest: OffsetSpans;
}

/** A record's place in the source, and its number among the sent records of that partition. */
type Sent = Place & { readonly index: number };

/** Writes records to one topic at a limited rate, and keeps track of those that are not written. */
export class TopicWriter {
  /** Aborted by the caller's signal, or by an error after which nothing more is sent. */
  readonly signal: AbortSignal;
  /** The offsets that are to be written. The source sets them before its first record. */
  planned: OffsetSpans = new Map();
  readonly #producer: Producer;
  readonly #topic: string;
  readonly #options: WriterOptions;
  readonly #rate: RateLimit;
  readonly #halt = new AbortController();
  readonly #lastSent = new Map<number, Sent>();
  readonly #failures: (Sent & { readonly error: unknown })[] = [];
  #count = 0;
  #last: RecordMetadata | undefined;

  constructor(producer: Producer, topic: string, clock: Clock, options: WriterOptions) {
    this.signal = AbortSignal.any([options.signal, this.#halt.signal]);
    this.#producer = producer;
    this.#topic = topic;
    this.#options = options;
    this.#rate = new RateLimit(clock, options.perSecond ?? Infinity);
  }

  /** Runs a source that calls {@link write}, and closes the producer. An error of either is part of the result. */
  async run(source: () => Promise<void>): Promise<Written> {
    let error: unknown;
    await source().catch((thrown: unknown) => (error = this.signal.aborted ? undefined : thrown));
    const isAllSent = error === undefined && !this.signal.aborted;
    await this.#producer.close();
    const failures = this.#failures.sort((a, b) => a.partition - b.partition || a.index - b.index);
    const written = { count: this.#count, last: this.#last, isAllSent };
    const rest = this.#rest(isAllSent);
    // The remedy for the largest record serves the others too.
    const [largest] = failures.toSorted((a, b) => refusedBytes(b.error) - refusedBytes(a.error));
    const blamed = failures.find((one) => !isOfRecord(one.error)) ?? largest;
    if (error !== undefined || blamed === undefined) return { ...written, rest, error };
    return { ...written, rest, error: blamed.error, failed: { ...blamed, count: failures.length } };
  }

  /** Sends a record once rate and producer allow it. Returns false without sending it if the signal is aborted. */
  async write(record: RawRecord, { partition, offset }: Place): Promise<boolean> {
    await this.#rate.next(this.signal);
    await this.#producer.ready();
    if (this.signal.aborted) return false;
    const sent = { partition, offset, index: (this.#lastSent.get(partition)?.index ?? 0) + 1 };
    this.#lastSent.set(partition, sent);
    this.#producer.send(this.#topic, record).then(
      (metadata) => {
        this.#last = metadata;
        this.#count++;
        this.#options.onWritten?.(this.#count);
      },
      (error: unknown) => {
        this.#failures.push({ ...sent, error });
        if (!isOfRecord(error) || this.#failures.length >= REFUSALS_MAX) this.#halt.abort();
      },
    );
    return true;
  }

  /** Failed records that were sent one after the other make one span, because the records between them were not chosen. */
  #rest(isAllSent: boolean): OffsetSpans {
    const spans = this.#failures.map(({ partition, offset, index }, at) => {
      const before = this.#failures[at - 1];
      const follows = before?.partition === partition && before.index === index - 1;
      return { partition, from: follows ? before.offset : offset, until: offset + 1 };
    });
    for (const partition of isAllSent ? [] : this.planned.keys()) {
      const from = (this.#lastSent.get(partition)?.offset ?? -1) + 1;
      spans.push({ partition, from, until: Infinity });
    }
    return cutSpans(this.planned, spans);
  }
}

function isOfRecord(error: unknown): boolean {
  return error instanceof MoldauError && RECORD_ERRORS.has(error.code);
}

/** Begins a message with the record that has failed, if there is one. */
export function withFailedRecord(
  { failed }: Written,
  nameOf: (place: Place) => string,
  message: string,
): string {
  if (failed === undefined) return message;
  const others = failed.count === 1 ? "" : ` and ${countText(failed.count - 1, "other")}`;
  return `record ${nameOf(failed)}${others} failed: ${message}`;
}
