import { holdsRoundedNumber } from "../../../../common/schemas/json-numbers.ts";
import { stringifyJson } from "../../../../common/schemas/json-writer.ts";

const FIELDS = ["start", "end", "value"];
const COUNT_MAX = 255;
const WINDOWS_MAX = 16;

/**
 * Remembers the JSON of the small counts of the last windows. Many keys have the same result, and `JSON.stringify`
 * is slow with the digits of the two times.
 */
export class WindowJson {
  readonly #starts = new Float64Array(WINDOWS_MAX).fill(NaN);
  readonly #ends = new Float64Array(WINDOWS_MAX);
  /** For each window, its texts by count. */
  readonly #texts: (string[] | undefined)[] = [];
  #newest = 0;

  /** Returns `undefined` for any other value, and for the first result of a window. */
  stringify(result: unknown): string | undefined {
    if (!hasWindowFields(result)) return undefined;
    const { start, end, value } = result;
    if (!isSmallCount(value) || typeof start !== "number" || typeof end !== "number")
      return undefined;
    for (let age = 0; age < WINDOWS_MAX; age++) {
      const at = (this.#newest + WINDOWS_MAX - age) % WINDOWS_MAX;
      if (this.#starts[at] === start && this.#ends[at] === end)
        return ((this.#texts[at] ??= [])[value] ??= stringifyJson({ start, end, value })!);
    }
    this.#newest = (this.#newest + 1) % WINDOWS_MAX;
    this.#starts[this.#newest] = start;
    this.#ends[this.#newest] = end;
    this.#texts[this.#newest] = undefined;
    return undefined;
  }
}

function isSmallCount(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= COUNT_MAX;
}

function hasWindowFields(value: unknown): value is Record<"start" | "end" | "value", unknown> {
  if (typeof value !== "object" || value === null) return false;
  let count = 0;
  for (const name in value) if (name !== FIELDS[count++]) return false;
  if (count < FIELDS.length || "toJSON" in value) return false;
  return Object.getPrototypeOf(value) === Object.prototype && !holdsRoundedNumber(value);
}
