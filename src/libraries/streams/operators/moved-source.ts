/** The two ends of a repartition that a program has not declared. */
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { RegistryKeys } from "../keys/registry-keys.ts";
import { byteString, bytesOf } from "../state/byte-string.ts";
import type { Output } from "../task/contract.ts";
import {
  isMissing,
  isUnstorable,
  SOURCE_HEADER,
  SOURCE_KEY_HEADER,
  SOURCE_VALUE_HEADER,
  type Item,
} from "./item.ts";
import { Operator, type Place, type TaskContext } from "./operator.ts";
import { Sender, type Route } from "./repartition.ts";
import { plainCodec, rawCodec, type AnyCodec, type RowCodec } from "./row-codec.ts";
import { SCHEMA_HEADERS } from "./sink.ts";
import { Receiver } from "./source.ts";
import { afterward } from "../../client/topics/json-validation.ts";

/** Ends the source header of a record that the branches without state have not read directly. */
const MARK = " all";
/**
 * Follows the timestamp of a record that is sent again for a rebuild. The program forgets the end of the rebuild
 * once it has read its sources that far, although such records may still be in the repartition.
 */
const AGAIN = " again";

export function isSentAgain({ headers }: Item): boolean {
  return headers.text(SOURCE_HEADER)?.includes(AGAIN) === true;
}

/** Plain data is never empty, so no bytes stand for a value that has to be decoded again. */
const plainOrEmpty: RowCodec = {
  name: plainCodec.name,
  encode(value) {
    try {
      return plainCodec.encode(value);
    } catch (thrown) {
      if (isUnstorable(thrown)) return "";
      throw thrown;
    }
  },
  decode: (bytes) => (bytes === "" ? undefined : plainCodec.decode(bytes)),
};

/**
 * Values keep their bytes, because a codec may return instances that the program cannot store. Values with a
 * registered schema are sent as plain data, and have their bytes in a header.
 */
export function movedCodecOf(source: AnyCodec): RowCodec {
  return source.forClient === undefined && source.schemaHeader === undefined
    ? rawCodec
    : plainOrEmpty;
}

/** Decodes the bytes that the value of a moved record has in its source. The result may be a promise. */
export function decodeSourceValue(
  task: TaskContext,
  codec: AnyCodec,
  { headers, origin }: Item,
): unknown {
  const bytes = headers.get(SOURCE_VALUE_HEADER) ?? origin!.valueBytes!;
  const bound = task.codecAt(codec);
  return codec.schemaHeader === undefined
    ? bound.decode(bytes)
    : bound.decode(bytes, headers.get(codec.schemaHeader));
}

interface SenderSettings {
  readonly isCanonical: boolean;
  readonly allBranches?: boolean | "marked";
}

export class MovedSender extends Sender {
  readonly #isCanonical: boolean;
  readonly #keepsValueBytes: boolean;
  readonly #mark: string;
  /** Whether the key of the current record gets other bytes. */
  #recodesKey = false;

  constructor(place: Place, route: Route, { isCanonical, allBranches }: SenderSettings) {
    super(place, route);
    this.#mark = allBranches === "marked" ? MARK : "";
    // A key with a schema may depend on a header, which a repartition drops.
    this.#isCanonical = isCanonical || this.task.keys.form(place.keyCodec) instanceof RegistryKeys;
    this.#keepsValueBytes = route.codec === rawCodec;
  }

  protected override headersOf(item: Item): Output["headers"] {
    const origin = item.origin!;
    const again = this.task.precedesReset(origin) ? AGAIN : "";
    const value = Buffer.from(
      `${item.topic} ${item.partition} ${item.offset} ${origin.timestamp}${again}${this.#mark}`,
    );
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

interface BranchSettings {
  readonly hasState: boolean;
  /** Whether the branch has already read the records without the mark from the source. */
  readonly needsMark: boolean;
}

/** Gives a branch the key as the source has it. */
export class MovedBranch extends Operator {
  readonly #settings: BranchSettings;

  constructor(place: Place, settings: BranchSettings) {
    super(place);
    this.#settings = settings;
  }

  override receive(item: Item): void {
    const { hasState, needsMark } = this.#settings;
    if (needsMark && item.headers.text(SOURCE_HEADER)?.endsWith(MARK) !== true) return;
    const bytes = item.headers.get(SOURCE_KEY_HEADER);
    if (isMissing(bytes)) return this.forward(item);
    const { keyCodec } = this.place;
    const rawKey = byteString(bytes);
    const schema =
      keyCodec.schemaHeader === undefined ? null : item.headers.get(keyCodec.schemaHeader);
    // A store does not keep the header, and could not decode the key without it.
    if (!isMissing(schema) && hasState) return this.forward(item);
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
    if (record.isTombstone) return decoded;
    return afterward(decoded, (item) =>
      movedCodecOf(this.#source) === rawCodec || item.value === undefined
        ? afterward(decodeSourceValue(this.task, this.#source, item), (value) => item.with(value))
        : item,
    );
  }
}
