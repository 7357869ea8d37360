/** The one rule that says which JSON keys are equal. Stream programs store its results, so they must never change. */
import { hasLongNumber, parseWithNumbers } from "../core/exact-json.ts";
import { isObject } from "./json-text.ts";

/** @throws SyntaxError if the text is not JSON */
export function parseJsonKey(text: string): unknown {
  return hasManyDigits(text) ? parseWithNumbers(text, shortestExact) : JSON.parse(text);
}

/**
 * Drops the schema in which Kafka Connect wraps a key, because that schema names the table. Two keys are equal if the
 * results have the same `orderedText`.
 */
export function withoutConnectSchema(key: unknown): unknown {
  const isWrapped =
    isObject(key) &&
    Object.keys(key).length === 2 &&
    "payload" in key &&
    isObject(key["schema"]) &&
    "type" in key["schema"] &&
    "optional" in key["schema"];
  return isWrapped ? { payload: key["payload"] } : key;
}

function shortestExact(digits: string): string {
  return hasManyDigits(digits) ? digits : String(Number(digits));
}

/** A long number keeps its spelling even if a double has its value. */
function hasManyDigits(text: string): boolean {
  return hasLongNumber(text, () => true);
}
