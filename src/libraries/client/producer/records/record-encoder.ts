import type { NewField, NewHeader } from "../../../../common/records/build.ts";
import type { ClientPlatform } from "../../cluster/cluster-options.ts";
import { codecAt, codecOf, type Codec } from "../../topics/codec.ts";
import { headersToWrite } from "../../topics/headers.ts";
import { encodeFailed } from "./producer-error.ts";
import type { TopicLike, UntypedRecord } from "./producer-record.ts";

const NO_HEADERS: readonly NewHeader[] = [];
/** Text for these codecs is encoded directly into the batch. */
const stringCodec = codecOf("string");
const bytesCodec = codecOf("bytes");

/** An encoded key or value, or a promise of it from an asynchronous codec. */
export type EncodedField = NewField | Promise<NewField>;

/** Encodes the key of a record. Throws or rejects with `ENCODE_FAILED`. */
export function encodeKey(topic: TopicLike, key: unknown, platform: ClientPlatform): EncodedField {
  if (key === null || key === undefined) return null;
  if (typeof topic === "string") return typedField(topic, "key", bytesCodec, key);
  return typedField(topic.name, "key", codecAt(topic.key, platform), key);
}

/** Encodes the value of a record. Throws or rejects with `ENCODE_FAILED`. */
export function encodeValue(
  topic: TopicLike,
  value: unknown,
  platform: ClientPlatform,
): EncodedField {
  if (value === null) return null;
  if (typeof topic === "string") return typedField(topic, "value", bytesCodec, value);
  return typedField(topic.name, "value", codecAt(topic.value, platform), value);
}

/** Encodes the headers of a record: declared ones and others. Throws `ENCODE_FAILED`. */
export function encodeHeaders(topic: TopicLike, record: UntypedRecord): readonly NewHeader[] {
  const { headers } = record;
  if (headers === undefined && typeof topic === "string") return NO_HEADERS;
  const name = typeof topic === "string" ? topic : topic.name;
  let written: readonly NewHeader[];
  try {
    written = headers === undefined ? NO_HEADERS : headersToWrite(headers);
  } catch (thrown) {
    throw encodeFailed(name, "headers", thrown);
  }
  if (typeof topic === "string") return written;
  checkDeclared(name, topic.headers, written);
  return withoutSchemaHeader(topic.key, withoutSchemaHeader(topic.value, written));
}

/**
 * Moldau's registry codecs put the schema id before the bytes. With a header that is copied from another record, readers
 * would take that id for data. A program's own codec, which has no `forClient`, may need the header.
 */
function withoutSchemaHeader(
  codec: Codec<never, unknown>,
  headers: readonly NewHeader[],
): readonly NewHeader[] {
  if (headers.length === 0 || codec.forClient === undefined) return headers;
  return headers.filter(({ key }) => key !== codec.schemaHeader);
}

function checkDeclared(
  topic: string,
  declared: Readonly<Record<string, string>>,
  written: readonly NewHeader[],
): void {
  for (const name in declared) {
    if (declared[name] !== "string" || written.some(({ key }) => key === name)) continue;
    throw encodeFailed(topic, "headers", new TypeError(`there is no header "${name}"`));
  }
}

function typedField(
  topic: string,
  part: "key" | "value",
  codec: Codec<never, unknown>,
  field: unknown,
): EncodedField {
  const isText = codec === bytesCodec || codec === stringCodec;
  if (isText && typeof field === "string" && field.isWellFormed()) return field;
  let encoded: Uint8Array | Promise<Uint8Array>;
  try {
    // The compiler has checked the type for this topic.
    encoded = codec.encode(field as never);
  } catch (thrown) {
    throw encodeFailed(topic, part, thrown);
  }
  if (encoded instanceof Uint8Array) return encoded;
  if (encoded instanceof Promise) return awaitField(topic, part, encoded);
  throw encodeFailed(topic, part, new TypeError(`${codec.name} returned no bytes`));
}

async function awaitField(
  topic: string,
  part: "key" | "value",
  encoding: Promise<Uint8Array>,
): Promise<NewField> {
  try {
    return await encoding;
  } catch (thrown) {
    throw encodeFailed(topic, part, thrown);
  }
}
