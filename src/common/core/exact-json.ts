/** Parses JSON without rounding its numbers. The console's page loads this file too, so it imports nothing. */

declare global {
  interface JSON {
    /** A number with exactly this text. Every supported Node has it, but not yet the types. */
    rawJSON(text: string): unknown;
    isRawJSON(value: unknown): boolean;
  }
}

/** A double holds all digits of a number with fewer digits and points. */
const LONG_NUMBER_LENGTH = 16;
const INTEGER = /^-?\d+$/;
const EXPONENT = /[eE][+-]?\d+/y;
/** A double turns 1e400 into infinity, and 1e-400 into zero. */
const LARGE_EXPONENT = /[eE][+-]?\d\d\d+\s*(?:[,}\]]|$)/;
/** JavaScript writes 12.50 and 1E3 in another way. */
const OTHER_SPELLING = /(?:\.\d*0|\d[eE][+-]?\d+)\s*(?:[,}\]]|$)/;
const [QUOTE, POINT, ZERO, NINE, LETTER_E] = [0x22, 0x2e, 0x30, 0x39, 0x65];

/**
 * Whether JSON may have a number of 16 or more characters that passes a test. It reads about every 16th character, so digits
 * within a string can pass too.
 */
export function hasLongNumber(text: string, test = exceedsDouble): boolean {
  return longNumberAt(text, 0, test) >= 0;
}

/** The position of the first digit of the next such number that begins at `from` or later, or -1. */
export function longNumberAt(text: string, from: number, test = exceedsDouble): number {
  for (let at = from + LONG_NUMBER_LENGTH - 1; at < text.length; at += LONG_NUMBER_LENGTH) {
    if (!isNumeric(text.charCodeAt(at))) continue;
    let first = at;
    while (first > 0 && isNumeric(text.charCodeAt(first - 1))) first--;
    while (at < text.length && isNumeric(text.charCodeAt(at))) at++;
    if (at - first < LONG_NUMBER_LENGTH || first < from || text.charCodeAt(first - 1) === QUOTE)
      continue;
    EXPONENT.lastIndex = at;
    const hasExponent = (text.charCodeAt(at) | 0x20) === LETTER_E && EXPONENT.test(text);
    if (test(text.slice(first, hasExponent ? EXPONENT.lastIndex : at))) return first;
  }
  return -1;
}

function isNumeric(code: number): boolean {
  return (code >= ZERO && code <= NINE) || code === POINT;
}

/** A computed number such as 0.30000000000000004 is long, but a double gives back its digits. */
function exceedsDouble(number: string): boolean {
  if (isInteger(number))
    return (
      (number.length > LONG_NUMBER_LENGTH && number.charCodeAt(0) !== ZERO) ||
      !Number.isSafeInteger(Number(number))
    );
  const printed = String(Number(number));
  if (printed === number) return false;
  // Java and Python write exponents in their own ways.
  return !/e/i.test(number) || significantDigits(printed) !== significantDigits(number);
}

/** Whether a number of JSON has neither a fraction nor an exponent. */
export function isInteger(number: string): boolean {
  return INTEGER.test(number);
}

/** The digits of a number from its first to its last one that is not zero. */
export function significantDigits(number: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(number.replace(/e.*|\D/gi, ""))?.[0] ?? "";
}

/**
 * As `JSON.parse`, but numbers that JavaScript would round, such as 64-bit ids, keep their text and come out of
 * `JSON.stringify` unchanged.
 */
export function parseExactJson(text: string): unknown {
  const mayRound = hasLongNumber(text) || LARGE_EXPONENT.test(text);
  return mayRound ? parseWithNumbers(text) : JSON.parse(text);
}

/** As {@link parseExactJson}, but 12.50 and 1.0 keep their text too. This takes longer. */
export function parseJsonAsWritten(text: string): unknown {
  const mayChange = hasLongNumber(text) || OTHER_SPELLING.test(text);
  return mayChange ? parseWithNumbers(text) : JSON.parse(text);
}

/** Parses JSON; a number keeps the text that `written` gives it, if JavaScript would write another one. */
export function parseWithNumbers(text: string, written = (source: string) => source): unknown {
  return JSON.parse(text, (_name, value: unknown, context?: { readonly source?: string }) => {
    if (typeof value !== "number" || context?.source === undefined) return value;
    const number = written(context.source);
    return String(value) === number ? value : JSON.rawJSON(number);
  });
}

/** Whether a value is a number that has kept its text. */
export function isRawNumber(value: unknown): boolean {
  return JSON.isRawJSON(value);
}
