/**
 * Parses JSON without changing its integers. A reviver would take six times as long as `JSON.parse`, so each long number is
 * replaced by a marked string in the text, and put back in the parsed value.
 */
import { hasLongNumber, isInteger, longNumberAt, significantDigits } from "../core/exact-json.ts";
import { DOUBLE_DIGITS_MAX, exactReading, keepDigits } from "./json-numbers.ts";
import { hasToJson } from "./plain-value.ts";

type Holder = Record<string, unknown>;

/** Returns the value of a long number, which is the field `name` of `holder`. */
export type LongNumber = (digits: string, holder: object, name: string) => unknown;

/** An integer beyond 2^53 is a `bigint`. */
export const withBigint: LongNumber = (digits, holder, name) => {
  if (!isInteger(digits)) return rounded(digits, holder, name);
  // The program's `BigInt.prototype.toJSON` would write another spelling, which moves a key to another partition.
  if (hasToJson(0n)) keepDigits(holder, name, digits);
  return BigInt(digits);
};

/** A `number`, whose digits are kept for writing. */
export const rounded: LongNumber = (digits, holder, name) => {
  const number = Number(digits);
  if (String(number) !== digits) keepDigits(holder, name, digits);
  return number;
};

/** A number that a double would change is a `JSON.rawJSON`. */
export const withRawJson: LongNumber = (digits, holder, name) => {
  const isExact = isInteger(digits) || significantDigits(digits).length > DOUBLE_DIGITS_MAX;
  return isExact && String(Number(digits)) !== digits
    ? JSON.rawJSON(digits)
    : rounded(digits, holder, name);
};

/** JSON has no other spelling for the character 0. */
const MARK = "\\u0000";
/** A valid number that is not in the place of a name. */
const NUMBER = /(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?(?=\s*(?:[,}\]]|$))/y;
const [SPACE, QUOTE, COMMA, MINUS, COLON] = [0x20, 0x22, 0x2c, 0x2d, 0x3a];
const [BRACKET, BACKSLASH, BRACE] = [0x5b, 0x5c, 0x7b];

/** @throws SyntaxError as `JSON.parse` does */
export function parseJson(text: string, longNumber: LongNumber): unknown {
  let at = longNumberAt(text, 0);
  if (at < 0) return JSON.parse(text);
  const numbers = exactReading();
  if (numbers !== undefined) return parseWithReviver(text, withBigint, numbers);
  if (text.includes(MARK)) return parseWithReviver(text, longNumber);
  const found: string[] = [];
  let marked = "";
  let copied = 0;
  let isQuoted = false;
  for (let known = 0; at >= 0; at = longNumberAt(text, at + 1)) {
    isQuoted = isInString(text, at, known, isQuoted);
    known = NUMBER.lastIndex = at;
    if (isQuoted || !NUMBER.test(text)) continue;
    const start = text.charCodeAt(at - 1) === MINUS ? at - 1 : at;
    // Otherwise these digits are an exponent.
    if (start > 0 && !mayPrecedeValue(text.charCodeAt(start - 1))) continue;
    marked += `${text.slice(copied, start)}"${MARK}${found.length}"`;
    copied = NUMBER.lastIndex;
    found.push(text.slice(start, copied));
  }
  if (found.length === 0) return JSON.parse(text);
  const root = [JSON.parse(marked + text.slice(copied))];
  restore(root, found, longNumber, found.length);
  return root[0];
}

/** Whether a position is inside a string. It looks back to a quote that leaves no doubt, or to a position that is `known`. */
function isInString(text: string, at: number, known: number, isKnownInString: boolean): boolean {
  let isFlipped = false;
  while (--at >= known) {
    if (text.charCodeAt(at) !== QUOTE) continue;
    let before = at - 1;
    while (text.charCodeAt(before) === BACKSLASH) before--;
    const isEscaped = (at - before) % 2 === 0;
    if (isEscaped) return !isFlipped;
    if (at > 0 && !mayPrecedeValue(text.charCodeAt(at - 1))) return isFlipped;
    isFlipped = !isFlipped;
  }
  return isKnownInString !== isFlipped;
}

function mayPrecedeValue(code: number): boolean {
  return code <= SPACE || code === COLON || code === COMMA || code === BRACKET || code === BRACE;
}

/** Replaces the marked strings, until none is `left`. Returns how many are still left. */
function restore(value: object, found: string[], longNumber: LongNumber, left: number): number {
  const holder = value as Holder;
  const names = Array.isArray(value) ? undefined : Object.keys(value);
  const { length } = names ?? (value as unknown[]);
  for (let index = 0; index < length && left > 0; index++) {
    const name = names === undefined ? index : names[index]!;
    const field = holder[name];
    if (typeof field === "string") {
      if (field.length < 2 || field.charCodeAt(0) !== 0) continue;
      holder[name] = longNumber(found[Number(field.slice(1))]!, holder, String(name));
      left--;
    } else if (typeof field === "object" && field !== null)
      left = restore(field, found, longNumber, left);
  }
  return left;
}

function parseWithReviver(text: string, longNumber: LongNumber, numbers?: string[]): unknown {
  return JSON.parse(text, function (this: object, name, value, context?: { source?: string }) {
    const digits = context?.source;
    if (typeof value !== "number" || digits === undefined) return value;
    numbers?.push(digits);
    return hasLongNumber(digits) ? longNumber(digits, this, name) : value;
  });
}
