import { decimalOf, type Decimal } from "./decimal.ts";
import { parseField, type Field } from "./field.ts";
import { selectionRefusal } from "./refusal.ts";

/** The length of the text that {@link parseComparisons} accepts. */
export const COMPARISONS_LENGTH_MAX = 2000;

type Operator = "=" | "!=" | "<" | "<=" | ">" | ">=" | "is";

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
const QUOTED = String.raw`"(?:[^"\\]|\\.)*"|'[^']*'`;
const LITERAL = String.raw`${QUOTED}|[^\s"'=<>!&|()“”‘’]+`;
const END = String.raw`($|\s*&&\s*(?=.)|\s+and\s+)`;
const COMPARISON = new RegExp(
  String.raw`^([^=<>!&|()]+)(${[...OPERATORS.keys()].join("|")})\s*(${LITERAL})${END}`,
  "iu",
);
/** `is "5"` takes what a count shows as 5, of any type. `is readable` and `is unreadable` ask whether the field can be read. */
const IS = new RegExp(String.raw`^([^=<>!"']+?)\s(is)\s+(${QUOTED}|(?:un)?readable)${END}`, "iu");
const SYNTAX =
  'Write it like value.total > 100 or value.city = "New York", with =, !=, <, <=, > or >=. Join several with "and"; there is no "or".';

/** A comparison of a field with a constant, such as `value.total > 100`. */
export interface Comparison {
  /** The comparison as the user wrote it. */
  readonly text: string;
  readonly field: Field;
  readonly operator: Operator;
  /** Null stands for a field that is null or missing. */
  readonly constant: Constant | null;
}

/** A constant as the user wrote it. Its type depends on the field. */
export interface Constant {
  readonly text: string;
  readonly isQuoted: boolean;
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
    const is = IS.exec(rest);
    const [matched = "", name = "", spelling = "", literal = "", end = ""] =
      is ?? COMPARISON.exec(rest) ?? [];
    const operator = is === null ? OPERATORS.get(spelling) : "is";
    if (operator === undefined) throw selectionRefusal(`"${rest}" is not a comparison`, SYNTAX);
    comparisons.push(
      checked({
        text: matched.slice(0, matched.length - end.length),
        field: parseField(name),
        operator,
        constant: constantOf(literal),
      }),
    );
    rest = rest.slice(matched.length);
  }
  return comparisons;
}

/** A word without quotes is a string too, because a shell removes the quotes. */
function constantOf(literal: string): Constant | null {
  if (literal.startsWith("'")) return { text: literal.slice(1, -1), isQuoted: true };
  if (!literal.startsWith('"'))
    return literal === "null" ? null : { text: literal, isQuoted: false };
  try {
    return { text: String(JSON.parse(literal)), isQuoted: true };
  } catch {
    throw selectionRefusal(`${literal} is not a string of JSON`, "Put it in single quotes.");
  }
}

/** A constant as a number. Without quotes, it may lack the digits on one side of its point, as .5 does. */
export function numberIn(constant: Constant | null): Decimal | undefined {
  if (constant?.isQuoted !== false) return decimalOf(constant?.text);
  return decimalOf(
    constant.text
      .replace(/^(?:\+|(?<minus>-))?\.(?=\d)/, "$<minus>0.")
      .replace(/(?<=^-?\d+)\.$/, ""),
  );
}

function checked(comparison: Comparison): Comparison {
  const { field, operator, constant } = comparison;
  if (operator === "is") return comparison;
  if (constant === null && operator !== "=" && operator !== "!=")
    throw selectionRefusal(`nothing is ${operator} null`, "Compare null with = or !=.");
  const isWord = constant !== null && (constant.isQuoted || numberIn(constant) === undefined);
  if (["partition", "offset", "timestamp"].includes(field.root) && isWord) {
    throw selectionRefusal(
      `${field.root} is a number, and "${constant.text}" is not`,
      "Compare it with a number. A timestamp counts milliseconds since 1970.",
    );
  }
  return comparison;
}

/** Whether an operator accepts the sign of a value minus the constant. Without a sign, the two are only different. */
export function holds(operator: Operator, order: number | undefined): boolean {
  if (operator === "=" || operator === "!=") return (order === 0) === (operator === "=");
  if (order === undefined) return false;
  if (order === 0) return operator === "<=" || operator === ">=";
  return order < 0 === operator.startsWith("<");
}
