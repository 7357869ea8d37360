/** The conditions of the search bar. The page and the server check them with the same code. */
import { MoldauError } from "../../../common/core/errors.ts";
import { parseComparisons } from "../../selection/comparison.ts";
import { likelyField } from "../../selection/field.ts";
import { whyNotPlain } from "../../selection/plain-constant.ts";
import { selectionRefusal } from "../../selection/refusal.ts";
import { jsonIn } from "../../selection/same-json.ts";

/** The conditions that one request may have. */
export const CONDITIONS_MAX = 50;

const NAMES = [
  "search",
  "key",
  "partition",
  "where",
  "uncommitted",
  "rows",
  "leftOut",
  "filter",
  "refused",
] as const;
/** The values of `rows`, as a user types them. */
const ROWS = new Map([
  ["current", "current rows"],
  ["all", "with replaced records"],
]);
const LEFT_OUT_KINDS = ["unreadable", "type", "schema"];
/** Text that begins like JSON is searched as it is. */
const LIKE_COMPARISON = /^[^"'[{<].*[=<>]|^[=>]|^\S+\s+is\s+(?:["']|(?:un)?readable$)/is;
/** Text that begins with a field is meant as a condition, also in the syntax of another tool. */
const BEGINS_WITH_FIELD =
  /^(?:not\s+|[-!(]\s*)*(?:(?:value|key|headers?)[.[]\S|(?:value|key|headers?|topic|partition|offset|timestamp)[\s:~])/i;
/** `key:a`, `partition:1`, `is null` and `is not null`. Strings are matched so that they stay as they are. */
const OTHER_SPELLINGS =
  /"(?:[^"\\]|\\.)*"|'[^']*'|(?<=^|\sand\s)(key|partition)\s*:(?!=)\s*|\sis\s+(not\s+)?(null)(?=$|\s+and\s|\s*&&)/gi;

/**
 * A condition is one query parameter, in the address of the page and in each route that chooses records. A record must have
 * every `search` and meet every `where`, and have one of the `key`s and one of the `partition`s.
 *
 * - `search`: text in the key, the value or a header
 * - `key`: the exact key
 * - `partition`: a number
 * - `where`: comparisons
 * - `uncommitted`: `1` adds the records of open and aborted transactions
 * - `rows`: `current` has only the newest record of each key. That is the default of a sum over a compacted topic, unless this is `all`
 * - `leftOut`: in place of the matches, the records that the other conditions could not decide, for this kind of reason
 * - `filter`: JavaScript, which only the page runs. It sends `filtered=1` instead
 * - `refused`: comparisons that the bar has refused, although a `where` in an address may have them. It is always invalid
 */
export interface Condition {
  readonly name: (typeof NAMES)[number];
  readonly value: string;
}

/** The conditions among query parameters, in their order. */
export function conditionsIn(query: Iterable<readonly [string, string]>): Condition[] {
  return [...query].flatMap(([given, value]) => {
    const name = NAMES.find((known) => known === given);
    if (name === "uncommitted")
      return /^(?:1|true|yes|on)$/i.test(value) ? { name, value: "1" } : [];
    return name === undefined || value === "" ? [] : { name, value };
  });
}

/** The condition that a user has typed. It may be invalid; see {@link problemIn}. */
export function readCondition(typed: string): Condition {
  const text = typed.trim();
  if (text === "uncommitted") return { name: "uncommitted", value: "1" };
  for (const [value, words] of ROWS) if (text === words) return { name: "rows", value };
  if (text.startsWith("js:")) return { name: "filter", value: text.slice(3).trim() };
  if (text.startsWith("left out:")) return { name: "leftOut", value: text.slice(9).trim() };
  if (!LIKE_COMPARISON.test(text) && !BEGINS_WITH_FIELD.test(text))
    return { name: "search", value: unquoted(text) };
  const spelt = text.replace(
    OTHER_SPELLINGS,
    (piece, field?: string, not?: string, isNull?: string) => {
      if (field !== undefined) return `${field.toLowerCase()} = `;
      return isNull === undefined ? piece : ` ${not === undefined ? "=" : "!="} null`;
    },
  );
  return ambiguityIn(spelt) === undefined ? comparisonOf(spelt) : { name: "refused", value: spelt };
}

/** Why typed comparisons could mean something else than they would select. */
function ambiguityIn(text: string): MoldauError | undefined {
  const condition = comparisonOf(text);
  if (condition.name === "partition" || problemIn(condition) !== undefined) return undefined;
  const isKey = condition.name === "key";
  const isJson = /^[[{]/.test(condition.value) && jsonIn(condition.value) !== undefined;
  if (isKey && (isJson || /["']$/.test(text))) return undefined;
  const constants = isKey
    ? [{ text: condition.value, isQuoted: false }]
    : parseComparisons(text).flatMap(({ constant }) => constant ?? []);
  for (const constant of constants) {
    const why = constant.isQuoted ? undefined : whyNotPlain(constant.text);
    if (why) return selectionRefusal(`${constant.text} is taken literally only in quotes`, why);
  }
  if (isKey || !hasAlternatives(partsOf(text))) return undefined;
  return selectionRefusal(
    "a record has only one key and one partition",
    "To find the records of several, press Enter after each.",
  );
}

function partsOf(text: string): Condition[] {
  return parseComparisons(text).map((comparison) => comparisonOf(comparison.text));
}

/** As chips, two keys or two partitions would be joined by "or". */
function hasAlternatives(parts: readonly Condition[]): boolean {
  return parts.some(
    (a) => a.name !== "where" && parts.some((b) => a.name === b.name && a.value !== b.value),
  );
}

/** The right forms for the field with which a refused text begins. Nothing else of the text is used, because that would be a guess. */
export function rightForms(text: string): string {
  if (/^\W*(?:partition|offset|timestamp)\b/.test(text))
    return "To find it as text, put it in quotes.";
  return `After ${likelyField(text)}, you can write = "text", = "" (empty), = null (missing), != null or > 5. To find a text anywhere, type only that text, in quotes. For anything else, begin with js:.`;
}

/** One chip for each comparison, and each chip once. So equal chips select equal records, however they were written. */
export function chipsOf(conditions: readonly Condition[]): Condition[] {
  const chips = conditions.flatMap((condition) => {
    if (condition.name !== "where" || problemIn(condition) !== undefined) return condition;
    const parts = partsOf(condition.value);
    return hasAlternatives(parts) ? condition : parts;
  });
  return [...new Map(chips.map((chip) => [`${chip.name} ${chip.value}`, chip])).values()];
}

function comparisonOf(text: string): Condition {
  const [, partition] = /^partition\s*=+\s*(\d+)$/.exec(text) ?? [];
  if (partition !== undefined) return { name: "partition", value: partition };
  const [, key = ""] =
    /^key\s*=+\s*("(?:[^"\\]|\\.)*"|'[^']*'|[[{].*[\]}]|(?:(?!&&)[^\s"'])+)$/s.exec(text) ?? [];
  if (key !== "null" && unquoted(key) !== "") return { name: "key", value: unquoted(key) };
  return { name: "where", value: text };
}

/** A condition as a user would type it. */
export function conditionText({ name, value }: Condition): string {
  if (name === "where" || name === "refused") return value;
  if (name === "uncommitted") return name;
  if (name === "rows") return ROWS.get(value) ?? value;
  if (name === "filter") return `js: ${value}`;
  if (name === "leftOut") return `left out: ${value}`;
  const start = name === "search" ? "" : `${name} = `;
  const plain = readCondition(start + value);
  const isSame = name === "partition" || (plain.name === name && plain.value === value);
  return start + (isSame ? value : JSON.stringify(value));
}

/** Why a condition is invalid. Only the server knows the partitions and the hidden fields of a topic. */
export function problemIn({ name, value }: Condition): MoldauError | undefined {
  if (value === "") return selectionRefusal("the condition is empty", "Complete it or remove it.");
  if (name === "refused")
    return ambiguityIn(value) ?? selectionRefusal("the condition was refused", "Type it again.");
  if (name === "partition" && !/^\d{1,9}$/.test(value))
    return selectionRefusal(`"${value}" is not a valid partition`, "Use a whole number.");
  if (name === "rows" && !ROWS.has(value))
    return selectionRefusal(`there are no "${value}" rows`, "Use current or all.");
  if (name === "leftOut" && !LEFT_OUT_KINDS.includes(value)) {
    const remedy = `Use one of ${LEFT_OUT_KINDS.join(", ")}.`;
    return selectionRefusal(`no record is left out as "${value}"`, remedy);
  }
  try {
    if (name === "where") parseComparisons(value);
    return undefined;
  } catch (thrown) {
    if (thrown instanceof MoldauError) return thrown;
    throw thrown;
  }
}

/** What each use of a selection cannot apply, and why. It applies everything else. `range` stands for `from` and `to`. */
export const NOT_APPLIED: Readonly<
  Record<
    "records" | "count" | "live" | "download" | "replay",
    Partial<Record<Condition["name"] | "range", string>>
  >
> = {
  records: {},
  count: { filter: "The server counts, and JavaScript runs only in the browser." },
  live: {
    range: "The live list has only new records.",
    rows: "The live list has each new record.",
  },
  download: {},
  replay: {
    filter: "The server copies, and JavaScript runs only in the browser.",
    rows: "A replay copies replaced records and tombstones too.",
    uncommitted: "A replay copies only committed records.",
  },
};

/** Chooses exactly the records of one bar of a count. A range of times is faster, but may miss records that were written late. */
export function timeCondition(fromMs: number, stepMs: number): Condition {
  return { name: "where", value: `timestamp >= ${fromMs} and timestamp < ${fromMs + stepMs}` };
}

function unquoted(text: string): string {
  if (/^'[^']*'$/.test(text)) return text.slice(1, -1);
  try {
    return text.startsWith('"') ? String(JSON.parse(text)) : text;
  } catch {
    return text;
  }
}
