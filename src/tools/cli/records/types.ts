import { isUtf8 } from "node:buffer";
import { parseBase64 } from "../../changes/input/base64.ts";
import type { ValueOutline } from "../../../common/schemas/value-outline.ts";
import { parseExactJson } from "../../../common/core/exact-json.ts";
import { viewOf } from "../../../common/records/output.ts";
import { usageProblem } from "../terminal/problem.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import type { SchemaLabel } from "../../console/shared/schema-api.ts";
import { unlessThrown } from "../../../common/core/errors.ts";

/** The result of decoding a key or a value. */
export interface Decoded {
  /** For tables and templates. */
  readonly text: string;
  /** For JSON: a number, text, or any JSON. */
  readonly json: unknown;
  /** The schema, if a registry has decoded the bytes. */
  readonly schema?: SchemaLabel;
}

/** Decodes bytes; throws an error that explains why they are invalid. */
export interface Decoder {
  (bytes: Buffer): Decoded;
  /** Whether the result is just the UTF-8 text of the bytes, as without a decoder. */
  readonly isText?: (bytes: Buffer) => boolean;
}

/** The schema that a decoder finds for a key or value. */
export function schemaOf(
  bytes: Buffer | null,
  decoder: Decoder | undefined,
): SchemaLabel | undefined {
  return unlessThrown(() => (bytes === null ? undefined : decoder?.(bytes).schema));
}

/** Encodes text as bytes; throws an error that explains why it is invalid. */
export interface Encoder {
  (text: string): Buffer;
  /** Only for a schema: whether bytes from elsewhere can stay as they are, because they mean this JSON here too. */
  readonly keeps?: (bytes: Buffer, json: string) => boolean;
  /** Only for a schema: its types, and the encoder for a value that has them. */
  readonly schema?: { outline(): ValueOutline; encode(value: unknown): Buffer };
}

interface NumberType {
  readonly size: number;
  /** `little` is for little-endian types. */
  readonly read: (view: DataView, little: boolean) => number | bigint;
  readonly write: (view: DataView, little: boolean, text: string) => void;
}

/** `kind` is the type's name in the methods of `DataView`. */
function whole(
  kind: `${"Int" | "Uint"}${8 | 16 | 32}` | "BigInt64" | "BigUint64",
  size: number,
): NumberType {
  const count = 2n ** BigInt(8 * size);
  const min = kind.includes("Uint") ? 0n : -count / 2n;
  const max = min + count - 1n;
  return {
    size,
    read: (view, little) => view[`get${kind}`](0, little),
    write(view, little, text) {
      if (!/^[+-]?\d+$/.test(text.trim())) throw new Error(`"${text}" is not a whole number`);
      const value = BigInt(text.trim());
      if (value < min || value > max) throw new Error(`${text} is not from ${min} to ${max}`);
      if (kind === "BigInt64" || kind === "BigUint64") view[`set${kind}`](0, value, little);
      else view[`set${kind}`](0, Number(value), little);
    },
  };
}

function float(kind: "Float32" | "Float64", size: number): NumberType {
  return {
    size,
    read: (view, little) => view[`get${kind}`](0, little),
    write(view, little, text) {
      const value = Number(text);
      if (text.trim() === "" || Number.isNaN(value)) throw new Error(`"${text}" is not a number`);
      view[`set${kind}`](0, value, little);
    },
  };
}

const numberTypes: Readonly<Record<string, NumberType>> = {
  int8: whole("Int8", 1),
  uint8: whole("Uint8", 1),
  int16: whole("Int16", 2),
  uint16: whole("Uint16", 2),
  int32: whole("Int32", 4),
  uint32: whole("Uint32", 4),
  int64: whole("BigInt64", 8),
  uint64: whole("BigUint64", 8),
  float32: float("Float32", 4),
  float64: float("Float64", 8),
};

/** Other names for these types, such as those of Java's serializers. */
const synonyms: Readonly<Record<string, string>> = {
  short: "int16",
  int: "int32",
  integer: "int32",
  long: "int64",
  float: "float32",
  double: "float64",
  text: "string",
  bytes: "base64",
};

function textOf(bytes: Buffer): string {
  if (!isUtf8(bytes)) throw new Error("it is not UTF-8");
  return bytes.toString("utf8");
}

const otherDecoders: Readonly<Record<string, Decoder>> = {
  string: (bytes) => plain(textOf(bytes)),
  hex: (bytes) => plain(bytes.toString("hex")),
  base64: (bytes) => plain(bytes.toString("base64")),
  json(bytes) {
    const text = textOf(bytes);
    try {
      return { text, json: parseExactJson(text) };
    } catch {
      // Where values are JSON, keys are often plain text.
      return plain(text);
    }
  },
  uuid(bytes) {
    if (bytes.length !== 16) throw new Error(`a uuid has 16 bytes, not ${bytes.length}`);
    const hex = bytes.toString("hex");
    return plain(hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5"));
  },
};

const otherEncoders: Readonly<Record<string, Encoder>> = {
  string: (text) => Buffer.from(text),
  hex(text) {
    const digits = text
      .trim()
      .replace(/^0x/i, "")
      .replace(/[\s:-]/g, "");
    if (!/^(?:[0-9a-f]{2})*$/i.test(digits)) throw new Error(`"${text}" is not hex`);
    return Buffer.from(digits, "hex");
  },
  base64(text) {
    const bytes = parseBase64(text.trim());
    if (bytes === undefined) throw new Error(`"${text}" is not base64`);
    return bytes;
  },
  json(text) {
    try {
      JSON.parse(text);
    } catch {
      throw new Error(`${text} is not JSON`);
    }
    return Buffer.from(text);
  },
  uuid(text) {
    const digits = text.trim().replaceAll("-", "");
    if (!/^[0-9a-f]{32}$/i.test(digits)) throw new Error(`"${text}" is not a uuid`);
    return Buffer.from(digits, "hex");
  },
};

function plain(text: string): Decoded {
  return { text, json: text };
}

function decodedNumber(value: number | bigint): Decoded {
  // Numbers that JSON cannot represent exactly become text.
  const isExact = typeof value === "number" || String(Number(value)) === String(value);
  const json = isExact && Number.isFinite(Number(value)) ? Number(value) : String(value);
  return { text: String(value), json };
}

interface Named {
  readonly name: string;
  readonly little: boolean;
}

function named(text: string): Named {
  const lower = text.toLowerCase();
  const little = lower.endsWith("le") && Object.hasOwn(numberTypes, lower.slice(0, -2));
  const name = little ? lower.slice(0, -2) : lower;
  return { name: synonyms[name] ?? name, little };
}

/** The type names for `--decode` and `--encode`. */
export const TYPE_NAMES: readonly string[] = [
  ...Object.keys(numberTypes),
  ...Object.keys(otherDecoders),
];

function unknownType(text: string): Error {
  const near = nearest(text, TYPE_NAMES);
  const all = `use one of ${TYPE_NAMES.join(", ")}`;
  return usageProblem(
    `there is no type "${text}"`,
    near === undefined ? `${all}, or a pack string such as >iq` : `did you mean: ${near}`,
  );
}

/** The decoder for a type name or a pack string of kcat. Throws a usage problem for any other text. */
export function decoderOf(text: string): Decoder {
  const { name, little } = named(text);
  const type = numberTypes[name];
  if (type !== undefined) {
    return (bytes) => {
      if (bytes.length !== type.size) {
        throw new Error(`${name} has ${type.size} bytes, not ${bytes.length}`);
      }
      return decodedNumber(type.read(viewOf(bytes), little));
    };
  }
  const other = otherDecoders[name];
  if (other !== undefined) return other;
  if (/^[<>bBhHiIqQcs$]+$/.test(text)) return packDecoder(text);
  throw unknownType(text);
}

/** The encoder for a type name. Throws a usage problem for any other text. */
export function encoderOf(text: string): Encoder {
  const { name, little } = named(text);
  const type = numberTypes[name];
  if (type !== undefined) {
    return (value) => {
      const bytes = Buffer.alloc(type.size);
      type.write(viewOf(bytes), little, value);
      return bytes;
    };
  }
  const other = otherEncoders[name];
  if (other !== undefined) return other;
  throw unknownType(text);
}

const packTypes: Readonly<Record<string, string>> = {
  b: "int8",
  B: "uint8",
  h: "int16",
  H: "uint16",
  i: "int32",
  I: "uint32",
  q: "int64",
  Q: "uint64",
};

/** A decoder for kcat's `-s`: each letter reads a value; the values are joined with blanks. */
function packDecoder(pack: string): Decoder {
  return (bytes) => {
    const texts: string[] = [];
    let little = false;
    let at = 0;
    const take = (size: number): Buffer => {
      if (at + size > bytes.length)
        throw new Error(`"${pack}" needs more than ${bytes.length} bytes`);
      at += size;
      return bytes.subarray(at - size, at);
    };
    for (const letter of pack) {
      if (letter === "<" || letter === ">") little = letter === "<";
      else if (letter === "c") texts.push(take(1).toString("latin1"));
      else if (letter === "s") texts.push(textOf(take(bytes.length - at)));
      else if (letter === "$") {
        if (at < bytes.length)
          throw new Error(`"${pack}" leaves ${bytes.length - at} bytes unread`);
      } else {
        const type = numberTypes[packTypes[letter] ?? ""];
        if (type !== undefined) texts.push(String(type.read(viewOf(take(type.size)), little)));
      }
    }
    const text = texts.join(" ");
    const isNumber = texts.length === 1 && /^-?\d+$/.test(text);
    return isNumber ? decodedNumber(BigInt(text)) : plain(text);
  };
}

/** Parses `--decode` or `--encode`: `key=int32`, `value=json`, or `hex` for both. */
export function typesOf<T>(
  entries: readonly string[],
  compile: (type: string) => T,
): { readonly key: T | undefined; readonly value: T | undefined } {
  let key: T | undefined;
  let value: T | undefined;
  for (const entry of entries) {
    const [, which, type = ""] = /^(?:(key|value)=)?(.*)$/s.exec(entry) ?? [];
    const compiled = compile(type);
    if (which !== "value") key = compiled;
    if (which !== "key") value = compiled;
  }
  return { key, value };
}
