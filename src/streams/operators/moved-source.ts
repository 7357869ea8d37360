/** The two ends of a repartition that a program has not declared. */
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { andThen } from "../keys/byte-keys.ts";
import { RegistryKeys } from "../keys/registry-keys.ts";
import { byteString, bytesOf } from "../state/byte-string.ts";
import type { Output } from "../task/contract.ts";
import {
  isMissing,
  SOURCE_HEADER,
  SOURCE_KEY_HEADER,
  SOURCE_VALUE_HEADER,
  type Item,
} from "./item.ts";
import { Operator, type Place } from "./operator.ts";
import { Sender, type Route } from "./repartition.ts";
import { plainCodec, rawCodec, type AnyCodec, type RowCodec } from "./row-codec.ts";
import { SCHEMA_HEADERS } from "./sink.ts";
import { Receiver } from "./source.ts";

/**
 * Values keep their bytes, because a codec may return instances that the program cannot store. Values with a
 * registered schema are sent as plain data, and have their bytes in a header.
 */
export function movedCodecOf(source: AnyCodec): RowCodec {
  return source.forClient === undefined && source.schemaHeader === undefined
    ? rawCodec
    : plainCodec;
}

export class MovedSender extends Sender {
  readonly #isCanonical: boolean;
  readonly #keepsValueBytes: boolean;
  /** Whether the key of the current record gets other bytes. */
  #recodesKey = false;

  constructor(place: Place, route: Route, isCanonical: boolean) {
    super(place, route);
    // A key with a schema may depend on a header, which a repartition drops.
    this.#isCanonical = isCanonical || this.task.keys.form(place.keyCodec) instanceof RegistryKeys;
    this.#keepsValueBytes = route.codec === rawCodec;
  }

  protected override headersOf(item: Item): Output["headers"] {
    const origin = item.origin!;
    const value = Buffer.from(`${item.topic} ${item.partition} ${item.offset} ${origin.timestamp}`);
    const headers = [...super.headersOf(item), { key: SOURCE_HEADER, value }];
    for (const header of item.headers) if (SCHEMA_HEADERS.has(header.key)) headers.push(header);
    if (this.#recodesKey) headers.push({ key: SOURCE_KEY_HEADER, value: bytesOf(item.rawKey!) });
    const bytes = this.#keepsValueBytes && !isMissing(item.value) ? null : origin.valueBytes;
    if (!isMissing(bytes)) headers.push({ key: SOURCE_VALUE_HEADER, value: bytes });
    return headers;
  }

  override receive(item: Item): void {
    const { rawKey, value } = item;
    const key =
      rawKey !== null && this.#isCanonical
        ? this.task.keys.identity(this.place.keyCodec, rawKey)
        : rawKey;
    this.#recodesKey = key !== rawKey;
    if (isMissing(value)) this.send(item, key, null);
    else this.send(item, key, this.#keepsValueBytes ? byteString(item.origin!.valueBytes!) : value);
  }
}

/** Gives a branch without state the key as the source has it. */
export class SourceKey extends Operator {
  override receive(item: Item): void {
    const bytes = item.headers.get(SOURCE_KEY_HEADER);
    if (isMissing(bytes)) return this.forward(item);
    const { keyCodec } = this.place;
    const rawKey = byteString(bytes);
    const schema =
      keyCodec.schemaHeader === undefined ? null : item.headers.get(keyCodec.schemaHeader);
    if (!isMissing(schema)) this.task.keys.noteSchemaHeader(keyCodec, rawKey, schema);
    this.forward(item.withKey(rawKey, this.task.decodeKey(keyCodec, rawKey)));
  }
}

export class MovedReceiver extends Receiver {
  readonly #source: AnyCodec;

  constructor(place: Place, source: AnyCodec) {
    super(place, movedCodecOf(source));
    this.#source = source;
  }

  override decode(record: ConsumerRecord): Item | Promise<Item> {
    const decoded = super.decode(record);
    const bytes = movedCodecOf(this.#source) === rawCodec ? record.valueBytes : null;
    if (bytes === null) return decoded;
    return andThen(decoded, (item) =>
      andThen(this.#source.decode(bytes), (value) => item.with(value)),
    );
  }
}
