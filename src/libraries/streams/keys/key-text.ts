import { MoldauError } from "../../../common/core/errors.ts";
import { wellFormed } from "../../../common/schemas/plain-value.ts";

/** The string key for a number, a bigint, a boolean or an array of such values. It is their JSON. */
export function keyText(key: unknown): string {
  return typeof key === "string" ? wellFormed(key) : formatPart(key);
}

function formatPart(part: unknown): string {
  if (typeof part === "string" || typeof part === "boolean") return JSON.stringify(part);
  if (typeof part === "bigint") return `${part}`;
  if (part === null || part === undefined) return "null";
  if (Array.isArray(part)) return `[${Array.from(part, formatPart).join()}]`;
  if (typeof part !== "number") {
    throw new MoldauError(`a string key cannot be made of a value of type ${typeof part}`, {
      code: "MALFORMED",
      remedy:
        "Return a string, a number or an array of them. For objects, give keyBy or regroup the option { key: json() }.",
    });
  }
  // A larger number may have been rounded, so different ids would share a key.
  if (Math.abs(part) <= Number.MAX_SAFE_INTEGER) return `${part}`;
  throw new MoldauError(`the number ${part} is not an exact key`, {
    code: "MALFORMED",
    remedy:
      "Return null for a missing key. For an id beyond 2^53, return the bigint that json() reads.",
  });
}
