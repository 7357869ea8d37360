import { parseBase64 } from "../../changes/input/base64.ts";
import { messageOf } from "../../../common/core/errors.ts";
import {
  isRawNumber,
  parseExactJson,
  parseJsonAsWritten,
  parseWithNumbers,
  significantDigits,
} from "../../../common/core/exact-json.ts";
import type { RecordHeader } from "../../../common/records/record-cursor.ts";
import { reasonOf } from "../files/json-file.ts";
import { usageProblem } from "../terminal/problem.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import type { Encoder } from "./types.ts";
import { jsonChecksum } from "../../console/shared/schema-label.ts";
import { schemaHeaderOf } from "../../../common/schemas/wire-format.ts";

/** A record parsed from a line of ndjson. */
export interface ParsedRecord {
  /** The partition to write to, or for a record that was consumed, the one it came from. */
  readonly partition: number | undefined;
  readonly timestamp: number | undefined;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: RecordHeader[];
  /** The line has an offset: it was written by `consume` or kcat. */
  readonly wasRead: boolean;
}

/** Encoders for keys and values. */
export interface FieldOptions {
  readonly encodeKey?: Encoder | undefined;
  readonly encodeValue?: Encoder | undefined;
}

type Complain = (what: string, remedy?: string) => Error;

/** The fields of a line, under their names in this command line. */
class Fields {
  key: unknown;
  keyBase64: unknown;
  keySchema: unknown;
  keyChecksum: unknown;
  value: unknown;
  valueBase64: unknown;
  valueSchema: unknown;
  valueChecksum: unknown;
  headers: unknown;
  timestamp: unknown;
  partition: unknown;
  offset: unknown;
}

/** Accepted fields; `payload` and `ts` are the names of `kcat -J`. */
const FIELD_NAMES = [...Object.keys(new Fields()), "payload", "ts"];

/** Fields of kcat with decoded Avro: the line does not have the original bytes. */
const DECODED_FIELDS = /^(?:key|payload|value)_(?:schema_id|error)$/;

const SIXTEEN_DIGITS = /\d{16}/;

/** Parses one line; throws a usage problem that begins with its position. */
export function parseRecordJson(
  text: string,
  where: string,
  options: FieldOptions = {},
): ParsedRecord {
  const wrong: Complain = (what, remedy) => usageProblem(`${where}: ${what}`, remedy);
  const fields = fieldsOf(parsedObject(text, wrong), wrong);
  const offset = wholeNumber(fields.offset, "offset", wrong);
  const timestamp = wholeNumber(fields.timestamp, "timestamp", wrong);
  const outdated: string[] = [];
  const partOf = (
    name: "key" | "value",
    encode: Encoder | undefined,
  ): Buffer | null | undefined => {
    const base64 = fields[`${name}Base64`];
    const given = name === "key" ? stableKey(fields.key, text) : fields.value;
    const isDecoded = (fields[`${name}Schema`] ?? fields[`${name}Checksum`]) !== undefined;
    if (isDecoded && fields[name] !== undefined) {
      const original = originalOf(fields, name, encode, wrong);
      if (original !== undefined) return original;
    } else if (base64 !== undefined || encode?.keeps === undefined) {
      return bytesOf(given, base64, name, encode, wrong);
    }
    // The new bytes name their schema themselves.
    outdated.push(schemaHeaderOf(name));
    const isText = isDecoded && encode?.keeps !== undefined && typeof fields[name] === "string";
    return bytesOf(isText ? JSON.stringify(given) : given, undefined, name, encode, wrong);
  };
  const value = partOf("value", options.encodeValue);
  if (value === undefined) {
    throw wrong("the record has no value", 'to delete its key, write "value":null');
  }
  return {
    partition: wholeNumber(fields.partition, "partition", wrong),
    timestamp: timestamp === undefined || timestamp < 0 ? undefined : timestamp,
    key: partOf("key", options.encodeKey) ?? null,
    value,
    headers: headersOf(fields.headers, wrong).filter(({ key }) => !outdated.includes(key)),
    wasRead: offset !== undefined,
  };
}

/**
 * Spells the numbers of a JSON key as all releases have done, because its bytes decide the partition and what compaction
 * replaces. So 12.50 becomes 12.5, unless the line has 16 digits in a row. No number is rounded.
 */
function stableKey(key: unknown, line: string): unknown {
  if (key === undefined || key === null || typeof key === "string") return key;
  if (SIXTEEN_DIGITS.test(line)) return (parseWithNumbers(line) as { readonly key: unknown }).key;
  return parseWithNumbers(JSON.stringify(key), (number) => {
    const printed = String(Number(number));
    return significantDigits(printed) === significantDigits(number) ? printed : number;
  });
}

/**
 * The bytes of a key or value that `consume` has decoded; `undefined` if its JSON has to be encoded again, because it was
 * changed or the topic has another schema. It is never written as plain JSON unasked: consumers could not read it.
 */
function originalOf(
  fields: Fields,
  name: "key" | "value",
  encode: Encoder | undefined,
  wrong: Complain,
): Buffer | undefined {
  const base64 = fields[`${name}Base64`];
  const isUnchanged = (text: string): boolean => fields[`${name}Checksum`] === jsonChecksum(text);
  const written = JSON.stringify(fields[name]);
  // A tool in between may have written 1 as 1.0.
  const json = isUnchanged(written) ? written : JSON.stringify(parseExactJson(written));
  if (base64 !== undefined && isUnchanged(json)) {
    const bytes = fromBase64(base64, `${name}Base64`, wrong);
    if (encode === undefined || encode.keeps?.(bytes, json) === true) return bytes;
  }
  if (encode !== undefined || fields[name] === null) return undefined;
  const why = base64 === undefined ? "the line does not have its bytes" : "it was changed";
  throw wrong(
    `the ${name} was decoded with a schema, but ${why}, and this command has no schema to encode it`,
    `use moldau produce -f ndjson: with --registry and --${name}-schema ID, or with --encode ${name}=json for plain JSON`,
  );
}

const IN_LINES = "write one record per line; jq -c . converts objects, jq -c '.[]' an array";

function parsedObject(text: string, wrong: Complain): object {
  let parsed: unknown;
  try {
    parsed = parseJsonAsWritten(text);
  } catch (thrown) {
    // Arrays and indented objects span several lines.
    const remedy = /^\s*[[{]\s*$/.test(text) ? IN_LINES : "write one record per line, as an object";
    throw wrong(`this is not JSON: ${reasonOf(thrown)}`, remedy);
  }
  if (typeof parsed === "object" && parsed !== null && !Array.isArray(parsed)) return parsed;
  throw wrong(
    'a record is an object, such as {"key":"k","value":"v"}',
    Array.isArray(parsed) ? IN_LINES : undefined,
  );
}

function fieldsOf(parsed: object, wrong: Complain): Fields {
  const fields = new Fields();
  const given: Readonly<Record<string, unknown>> = { ...parsed };
  for (const name in given) {
    switch (name) {
      case "key":
        fields.key = given[name];
        break;
      case "keyBase64":
        fields.keyBase64 = given[name];
        break;
      case "value":
        fields.value = given[name];
        break;
      case "valueBase64":
        fields.valueBase64 = given[name];
        break;
      case "keySchema":
      case "keyChecksum":
      case "valueSchema":
      case "valueChecksum":
      case "headers":
        fields[name] = given[name];
        break;
      case "timestamp":
        fields.timestamp = given[name];
        break;
      case "partition":
        fields.partition = given[name];
        break;
      case "offset":
        fields.offset = given[name];
        break;
      case "payload":
        if ("value" in parsed) throw twice(name, "value", wrong);
        fields.value = given[name];
        break;
      case "ts":
        if ("timestamp" in parsed) throw twice(name, "timestamp", wrong);
        fields.timestamp = given[name];
        break;
      // Facts about the consumed record that do not matter for the new one.
      case "topic":
      case "keyError":
      case "valueError":
      case "tstype":
      case "broker":
        break;
      default:
        throw unknownField(name, wrong);
    }
  }
  return fields;
}

function twice(name: string, same: string, wrong: Complain): Error {
  return wrong(`${name} and ${same} are the same field`, "remove one of them");
}

function unknownField(name: string, wrong: Complain): Error {
  if (DECODED_FIELDS.test(name)) {
    return wrong(`${name} means that the value was decoded`, "run kcat without -s avro");
  }
  if (name === "transaction") {
    return wrong(
      'the field "transaction" means that the record was not committed',
      'download the records again without the condition "uncommitted"',
    );
  }
  const near = nearest(name, FIELD_NAMES);
  return wrong(
    `there is no field "${name}"`,
    near === undefined
      ? "a record has key, value, headers, timestamp and partition"
      : `did you mean: ${near}`,
  );
}

function wholeNumber(value: unknown, name: string, wrong: Complain): number | undefined {
  if (value === undefined || value === null) return undefined;
  const number = shortest(value);
  if (typeof number === "number" && Number.isSafeInteger(number)) return number;
  throw wrong(`${name} must be a whole number, not ${JSON.stringify(value)}`);
}

/** Turns 7.0 into 7, for places that take only a number's value. */
function shortest(value: unknown): unknown {
  return isRawNumber(value) ? parseExactJson(JSON.stringify(value)) : value;
}

/** The bytes of a field: text as UTF-8, `…Base64` decoded, any other JSON as JSON text. */
function bytesOf(
  value: unknown,
  encoded: unknown,
  name: "key" | "value",
  encode: Encoder | undefined,
  wrong: Complain,
): Buffer | null | undefined {
  if (encoded !== undefined) {
    if (value === undefined) return fromBase64(encoded, `${name}Base64`, wrong);
    throw wrong(`the record has both ${name} and ${name}Base64`, "remove one of them");
  }
  if (value === undefined || value === null) return value;
  const text = typeof value === "string" ? value : JSON.stringify(encode ? shortest(value) : value);
  if (encode === undefined) return Buffer.from(text);
  try {
    return encode(text);
  } catch (thrown) {
    throw wrong(`${name}: ${messageOf(thrown)}`);
  }
}

function fromBase64(value: unknown, name: string, wrong: Complain): Buffer {
  const bytes = typeof value === "string" ? parseBase64(value) : undefined;
  if (bytes !== undefined) return bytes;
  throw wrong(`${name} is not Base64`);
}

/** Accepts a list of `{key, value}`, and kcat's flat list or object. */
function headersOf(headers: unknown, wrong: Complain): RecordHeader[] {
  if (headers === undefined || headers === null) return [];
  if (!Array.isArray(headers)) {
    if (typeof headers !== "object") throw wrong("headers must be a list of {key, value}");
    return Object.entries(headers).flatMap(([key, values]: [string, unknown]) =>
      (Array.isArray(values) ? values : [values]).map((value) => ({
        key,
        value: headerBytes(value, key, wrong),
      })),
    );
  }
  const list: readonly unknown[] = headers;
  if (typeof list[0] === "string") return flatHeaders(list, wrong);
  return list.map((header) => headerOf(header, wrong));
}

function flatHeaders(list: readonly unknown[], wrong: Complain): RecordHeader[] {
  const headers: RecordHeader[] = [];
  for (let at = 0; at < list.length; at += 2) {
    const key = list[at];
    if (typeof key !== "string" || at + 1 === list.length) {
      throw wrong("headers must be a list of {key, value}, or alternate names and values");
    }
    headers.push({ key, value: headerBytes(list[at + 1], key, wrong) });
  }
  return headers;
}

function headerOf(header: unknown, wrong: Complain): RecordHeader {
  const fields = new Map<string, unknown>(Object.entries(header ?? {}));
  const key = fields.get("key");
  if (typeof key !== "string") throw wrong("a header has no key");
  for (const name of fields.keys()) {
    if (name !== "key" && name !== "value" && name !== "valueBase64") {
      throw wrong(`there is no field "${name}" in a header`, "a header has key and value");
    }
  }
  const encoded = fields.get("valueBase64");
  const value =
    encoded === undefined
      ? headerBytes(fields.get("value"), key, wrong)
      : fromBase64(encoded, "valueBase64", wrong);
  return { key, value };
}

function headerBytes(value: unknown, key: string, wrong: Complain): Buffer | null {
  if (value === undefined || value === null) return null;
  if (typeof value === "string") return Buffer.from(value);
  if (typeof value === "number" || typeof value === "boolean" || typeof value === "object") {
    return Buffer.from(JSON.stringify(value));
  }
  throw wrong(`the header "${key}" is not a string`);
}
