import { BYTE_ORDER_MARK, csvField, escapeFormula } from "../../../common/core/csv.ts";
import { binaryKeyText } from "../../selection/binary-key.ts";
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

export interface CsvLayout {
  /** Fields that have a column each. */
  readonly columns: readonly string[];
  /** Adds a last column that says whether a record is committed. */
  readonly hasTransactions?: boolean;
}

/** The first line of a download for spreadsheets. */
export function csvHead({ columns, hasTransactions = false }: CsvLayout): string {
  const heads = [
    ...HEADS,
    ...columns.map(escapeFormula),
    ...(hasTransactions ? ["transaction"] : []),
  ];
  return `${BYTE_ORDER_MARK}${heads.map(csvField).join(",")}\r\n`;
}

/** A message as a line of CSV, with the chosen fields as columns. A binary key is written as lists show it, and other bytes as Base64. */
export function csvLine(
  topic: string,
  message: MessageRow,
  { columns, hasTransactions = false }: CsvLayout,
  parse: ParseJson,
): string {
  const { partition, offset, timestamp, key, value, headers } = message;
  const cells = [
    escapeFormula(topic),
    partition,
    offset,
    timestamp,
    timestamp < 0 ? "" : new Date(timestamp).toISOString().replace("T", " ").slice(0, -1),
    keyCell(key),
    escapeFormula(textOf(value)),
    escapeFormula(headers.map((header) => `${header.key}=${textOf(header.value)}`).join("&")),
    ...fieldsOf(message, columns, parse).map((field) => {
      const text = fieldText(field);
      return typeof field === "string" ? escapeFormula(text) : text;
    }),
    ...(hasTransactions ? [message.transaction ?? "committed"] : []),
  ];
  return `${cells.map(csvField).join(",")}\r\n`;
}

function keyCell(key: Payload): string {
  if (key.kind !== "binary" || key.decoded !== undefined) return escapeFormula(textOf(key));
  return binaryKeyText(Uint8Array.from(atob(key.text), (character) => character.charCodeAt(0)));
}

function textOf({ kind, text, decoded }: Payload): string {
  return kind === "null" ? "" : (decoded?.text ?? text);
}
