import { ZERO_UUID, type Uuid } from "../../core/uuid.ts";
import { headersAt, type RecordCursor, type RecordView } from "../../records/record-cursor.ts";
import type { TimestampType } from "../../records/record-batch.ts";
import { Headers } from "../topics/headers.ts";

/** The fields that all records of a batch share. */
export interface RecordOrigin {
  readonly topic: string;
  readonly topicId?: Uuid | undefined;
  readonly partition: number;
  /** The decompressed records. */
  readonly bytes: Buffer;
  readonly baseOffset: number;
  /** Timestamps of the records are relative to this. */
  readonly baseTimestamp: number;
  readonly timestampType: TimestampType;
  readonly leaderEpoch: number;
}

/** Marks a key or value that was not read yet. No codec can return it. */
const unread = Symbol("unread");
const NO_HEADER_VALUES: Readonly<Record<string, string | undefined>> = Object.freeze({});

/**
 * A record that was consumed. Without codecs, its key, value and headers are views of the received bytes. They stay
 * valid, but keep the whole response of the broker in memory: copy what you keep for long.
 *
 * `K` and `V` are the types of the topic's codecs, `H` that of its declared headers, `N` its name.
 */
export class ConsumerRecord<
  K = Buffer | null,
  V = Buffer | null,
  H = Readonly<Record<never, never>>,
  N extends string = string,
> {
  readonly #origin: RecordOrigin;
  readonly #offsetDelta: number;
  readonly #timestampDelta: number;
  readonly #keyStart: number;
  readonly #keyLength: number;
  readonly #valueStart: number;
  readonly #valueLength: number;
  readonly #headersStart: number;
  readonly #headerCount: number;
  #key: unknown = unread;
  #value: unknown = unread;
  #header: unknown = NO_HEADER_VALUES;
  #headers: Headers | undefined;

  /** Creates the record at the position of the cursor. */
  constructor(origin: RecordOrigin, at: RecordPlace) {
    this.#origin = origin;
    this.#offsetDelta = at.offsetDelta;
    this.#timestampDelta = at.timestampDelta;
    this.#keyStart = at.keyStart;
    this.#keyLength = at.keyLength;
    this.#valueStart = at.valueStart;
    this.#valueLength = at.valueLength;
    this.#headersStart = at.headersStart;
    this.#headerCount = at.headerCount;
  }

  get topic(): N {
    // The topic was looked up by this name.
    return this.#origin.topic as N;
  }

  /** The id of the topic, if the consumer knows it. A topic that is deleted and created again has another id. */
  get topicId(): Uuid | undefined {
    const { topicId } = this.#origin;
    return topicId === ZERO_UUID ? undefined : topicId;
  }

  get partition(): number {
    return this.#origin.partition;
  }

  get offset(): number {
    return this.#origin.baseOffset + this.#offsetDelta;
  }

  /** The timestamp in milliseconds since 1970, or -1. Beyond 2^53 it is rounded. */
  get timestamp(): number {
    const { timestampType, baseTimestamp } = this.#origin;
    return timestampType === "LogAppendTime" ? baseTimestamp : baseTimestamp + this.#timestampDelta;
  }

  /** Whether the producer or the broker set the timestamp. Formats before 0.10 have none. */
  get timestampType(): TimestampType {
    return this.#origin.timestampType;
  }

  /** The epoch of the leader that wrote the record; -1 in old formats. */
  get leaderEpoch(): number {
    return this.#origin.leaderEpoch;
  }

  /** The decoded key, or its bytes for a topic without codecs. */
  get key(): K {
    // Without a codec the type is that of the bytes.
    if (this.#key === unread) this.#key = this.keyBytes;
    return this.#key as K;
  }

  /** The decoded value, or its bytes for a topic without codecs. Null is a tombstone. */
  get value(): V {
    if (this.#value === unread) this.#value = this.valueBytes;
    return this.#value as V;
  }

  /** The bytes of the key, with any codec. */
  get keyBytes(): Buffer | null {
    const start = this.#keyStart;
    return this.#keyLength < 0 ? null : this.#origin.bytes.subarray(start, start + this.#keyLength);
  }

  /** The bytes of the value, with any codec. */
  get valueBytes(): Buffer | null {
    const start = this.#valueStart;
    return this.#valueLength < 0
      ? null
      : this.#origin.bytes.subarray(start, start + this.#valueLength);
  }

  /** Whether the value is null. In a compacted topic that deletes earlier records with this key. */
  get isTombstone(): boolean {
    return this.#valueLength < 0;
  }

  /** Decodes the key from the received bytes, without a copy. Null without a key. */
  keyThrough(decode: (bytes: Buffer, start: number, end: number) => unknown): unknown {
    const start = this.#keyStart;
    const length = this.#keyLength;
    return length < 0 ? null : decode(this.#origin.bytes, start, start + length);
  }

  /** Decodes the value from the received bytes, without a copy. Null for a tombstone. */
  valueThrough(decode: (bytes: Buffer, start: number, end: number) => unknown): unknown {
    const start = this.#valueStart;
    const length = this.#valueLength;
    return length < 0 ? null : decode(this.#origin.bytes, start, start + length);
  }

  /** All headers, in order. */
  get headers(): Headers {
    this.#headers ??=
      this.#headerCount === 0
        ? Headers.none
        : new Headers(headersAt(this.#origin.bytes, this.#headersStart, this.#headerCount));
    return this.#headers;
  }

  /** The headers that the topic declares, by name. */
  get header(): H {
    return this.#header as H;
  }

  /** Bytes of key and value. */
  get sizeBytes(): number {
    return Math.max(0, this.#keyLength) + Math.max(0, this.#valueLength);
  }

  /** Sets the decoded key, value and headers. The consumer calls this before the program gets the record. */
  decoded(
    key: unknown,
    value: unknown,
    header: Readonly<Record<string, string>> | undefined,
  ): void {
    this.#key = key;
    this.#value = value;
    if (header !== undefined) this.#header = header;
  }

  /** Plain fields, for logs and JSON. */
  toJSON(): {
    topic: string;
    partition: number;
    offset: number;
    timestamp: number;
    key: K;
    value: V;
    headers: Headers;
  } {
    const { topic, partition, offset, timestamp, key, value, headers } = this;
    return { topic, partition, offset, timestamp, key, value, headers };
  }

  [Symbol.for("nodejs.util.inspect.custom")](): unknown {
    return this.toJSON();
  }
}

/** The positions of a record's parts in the bytes of its origin. */
export type RecordPlace = Pick<
  RecordCursor,
  | "offsetDelta"
  | "timestampDelta"
  | "keyStart"
  | "keyLength"
  | "valueStart"
  | "valueLength"
  | "headersStart"
  | "headerCount"
>;

/** The positions in a record of format 0 or 1, whose origin has offset and timestamp 0. */
export function legacyPlace(view: RecordView): RecordPlace & { readonly bytes: Buffer } {
  // Key and value are views of memory that belongs to this record alone.
  const memory = (view.key ?? view.value)?.buffer;
  return {
    bytes: memory === undefined ? NO_BYTES : Buffer.from(memory),
    offsetDelta: view.offset,
    timestampDelta: view.timestamp,
    keyStart: view.key?.byteOffset ?? 0,
    keyLength: view.key?.length ?? -1,
    valueStart: view.value?.byteOffset ?? 0,
    valueLength: view.value?.length ?? -1,
    headersStart: 0,
    headerCount: 0,
  };
}

const NO_BYTES = Buffer.alloc(0);
