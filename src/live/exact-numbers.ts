/** Gives the callbacks of a view the exact numbers of a record, because a rounded id could put a row on another user's page. */
import { hasLongNumber, isInteger, significantDigits } from "../core/exact-json.ts";
import { hasOriginalDigits, originalDigits } from "../schemas/json-numbers.ts";

/** Programs print a double with up to this many digits. */
const DOUBLE_DIGITS_MAX = 17;

/** Replaces the numbers that JSON has rounded, in place. `bareJson` is the text of a number that no object encloses. */
export function withExactNumbers(decoded: unknown, bareJson?: string): unknown {
  if (bareJson !== undefined && Number(bareJson) === decoded && hasLongNumber(bareJson))
    return exact(bareJson);
  if (!hasOriginalDigits() || !isObject(decoded) || ArrayBuffer.isView(decoded)) return decoded;
  for (const [name, field] of Object.entries(decoded)) {
    const digits = originalDigits(decoded, name, field);
    if (digits === undefined) withExactNumbers(field);
    else decoded[name] = exact(digits);
  }
  return decoded;
}

/** A decimal that a double cannot hold can be copied and printed, and arithmetic with it throws. */
function exact(text: string): unknown {
  if (isInteger(text)) return BigInt(text);
  const digits = significantDigits(text);
  const printed = Number(text).toPrecision(Math.min(digits.length || 1, DOUBLE_DIGITS_MAX));
  if (significantDigits(printed) === digits) return Number(text);
  return {
    toJSON: () => JSON.rawJSON(text),
    toString: () => text,
    valueOf() {
      throw new TypeError("a number would round this decimal; Number(String(x)) allows that");
    },
  };
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
