import { sharedByCopies } from "../../../common/core/package-copies.ts";
import { ZERO_UUID, type Uuid } from "../../../common/core/uuid.ts";
import type { RecordCursor, RecordView } from "../../../common/records/record-cursor.ts";
import type { TimestampType } from "../../../common/records/record-batch.ts";
import { Headers } from "../topics/headers.ts";
import { bufferView } from "./buffer-view.ts";

/** The fields that all records of a batch share. */
export interface RecordOrigin {
  readonly topic: string;
  readonly topicId?: Uuid | undefined;
  readonly partition: number;
  /** The decompressed records. */
  readonly bytes: Buffer;
  /** `bytes.buffer` and `bytes.byteOffset`, which are too slow to read for each record. */
  readonly memory?: ArrayBufferLike;
  readonly memoryStart?: number;
  readonly baseOffset: number;
  /** Timestamps of the records are relative to this. */
  readonly baseTimestamp: number;
  readonly timestampType: TimestampType;
  readonly leaderEpoch: number;
  /** Whether codecs will set the key and value of each record. */
  readonly hasCodecs?: boolean;
  /** The headers of the records that have none. */
  noHeaders?: Headers | undefined;
  /** A copy of `bytes` that the program cannot change. */
  original?: Buffer | undefined;
}

/** The positions of a record's parts in the bytes of its origin. `at` is the end of the record. */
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
  | "at"
>;

/** The position and timestamp of a record in the topic to which it was first written. */
export interface FirstPosition<N extends string = string> {
  readonly topic: N;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

/** Few records fail or run again, so the others do not pay for these fields. */
const attempts = new WeakMap<object, number>();
const origins = new WeakMap<object, FirstPosition>();

export function setAttempt(record: ConsumerRecord, attempt: number): void {
  if (attempt > 1) attempts.set(record, attempt);
}

/** The headers of dead letters that run again, by which a copy such as `{ ...record }` is known too. */
export const rerunHeaders: WeakSet<object> = sharedByCopies("rerun-headers", new WeakSet());

export function setOrigin(record: ConsumerRecord, origin: FirstPosition): void {
  origins.set(record, origin);
}

let readOrigin: (record: ConsumerRecord) => RecordOrigin;
let readPlace: (record: ConsumerRecord, offset: number) => RecordPlace;

/** The batch in which a record was received. */
export function batchOf(record: ConsumerRecord): RecordOrigin {
  return readOrigin(record);
}

/** The place of a record in its batch. The caller gives the offset, because the program may have changed that field. */
export function placeOf(record: ConsumerRecord, offset: number): RecordPlace {
  return readPlace(record, offset);
}

const NO_HEADER_VALUES: Readonly<Record<string, string | undefined>> = Object.freeze({});

/**
 * A record that was consumed. Without codecs, its key, value and headers are views of the received bytes. They stay
 * valid, but keep the whole response of the broker in memory: copy what you keep for long.
 *
 * Two records are deeply equal if their topic, partition, offset, timestamp, key, value and headers are.
 *
 * `K` and `V` are the types of the topic's codecs, `H` that of its declared headers, `N` its name.
 */
export class ConsumerRecord<
  K = Buffer | null,
  V = Buffer | null,
  H = Readonly<Record<never, never>>,
  N extends string = string,
> {
  // Test frameworks, spreading and `structuredClone` see only own fields, so these must not be getters.
  readonly topic: N;
  readonly partition: number;
  readonly offset: number;
  /** The timestamp in milliseconds since 1970, or -1. Beyond 2^53 it is rounded. */
  readonly timestamp: number;
  /** The decoded key, or its bytes for a topic without codecs. */
  readonly key: K;
  /** The decoded value, or its bytes for a topic without codecs. Null is a tombstone. */
  readonly value: V;
  /** All headers, in order. */
  readonly headers: Headers;
  readonly #origin: RecordOrigin;
  readonly #keyStart: number;
  readonly #keyLength: number;
  readonly #valueStart: number;
  readonly #valueLength: number;
  readonly #headersStart: number;
  readonly #end: number;
  readonly #timestampDelta: number;
  #header: unknown = NO_HEADER_VALUES;

  static {
    readOrigin = (record) => record.#origin;
    readPlace = (record, offset) => ({
      offsetDelta: offset - record.#origin.baseOffset,
      timestampDelta: record.#timestampDelta,
      keyStart: record.#keyStart,
      keyLength: record.#keyLength,
      valueStart: record.#valueStart,
      valueLength: record.#valueLength,
      headersStart: record.#headersStart,
      headerCount: Math.sign(record.#end - record.#headersStart),
      at: record.#end,
    });
  }

  /** Creates the record at the position of the cursor. */
  constructor(origin: RecordOrigin, at: RecordPlace) {
    const { baseTimestamp, hasCodecs } = origin;
    this.#origin = origin;
    this.#keyStart = at.keyStart;
    this.#keyLength = at.keyLength;
    this.#valueStart = at.valueStart;
    this.#valueLength = at.valueLength;
    this.#headersStart = at.headersStart;
    this.#end = at.at;
    this.#timestampDelta = at.timestampDelta;
    // The topic was looked up by this name.
    this.topic = origin.topic as N;
    this.partition = origin.partition;
    this.offset = origin.baseOffset + at.offsetDelta;
    this.timestamp =
      origin.timestampType === "LogAppendTime" ? baseTimestamp : baseTimestamp + at.timestampDelta;
    // Without a codec the type is that of the bytes. With one, `decoded` sets both.
    this.key = (hasCodecs === true ? null : this.keyBytes) as K;
    this.value = (hasCodecs === true ? null : this.valueBytes) as V;
    this.headers =
      at.headerCount === 0
        ? (origin.noHeaders ??= new Headers(NO_BYTES))
        : new Headers(viewOf(origin, at.headersStart, at.at - at.headersStart));
  }

  /** The id of the topic, if the consumer knows it. A topic that is deleted and created again has another id. */
  get topicId(): Uuid | undefined {
    const { topicId } = this.#origin;
    return topicId === ZERO_UUID ? undefined : topicId;
  }

  /** Whether the producer or the broker set the timestamp. Formats before 0.10 have none. */
  get timestampType(): TimestampType {
    return this.#origin.timestampType;
  }

  /** The epoch of the leader that wrote the record; -1 in old formats. */
  get leaderEpoch(): number {
    return this.#origin.leaderEpoch;
  }

  /** The bytes of the key, with any codec. */
  get keyBytes(): Buffer | null {
    return this.#keyLength < 0 ? null : viewOf(this.#origin, this.#keyStart, this.#keyLength);
  }

  /** The bytes of the value, with any codec. */
  get valueBytes(): Buffer | null {
    return this.#valueLength < 0 ? null : viewOf(this.#origin, this.#valueStart, this.#valueLength);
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

  /** The headers that the topic declares, by name. */
  get header(): H {
    return this.#header as H;
  }

  /** The number of this attempt with the option `retry`, from 1. It includes the attempts that former members have reported. */
  get attempt(): number {
    return attempts.get(this) ?? 1;
  }

  /** Whether the record has been a dead letter, and runs again on request. */
  get isRerun(): boolean {
    return origins.has(this);
  }

  /** The first position of the record. It differs from its own only if a dead letter is run again from the dead letter topic. */
  get origin(): FirstPosition<N> {
    const { topic, partition, offset, timestamp } = this;
    // A rerun comes from one of the selected topics.
    return (
      (origins.get(this) as FirstPosition<N> | undefined) ?? { topic, partition, offset, timestamp }
    );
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
    // oxlint-disable-next-line typescript/no-this-alias -- the fields are read-only for programs
    const fields: { key: unknown; value: unknown } = this;
    fields.key = key;
    fields.value = value;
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

function viewOf(origin: RecordOrigin, start: number, length: number): Buffer {
  const { bytes, memory = bytes.buffer, memoryStart = bytes.byteOffset } = origin;
  return bufferView(memory, memoryStart + start, length);
}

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
    at: 0,
  };
}

const NO_BYTES = Buffer.alloc(0);
