/** Completes the names and values of fields from the records that the page has loaded. */
import { binaryKeyText } from "../../../selection/binary-key.ts";
import { parseComparisons } from "../../../selection/comparison.ts";
import { whyNotPlain } from "../../../selection/plain-constant.ts";
import { MASK_TEXT, valueAt } from "../../../selection/value-at.ts";
import {
  conditionText,
  problemIn,
  readCondition,
  type Condition,
} from "../../shared/conditions.ts";
import type { MessageRow, Payload } from "../../shared/message-api.ts";
import { exactText } from "../../shared/message-line.ts";
import { jsonOf, leavesOf } from "./field-paths.ts";

const OFFERED_MAX = 8;
const EXAMPLES_MAX = 3;
const VALUE_LENGTH_MAX = 200;
/** Such a string is not read as a number or a keyword. */
const WORD = /^(?!(?:true|false|and)$)\p{L}/iu;
const PHRASES = new Map([
  ["current rows", "the newest record of each key"],
  ["uncommitted", "also open and aborted records"],
]);
const TYPED_COMPARISON = /^(.+?)\s*(!=|<=|>=|=+|<|>)\s*(.*)$/s;

/** For each field, how often each value occurs. The values are written as in a comparison. */
export type FieldValues = ReadonlyMap<string, ReadonlyMap<string, number>>;

export interface Completion {
  readonly label: string;
  readonly hint: string;
  /** Replaces the typed text. */
  readonly text: string;
  /** The text is a whole condition, and not only its beginning. */
  readonly isWhole: boolean;
  /** It finds the typed text, and completes nothing. */
  readonly isText?: boolean;
}

/** Leaves out the fields that a mask hides, and the values of which it hides a part. */
export function fieldValuesOf(rows: readonly MessageRow[]): FieldValues {
  const fields = new Map<string, Map<string, number>>();
  const hidden = new Set<string>();
  for (const row of rows) {
    for (const [field, value] of valuesIn(row)) {
      const values = fields.get(field) ?? new Map<string, number>();
      fields.set(field, values);
      if (row.isMasked && value === MASK_TEXT) hidden.add(field);
      const literal = literalOf(value);
      if (literal === undefined || (row.isMasked && literal.includes(MASK_TEXT))) continue;
      values.set(literal, (values.get(literal) ?? 0) + 1);
    }
  }
  return new Map([...fields].filter(([field]) => !hidden.has(field) && isComparable(field)));
}

function* valuesIn(row: MessageRow): Generator<readonly [field: string, value: unknown]> {
  for (const root of ["value", "key"] as const) {
    const content = jsonOf(row[root]);
    for (const [path, value] of leavesOf(content)) {
      // The name "a.b" hides the field b of an object a.
      if (valueAt(content, path) === value) yield [`${root}.${path}`, value];
    }
  }
  yield ["key", keyOf(row.key)];
  // If a name is there more than once, the last value counts.
  for (const [name, value] of new Map(row.headers.map((header) => [header.key, header.value])))
    yield [`headers.${name}`, value.kind === "binary" ? undefined : wholeText(value)];
  yield ["partition", row.partition];
}

function wholeText(payload: Payload): string | null | undefined {
  if (payload.kind === "null") return null;
  return payload.truncated ? undefined : exactText(payload);
}

function keyOf(key: Payload): string | null | undefined {
  if (key.decoded !== undefined) {
    const content = jsonOf(key);
    if (typeof content === "string" || content === undefined) return content;
    return key.decoded.text;
  }
  if (key.kind !== "binary" || key.truncated) return wholeText(key);
  return binaryKeyText(Uint8Array.from(atob(key.text), (byte) => byte.charCodeAt(0)));
}

function literalOf(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  const json = JSON.stringify(value);
  if (json.length > VALUE_LENGTH_MAX || /^[[{]/.test(json)) return undefined;
  return typeof value === "string" && needsNoQuotes(value) ? value : json;
}

function needsNoQuotes(text: string): boolean {
  return WORD.test(text) && whyNotPlain(text) === undefined;
}

/** Whether a comparison reads the name as this field. */
function isComparable(name: string): boolean {
  const condition: Condition = { name: "where", value: `${name} = 0` };
  if (problemIn(condition) !== undefined) return false;
  const [{ field } = {}] = parseComparisons(condition.value);
  return (field?.path ? `${field.root}.${field.path}` : field?.root) === name;
}

export function completionsOf(typed: string, fields: FieldValues): Completion[] {
  const text = typed.trimStart();
  if (text.startsWith("js:")) return [];
  const [, name, operator = "", begun = ""] = TYPED_COMPARISON.exec(text) ?? [];
  if (name === undefined) return nameCompletions(text.trim(), fields);
  // A user may leave out "value." and "headers.".
  const field = [name, `value.${name}`, `headers.${name}`].find((known) => fields.has(known));
  const wantsString = /^["']/.test(begun);
  const values = mostFrequent(fields.get(field ?? "")).filter(
    (literal) => !wantsString || literal.startsWith('"') || needsNoQuotes(literal),
  );
  // Tab takes the first one, so a value that is complete as it was typed comes before the longer ones.
  const own = field === undefined || begun === "" ? [] : [begun];
  const texts = [...own, ...matching(values, begun.replace(/^["']|["']$/g, ""))]
    .map((literal) => readCondition(`${field} ${operator} ${literal}`))
    .filter((condition) => condition.name !== "search" && problemIn(condition) === undefined)
    .map(conditionText);
  return [...new Set(texts)].map((whole) => ({
    label: whole,
    hint: "",
    text: whole,
    isWhole: true,
  }));
}

function nameCompletions(begun: string, fields: FieldValues): Completion[] {
  const names = matching([...fields.keys(), "offset", "timestamp", ...PHRASES.keys()], begun);
  return names.map((name) => {
    const isWhole = PHRASES.has(name);
    const examples = mostFrequent(fields.get(name)).slice(0, EXAMPLES_MAX).join(", ");
    const hint = PHRASES.get(name) ?? examples;
    return { label: name, hint, text: isWhole ? name : `${name} = `, isWhole };
  });
}

function mostFrequent(values: ReadonlyMap<string, number> = new Map()): string[] {
  return [...values].sort(([, a], [, b]) => b - a).map(([value]) => value);
}

/** The texts that contain `part`. An equal one comes first, and then those that begin with it. */
function matching(texts: readonly string[], part: string): string[] {
  const wanted = part.toLowerCase();
  const rank = (text: string): number => {
    const bare = text.replace(/^"|"$/g, "");
    if (bare === part) return 0;
    return bare.toLowerCase().startsWith(wanted) ? 1 : 2;
  };
  return texts
    .filter((text) => text.toLowerCase().includes(wanted))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, OFFERED_MAX);
}
