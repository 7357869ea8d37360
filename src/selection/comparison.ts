import { compareDecimals, decimalOf, type Decimal } from "./decimal.ts";
import { parseField, valueText, type Field } from "./field.ts";
import { selectionRefusal } from "./refusal.ts";

/** The length of the text that {@link parseComparisons} accepts. */
export const COMPARISONS_LENGTH_MAX = 2000;

type Operator = "=" | "!=" | "<" | "<=" | ">" | ">=";

/** Longer spellings come first, so that `<=` is not read as `<`. */
const OPERATORS: ReadonlyMap<string, Operator> = new Map([
  ["===", "="],
  ["!==", "!="],
  ["==", "="],
  ["!=", "!="],
  ["<>", "!="],
  ["<=", "<="],
  [">=", ">="],
  ["=", "="],
  ["<", "<"],
  [">", ">"],
]);
const LITERAL = String.raw`"(?:[^"\\]|\\.)*"|'[^']*'|[^\s"'=<>!&|()“”‘’]+`;
const COMPARISON = new RegExp(
  String.raw`^([^=<>!&|()]+)(${[...OPERATORS.keys()].join("|")})\s*(${LITERAL})(?:$|\s*&&\s*(?=.)|\s+and\s+)`,
  "iu",
);
const SYNTAX =
  'Write it like value.total > 100 or value.city = "New York", with =, !=, <, <=, > or >=. Join several with "and"; there is no "or".';

/** A comparison of a field with a constant, such as `value.total > 100`. */
export interface Comparison {
  readonly field: Field;
  readonly operator: Operator;
  /** Null stands for a field that is null or missing. */
  readonly constant: Decimal | string | null;
}

/**
 * Parses comparisons that are joined with `and`. An empty text has none.
 *
 * @throws MoldauError if the text is not understood
 */
export function parseComparisons(text: string): Comparison[] {
  if (text.length > COMPARISONS_LENGTH_MAX) {
    const message = `the comparisons are longer than ${COMPARISONS_LENGTH_MAX} characters`;
    throw selectionRefusal(message, "Use fewer or shorter ones.");
  }
  const comparisons: Comparison[] = [];
  for (let rest = text.trim(); rest !== "";) {
    const [matched = "", name = "", spelling = "", literal = ""] = COMPARISON.exec(rest) ?? [];
    const operator = OPERATORS.get(spelling);
    if (operator === undefined) throw selectionRefusal(`"${rest}" is not a comparison`, SYNTAX);
    comparisons.push(checked({ field: parseField(name), operator, constant: constantOf(literal) }));
    rest = rest.slice(matched.length);
  }
  return comparisons;
}

/** A word without quotes is a string too, because a shell removes the quotes. */
function constantOf(literal: string): Comparison["constant"] {
  if (literal.startsWith("'")) return literal.slice(1, -1);
  if (!literal.startsWith('"')) return literal === "null" ? null : (decimalOf(literal) ?? literal);
  try {
    return String(JSON.parse(literal));
  } catch {
    throw selectionRefusal(`${literal} is not a string of JSON`, "Put it in single quotes.");
  }
}

function checked(comparison: Comparison): Comparison {
  const { field, operator, constant } = comparison;
  if (constant === null && operator !== "=" && operator !== "!=")
    throw selectionRefusal(`nothing is ${operator} null`, "Compare null with = or !=.");
  if (["partition", "offset", "timestamp"].includes(field.root) && typeof constant === "string") {
    throw selectionRefusal(
      `${field.root} is a number, and "${constant}" is not`,
      "Compare it with a number. A timestamp counts milliseconds since 1970.",
    );
  }
  return comparison;
}

/** Whether a field's value can be ordered against the constant. A number has no order with a word. */
export function isComparable({ operator, constant }: Comparison, value: unknown): boolean {
  if (operator === "=" || operator === "!=") return true;
  return orderOf(value, constant) !== undefined;
}

/** Whether the value of a field meets a comparison. `!=` is the opposite of `=`, also for a missing field. */
export function meets({ operator, constant }: Comparison, value: unknown): boolean {
  if (operator === "=" || operator === "!=") return isEqual(value, constant) === (operator === "=");
  const order = orderOf(value, constant);
  if (order === undefined) return false;
  if (order === 0) return operator === "<=" || operator === ">=";
  return order < 0 === operator.startsWith("<");
}

function isEqual(value: unknown, constant: Comparison["constant"]): boolean {
  if (value === undefined || value === null) return constant === null;
  if (typeof constant === "string") return valueText(value) === constant;
  return orderOf(value, constant) === 0;
}

function orderOf(value: unknown, constant: Comparison["constant"]): number | undefined {
  if (constant === null) return undefined;
  if (typeof constant === "string") {
    if (typeof value !== "string") return undefined;
    return value === constant ? 0 : value < constant ? -1 : 1;
  }
  const number = decimalOf(value);
  return number === undefined ? undefined : compareDecimals(number, constant);
}
