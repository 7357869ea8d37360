import { isUtf8 } from "node:buffer";
import { messageOf } from "../../../common/core/errors.ts";
import type { PrintableRecord } from "./printable.ts";
import type { Decoder } from "./types.ts";
import type { SchemaLabel } from "../../console/shared/schema-api.ts";
import { jsonChecksum } from "../../console/shared/schema-label.ts";
import { field, nullable, optional, shape } from "../output/shape.ts";

const headerFields = {
  key: field.text("name of the header; names can repeat"),
  value: optional(nullable(field.text("value as text"))),
  valueBase64: optional(field.text("instead of value if it is not UTF-8")),
};

const schemaFields = {
  format: field.text("AVRO, PROTOBUF or JSON"),
  id: optional(field.integer("id in the registry")),
  guid: optional(field.text("if the record names its schema by a GUID")),
  subject: optional(field.text("a subject with this schema, if possible that of the topic")),
  version: optional(field.integer("version in that subject")),
  messageIndexes: optional(
    field.list(field.integer(""), "message type of Protobuf, unless it is the first"),
  ),
};

export const recordShape = shape("Record", "one record, as produce -f ndjson reads it", {
  topic: field.text("name of the topic"),
  partition: field.integer("number of the partition"),
  offset: field.integer("offset in the partition"),
  timestamp: field.integer("milliseconds since 1970; -1 for none"),
  key: optional(field.any("text or null; another type with --decode")),
  keyBase64: optional(
    field.text("instead of key if it is not UTF-8; beside it if it has a schema"),
  ),
  keyError: optional(field.text("why decoding failed")),
  keySchema: optional(field.object(schemaFields, "the schema that key was decoded with")),
  keyChecksum: optional(
    field.text("checksum of the decoded key, so that produce notices a change"),
  ),
  value: optional(field.any("text, or null for a tombstone; another type with --decode")),
  valueBase64: optional(
    field.text("instead of value if it is not UTF-8; beside it if it has a schema"),
  ),
  valueError: optional(field.text("why decoding failed")),
  valueSchema: optional(field.object(schemaFields, "the schema that value was decoded with")),
  valueChecksum: optional(
    field.text("checksum of the decoded value, so that produce notices a change"),
  ),
  headers: field.rows("headers in order", headerFields),
});

/** A record as `consume -o ndjson` prints it and `produce -f ndjson` reads it. */
export interface RecordJson {
  readonly topic?: string;
  readonly partition?: number;
  readonly offset?: number;
  readonly timestamp?: number;
  readonly key?: unknown;
  readonly keyBase64?: string;
  readonly keyError?: string;
  readonly keySchema?: SchemaLabel;
  readonly keyChecksum?: string;
  readonly value?: unknown;
  readonly valueBase64?: string;
  readonly valueError?: string;
  readonly valueSchema?: SchemaLabel;
  readonly valueChecksum?: string;
  readonly headers?: readonly HeaderJson[];
}

export interface HeaderJson {
  readonly key: string;
  readonly value?: unknown;
  readonly valueBase64?: string;
}

type BytesJson<Name extends "key" | "value"> = Partial<Record<Name, unknown>> &
  Partial<Record<`${Name}Base64` | `${Name}Error`, string>>;

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes UTF-8; `undefined` if the bytes are not valid. */
export function utf8Text(bytes: Uint8Array): string | undefined {
  return isUtf8(bytes) ? utf8.decode(bytes) : undefined;
}

/** Decoders for keys and values, from `--decode`. */
export interface Decoders {
  readonly key: Decoder | undefined;
  readonly value: Decoder | undefined;
}

export const NO_DECODERS: Decoders = { key: undefined, value: undefined };

export function recordToJson(
  record: Omit<PrintableRecord, "leaderEpoch" | "timestampType">,
  decoders: Decoders = NO_DECODERS,
): RecordJson {
  const { topic, partition, offset, timestamp, key, value, headers } = record;
  return {
    topic,
    partition,
    offset,
    timestamp,
    ...bytesToJson("key", key, decoders.key),
    ...bytesToJson("value", value, decoders.value),
    headers: Array.from(headers, (header) => ({
      key: header.key,
      ...bytesToJson("value", header.value === null ? null : Buffer.from(header.value), undefined),
    })),
  };
}

function bytesToJson<Name extends "key" | "value">(
  name: Name,
  bytes: Buffer | null,
  decoder: Decoder | undefined,
): BytesJson<Name> {
  const entry: Record<string, unknown> = {};
  try {
    const text = bytes === null ? null : decoder === undefined ? utf8Text(bytes) : undefined;
    if (text !== undefined) entry[name] = text;
    else if (bytes !== null && decoder !== undefined) {
      const { json, schema, text: printed } = decoder(bytes);
      entry[name] = json;
      if (schema !== undefined) {
        entry[`${name}Schema`] = schema;
        entry[`${name}Base64`] = bytes.toString("base64");
        entry[`${name}Checksum`] = jsonChecksum(
          typeof json === "string" ? JSON.stringify(json) : printed,
        );
      }
    } else entry[`${name}Base64`] = bytes?.toString("base64");
  } catch (thrown) {
    entry[`${name}Base64`] = bytes?.toString("base64");
    entry[`${name}Error`] = messageOf(thrown);
  }
  return entry as BytesJson<Name>;
}
