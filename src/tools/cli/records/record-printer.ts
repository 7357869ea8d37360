import { messageOf } from "../../../common/core/errors.ts";
import type { RECORD_FORMATS } from "../parsing/choices.ts";
import { BYTE_ORDER_MARK, csvField, spreadsheetField } from "../../../common/core/csv.ts";
import { paintFor, type Terminal } from "../terminal/terminal.ts";
import { NdjsonLine } from "./ndjson-line.ts";
import { headerText, type PrintableRecord } from "./printable.ts";
import { isRegistryOutage } from "../../../common/schemas/registry-client.ts";
import { SchemaProblem } from "../../../common/schemas/schema-problem.ts";
import { NO_DECODERS, recordToJson, utf8Text, type Decoders } from "./record-json.ts";
import { compileTemplate } from "./record-template.ts";
import { schemaOf, type Decoder } from "./types.ts";
import { longLabel, shortLabel } from "../../console/shared/schema-label.ts";
import { binaryKeyOf, binaryKeyText } from "../../selection/binary-key.ts";
import { isBinary, isTextKey } from "../../selection/key-pattern.ts";
import { Problem } from "../terminal/problem.ts";

export type RecordFormat = (typeof RECORD_FORMATS)[number];

/** Formats records. */
export interface RecordPrinter {
  readonly begin: string;
  /** Called with records before their texts are made, for decoders that have to wait. */
  readonly prepare?: (records: readonly PrintableRecord[]) => Promise<void>;
  /** The text of one record; `index` counts from 0. */
  readonly text: (record: PrintableRecord, index: number) => string | Buffer;
  /** A quicker way to the bytes of `text`: writes them at `start` and returns their end, or `undefined` if `text` must make them. */
  readonly write?: (record: PrintableRecord, out: Buffer, start: number) => number | undefined;
  readonly end: string;
  /** The text has escape sequences of its own, and those of the records are already escaped. */
  readonly isEscaped?: true;
}

/** Options of a printer. */
export interface PrinterOptions {
  readonly format: RecordFormat;
  readonly template?: string | undefined;
  readonly decoders?: Decoders;
  /** Start each line with the topic, because there are several. */
  readonly withTopic?: boolean;
  /** Text to highlight. */
  readonly highlight?: RegExp | undefined;
}

const CSV_HEADER = "topic,partition,offset,timestamp,key,value,headers\r\n";
const KEY_COLUMN = 4;
const NEWLINE = Buffer.from("\n");

export async function makePrinter(
  terminal: Terminal,
  options: PrinterOptions,
): Promise<RecordPrinter> {
  const { format, template, decoders = NO_DECODERS } = options;
  const plain = (text: RecordPrinter["text"]): RecordPrinter => ({ begin: "", text, end: "" });
  if (template !== undefined) {
    return { ...plain(compileTemplate(template, decoders, terminal.stdout)), isEscaped: true };
  }
  switch (format) {
    case "table":
    case "wide":
      return { ...plain(makeLine(terminal, options)), isEscaped: true };
    case "json":
      return {
        begin: "[",
        text: (record, index) =>
          `${index === 0 ? "" : ","}\n${JSON.stringify(recordToJson(record, decoders), undefined, 2)}`,
        end: "\n]\n",
      };
    case "ndjson": {
      const printer = plain((record) => `${JSON.stringify(recordToJson(record, decoders))}\n`);
      const line = new NdjsonLine();
      const write: RecordPrinter["write"] = (record, out, start) =>
        isAsIs(record.key, decoders.key) && isAsIs(record.value, decoders.value)
          ? line.write(record, out, start)
          : undefined;
      return { ...printer, write };
    }
    case "yaml": {
      const { stringifyYaml } = await import("../output/yaml.ts");
      return plain((record) => stringifyYaml([recordToJson(record, decoders)]));
    }
    case "csv":
      return { ...plain((record) => csvLine(record, decoders, format)), begin: CSV_HEADER };
    case "spreadsheet":
      return {
        ...plain((record) => csvLine(record, decoders, format)),
        begin: BYTE_ORDER_MARK + CSV_HEADER,
      };
    case "id":
      return plain(({ topic, partition, offset }) => `${topic}-${partition}@${offset}\n`);
    case "raw":
      return plain(makeRaw(decoders.value));
  }
}

/** Whether bytes are printed as they would be without a decoder. */
function isAsIs(bytes: Buffer | null, decoder: Decoder | undefined): boolean {
  return bytes === null || decoder === undefined || decoder.isText?.(bytes) === true;
}

function makeRaw(decoder: Decoder | undefined): RecordPrinter["text"] {
  return ({ value }) => {
    if (value === null) return NEWLINE;
    if (decoder === undefined || isAsIs(value, decoder)) return Buffer.concat([value, NEWLINE]);
    return `${decodedText(value, decoder)}\n`;
  };
}

function decodedText(bytes: Buffer, decoder: Decoder): string {
  try {
    return decoder(bytes).text;
  } catch (thrown) {
    if (thrown instanceof Problem) throw thrown;
    // Without its schema a record still has bytes.
    if (thrown instanceof SchemaProblem) return `${hexOf(bytes)} (${thrown.message})`;
    return `(${messageOf(thrown)})`;
  }
}

/** Formats `0@12  14:02:11.004  key → value`, with partition, offset and time dimmed. */
function makeLine(
  terminal: Terminal,
  { format, decoders = NO_DECODERS, withTopic = false, highlight }: PrinterOptions,
): (record: PrintableRecord) => string {
  const { dim, cyan, bold, yellow } = paintFor(terminal, terminal.stdout);
  const isWide = format === "wide";
  const content = (bytes: Buffer, decoder: Decoder | undefined): string => {
    const text = shown(bytes, decoder);
    const marked =
      highlight === undefined ? text : text.replaceAll(highlight, (found) => bold(yellow(found)));
    const schema = schemaOf(bytes, decoder);
    if (schema === undefined) return marked;
    return `${marked} ${dim(`(${printable(isWide ? longLabel(schema) : shortLabel(schema))})`)}`;
  };
  const keyContent = (key: Buffer): string => {
    const binary = isUndecoded(key, decoders.key) ? binaryKeyOf(key) : undefined;
    return binary
      ? `${cyan(binary.text)} ${dim(`(${binary.type})`)}`
      : cyan(content(key, decoders.key));
  };
  let placeWidth = PLACE_WIDTH_MIN;
  return (record) => {
    const { topic, partition, offset, timestamp, key, value, headers } = record;
    const place = `${isWide || withTopic ? `${topic}-` : ""}${partition}@${offset}`;
    placeWidth = Math.max(placeWidth, place.length);
    const time = timeText(timestamp, isWide, terminal.platform.clock.nowMs());
    const keyText = key === null ? "" : `${keyContent(key)} ${dim("→")} `;
    const valueText = value === null ? dim("(no value)") : content(value, decoders.value);
    const tail = Array.from(headers, ({ key: name, value: bytes }) => {
      return `${printable(name)}=${bytes === null ? "" : shown(Buffer.from(bytes), undefined)}`;
    }).join(" ");
    const headerText = tail === "" ? "" : `  ${dim(`[${tail}]`)}`;
    return `${dim(`${place.padEnd(placeWidth)}  ${time}`)}  ${keyText}${valueText}${headerText}\n`;
  };
}

const PLACE_WIDTH_MIN = 6;

/** Whether a key is binary, and neither a schema nor `--decode` has explained it. */
function isUndecoded(key: Buffer, decoder: Decoder | undefined): boolean {
  if (!isBinary(key)) return false;
  try {
    return decoder === undefined || decoder(key).text === utf8Text(key);
  } catch (thrown) {
    return thrown instanceof SchemaProblem && !isRegistryOutage(thrown);
  }
}

/** The local time, with the date unless it is today; in wide tables UTC. */
export function timeText(timestamp: number, wide: boolean, nowMs: number): string {
  if (timestamp < 0) return "-";
  const time = new Date(timestamp);
  if (wide) return time.toISOString();
  const two = (value: number): string => String(value).padStart(2, "0");
  const milliseconds = String(time.getMilliseconds()).padStart(3, "0");
  const clock = `${two(time.getHours())}:${two(time.getMinutes())}:${two(time.getSeconds())}.${milliseconds}`;
  if (time.toDateString() === new Date(nowMs).toDateString()) return clock;
  return `${time.getFullYear()}-${two(time.getMonth() + 1)}-${two(time.getDate())} ${clock}`;
}

/** Text without control characters; other bytes as hex, truncated after {@link SHOWN_BYTES_MAX}. */
function shown(bytes: Buffer, decoder: Decoder | undefined): string {
  const text = decoder === undefined ? utf8Text(bytes) : decodedText(bytes, decoder);
  return text === undefined ? hexOf(bytes) : printable(text);
}

/** Escape sequences of a record must not reach the terminal. */
function printable(text: string): string {
  // oxlint-disable-next-line no-control-regex
  return text.replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g, "\ufffd");
}

function hexOf(bytes: Buffer): string {
  const hex = bytes.subarray(0, SHOWN_BYTES_MAX).toString("hex");
  return `0x${hex}${bytes.length > SHOWN_BYTES_MAX ? `… (${bytes.length} bytes)` : ""}`;
}

const SHOWN_BYTES_MAX = 64;

function csvLine(
  record: PrintableRecord,
  decoders: Decoders,
  format: "csv" | "spreadsheet",
): string {
  const { topic, partition, offset, timestamp, key, value, headers } = record;
  const text = (bytes: Buffer | null, decoder: Decoder | undefined): string | null => {
    if (bytes === null) return null;
    if (decoder !== undefined) return decodedText(bytes, decoder);
    return utf8Text(bytes) ?? bytes.toString("base64");
  };
  const tail = Array.from(headers, (header) => `${header.key}=${headerText(header)}`).join("&");
  const cells = [
    topic,
    partition,
    offset,
    timestamp,
    text(key, decoders.key),
    text(value, decoders.value),
    tail,
  ];
  const fields = cells.map(format === "csv" ? csvField : spreadsheetField);
  // Programs read the bytes from CSV. The text of a binary key is never a formula.
  if (format === "spreadsheet" && key !== null && !isTextKey(key) && isUndecoded(key, decoders.key))
    fields[KEY_COLUMN] = binaryKeyText(key);
  return `${fields.join(",")}\r\n`;
}
