/** Keeps the numbers of JSON exact in a view, because a rounded id could put a row on another user's page. */
import type { Codec } from "../client/topics/codec.ts";
import {
  hasLongNumber,
  isInteger,
  parseWithNumbers,
  significantDigits,
} from "../../common/core/exact-json.ts";
import { DOUBLE_DIGITS_MAX, readExactly } from "../../common/schemas/json-numbers.ts";
import { bigintAsNumber, stringifyJson } from "../../common/schemas/json-writer.ts";

const LONG_INTEGER = /(?<![\d.])\d{16}/;

/** Lets a JSON codec read large integers as `bigint`, whatever its options. If a text has a long number, `numbers` gets all its numbers as they are written. */
export function exactCodec(codec: Codec<never, unknown>, numbers: string[]): Codec<never, unknown> {
  if (!codec.name.startsWith("json")) return codec;
  const decode = (bytes: Buffer, header?: Buffer | null, isLast = false): unknown => {
    if (!hasLongNumber(bytes.toString("latin1"))) return codec.decode(bytes, header);
    const { result, isExact } = readExactly(numbers, () => codec.decode(bytes, header));
    if (isExact) return result;
    // A codec that has just fetched its schema parses at once in the second attempt.
    const again = (): unknown => decode(bytes, header, true);
    if (!isLast) return Promise.resolve(result).then(again, again);
    return Promise.resolve(result).then(() => {
      throw new TypeError(
        "its codec may round numbers; use json() or jsonSchema() of this version",
      );
    });
  };
  return { ...codec, forClient: undefined as never, decode };
}

/** @throws TypeError if a key or a channel is one of these numbers, and has lost digits */
export function unrounded(name: unknown, numbers: readonly string[]): unknown {
  if (typeof name === "number" && numbers.some((one) => Number(one) === name && isRounded(one)))
    throw new TypeError("a decimal that a number would round cannot be a key or a channel");
  return name;
}

/** A number that equals a rounded one of `numbers` gets its digits back, and only a `bigint` is written as a long integer. */
export function exactJson(value: unknown, numbers: readonly string[]): string {
  const bigints: string[] = [];
  const json = stringifyJson(value, (one) => {
    bigints.push(String(one));
    return bigintAsNumber(one);
  });
  if (json === undefined) throw new TypeError(`JSON cannot hold a ${typeof value}`);
  if (numbers.length === 0 && !LONG_INTEGER.test(json)) return json;
  const exact = new Set(bigints);
  const originals = new Map<number, string | undefined>();
  for (const text of numbers) {
    // If different numbers have become equal, the origin of a copy is not known.
    const isUnique = !originals.has(Number(text)) || originals.get(Number(text)) === text;
    originals.set(Number(text), isUnique && isRounded(text) ? text : undefined);
  }
  const written = (text: string): string => {
    const number = Number(text);
    if (exact.has(text) || String(number) !== text) return text;
    const isLarge = Math.abs(number) > Number.MAX_SAFE_INTEGER;
    return originals.get(number) ?? (isLarge ? number.toExponential() : text);
  };
  return JSON.stringify(parseWithNumbers(json, written));
}

function isRounded(text: string): boolean {
  if (isInteger(text)) return false;
  const digits = significantDigits(text);
  const printed = Number(text).toPrecision(Math.min(digits.length || 1, DOUBLE_DIGITS_MAX));
  return significantDigits(printed) !== digits;
}
