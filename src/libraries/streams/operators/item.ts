import { Headers } from "../../client/topics/headers.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { byteString, bytesOf, type ByteString } from "../state/byte-string.ts";
import type { Row } from "../state/state.ts";
import { decodePlainData, encodePlainData } from "./plain-data.ts";
import { decodeOptional, encodeOptional, type RowCodec } from "./row-codec.ts";

/** A record that advances time by more than this may come from a wrong clock. */
export const STEP_MS_MAX = 60_000;
/** The topic, partition, offset and timestamp of a record before a repartition that the program has not declared. */
export const SOURCE_HEADER = "moldau.streams.source";
/** The bytes of the key and the value in the source, if that repartition has changed them. */
export const SOURCE_KEY_HEADER = "moldau.streams.source-key";
export const SOURCE_VALUE_HEADER = "moldau.streams.source-value";

/** The topic record from which an item derives. */
export interface Origin {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly headers: Headers;
  /** A stored item has `valueBytes` only for a dead letter, and may lack a `timestamp` that equals its time. */
  readonly timestamp?: number | undefined;
  readonly valueBytes?: Buffer | null;
}

/** A record that passes through the steps of a task. Callbacks get it as their `Meta`. */
export class Item {
  readonly rawKey: ByteString | null;
  readonly key: unknown;
  readonly value: unknown;
  readonly time: number;
  /** The time to which the item advances stream time. It is below `time` if that may come from a wrong clock. */
  clock: number;
  readonly origin: Origin | undefined;
  /** The path is built on demand, because few programs read an id. */
  #path: string | (() => string) = "";
  /** The last part of the path. */
  #label: string | number | undefined = undefined;
  /** If the item is a change of a table, returns the previous value or null. */
  old: (() => unknown) | undefined = undefined;
  /** If the item is an update of a window, the slot of that window. */
  slot: ByteString = "";

  constructor(
    rawKey: ByteString | null,
    key: unknown,
    value: unknown,
    time: number,
    origin: Origin | undefined,
  ) {
    this.rawKey = rawKey;
    this.key = key;
    this.value = value;
    this.time = this.clock = time;
    this.origin = origin;
  }

  /** Distinguishes the items of one origin. If it begins with "(", it is the whole id. */
  get path(): string {
    if (typeof this.#path !== "string") this.#path = this.#path();
    return this.#label === undefined ? this.#path : `${this.#path}/${this.#label}`;
  }

  set path(path: string | (() => string)) {
    this.#path = path;
    this.#label = undefined;
  }

  get id(): string {
    return formatId(this.origin, this.path);
  }

  get headers(): Headers {
    return this.origin?.headers ?? Headers.none;
  }

  get topic(): string | undefined {
    return sourceOf(this.origin)?.topic;
  }

  get partition(): number | undefined {
    return sourceOf(this.origin)?.partition;
  }

  get offset(): number | undefined {
    return sourceOf(this.origin)?.offset;
  }

  with(value: unknown, time = this.time): Item {
    const item = new Item(this.rawKey, this.key, value, time, this.origin);
    // A result can get its time from a stored row, and so from an unconfirmed jump.
    if (time === this.time || time > this.clock + STEP_MS_MAX) item.clock = this.clock;
    item.#path = this.#path;
    item.#label = this.#label;
    item.slot = this.slot;
    return item;
  }

  withKey(rawKey: ByteString | null, key: unknown, value = this.value): Item {
    const item = new Item(rawKey, key, value, this.time, this.origin);
    item.clock = this.clock;
    item.#path = this.#path;
    item.#label = this.#label;
    item.slot = this.slot;
    item.old = this.old;
    return item;
  }

  /** Sets the clock of a new item, which is never ahead of its time. */
  at(clock: number): this {
    this.clock = Math.min(this.time, Math.floor(clock));
    return this;
  }

  /** Creates one of several results of this item. */
  branch(label: string | number, value: unknown, time = this.time): Item {
    const item = this.with(value, time);
    item.#path = this.path;
    item.#label = label;
    return item;
  }
}

/** Whether a record was read from a repartition that the program has not declared. */
export function isMoved(origin: Origin | undefined): boolean {
  return sourceOf(origin) !== origin;
}

export function sourceOf(origin: Origin | undefined): Omit<Origin, "headers"> | undefined {
  const text = origin?.topic.endsWith("-repartition") && origin.headers.text(SOURCE_HEADER);
  if (typeof text !== "string") return origin;
  const [topic = "", partition, offset, timestamp] = text.split(" ");
  return {
    topic,
    partition: Number(partition),
    offset: Number(offset),
    timestamp: timestamp === undefined ? origin?.timestamp : Number(timestamp),
  };
}

function formatId(origin: Origin | undefined, path: string): string {
  if (origin === undefined || path.startsWith("(")) return path;
  return `${origin.topic}-${origin.partition}@${origin.offset}${path}`;
}

/** The path of a pair in a join. It does not depend on which of the records came first. */
export function pairPath(leftId: string, rightId: string): string {
  return `(${leftId}+${rightId})`;
}

export type KeyedItem = Item & { readonly rawKey: ByteString };

export function isMissing(value: unknown): value is null | undefined {
  return value === null || value === undefined;
}

type StoredHeader = [name: string, value: ByteString | null];
type StoredContent = [timestamp: number, valueBase64: string | null];
type StoredOrigin = [
  topic: string,
  partition: number,
  offset: number,
  headers: StoredHeader[],
  content?: StoredContent,
];
type StoredHead = [path: string, origin?: StoredOrigin, timestamp?: number];

/** Encodes an item that waits in a store: a line of JSON with its path and origin, followed by its value. */
export function encodeItem(
  { origin, path, value, time }: Item,
  codec: RowCodec,
  keepsBytes = false,
): ByteString {
  const head: unknown[] = [path];
  if (origin !== undefined) {
    const headers = Array.from(origin.headers, (header) => [
      header.key,
      header.value && byteString(header.value),
    ]);
    const stored: unknown[] = [origin.topic, origin.partition, origin.offset, headers];
    const bytes = keepsBytes ? origin.valueBytes : undefined;
    if (bytes !== undefined) stored.push([origin.timestamp, bytes && bytes.toString("base64")]);
    head.push(stored);
    if ((origin.timestamp ?? time) !== time) head.push(origin.timestamp);
  }
  return `${encodePlainData(head)}\n${encodeOptional(codec, value)}`;
}

/** Whether an item could not be stored because its value needs a codec or is too large. */
export function isUnstorable(thrown: unknown): thrown is MoldauError {
  return thrown instanceof MoldauError && ["MALFORMED", "ROW_TOO_LARGE"].includes(thrown.code);
}

export function decodeItem(row: Row, key: unknown, codec: RowCodec): Item {
  const end = row.value.indexOf("\n");
  const [path, origin, timestamp] = decodePlainData(row.value.slice(0, end)) as StoredHead;
  const value = decodeOptional(codec, row.value.slice(end + 1));
  const item = new Item(row.key, key, value, row.time, origin && decodeOrigin(origin, timestamp));
  item.path = path;
  return item;
}

/** The id in the first line of an encoded item. */
export function decodeId(line: ByteString): string {
  const [path, origin] = decodePlainData(line) as StoredHead;
  return formatId(origin && decodeOrigin(origin), path);
}

function decodeOrigin(
  [topic, partition, offset, stored, content]: StoredOrigin,
  writtenMs?: number,
): Origin {
  const headers = stored.map(([key, value]) => ({
    key,
    value: value === null ? null : bytesOf(value),
  }));
  const origin = { topic, partition, offset, headers: new Headers(headers), timestamp: writtenMs };
  if (content === undefined) return origin;
  const [timestamp, base64] = content;
  return {
    ...origin,
    timestamp,
    valueBytes: base64 === null ? null : Buffer.from(base64, "base64"),
  };
}
