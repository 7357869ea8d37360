/** Finds the separator and the header in the first lines of CSV, and refuses what is ambiguous. */

import { parse } from "csv-parse/sync";
import { countText } from "../../../../common/core/quantity-text.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { CsvOptions } from "./csv-options.ts";
import {
  isFilled,
  parserOptions,
  RowCollector,
  type CsvDialect,
  type CsvRow,
} from "./csv-syntax.ts";

/** The number of rows that decide the layout. */
export const SAMPLE_ROWS = 50;
const SEPARATORS = [",", ";", "\t", "|"];

export interface CsvLayout extends CsvDialect {
  /** The header is the first row from this line on. */
  readonly firstLine: number;
  /** The given bytes from that line on. */
  readonly rest: Buffer;
}

export function findLayout(head: Buffer, name: string, options: CsvOptions): CsvLayout {
  // In this text, the index of a character is that of its byte.
  const text = head.toString("latin1");
  // Files for Excel may name their separator in the first line.
  const declared = /^"?sep=(.)"?[\r\n]/i.exec(text)?.[1];
  const firstLine = options.headerLine ?? (declared === undefined ? 1 : 2);
  const rest = head.subarray(lineOffset(text, firstLine));
  const sample = (separator: string, isPadded = false): CsvRow[] =>
    sampleRows(rest, { separator, isPadded }, firstLine);
  const separator = options.separator ?? declared ?? detectSeparator(sample, name);
  const laterNames = sample(separator)[0]?.cells.slice(1) ?? [];
  const isPadded = laterNames.every((cell) => cell.startsWith(" "));
  if (options.headerLine === undefined) checkFirstRow(sample(separator, isPadded), separator, name);
  return { separator, isPadded, firstLine, rest };
}

function lineOffset(text: string, line: number): number {
  const lineEnd = /\r\n?|\n/g;
  for (let skipped = 1; skipped < line; skipped++) if (!lineEnd.test(text)) return text.length;
  return lineEnd.lastIndex;
}

/** Errors are left to the real pass, because the separator may be wrong and the last row cut off. */
function sampleRows(bytes: Buffer, dialect: CsvDialect, firstLine: number): CsvRow[] {
  const rows = new RowCollector(firstLine);
  const lenient = { relax_quotes: true, skip_records_with_error: true };
  parse(bytes, { ...parserOptions(dialect), ...lenient, to: SAMPLE_ROWS, on_record: rows.add });
  return rows.take();
}

/** The separator that splits most rows into the same number of cells. */
function detectSeparator(sample: (separator: string) => CsvRow[], name: string): string {
  const [best, second] = SEPARATORS.map((separator) => {
    const split = sample(separator).filter(({ cells }) => cells.length > 1);
    // Quotes remain in the cells if the separator stood inside of a quoted cell.
    const cutQuotes = split.filter(({ cells }) => cells.some((cell) => cell.includes('"'))).length;
    return { separator, cutQuotes, rows: mostCommon(split.map(({ cells }) => cells.length)).count };
  }).sort((a, b) => b.rows - a.rows || a.cutQuotes - b.cutQuotes);
  if (best === undefined || best.rows === 0) return ",";
  if (second?.rows !== best.rows || second.cutQuotes !== best.cutQuotes) return best.separator;
  const [either, or] = [best, second].map(({ separator }) => JSON.stringify(separator));
  throw usageProblem(
    `the separator of ${name} may be ${either} or ${or}`,
    `give --separator ${either} or --separator ${or}`,
  );
}

/** A title or a row of data must not become the names of the fields. */
function checkFirstRow(
  [first, ...others]: readonly CsvRow[],
  separator: string,
  name: string,
): void {
  if (first === undefined) return;
  const where = `line ${first.line} of ${name}`;
  const width = ({ cells }: CsvRow): number => cells.findLastIndex(isFilled) + 1;
  const usual = mostCommon([first, ...others].map(width).filter((cells) => cells > 1)).value;
  const wider = others.find((row) => width(row) >= usual);
  if (width(first) < usual && wider !== undefined) {
    throw usageProblem(
      `${where} looks like a title: it has ${countText(width(first), "cell")}, but line ${wider.line} has ${width(wider)}, separated by ${JSON.stringify(separator)}`,
      `if that line is the header, give --header-line ${wider.line}; otherwise quote the cells that contain the separator, or give --separator`,
    );
  }
  const [second, third] = others;
  if (second !== undefined && third !== undefined) {
    const isSetApart = hasGap(first, second) && !hasGap(second, third);
    if (isSetApart && !second.cells.some(isNumeric)) {
      throw usageProblem(
        `${where} looks like a title: a blank row separates it from line ${second.line}`,
        `if that line is the header, give --header-line ${second.line}; otherwise give --header-line ${first.line}`,
      );
    }
  }
  const number = first.cells.find(isNumeric);
  if (number === undefined) return;
  throw usageProblem(
    `${where} does not look like a header: it has the cell "${number}"`,
    `if it is a title, name the header's line with --header-line; if it is data, add a header; if it is the header, give --header-line ${first.line}`,
  );
}

function isNumeric(cell: string): boolean {
  return /^-?\d[\d.,-]*$/.test(cell);
}

/** Whether blank rows lie between two rows. A quoted cell may span several lines. */
function hasGap(row: CsvRow, next: CsvRow): boolean {
  return next.line > row.line + row.cells.join().split(/\r\n?|\n/).length;
}

/** The most frequent number; of equally frequent numbers, the largest. */
function mostCommon(numbers: readonly number[]): { value: number; count: number } {
  const counted = [...Map.groupBy(numbers, (value) => value)].map(([value, { length }]) => ({
    value,
    count: length,
  }));
  return (
    counted.sort((a, b) => b.count - a.count || b.value - a.value)[0] ?? { value: 0, count: 0 }
  );
}
