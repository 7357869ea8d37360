/** Converts a cell to the type that a schema has for it. The content never decides the type. */

import { parseExactJson, parseJsonAsWritten } from "../../../../common/core/exact-json.ts";
import { exactNumber } from "../../../../common/schemas/avro/avro-json.ts";
import { parseDate, parseTimestamp } from "../../../../common/schemas/iso-times.ts";
import { shortText } from "../../../../common/schemas/schema-problem.ts";
import type { ValueKind } from "../../../../common/schemas/value-outline.ts";
import { unlessThrown } from "../../../../common/core/errors.ts";

/** With `unknown`, a point is a decimal point unless it could separate thousands. */
export type DecimalMark = "point" | "comma" | "unknown";

interface CellParser {
  readonly kind: ValueKind;
  readonly expected: string;
  /** Returns `undefined` if the text is not of this kind. */
  readonly parse: (text: string, mark: DecimalMark) => unknown;
}

const NUMBER =
  "a number without thousands separators (--decimal point reads 1.234, and --decimal comma reads 1,234)";
const TIME = "a time with a zone, such as 2026-01-31T12:00:00Z";
const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ["true", true],
  ["t", true],
  ["1", true],
  ["false", false],
  ["f", false],
  ["0", false],
]);

/** In a union, the first kind that fits is taken. */
const PARSERS: readonly CellParser[] = [
  { kind: "timestamp-millis", expected: TIME, parse: (text) => parseTimestamp(text, 3) },
  { kind: "timestamp-micros", expected: TIME, parse: (text) => parseTimestamp(text, 6) },
  { kind: "timestamp-nanos", expected: TIME, parse: (text) => parseTimestamp(text, 9) },
  { kind: "date", expected: "a date such as 2026-01-31", parse: parseDate },
  { kind: "integer", expected: "a whole number", parse: parseInteger },
  { kind: "decimal", expected: NUMBER, parse: withDecimalPoint },
  { kind: "float", expected: NUMBER, parse: parseFinite },
  { kind: "number", expected: NUMBER, parse: parseJsonNumber },
  { kind: "boolean", expected: "true or false", parse: (text) => BOOLEANS.get(text.toLowerCase()) },
  { kind: "nested", expected: "JSON", parse: parseNested },
  { kind: "symbol", expected: "text", parse: (text) => text },
];

/** The value of a cell; `undefined` leaves the field out. Throws if the cell fits no kind. */
export function cellValue(
  cell: string | null,
  kinds: readonly ValueKind[],
  mark: DecimalMark,
): unknown {
  const isString = kinds.includes("string");
  const text = (isString ? cell : cell?.trim()) ?? "";
  if (text === "") {
    if (kinds.includes("null")) return null;
    return isString && cell !== null && !kinds.includes("absent") ? "" : undefined;
  }
  if (isString) return text;
  for (const { kind, parse } of PARSERS) {
    const value = kinds.includes(kind) ? parse(text, mark) : undefined;
    if (value !== undefined) return value;
  }
  const expected = PARSERS.filter(({ kind }) => kinds.includes(kind)).map(
    (parser) => parser.expected,
  );
  throw new Error(`${shortText(text)} is not ${expected.join(" or ") || "empty"}`);
}

/** Accepts the `7.0` of pandas, but not `7.000` or the `7E+15` to which spreadsheets round ids. */
function parseInteger(text: string): number | bigint | undefined {
  const digits = /^([+-]?\d{1,100})(?:[.,]00?)?$/.exec(text)?.[1];
  return digits === undefined ? undefined : exactNumber(BigInt(digits));
}

function withDecimalPoint(text: string, mark: DecimalMark): string | undefined {
  if (text.includes(mark === "comma" ? "." : ",")) return undefined;
  if (mark === "unknown" && /^[+-]?[1-9]\d{0,2}\.\d{3}$/.test(text)) return undefined;
  const number = text.replace(",", ".");
  return /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(number) ? number : undefined;
}

function parseFinite(text: string, mark: DecimalMark): number | undefined {
  const number = Number(withDecimalPoint(text, mark));
  return Number.isFinite(number) ? number : undefined;
}

/** JSON has no plus sign and no zeros at the start, and needs digits on both sides of a point. */
function parseJsonNumber(text: string, mark: DecimalMark): unknown {
  const json = withDecimalPoint(text, mark)
    ?.replace(/^\+?(-?)0*(\d*)/, (_all, sign: string, whole: string) => sign + (whole || "0"))
    .replace(/\.(?!\d)/, "");
  return json && parseJsonAsWritten(json);
}

function parseNested(text: string): unknown {
  return unlessThrown(() => parseExactJson(text));
}
