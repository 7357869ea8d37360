import { BYTE_ORDER_MARK, csvField, escapeFormula } from "../../core/csv.ts";
import type { MessageRow, Payload } from "./message-api.ts";
import { fieldsOf, fieldText, type ParseJson } from "./message-fields.ts";

const HEADS = [
  "topic",
  "partition",
  "offset",
  "timestamp",
  "time (UTC)",
  "key",
  "value",
  "headers",
];

/** The first line of a download for spreadsheets. */
export function csvHead(columns: readonly string[]): string {
  return `${BYTE_ORDER_MARK}${[...HEADS, ...columns.map(escapeFormula)].map(csvField).join(",")}\r\n`;
}

/** A message as a line of CSV, with the chosen fields as columns. Bytes that are not text are Base64. */
export function csvLine(
  topic: string,
  message: MessageRow,
  columns: readonly string[],
  parse: ParseJson,
): string {
  const { partition, offset, timestamp, key, value, headers } = message;
  const cells = [
    escapeFormula(topic),
    partition,
    offset,
    timestamp,
    timestamp < 0 ? "" : new Date(timestamp).toISOString().replace("T", " ").slice(0, -1),
    escapeFormula(textOf(key)),
    escapeFormula(textOf(value)),
    escapeFormula(headers.map((header) => `${header.key}=${textOf(header.value)}`).join("&")),
    ...fieldsOf(message, columns, parse).map((field) => {
      const text = fieldText(field);
      return typeof field === "string" ? escapeFormula(text) : text;
    }),
  ];
  return `${cells.map(csvField).join(",")}\r\n`;
}

function textOf({ kind, text, decoded }: Payload): string {
  return kind === "null" ? "" : (decoded?.text ?? text);
}
