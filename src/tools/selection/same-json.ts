import { parseJsonAsWritten } from "../../common/core/exact-json.ts";
import { isObject } from "../../common/schemas/json-text.ts";
import { compareDecimals, decimalOf, nearestFloat } from "./decimal.ts";
import { unlessThrown } from "../../common/core/errors.ts";

/** Returns `undefined` if the text is not JSON. */
export function jsonIn(text: string): unknown {
  return unlessThrown(() => parseJsonAsWritten(text));
}

/**
 * Whether a value is the JSON that a user has written, whatever the order of its fields and the spelling of its numbers.
 *
 * With `isTyped`, a schema gives each field one type. A number then also equals the string with its digits, which is how the
 * 64-bit integers of Protobuf and the decimals of Avro are decoded, and the 32-bit float that is nearest to it.
 */
export function isSameJson(value: unknown, wanted: unknown, isTyped: boolean): boolean {
  if (wanted === undefined || value === wanted) return wanted !== undefined;
  if (Array.isArray(wanted)) {
    if (!Array.isArray(value) || value.length !== wanted.length) return false;
    return wanted.every((item, index) => isSameJson(value[index], item, isTyped));
  }
  if (isObject(wanted)) {
    if (!isObject(value)) return false;
    for (const name in wanted)
      if (!Object.hasOwn(value, name) || !isSameJson(value[name], wanted[name], isTyped))
        return false;
    return Object.keys(value).length === Object.keys(wanted).length;
  }
  if (typeof wanted === "string" || wanted === null || typeof wanted === "boolean") return false;
  if (typeof value === "string") return isTyped && value === JSON.stringify(wanted);
  if (typeof value === "number" && typeof wanted === "number")
    return isTyped && value === Math.fround(wanted) && value === nearestFloat(wanted);
  const [first, second] = [decimalOf(value), decimalOf(wanted)];
  return first !== undefined && second !== undefined && compareDecimals(first, second) === 0;
}
