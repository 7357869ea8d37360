import { BYTE_ORDER_MARK, spreadsheetField } from "../../../common/core/csv.ts";
import { bytesText } from "../../../common/core/quantity-text.ts";
import type { OutputOptions } from "../command-line/common-options.ts";
import type { OUTPUT_FORMATS } from "../parsing/choices.ts";
import { renderCsv, renderTable, type Column } from "./table.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { escapeMessage } from "../terminal/control-characters.ts";
import { inChosenCluster } from "../terminal/chosen-cluster.ts";

export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

/** A list of items: tables and CSV have its columns, JSON and YAML the items themselves. */
export interface Listing<T> {
  readonly items: readonly T[];
  readonly columns: readonly Column<T>[];
  /** What `-o id` prints, such as the name. */
  readonly id: (item: T) => string;
  /** Printed instead of an empty table. */
  readonly empty?: string;
  /** Patterns that selected the items. If they match nothing, `empty` is printed to stderr in every format. */
  readonly patterns?: readonly string[];
  /** There is always exactly one item, so JSON and YAML print it without a list. */
  readonly single?: boolean;
  /** Earlier items were printed already, so CSV has no header. */
  readonly isContinued?: boolean;
}

/** The format of `-o`; by default a table on a terminal and ndjson in a pipe. */
export function outputFormat(terminal: Terminal, options: OutputOptions): OutputFormat {
  const asked = options.output;
  return asked ?? (terminal.stdout.isTTY === true ? "table" : "ndjson");
}

/** Whether a format is a table; the others are for programs. */
export function isForPeople(format: OutputFormat): boolean {
  return format === "table" || format === "wide";
}

/** Whether the output is a table, and not a template or a format for programs. */
export function readByPeople(terminal: Terminal, options: OutputOptions): boolean {
  return options.template === undefined && isForPeople(outputFormat(terminal, options));
}

/**
 * Prints items in the format of `-o`, or with the template. `inWords` replaces the table where a plain one is not
 * enough.
 */
export async function printItems<T>(
  terminal: Terminal,
  options: OutputOptions,
  listing: Listing<T>,
  inWords?: (wide: boolean) => string,
): Promise<void> {
  const template = options.template;
  if (template !== undefined) {
    const { parseTemplate, writeTemplate } = await import("./template.ts");
    const parts = parseTemplate(template);
    for (const item of listing.items) await writeTemplate(terminal, parts, item);
    return;
  }
  const format = outputFormat(terminal, options);
  if (inWords === undefined || !isForPeople(format)) {
    return printListing(terminal, format, listing);
  }
  const text = inChosenCluster(terminal.stderr, inWords(format === "wide"));
  return write(terminal.stdout, escapeMessage(text));
}

/** Prints a listing in one format. */
export async function printListing<T>(
  terminal: Terminal,
  format: OutputFormat,
  listing: Listing<T>,
): Promise<void> {
  const { items, empty = "" } = listing;
  const parts: readonly unknown[] = listing.single === true ? [items[0]] : partsOf(items);
  const isTable = format === "table" || format === "wide";
  if (items.length === 0 && !isTable && (listing.patterns ?? []).length > 0) {
    await write(terminal.stderr, `${empty}\n`);
  }
  switch (format) {
    case "table":
    case "wide":
      if (items.length === 0) await write(terminal.stderr, `${empty}\n`);
      else await write(terminal.stdout, renderTable(terminal, listing, format === "wide"));
      return;
    case "json":
      for (const [index, part] of parts.entries()) {
        const text = stringifyJson(part, 2);
        // The parts share one pair of brackets.
        const rest = index === 0 ? text : text.slice("[".length);
        await write(
          terminal.stdout,
          index === parts.length - 1 ? `${rest}\n` : `${rest.slice(0, -"\n]".length)},`,
        );
      }
      return;
    case "ndjson":
      for (const item of items) await write(terminal.stdout, `${stringifyJson(item)}\n`);
      return;
    case "yaml":
      for (const part of parts)
        await write(terminal.stdout, (await import("./yaml.ts")).stringifyYaml(part));
      return;
    case "csv":
      await write(terminal.stdout, Buffer.from(renderCsv(listing)));
      return;
    case "spreadsheet":
      await write(
        terminal.stdout,
        Buffer.from(
          (listing.isContinued === true ? "" : BYTE_ORDER_MARK) +
            renderCsv(listing, spreadsheetField),
        ),
      );
      return;
    case "id":
      for (const item of items) await write(terminal.stdout, Buffer.from(`${listing.id(item)}\n`));
  }
}

const PART_ITEMS_MAX = 200;

/** A long list is formatted in parts, because that takes many times the memory of its items. */
function partsOf<T>(items: readonly T[]): T[][] {
  const length = Math.max(1, Math.ceil(items.length / PART_ITEMS_MAX));
  return Array.from({ length }, (_, at) =>
    items.slice(at * PART_ITEMS_MAX, (at + 1) * PART_ITEMS_MAX),
  );
}

/** JSON in one line, or indented; a `bigint` becomes text. */
export function stringifyJson(value: unknown, indent?: number): string {
  return JSON.stringify(
    value,
    (_key, inner: unknown) => (typeof inner === "bigint" ? inner.toString() : inner),
    indent,
  );
}

/** Formats the free space of a volume, such as `12 GiB of 100 GiB`. */
export function freeText({
  totalBytes,
  usableBytes,
}: {
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
}): string | null {
  if (totalBytes === null || usableBytes === null) return null;
  return `${bytesText(usableBytes)} of ${bytesText(totalBytes)}`;
}

/** The column of the field `sizeBytes`. */
export const sizeColumn: Column<{ readonly sizeBytes: number | null }> = {
  field: "sizeBytes",
  title: "size",
  text: ({ sizeBytes }) => (sizeBytes === null ? null : bytesText(sizeBytes)),
  right: true,
};

/** People see `host:port` in one column, and programs get both fields. */
export const addressColumns: readonly Column<{ host: string | null; port: number | null }>[] = [
  {
    title: "address",
    of: ({ host, port }) => (host === null ? null : `${host}:${port}`),
    peopleOnly: true,
  },
  { field: "host", programsOnly: true },
  { field: "port", programsOnly: true },
];
