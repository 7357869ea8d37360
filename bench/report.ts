/**
 * What all benchmarks share: medians, the printed table, and the table in `docs/reference/performance.md`, which `--save`
 * replaces.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { cpus, totalmem } from "node:os";
import { join } from "node:path";
import { root } from "../test/interop/cache.ts";

/** The first row has the titles; the first cell of each row names the figure. */
export type Table = readonly (readonly string[])[];

const PAGE = "docs/reference/performance.md";
const END = "<!-- end of figures -->";

/** NaN without values. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

/** The value below which this share of the values lies. */
export function quantile(values: readonly number[], share: number): number {
  return Float64Array.from(values).sort()[Math.floor(values.length * share)] ?? Number.NaN;
}

/** Three digits, or all of a large number. */
export function valueText(value: number): string {
  if (Number.isNaN(value)) return "–";
  if (value >= 1000) return Math.round(value).toLocaleString("en");
  return value >= 100 || value === 0 ? value.toFixed(0) : value.toPrecision(3);
}

/** The median, with the lowest and highest of several values. */
export function summary(values: readonly number[]): string {
  if (values.length < 2) return valueText(median(values));
  const range = `${valueText(Math.min(...values))}–${valueText(Math.max(...values))}`;
  return `${valueText(median(values))} (${range})`;
}

/** Prints what a reader needs to judge the figures, before they are measured. */
export function printConditions(more = ""): void {
  console.log(`# ${new Date().toISOString()}, Node ${process.versions.node}${more}`);
  const load = readFileSync("/proc/loadavg", "utf8").split(" ")[0];
  console.log(`# ${machine()}, load ${load} before the run`);
}

function machine(): string {
  const cores = cpus();
  const memory = Math.round(totalmem() / 2 ** 30);
  return `${cores.length} × ${cores[0]?.model.trim() ?? "unknown processor"}, ${memory} GiB`;
}

/** Prints a table for a terminal; a column whose values are numbers is aligned to the right. */
export function printTable(table: Table): void {
  const [titles = [], ...rows] = table;
  const columns = titles.map((title, column) => {
    const cells = rows.map((row) => row[column] ?? "");
    const isNumeric = column > 0 && cells.every((cell) => /^([\d.,]+|–)/.test(cell));
    return { width: Math.max(title.length, ...cells.map((cell) => cell.length)), isNumeric };
  });
  for (const row of table) {
    const cells = columns.map(({ width, isNumeric }, column) => {
      const text = row[column] ?? "";
      return isNumeric ? text.padStart(width) : text.padEnd(width);
    });
    console.log(cells.join("  ").trimEnd());
  }
}

export interface SaveOptions {
  /** A sentence that stands before the machine and the date. */
  readonly method?: string;
  /** The page chooses the rows: a measured row that it does not have is left out. */
  readonly addsNoRows?: boolean;
}

/** Writes a table into its section of the manual. */
export function saveTable(section: string, table: Table, options: SaveOptions = {}): void {
  const { method, addsNoRows = false } = options;
  const path = join(root, PAGE);
  const date = new Date().toISOString().slice(0, 10);
  const conditions = `${machine()}, Node ${process.versions.node}, ${date}.`;
  const caption = method === undefined ? conditions : `${method} ${conditions}`;
  writeFileSync(path, withTable(readFileSync(path, "utf8"), section, table, caption, addsNoRows));
  console.log(`# saved in ${PAGE}`);
}

/**
 * The document with the table in its section. Rows without a new figure stay as they are if the columns are the same.
 */
export function withTable(
  document: string,
  section: string,
  table: Table,
  conditions: string,
  addsNoRows = false,
): string {
  const mark = `<!-- figures: ${section} -->`;
  const start = document.indexOf(mark);
  const end = document.indexOf(END, start);
  if (start === -1 || end === -1) throw new Error(`the document has no section ${mark}`);
  const [titles = [], ...measured] = table;
  const [oldTitles = [], , ...oldRows] = rowsOf(document.slice(start + mark.length, end));
  const rows = new Map<string, readonly string[]>();
  if (oldTitles.join("|") === titles.join("|")) {
    for (const row of oldRows) rows.set(row[0] ?? "", row);
  }
  const hasFigure = (row: readonly string[]): boolean =>
    row.slice(1).some((cell) => /\d/.test(cell));
  const listed = new Set(oldRows.map((row) => row[0]));
  for (const row of measured.filter(hasFigure)) {
    if (!addsNoRows || listed.has(row[0])) rows.set(row[0] ?? "", row);
  }
  const lines = [titles, titles.map(() => "---"), ...rows.values()].map(
    (cells) => `| ${cells.join(" | ")} |`,
  );
  const text = [mark, ...lines, "", conditions].join("\n");
  return `${document.slice(0, start)}${text}\n${document.slice(end)}`;
}

function rowsOf(markdown: string): string[][] {
  const lines = markdown.split("\n").filter((line) => line.startsWith("|"));
  return lines.map((line) => line.slice(2, -2).split(" | "));
}
