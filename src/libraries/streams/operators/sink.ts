import { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { codecOf } from "../../client/topics/codec.ts";
import {
  headersToWrite,
  namesAfterSpread,
  type Headers,
  type HeadersInput,
} from "../../client/topics/headers.ts";
import { stringifyJson } from "../../../common/schemas/json-writer.ts";
import type { AnyTopic } from "../../client/topics/topic.ts";
import { MERGED_SESSION, WINDOW_HEADER } from "../../client/topics/window-header.ts";
import type { NewField, NewHeader } from "../../../common/records/build.ts";
import { keyText } from "../keys/key-text.ts";
import { bytesOf } from "../state/byte-string.ts";
import type { Output, UpdatedRow } from "../task/contract.ts";
import { toMilliseconds } from "../topology/event-time.ts";
import { TIME_MS_MAX } from "../topology/windows.ts";
import { sync } from "./callback.ts";
import {
  isMissing,
  SOURCE_HEADER,
  SOURCE_KEY_HEADER,
  SOURCE_VALUE_HEADER,
  type Item,
} from "./item.ts";
import { Operator, type Place } from "./operator.ts";
import type { AnyCodec } from "./row-codec.ts";
import { SENDER_TIME_HEADER, SORT_TIME_HEADER, WRITTEN_TIME_HEADER } from "./sort-time.ts";
import type { Callback } from "./stateless.ts";
import { WindowJson } from "./windows/window-json.ts";

const NO_HEADERS: readonly NewHeader[] = [];
/** Headers that name the schemas of the source's bytes. A consumer would misread the new bytes with them. */
export const SCHEMA_HEADERS = new Set(["__key_schema_id", "__value_schema_id"]);
export const OWN_HEADERS = new Set([
  SOURCE_HEADER,
  SOURCE_KEY_HEADER,
  SOURCE_VALUE_HEADER,
  SORT_TIME_HEADER,
  SENDER_TIME_HEADER,
  WRITTEN_TIME_HEADER,
  WINDOW_HEADER,
]);

/** The headers that a result inherits from its record. */
export function inheritedHeaders(headers: Headers): readonly NewHeader[] {
  return headers.size === 0
    ? NO_HEADERS
    : [...headers].filter(({ key }) => !SCHEMA_HEADERS.has(key) && !OWN_HEADERS.has(key));
}

export interface SinkSettings {
  readonly topic: AnyTopic;
  readonly headers?: Callback<HeadersInput> | undefined;
  readonly key?: Callback | undefined;
  readonly time?: Callback | undefined;
  /** Whether only the last update of each row in a commit is sent. */
  readonly coalesces: boolean;
}

export class Sink extends Operator {
  readonly #settings: SinkSettings;
  readonly #key: AnyCodec;
  readonly #value: AnyCodec;
  readonly #requiredHeaders: readonly string[];
  readonly #allowsNull: boolean;
  readonly #isCompacted: boolean;
  /** Whether string keys go to the producer unchanged, which encodes them directly into its batch. */
  readonly #keepsTextKeys: boolean;
  readonly #hasTextKeys: boolean;
  readonly #keepsKeyBytes: boolean;
  readonly #isPlainJson: boolean;
  readonly #windowJson = new WindowJson();

  constructor(place: Place, settings: SinkSettings) {
    super(place);
    const { key, value, headers, tombstones, config } = settings.topic;
    this.#settings = settings;
    this.#key = place.task.codecAt(key);
    this.#value = place.task.codecAt(value);
    this.#hasTextKeys = this.#key === codecOf("string");
    this.#keepsTextKeys = this.#key === place.keyCodec && this.#hasTextKeys;
    // A key with a schema may have the id of another topic, or none after a repartition.
    this.#keepsKeyBytes = this.#key === place.keyCodec && key.schemaHeader === undefined;
    this.#isPlainJson = this.#value.encode === codecOf("json").encode;
    this.#requiredHeaders = Object.keys(headers).filter((name) => headers[name] === "string");
    this.#isCompacted = config["cleanup.policy"]?.includes("compact") === true;
    this.#allowsNull = tombstones === true || this.#isCompacted;
  }

  override receive(item: Item): void {
    if (item.value === null && !this.#allowsNull) {
      throw new TypeError("the value is null, but the topic is not declared with tombstones: true");
    }
    const headers = this.#headersOf(item);
    const output = this.#encode(item, headers);
    const row = this.#settings.coalesces
      ? { sink: this.place.id, key: item.rawKey, slot: item.slot }
      : undefined;
    if (output instanceof Promise) this.#sendLater(output, item, headers, row);
    else this.task.send(output, row);
  }

  /** A closure in `receive` would cost an allocation for each record. */
  #sendLater(
    output: Promise<Output>,
    item: Item,
    headers: readonly NewHeader[],
    row: UpdatedRow | undefined,
  ): void {
    this.task.sendLater(output, () => this.#encode(item, headers), row);
  }

  #encode(item: Item, headers: readonly NewHeader[]): Output | Promise<Output> {
    const topic = this.#settings.topic.name;
    const timestamp = this.#timestamp(item);
    const key = this.#encodeKey(item);
    if (key === null && this.#isCompacted)
      throw new TypeError("the key is null, but the topic is compacted");
    // Avoid an unhandled rejection, because the codec of the value may throw before the key is awaited.
    if (key instanceof Promise) key.catch(() => undefined);
    const value = this.#encodeValue(item);
    if (key instanceof Promise || value instanceof Promise)
      return whenEncoded({ topic, timestamp, headers }, key, value);
    return { topic, key, value, timestamp, headers };
  }

  #timestamp(item: Item): number {
    if (this.#settings.time === undefined) return item.time;
    const time = toMilliseconds(this.#settings.time(item.value, item));
    if (typeof time === "number" && time >= 0 && time <= TIME_MS_MAX) return Math.floor(time);
    throw new RangeError(`time must return milliseconds since 1970, not ${String(time)}`);
  }

  #encodeKey(item: Item): NewField | Promise<Uint8Array> {
    if (this.#settings.key !== undefined) {
      const changed = sync(this.#settings.key(item.value, item));
      if (isMissing(changed)) return null;
      return this.#hasTextKeys && !(changed instanceof Uint8Array)
        ? keyText(changed)
        : this.#key.encode(changed);
    }
    const { rawKey, key } = item;
    if (rawKey === null) return null;
    // Only an ASCII string equals its `ByteString`.
    if (this.#keepsTextKeys && key === rawKey) return rawKey;
    return this.#keepsKeyBytes || isRoundedFrom(this.#key, key, rawKey)
      ? bytesOf(rawKey)
      : this.#key.encode(key);
  }

  #encodeValue({ value, origin }: Item): NewField | Promise<Uint8Array> {
    if (value === null) return null;
    if (isLargeInteger(value) && origin instanceof ConsumerRecord) {
      const digits = String(origin.valueBytes);
      if (isRoundedFrom(this.#value, value, digits)) return digits;
    }
    if (!this.#isPlainJson) return this.#value.encode(value);
    // The codec reports a value that has no JSON form.
    return this.#windowJson.stringify(value) ?? stringifyJson(value) ?? this.#value.encode(value);
  }

  #headersOf(item: Item): readonly NewHeader[] {
    let headers = inheritedHeaders(item.headers);
    if (this.#settings.headers !== undefined) {
      const given = sync(this.#settings.headers(item.value, item));
      const set = headersToWrite(given);
      const replaced = namesAfterSpread(given);
      if (replaced.size > 0) headers = headers.filter(({ key }) => !replaced.has(String(key)));
      headers = [...headers.filter(({ key }) => !set.some((header) => header.key === key)), ...set];
    }
    const window = item.slot === "" ? undefined : this.#windowHeader(item);
    if (window !== undefined)
      headers = [...headers, { key: WINDOW_HEADER, value: Buffer.from(window) }];
    for (const name of this.#requiredHeaders) {
      if (headers.some(({ key, value }) => key === name && value !== null)) continue;
      throw new TypeError(
        `the topic needs the header "${name}"; set it with the option headers of to()`,
      );
    }
    return headers;
  }

  /** Live views need the start only if windows replace each other, so other topics do not pay for a header in each record. */
  #windowHeader({ value }: Item): string | undefined {
    if (!isWindowResult(value)) return undefined;
    if (value.value === null && Object.keys(value).length === 3) return MERGED_SESSION;
    return this.#allowsNull ? String(value.start) : undefined;
  }
}

function whenEncoded(
  rest: Omit<Output, "key" | "value">,
  key: NewField | Promise<Uint8Array>,
  value: NewField | Promise<Uint8Array>,
): Promise<Output> {
  const both = Promise.all([Promise.resolve(key), Promise.resolve(value)]);
  return both.then(([key, value]) => ({ ...rest, key, value }));
}

/** Whether the steps since `updates()` have kept the form of its results. */
function isWindowResult(value: unknown): value is { start: number; value: unknown } {
  if (typeof value !== "object" || value === null) return false;
  return "start" in value && typeof value.start === "number" && "end" in value && "value" in value;
}

function isLargeInteger(value: unknown): boolean {
  return typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER;
}

/**
 * Whether `value` was rounded from `digits`. A bare JSON number has no enclosing object that could remember
 * its digits.
 */
function isRoundedFrom(codec: AnyCodec, value: unknown, digits: string): boolean {
  return (
    isLargeInteger(value) &&
    codec.name === "json" &&
    /^-?[1-9]\d*$/.test(digits) &&
    Number(digits) === value
  );
}
