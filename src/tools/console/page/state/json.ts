/** Parses JSON without loss: numbers that JavaScript would round or reformat keep their original digits. */
import { isRawNumber, parseWithNumbers } from "../../../../common/core/exact-json.ts";
import { unlessThrown } from "../../../../common/core/errors.ts";

/** Older browsers cannot keep a number as text. */
const HAS_RAW_JSON = "rawJSON" in (JSON as object);

/** Deeper JSON is shown as text: functions that call themselves for each level would exceed the stack. */
const DEPTH_MAX = 500;

/** Whether arrays and objects in the text are nested more than `DEPTH_MAX` levels deep. */
export function isTooDeep(text: string): boolean {
  // Each level has two brackets.
  if (text.length < DEPTH_MAX * 2) return false;
  let depth = 0;
  let isString = false;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') isString = !isString;
    else if (isString) at += character === "\\" ? 1 : 0;
    else if (character === "[" || character === "{") depth++;
    else if (character === "]" || character === "}") depth--;
    if (depth > DEPTH_MAX) return true;
  }
  return false;
}

/** Parses JSON. Throws if it is invalid or nested too deeply. */
export function parseJson(text: string): unknown {
  if (isTooDeep(text)) throw new RangeError(`JSON with more than ${DEPTH_MAX} levels`);
  return HAS_RAW_JSON ? parseWithNumbers(text) : JSON.parse(text);
}

/** The text with indentation, or as it is if it is not valid JSON. */
export function indentJson(text: string): string {
  return unlessThrown(() => JSON.stringify(parseJson(text), null, 2)) ?? text;
}

/** Whether the value is a number that keeps its original text. `JSON.stringify` returns that text. */
export function isExactNumber(value: unknown): boolean {
  return HAS_RAW_JSON && isRawNumber(value);
}
