/** The two ends of a repartition that a program has not declared. */
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { andThen } from "../keys/byte-keys.ts";
import { RegistryKeys } from "../keys/registry-keys.ts";
import { byteString } from "../state/byte-string.ts";
import type { Output } from "../task/contract.ts";
import { isMissing, SOURCE_HEADER, type Item } from "./item.ts";
import type { Place } from "./operator.ts";
import { Sender, type Route } from "./repartition.ts";
import { plainCodec, rawCodec, type AnyCodec, type RowCodec } from "./row-codec.ts";
import { Receiver } from "./source.ts";

/**
 * Values keep their bytes, because a codec may return instances that the program cannot store. Values with a
 * registered schema do not, because a repartition drops the header that may name the schema.
 */
export function movedCodecOf(source: AnyCodec): RowCodec {
  return source.forClient === undefined && source.schemaHeader === undefined
    ? rawCodec
    : plainCodec;
}

export class MovedSender extends Sender {
  readonly #isCanonical: boolean;
  readonly #keepsValueBytes: boolean;

  constructor(place: Place, route: Route, isCanonical: boolean) {
    super(place, route);
    // A key with a schema may depend on a header, which a repartition drops.
    this.#isCanonical = isCanonical || this.task.keys.form(place.keyCodec) instanceof RegistryKeys;
    this.#keepsValueBytes = route.codec === rawCodec;
  }

  protected override headersOf(item: Item): Output["headers"] {
    const value = Buffer.from(`${item.topic} ${item.partition} ${item.offset}`);
    return [...super.headersOf(item), { key: SOURCE_HEADER, value }];
  }

  override receive(item: Item): void {
    const { rawKey, value } = item;
    const key =
      rawKey !== null && this.#isCanonical
        ? this.task.keys.identity(this.place.keyCodec, rawKey)
        : rawKey;
    if (isMissing(value)) this.send(item, key, null);
    else this.send(item, key, this.#keepsValueBytes ? byteString(item.origin!.valueBytes!) : value);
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
