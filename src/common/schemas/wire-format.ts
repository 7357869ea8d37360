import { SchemaProblem } from "./schema-problem.ts";

const VARINT_BYTES_MAX = 5;

/** How a message names its schema: by an id in the registry, or by a GUID that is the same in all registries. */
export type SchemaName = { readonly id: number } | { readonly guid: string };

/** A message, split into the name of its schema and the rest. */
export interface FramedMessage {
  readonly schema: SchemaName;
  /** The bytes in which Protobuf's message indexes begin: those of the header, or the payload itself. */
  readonly indexes: "header" | "payload";
  readonly headerRest: Buffer;
  readonly payload: Buffer;
}

const MAGIC_ID = 0;
const MAGIC_GUID = 1;
const ID_END = 5;
const GUID_END = 17;
const NOTHING = Buffer.alloc(0);
const FIRST_MESSAGE = Buffer.of(0);

/** The header with the name of a key's or value's schema (`HeaderSchemaIdSerializer`). */
export function schemaHeaderOf(part: "key" | "value"): string {
  return `__${part}_schema_id`;
}

/** The name of a message's schema, or `undefined` without one. */
export function schemaNameOf(
  bytes: Buffer,
  header: Uint8Array | null | undefined,
): SchemaName | undefined {
  if (header !== null && header !== undefined) {
    return nameIn(Buffer.from(header.buffer, header.byteOffset, header.length))?.schema;
  }
  return nameIn(bytes)?.schema;
}

/**
 * Finds the name of a message's schema in its header, or else in its first bytes: a zero byte and the id, or a byte 1
 * and the GUID.
 */
export function readFrame(bytes: Buffer, header: Uint8Array | null | undefined): FramedMessage {
  if (header !== null && header !== undefined) {
    const named = nameIn(Buffer.from(header.buffer, header.byteOffset, header.length));
    if (named === undefined) {
      throw new SchemaProblem("NO_SCHEMA_ID", "its header for the schema id has another format");
    }
    return { schema: named.schema, indexes: "header", headerRest: named.rest, payload: bytes };
  }
  const named = nameIn(bytes);
  if (named === undefined) {
    throw new SchemaProblem(
      "NO_SCHEMA_ID",
      "it does not begin with a schema id (byte 0, then 4 bytes)",
    );
  }
  return { schema: named.schema, indexes: "payload", headerRest: NOTHING, payload: named.rest };
}

function nameIn(bytes: Buffer): { readonly schema: SchemaName; readonly rest: Buffer } | undefined {
  if (bytes[0] === MAGIC_ID && bytes.length >= ID_END) {
    return { schema: { id: bytes.readInt32BE(1) }, rest: bytes.subarray(ID_END) };
  }
  if (bytes[0] === MAGIC_GUID && bytes.length >= GUID_END) {
    const hex = bytes.toString("hex", 1, GUID_END);
    const guid = hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
    return { schema: { guid }, rest: bytes.subarray(GUID_END) };
  }
  return undefined;
}

/** Prefixes a message with its schema id and, for Protobuf, the message indexes. */
export function writeFrame(id: number, payload: Buffer, indexes?: readonly number[]): Buffer {
  const path = indexes === undefined ? NOTHING : writeMessageIndexes(indexes);
  const frame = Buffer.allocUnsafe(ID_END + path.length + payload.length);
  frame[0] = MAGIC_ID;
  frame.writeInt32BE(id, 1);
  for (let at = 0; at < path.length; at++) frame[ID_END + at] = path[at]!;
  frame.set(payload, ID_END + path.length);
  return frame;
}

/** Deepest nesting of a message type. */
const INDEXES_MAX = 100;

/**
 * Message indexes of Protobuf: the path to the message type in its file, as zigzag varints after their number. A single
 * zero byte is the first message.
 */
export function readMessageIndexes(bytes: Buffer): {
  readonly indexes: readonly number[];
  readonly rest: Buffer;
} {
  let at = 0;
  const next = (): number => {
    const { value, end } = readVarint(bytes, at);
    at = end;
    return value;
  };
  const count = next();
  if (count === 0) return { indexes: [0], rest: bytes.subarray(at) };
  if (count < 0 || count > INDEXES_MAX) {
    throw new SchemaProblem("SCHEMA_MISMATCH", `it has ${count} message indexes`);
  }
  const indexes = Array.from({ length: count }, next);
  return { indexes, rest: bytes.subarray(at) };
}

export function writeMessageIndexes(indexes: readonly number[]): Buffer {
  if (indexes.length === 1 && indexes[0] === 0) return FIRST_MESSAGE;
  const bytes: number[] = [];
  for (const value of [indexes.length, ...indexes]) {
    let rest = value * 2;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) + 0x80);
    bytes.push(rest);
  }
  return Buffer.from(bytes);
}

/** Reads a zigzag varint of up to 32 bits. */
function readVarint(
  bytes: Buffer,
  start: number,
): { readonly value: number; readonly end: number } {
  let raw = 0;
  let factor = 1;
  for (let at = start; at < start + VARINT_BYTES_MAX; at++) {
    const byte = bytes[at];
    if (byte === undefined) throw new SchemaProblem("SCHEMA_MISMATCH", "it ends too early");
    raw += (byte & 0x7f) * factor;
    factor *= 0x80;
    if (byte < 0x80) return { value: raw % 2 === 0 ? raw / 2 : -(raw + 1) / 2, end: at + 1 };
  }
  throw new SchemaProblem("SCHEMA_MISMATCH", "its message indexes are not valid");
}
