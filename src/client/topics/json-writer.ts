import { isMap, isSet } from "node:util/types";
import { MoldauError } from "../../core/errors.ts";
import { hasOriginalDigits, originalDigits } from "./json-numbers.ts";

/**
 * As `JSON.stringify`, but without its silent losses: an unchanged number keeps the digits that
 * were read, a `Set` becomes an array, and a `Map` becomes an object.
 */
export function stringifyJson(value: unknown): string | undefined {
  if (hasOriginalDigits()) return JSON.stringify(value, replace);
  const text: string | undefined = JSON.stringify(value);
  // A replacer is slow, and a Map or a Set always shows as an empty object.
  return text?.includes("{}") ? JSON.stringify(value, replace) : text;
}

/** As {@link stringifyJson}, and a `bigint` becomes a number with all its digits. */
export function stringifyJsonWithBigints(value: unknown): string | undefined {
  return JSON.stringify(value, function (this: object, name: string, field: unknown) {
    return typeof field === "bigint" ? JSON.rawJSON(`${field}`) : replace.call(this, name, field);
  });
}

function replace(this: object, name: string, value: unknown): unknown {
  const digits = originalDigits(this, name, value);
  if (digits !== undefined) return JSON.rawJSON(digits);
  if (typeof value !== "object") return value;
  if (isSet(value)) return [...value];
  return isMap(value) ? mapToObject(value) : value;
}

function mapToObject(map: ReadonlyMap<unknown, unknown>): object {
  const entries = [...map].filter(([key]) => typeof key !== "object");
  const object: object = Object.fromEntries(entries);
  if (Object.keys(object).length === map.size) return object;
  throw new MoldauError("a Map has keys that cannot be the names of a JSON object", {
    code: "MALFORMED",
    remedy: "Convert the Map to an array of pairs with [...map].",
  });
}
