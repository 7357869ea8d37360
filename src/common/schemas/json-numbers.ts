/**
 * JSON numbers that a double cannot hold. The parser remembers their digits beside the object or
 * array that contains them, so that a number which nobody changes is written as it was read.
 */
import { sharedByCopies } from "../core/package-copies.ts";

/** Programs print a double with up to this many digits. */
export const DOUBLE_DIGITS_MAX = 17;

const digitsByHolder = sharedByCopies("json-digits", new WeakMap<object, Map<string, string>>());
const seen = sharedByCopies("json-numbers", { hasKeptDigits: false });

const exact = sharedByCopies<{ reading?: { numbers: string[]; isExact: boolean } | undefined }>(
  "json-exact",
  {},
);

/**
 * Until `read` returns, large integers are parsed as `bigint`, and `numbers` gets all numbers of a text that has a long one.
 * `isExact` says whether such a text was parsed in that time.
 */
export function readExactly<T>(numbers: string[], read: () => T): { result: T; isExact: boolean } {
  const reading = (exact.reading = { numbers, isExact: false });
  try {
    return { result: read(), isExact: reading.isExact };
  } finally {
    exact.reading = undefined;
  }
}

/** The list for the numbers of a text that is parsed now, if `readExactly` is running. */
export function exactReading(): string[] | undefined {
  if (exact.reading !== undefined) exact.reading.isExact = true;
  return exact.reading?.numbers;
}

/** Until this is true, no encoder needs to look for original digits. */
export function hasOriginalDigits(): boolean {
  return seen.hasKeptDigits;
}

/** The digits from which a field was rounded, unless the field has changed since. */
export function originalDigits(holder: object, name: string, value: unknown): string | undefined {
  if (!seen.hasKeptDigits || typeof value !== "number") return undefined;
  const digits = digitsByHolder.get(holder)?.get(name);
  return Number(digits) === value ? digits : undefined;
}

/** Whether a number directly in this object or array was rounded. */
export function holdsRoundedNumber(holder: object): boolean {
  return seen.hasKeptDigits && digitsByHolder.has(holder);
}

export function keepDigits(holder: object, name: string, digits: string): void {
  seen.hasKeptDigits = true;
  const fields = digitsByHolder.get(holder) ?? new Map<string, string>();
  digitsByHolder.set(holder, fields.set(name, digits));
}

/** Gives a shallow copy the digits of its original. */
export function shareDigits<T extends object>(original: object, copy: T): T {
  const fields = seen.hasKeptDigits ? digitsByHolder.get(original) : undefined;
  if (fields !== undefined) digitsByHolder.set(copy, fields);
  return copy;
}

/** Gives the result of a callback the digits of its argument, if it looks like `{ ...argument }`. */
export function shareDigitsIfSpread(argument: unknown, result: unknown): unknown {
  if (
    !isHolder(argument) ||
    !holdsRoundedNumber(argument) ||
    !isHolder(result) ||
    Array.isArray(result)
  )
    return result;
  const isSpread =
    !digitsByHolder.has(result) && Object.keys(argument).every((name) => name in result);
  return isSpread ? shareDigits(argument, result) : result;
}

/** Gives the result of a schema, which is mostly a deep copy, the digits of the parsed JSON. */
export function shareDigitsDeeply(parsed: unknown, result: unknown): void {
  if (!seen.hasKeptDigits || parsed === result || !isHolder(parsed) || !isHolder(result)) return;
  shareDigits(parsed, result);
  for (const name of Object.keys(parsed)) shareDigitsDeeply(parsed[name], result[name]);
}

function isHolder(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
