import { isDeepStrictEqual } from "node:util";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import { sharedByCopies } from "../../../common/core/package-copies.ts";
import { emitWarning } from "../../../common/core/standard-error.ts";
import type { ClientPlatform } from "../cluster/cluster-options.ts";
import { flag } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import { parseJson, rounded, withBigint } from "../../../common/schemas/json-parse.ts";
import { stringifyJson, withoutErrorMessages } from "../../../common/schemas/json-writer.ts";
import { exactFloating, wellFormed } from "../../../common/schemas/plain-value.ts";
import { utf8Text } from "../../../common/schemas/utf8.ts";
import { fieldGuard, losesField, unlessThrown } from "./ignored-fields.ts";
import { afterward, readValidator, validateToWrite } from "./json-validation.ts";

/**
 * Converts keys or values to bytes and back. Both methods may throw any error that describes the problem: producer and
 * consumer add topic, partition and offset.
 *
 * `In` is the type for producers, `Out` the type for consumers. They differ if a schema transforms values.
 */
export interface Codec<In, Out = In> {
  /** The name for messages and documentation, such as `json`. */
  readonly name: string;
  /** Encodes a value. Not called for null. Returns a promise for schemas that validate asynchronously. */
  encode(value: In): Uint8Array | Promise<Uint8Array>;
  /**
   * Decodes a value. `bytes` are a view of the received bytes, which do not change. `header` is the value of the
   * header that `schemaHeader` names, if the record has it.
   */
  decode(bytes: Buffer, header?: Buffer | null): Out | Promise<Out>;
  /** The header that names the schema of a record, for codecs with a schema registry. */
  readonly schemaHeader?: string;
  /** Returns the codec for the keys or values of one topic, if it depends on the topic. `topic()` calls it. */
  forTopic?(topic: string, part: "key" | "value"): Codec<never, unknown>;
  /** Returns the codec for the producers and consumers of a client, if it uses the client's clock or network. */
  forClient?(platform: ClientPlatform): Codec<never, unknown>;
}

/** Codecs without arguments, by name. */
export interface NamedCodecs {
  readonly string: Codec<string>;
  /** Raw bytes. Also accepts a string, which is encoded in UTF-8. */
  readonly bytes: Codec<Uint8Array | string, Buffer>;
  readonly json: Codec<unknown>;
  readonly int32: Codec<number>;
  readonly int64: Codec<bigint>;
  readonly float64: Codec<number>;
  readonly uuid: Codec<string>;
}
/** The codecs that have a name. */
export type CodecName = keyof NamedCodecs;
/** A codec, or the name of one. */
export type CodecLike = CodecName | Codec<never, unknown>;

/** The type that a producer accepts for a codec or its name. */
export type InputOf<C> = C extends CodecName
  ? CodecInput<NamedCodecs[C]>
  : C extends Codec<infer In, infer _Out>
    ? In
    : never;
/** The type that a consumer returns for a codec or its name. */
export type OutputOf<C> = C extends CodecName
  ? CodecOutput<NamedCodecs[C]>
  : C extends Codec<infer _In, infer Out>
    ? Out
    : never;
type CodecInput<C> = C extends Codec<infer In, infer _Out> ? In : never;
type CodecOutput<C> = C extends Codec<infer _In, infer Out> ? Out : never;

/** A value that does not match its schema. `issues` are those of the schema. */
export class SchemaError extends MoldauError {
  override readonly name = "SchemaError";
  readonly issues: readonly StandardSchemaV1.Issue[];

  constructor(issues: readonly StandardSchemaV1.Issue[]) {
    super(issues.map(issueText).join("; "), { code: "SCHEMA_MISMATCH" });
    this.issues = issues;
  }
}

function issueText({ message, path = [] }: StandardSchemaV1.Issue): string {
  const keys = path.map((part) => String(typeof part === "object" ? part.key : part));
  return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
}

/** Bytes that the codec cannot have written. */
class MalformedError extends MoldauError {
  override readonly name = "MalformedError";

  constructor(message: string, cause?: unknown) {
    super(message, { code: "MALFORMED", cause });
  }
}

/** A value that is neither text nor bytes, for a topic without a codec. */
class NotRaw extends MoldauError {
  override readonly name = "NotRaw";

  constructor(value: unknown) {
    const what = value === undefined ? "nothing" : typeof value;
    const remedy =
      value === undefined
        ? "Records are objects with value and, if they have one, key."
        : 'Declare what the topic has, such as topic("orders", { key: "string", value: json() }).';
    super(`expected a string, bytes or null, not ${what}`, { code: "MALFORMED", remedy });
  }
}

/** Decodes `bytes[start, end)`. */
export type DecodeAt<Out = unknown> = (
  bytes: Buffer,
  start: number,
  end: number,
) => Out | Promise<Out>;

const inPlace = sharedByCopies("in-place-codecs", new WeakMap<object, DecodeAt>());

/** A codec that reads the bytes in place: creating a view costs a third of decoding a small value. */
function inPlaceCodec<In, Out>(
  name: string,
  encode: Codec<In>["encode"],
  decodeAt: DecodeAt<Out>,
): Codec<In, Out> {
  const codec: Codec<In, Out> = {
    name,
    encode,
    decode: (bytes) => decodeAt(bytes, 0, bytes.length),
  };
  inPlace.set(codec, decodeAt);
  return codec;
}

/** The function that decodes a part of a buffer. */
export function decodeAtOf(codec: Codec<never, unknown>): DecodeAt {
  return inPlace.get(codec) ?? ((bytes, start, end) => codec.decode(bytes.subarray(start, end)));
}

const stringCodec: Codec<string> = inPlaceCodec(
  "string",
  (value) => {
    // Node would write ["a", "b"] as two zero bytes.
    if (Array.isArray(value)) throw new MalformedError("expected a string, not an array");
    return Buffer.from(typeof value === "string" ? wellFormed(value) : value, "utf8");
  },
  textOf,
);

const bytesCodec: Codec<Uint8Array | string, Buffer> = {
  name: "bytes",
  encode: (value) =>
    typeof value === "string" ? Buffer.from(wellFormed(value)) : bytesOnly(value),
  decode: (bytes) => bytes,
};

/** Programs without types may pass anything. */
function bytesOnly(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new NotRaw(value);
}

const int32Codec: Codec<number> = {
  name: "int32",
  encode(value) {
    // Node would convert other values to a number.
    if (!Number.isInteger(value)) throw new MalformedError(`${String(value)} is not an int32`);
    const bytes = Buffer.allocUnsafe(4);
    bytes.writeInt32BE(value);
    return bytes;
  },
  decode: (bytes) => sized(bytes, 4, "int32").readInt32BE(),
};

const int64Codec: Codec<bigint> = {
  name: "int64",
  encode(value) {
    const bytes = Buffer.allocUnsafe(8);
    bytes.writeBigInt64BE(value);
    return bytes;
  },
  decode: (bytes) => sized(bytes, 8, "int64").readBigInt64BE(),
};

const float64Codec: Codec<number> = {
  name: "float64",
  encode(given) {
    const value = typeof given === "bigint" ? exactFloating(given, "double") : given;
    if (typeof value !== "number") throw new MalformedError(`${String(value)} is not a number`);
    const bytes = Buffer.allocUnsafe(8);
    bytes.writeDoubleBE(value);
    return bytes;
  },
  decode: (bytes) => sized(bytes, 8, "float64").readDoubleBE(),
};

const UUID_TEXT = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** Like Kafka's UUIDSerializer: the text of the uuid in UTF-8. */
const uuidCodec: Codec<string> = {
  name: "uuid",
  encode: (value) => Buffer.from(uuidText(value), "latin1"),
  decode: (bytes) => uuidText(bytes.toString("latin1")),
};

/** The options of {@link json}. */
export interface JsonOptions {
  /** Whether integers beyond 2^53 are read as `bigint`. Otherwise they are rounded to a `number`. Default true. */
  readonly bigint?: boolean | undefined;
}

const jsonOptions = declareOptions({ bigint: flag().or(true) });

/**
 * JSON in UTF-8. With a schema (any Standard Schema: zod, valibot, arktype …) producer and consumer validate values.
 * The producer sends the value before the schema's transformations, the consumer returns it after them.
 * The producer refuses a field that the schema ignores.
 */
export function json<T = unknown>(
  options?: JsonOptions & { readonly "~standard"?: never },
): Codec<T>;
export function json<S extends StandardSchemaV1>(
  schema: S,
  options?: JsonOptions,
): Codec<StandardSchemaV1.InferInput<S>, StandardSchemaV1.InferOutput<S>>;
export function json(first?: StandardSchemaV1 | JsonOptions, second?: JsonOptions): Codec<unknown> {
  const hasSchema = first !== undefined && "~standard" in first;
  const { bigint } = jsonOptions.read(hasSchema ? second : (first ?? second));
  const longNumber = bigint ? withBigint : rounded;
  const decode: DecodeAt = (bytes, start, end) => {
    const text = textOf(bytes, start, end);
    try {
      return parseJson(text, longNumber);
    } catch (thrown) {
      throw new MalformedError("it is not JSON", thrown);
    }
  };
  if (!hasSchema) return inPlaceCodec("json", (value) => Buffer.from(jsonText(value)), decode);
  const validate = readValidator(first);
  const check = writeCheck(first);
  const encode = encoderWithReadBack(validate, (text) => parseJson(text, longNumber));
  return inPlaceCodec(
    "json",
    (value: unknown) => afterward(check(value), () => encode(value)),
    (bytes, start, end) => afterward(validate(decode(bytes, start, end)), accepted),
  );
}

/** Returns a function that throws or rejects if a value may not be sent with this schema. */
export function writeCheck(schema: StandardSchemaV1): (value: unknown) => void | Promise<void> {
  const { validate } = schema["~standard"];
  const guard = fieldGuard(schema);
  return (value) =>
    afterward(validateToWrite(validate, value), (result) =>
      guard(result.input ?? value, accepted(result)),
    );
}

/** Only the first values of a codec are read back, because that doubles the work. */
const READ_BACK_MAX = 100;

/**
 * Warns once if a schema accepts a value but not its JSON. That is no error, because the consumers may have another schema.
 * The schema does not see the message of an `Error` in the value, so such a value is always read back, in both of its forms.
 */
function encoderWithReadBack(
  validate: StandardSchemaV1.Props["validate"],
  parse: (text: string) => unknown,
): (value: unknown) => Buffer | Promise<Buffer> {
  let checksLeft = READ_BACK_MAX;
  /** 0 if the schema refuses the text, 1 if it leaves out a field, and otherwise 2. */
  const fitOf = (text: string): number | Promise<number> => {
    const parsed = parse(text);
    // A transformation that expects an `Error` may throw, and the value has already been accepted.
    return afterward(
      unlessThrown(() => validate(parsed)),
      (result) => (!result || result.issues ? 0 : losesField(parsed, result.value) ? 1 : 2),
    );
  };
  const check = async (value: unknown, text: string): Promise<void> => {
    const parsed = parse(text);
    if (!isDeepStrictEqual(parsed, value)) accepted(await validate(parsed));
  };
  const warn = (thrown: unknown): void => {
    if (checksLeft < 0) return;
    checksLeft = -1;
    emitWarning(
      `json(schema) has written a value that consumers with this schema cannot read (${messageOf(thrown)}). ` +
        "Let the schema accept the JSON form of the value, and convert it with a transformation.",
      "MoldauWarning",
    );
  };
  const written = (value: unknown, text: string): Buffer => {
    if (checksLeft > 0) {
      checksLeft--;
      check(value, text).catch(warn);
    }
    return Buffer.from(text);
  };
  return (value) => {
    const text = jsonText(value);
    const other = withoutErrorMessages(value, text);
    if (other === undefined) return written(value, text);
    return afterward(fitOf(text), (fit) =>
      afterward(fitOf(other), (otherFit) => written(value, otherFit > fit ? other : text)),
    );
  };
}

/** Producers and stream programs recognize these codecs by their identity. */
const named = sharedByCopies<NamedCodecs>("named-codecs", {
  string: stringCodec,
  bytes: bytesCodec,
  json: json(),
  int32: int32Codec,
  int64: int64Codec,
  float64: float64Codec,
  uuid: uuidCodec,
});

/** The codec for the keys or values of a topic. */
export function codecFor(
  like: CodecLike,
  topic: string,
  part: "key" | "value",
): Codec<never, unknown> {
  const codec = codecOf(like);
  return codec.forTopic?.(topic, part) ?? codec;
}

/** The codec that a client uses. */
export function codecAt(
  codec: Codec<never, unknown>,
  platform: ClientPlatform | undefined,
): Codec<never, unknown> {
  return platform === undefined ? codec : (codec.forClient?.(platform) ?? codec);
}

/** Returns the codec with this name. Throws `MoldauError` for an unknown name. */
export function codecOf(like: CodecLike): Codec<never, unknown> {
  if (typeof like !== "string") return like;
  if (Object.hasOwn(named, like)) return named[like];
  throw new MoldauError(`there is no codec "${String(like)}"`, {
    code: "INVALID_ARGUMENT",
    remedy: `Use one of ${Object.keys(named).join(", ")}, or json(schema).`,
  });
}

/** The value of a result. Throws {@link SchemaError}. */
export function accepted<T>(result: StandardSchemaV1.Result<T>): T {
  if (result.issues !== undefined) throw new SchemaError(result.issues);
  return result.value;
}

function jsonText(value: unknown): string {
  const text = stringifyJson(value);
  if (text === undefined) throw new MalformedError(`${typeof value} has no JSON form`);
  return text;
}

function textOf(bytes: Buffer, start: number, end: number): string {
  const text = utf8Text(bytes, start, end);
  if (text === undefined) throw new MalformedError("it is not UTF-8");
  return text;
}

function sized(bytes: Buffer, length: number, name: string): Buffer {
  if (bytes.length === length) return bytes;
  throw new MalformedError(`${name} takes ${length} bytes, there are ${bytes.length}`);
}

function uuidText(text: string): string {
  if (UUID_TEXT.test(text)) return text.toLowerCase();
  throw new MalformedError(`"${text.slice(0, 40)}" is not a UUID`);
}
