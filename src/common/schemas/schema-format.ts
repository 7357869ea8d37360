import { withoutComments } from "./json-text.ts";
import { SchemaProblem } from "./schema-problem.ts";
import type { FieldType, ValueOutline } from "./value-outline.ts";

/** The formats of Confluent's registry, by its names. */
export const SCHEMA_TYPES = ["AVRO", "JSON", "PROTOBUF"] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

/** Another schema that a schema uses, by the name that its text has for it. */
export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** A schema as registries store it. */
export interface SchemaText {
  readonly schemaType: SchemaType;
  readonly schema: string;
  readonly references: readonly SchemaReference[];
}

/** The text of a referenced schema. */
export interface ReferencedSchema {
  readonly name: string;
  readonly schema: string;
}

/**
 * The forms of a message whose whole Avro schema is `bytes`. Confluent's serializers write only the bytes, whereas Avro itself puts
 * their length first.
 */
export const TOP_LEVEL_BYTES = ["raw", "length-prefixed"] as const;
export type TopLevelBytes = (typeof TOP_LEVEL_BYTES)[number];

/** How a program wants to get messages. */
export interface Reading {
  /** The program's own schema. Values have its fields, names and defaults, whichever version wrote them. */
  readonly reader?: MessageSchema | undefined;
  /** Whether a Protobuf message is read as written if the reader numbers its fields differently. */
  readonly keepsFieldNames?: boolean | undefined;
  /** Whether timestamps of Avro and Protobuf are read as `Date`. */
  readonly dates?: boolean | undefined;
  /** Whether JSON numbers that a double holds, such as `1.0`, are always read as `number`, and never as `JSON.rawJSON`. */
  readonly plainNumbers?: boolean | undefined;
  /** With `plainNumbers`: whether the other numbers are read as `bigint` or `number`. Default true. */
  readonly bigint?: boolean | undefined;
  /** The form of a message whose whole Avro schema is `bytes`. Default: both forms are read. */
  readonly topLevelBytes?: TopLevelBytes | undefined;
}

/** A schema that can encode and decode messages. */
export interface MessageSchema {
  readonly schemaType: SchemaType;
  /**
   * Decodes a message without its prefix. Returns values as JSON has them, besides `Buffer` for bytes of Avro and
   * `bigint` for numbers beyond 2^53. `messageIndexes` are for Protobuf alone.
   */
  decode(bytes: Buffer, messageIndexes?: readonly number[], reading?: Reading): unknown;
  /** Whether the JSON of a message may have a word that its bytes do not have: see `addedWords`. */
  addsWord(word: string): boolean;
  /** Encodes a value of that form, or throws a `SchemaProblem` with the place that does not fit. */
  encode(value: unknown, messageIndexes?: readonly number[]): Buffer;
  /** Encodes in the form `raw`. Only the Avro schema `bytes` has it. */
  readonly encodeRaw?: ((value: unknown) => Buffer) | undefined;
  /** The types of a value and of its fields. */
  outline(messageIndexes?: readonly number[]): ValueOutline;
  /** The type of the field at a path such as `items.0.price`. JSON Schema has only the types of JSON. */
  typeAt?(path: string): FieldType | undefined;
  /** The path to a message type of Protobuf by its name; by default the first message. */
  indexesOf?(messageName: string | undefined): readonly number[];
}

/** The parsed form of the reader's schema, which each format keeps in `parsed`; `undefined` without a reader. */
export function readerIn<T>(
  parsed: WeakMap<MessageSchema, T>,
  writer: MessageSchema,
  reading: Reading | undefined,
): T | undefined {
  const reader = reading?.reader;
  if (reader === undefined) return undefined;
  if (reader.schemaType === writer.schemaType) return parsed.get(reader);
  const message = `its schema is ${writer.schemaType}, and the reader's schema is ${reader.schemaType}`;
  throw new SchemaProblem("SCHEMA_MISMATCH", message);
}

/** Longest text of a schema. Kafka's default limit for the record that stores it is 1 MiB. */
export const SCHEMA_LENGTH_MAX = 1024 * 1024;
/** Deepest nesting of a schema's text. */
const NESTING_MAX = 200;

/**
 * Runs a function that parses a schema. Texts that would take too much time or stack are refused, and so are types that
 * refer to each other in a chain that is too long for the stack.
 */
export async function withinLimits<T>(schema: string, parse: () => Promise<T>): Promise<T> {
  const problem = limitProblem(schema);
  if (problem !== undefined) throw new SchemaProblem("INVALID_SCHEMA", problem);
  try {
    return await parse();
  } catch (thrown) {
    if (!(thrown instanceof RangeError)) throw thrown;
    const message = "the types of the schema are nested too deeply";
    throw new SchemaProblem("INVALID_SCHEMA", message, { cause: thrown });
  }
}

/** The limit that a text is beyond, as a sentence. */
export function limitProblem(schema: string): string | undefined {
  if (schema.length > SCHEMA_LENGTH_MAX) {
    return `the schema has ${schema.length} characters; at most ${SCHEMA_LENGTH_MAX} are allowed`;
  }
  const text = withoutComments(schema);
  let depth = 0;
  let isQuoted = false;
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    if (isQuoted) {
      if (unit === BACKSLASH) at++;
      else if (unit === QUOTE || unit === NEWLINE) isQuoted = false;
    } else if (unit === QUOTE) isQuoted = true;
    else if (unit === OPEN_BRACE || unit === OPEN_BRACKET) {
      if (++depth > NESTING_MAX) return `the schema is nested deeper than ${NESTING_MAX} levels`;
    } else if (unit === CLOSE_BRACE || unit === CLOSE_BRACKET) depth--;
  }
  return undefined;
}

const BACKSLASH = 0x5c;
const QUOTE = 0x22;
const NEWLINE = 0x0a;
const OPEN_BRACE = 0x7b;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACE = 0x7d;
const CLOSE_BRACKET = 0x5d;
