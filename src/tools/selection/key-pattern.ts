import { isUtf8 } from "node:buffer";
import { unlessThrown } from "../../common/core/errors.ts";
import { isInteger } from "../../common/core/exact-json.ts";
import { parseJsonKey, withoutConnectSchema } from "../../common/schemas/json-key.ts";
import { isObject, orderedText } from "../../common/schemas/json-text.ts";
import { binaryKeyOf } from "./binary-key.ts";
import { decimalOf } from "./decimal.ts";
import { isSameJson, jsonIn } from "./same-json.ts";
import type { KeyType } from "./selection.ts";

const HEX = /^0x(?:[\da-f]{2})+$|^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
const [TAB, LINE_FEED, RETURN, SPACE, BRACKET, BRACE] = [9, 10, 13, 32, 91, 123];
/** With an escape or an exponent, equal JSON can have other letters and digits. */
const RESPELLED = /\\|\d[eE][+-]?\d+\s*(?:[,}\]]|$)/;

/** Whether bytes are not text: they are not UTF-8, or have a control character other than white space. */
export function isBinary(bytes: Buffer): boolean {
  let isAscii = true;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte < SPACE && byte !== TAB && byte !== LINE_FEED && byte !== RETURN) return true;
    if (byte > 0x7f) isAscii = false;
  }
  return !isAscii && !isUtf8(bytes);
}

/** Whether a key is text, perhaps with control characters between its parts. */
export function isTextKey(key: Buffer): boolean {
  return !isBinary(key) || (key[0]! >= SPACE && key.at(-1)! >= SPACE && isUtf8(key));
}

/** A key to find, in each form in which a producer may have written it. */
export class KeyPattern {
  readonly #text: string;
  readonly #textBytes: Buffer;
  readonly #json: unknown;
  readonly #binaryForms: readonly Buffer[];
  /** The canonical text of the key, if it is JSON. */
  readonly #identity: string | undefined;
  /** Each JSON key that matches has these letters and digits, so that few keys have to be parsed. */
  readonly #words: readonly string[];

  /** The key is text, or the bytes of a record's key. A binary number stands for its digits. */
  constructor(key: Buffer) {
    const binary = isBinary(key) ? binaryKeyOf(key) : undefined;
    this.#text = binary?.text ?? key.toString("utf8");
    this.#textBytes = binary === undefined ? key : Buffer.from(binary.text);
    this.#json = jsonIn(this.#text);
    this.#binaryForms = binaryFormsOf(this.#text);
    const parsed = unlessThrown(() => parseJsonKey(this.#text));
    const [whole, payload] = formsOf(parsed);
    this.#identity =
      parsed === undefined ? undefined : orderedText(whole === parsed ? whole : payload);
    const text = this.#identity ?? this.#text;
    this.#words = RESPELLED.test(`${text},${this.#text}`)
      ? []
      : (text.match(/[a-z]+|[1-9]+/gi) ?? []);
  }

  isText(key: Buffer): boolean {
    return isSame(key, this.#textBytes);
  }

  /** Whether the bytes are the key as a binary number or UUID, or what its hexadecimal digits stand for. They may also be text. */
  isBinaryForm(key: Buffer): boolean {
    for (const form of this.#binaryForms) if (isSame(key, form)) return true;
    return false;
  }

  /** Whether the bytes are an object or an array of JSON that equals the key, or wraps it. */
  isJsonForm(key: Buffer): boolean {
    if (key[0] !== BRACE && key[0] !== BRACKET && key[0]! > SPACE) return false;
    const text = key.toString("utf8");
    if (!this.#words.every((word) => text.includes(word)) && !RESPELLED.test(text)) return false;
    const json = unlessThrown(() => parseJsonKey(text));
    return (isObject(json) || Array.isArray(json)) && this.isDecoded(json, false);
  }

  /** Compares a key that was decoded. With `isTyped`, its schema has one type for each field, unlike JSON. */
  isDecoded(decoded: unknown, isTyped: boolean): boolean {
    return formsOf(decoded).some((form) => {
      if (form === this.#text) return true;
      return isTyped ? isSameJson(form, this.#json, true) : orderedText(form) === this.#identity;
    });
  }

  /** Whether a decoded key has the same fields, or also has none. */
  hasShapeOf(decoded: unknown): boolean {
    const wanted = this.#json;
    return formsOf(decoded).some((form) => {
      if (typeof form === "string" && form === decoded) return true;
      if (!isObject(form))
        return !isObject(wanted) && (wanted !== undefined || typeof form === "string");
      const names = Object.keys(form);
      return (
        isObject(wanted) &&
        names.length === Object.keys(wanted).length &&
        names.every((name) => name in wanted)
      );
    });
  }

  /** Whether the key could be encoded in the 3 bytes that follow a schema id in a key of 8 bytes. */
  get fitsThreeBytes(): boolean {
    const isCompound = isObject(this.#json) || Array.isArray(this.#json);
    return isCompound || this.#textBytes.length <= 3 || Math.abs(Number(this.#text)) <= 2 ** 20;
  }

  /** Whether a binary key could be written like this one. */
  hasShapeOfBinary(key: Buffer): boolean {
    return this.#binaryForms.some(({ length }) => length === key.length);
  }

  /** Compares a key as the type that the user has named. Throws if the bytes are not of that type. */
  isOfType(key: Buffer, type: KeyType): boolean {
    const { text, json } = type(key);
    if (text === this.#text || this.isDecoded(json, typeof json === "number")) return true;
    const hex = text.replaceAll("-", "");
    return hex === key.toString("hex") && hex === this.#text.toLowerCase().replace(/^0x|-/g, "");
  }
}

/** A key, and then each value that it only wraps. A key of Debezium has the forms `{"payload":{"id":17}}`, `{"id":17}` and `17`. */
export function formsOf(key: unknown): unknown[] {
  const forms = [withoutConnectSchema(key)];
  for (let form = forms[0]; isObject(form) && Object.keys(form).length === 1;)
    forms.push((form = Object.values(form)[0]));
  return forms;
}

/** Keys are short, so this is faster than a call of `equals`. */
function isSame(first: Buffer, second: Buffer): boolean {
  if (first.length !== second.length) return false;
  for (let at = first.length - 1; at >= 0; at--) if (first[at] !== second[at]) return false;
  return true;
}

/** The bytes that Java's serializers write for a number, and those of a UUID or of hexadecimal digits. */
function binaryFormsOf(text: string): Buffer[] {
  if (HEX.test(text)) return [Buffer.from(text.replace(/^0x|-/gi, ""), "hex")];
  if (decimalOf(text) === undefined) return [];
  const [double, float] = [Buffer.alloc(8), Buffer.alloc(4)];
  double.writeDoubleBE(Number(text));
  float.writeFloatBE(Number(text));
  // The bytes of a float are those of an ordinary int too, so only a number with a point stands for one.
  if (!isInteger(text)) return Math.fround(Number(text)) === 0 ? [double] : [double, float];
  const integer = BigInt(text);
  const integers = [16, 32, 64]
    .filter((bits) => BigInt.asIntN(bits, integer) === integer)
    .map((bits) =>
      BigInt.asUintN(bits, integer)
        .toString(16)
        .padStart(bits / 4, "0"),
    )
    .map((hex) => Buffer.from(hex, "hex"));
  return Number.isSafeInteger(Number(text)) ? [...integers, double] : integers;
}
