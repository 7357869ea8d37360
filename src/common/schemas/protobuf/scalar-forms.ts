/** The usual values of each scalar type in the binary encoding. The library handles the other values, such as numbers in strings. */
import { ScalarType, type DescEnum } from "@bufbuild/protobuf";
import type { BinaryReader } from "@bufbuild/protobuf/wire";
import type { ByteOutput } from "../byte-output.ts";
import { asBytes } from "../plain-value.ts";
import { utf8Text } from "../utf8.ts";

/** Wire types. */
const [VARINT, BITS_64, BITS_32] = [0, 1, 5];
export const SIZED = 2;

/** A reader of the library, with its bytes. */
export interface ProtoInput {
  readonly reader: BinaryReader;
  readonly bytes: Buffer;
}

export interface ScalarForm {
  readonly wireType: number;
  /** The JSON of the default. */
  readonly zero: unknown;
  /** Writes a value, and returns whether it is the default. Returns `undefined` for an unusual value. */
  readonly write: (output: ByteOutput, value: unknown) => boolean | undefined;
  /** Returns the JSON of a value, or `undefined` for an unusual one. */
  readonly read: (input: ProtoInput) => unknown;
}

type Whole = number | bigint;
type WriteWhole = (output: ByteOutput, value: Whole) => void;

const varint: WriteWhole = (output, value) => output.varint(value);
const zigzag: WriteWhole = (output, value) => output.zigzag(value);
const bits32: WriteWhole = (output, value) => output.fixed(4, value);
const bits64: WriteWhole = (output, value) => output.fixed(8, value);

function whole32(
  min: number,
  wireType: number,
  write: WriteWhole,
  read: ScalarForm["read"],
): ScalarForm {
  return {
    wireType,
    zero: 0,
    read,
    write(output, value) {
      if (
        typeof value !== "number" ||
        !Number.isInteger(value) ||
        value < min ||
        value >= min + 2 ** 32
      )
        return undefined;
      write(output, value);
      return value === 0;
    },
  };
}

/** JSON has these numbers as text. */
function whole64(
  min: bigint,
  wireType: number,
  write: WriteWhole,
  read: (reader: BinaryReader) => unknown,
): ScalarForm {
  const [end, isSigned] = [min + 2n ** 64n, min < 0n];
  return {
    wireType,
    zero: "0",
    read: ({ reader }) => String(read(reader)),
    write(output, given) {
      const isDigits = typeof given === "string" && /^-?\d{1,20}$/.test(given);
      const value = isDigits ? (given.length < 16 ? Number(given) : BigInt(given)) : given;
      if (typeof value === "number") {
        if (!Number.isSafeInteger(value) || (value < 0 && !isSigned)) return undefined;
      } else if (typeof value !== "bigint" || value < min || value >= end) return undefined;
      write(output, value);
      return value === 0 || value === 0n;
    },
  };
}

function floating(kind: "float" | "double"): ScalarForm {
  return {
    wireType: kind === "float" ? BITS_32 : BITS_64,
    zero: 0,
    read({ reader }) {
      const value = kind === "float" ? reader.float() : reader.double();
      return Number.isFinite(value) ? value : String(value);
    },
    write(output, value) {
      if (
        typeof value !== "number" ||
        !Number.isFinite(kind === "float" ? Math.fround(value) : value)
      )
        return undefined;
      output.floating(kind, value);
      return Object.is(value, 0);
    },
  };
}

/** Moves behind a value that begins with its length, and returns where its content begins. */
function skipSized(reader: BinaryReader): number {
  const size = reader.uint32();
  return (reader.pos += size) - size;
}

const [MIN_32, MIN_64] = [-(2 ** 31), -(2n ** 63n)];

export const SCALAR_FORMS: Readonly<Record<ScalarType, ScalarForm>> = {
  [ScalarType.INT32]: whole32(MIN_32, VARINT, varint, ({ reader }) => reader.int32()),
  [ScalarType.UINT32]: whole32(0, VARINT, varint, ({ reader }) => reader.uint32()),
  [ScalarType.SINT32]: whole32(MIN_32, VARINT, zigzag, ({ reader }) => reader.sint32()),
  [ScalarType.FIXED32]: whole32(0, BITS_32, bits32, ({ reader }) => reader.fixed32()),
  [ScalarType.SFIXED32]: whole32(MIN_32, BITS_32, bits32, ({ reader }) => reader.sfixed32()),
  [ScalarType.INT64]: whole64(MIN_64, VARINT, varint, (reader) => reader.int64()),
  [ScalarType.UINT64]: whole64(0n, VARINT, varint, (reader) => reader.uint64()),
  [ScalarType.SINT64]: whole64(MIN_64, VARINT, zigzag, (reader) => reader.sint64()),
  [ScalarType.FIXED64]: whole64(0n, BITS_64, bits64, (reader) => reader.fixed64()),
  [ScalarType.SFIXED64]: whole64(MIN_64, BITS_64, bits64, (reader) => reader.sfixed64()),
  [ScalarType.FLOAT]: floating("float"),
  [ScalarType.DOUBLE]: floating("double"),
  [ScalarType.BOOL]: {
    wireType: VARINT,
    zero: false,
    read: ({ reader }) => reader.bool(),
    write(output, value) {
      if (typeof value !== "boolean") return undefined;
      output.byte(value ? 1 : 0);
      return !value;
    },
  },
  [ScalarType.STRING]: {
    wireType: SIZED,
    zero: "",
    read: ({ reader, bytes }) => utf8Text(bytes, skipSized(reader), reader.pos),
    write(output, value) {
      if (typeof value !== "string") return undefined;
      output.text(value, "varint");
      return value === "";
    },
  },
  [ScalarType.BYTES]: {
    wireType: SIZED,
    zero: "",
    read: ({ reader, bytes }) => bytes.toString("base64", skipSized(reader), reader.pos),
    write(output, value) {
      const decoded = typeof value === "string" ? Buffer.from(value, "base64") : undefined;
      const bytes = decoded && decoded.toString("base64") === value ? decoded : asBytes(value);
      if (bytes === undefined) return undefined;
      output.varint(bytes.length);
      output.raw(bytes);
      return bytes.length === 0;
    },
  },
};

const enumForms = new WeakMap<DescEnum, ScalarForm>();

export function enumForm(type: DescEnum): ScalarForm {
  let form = enumForms.get(type);
  if (form !== undefined) return form;
  const { values, value: byNumber, open } = type;
  const numbers = new Map<unknown, number>(
    values.flatMap(({ name, number }) => [
      [name, number],
      [number, number],
    ]),
  );
  const first = values[0]?.number ?? 0;
  form = {
    wireType: VARINT,
    zero: byNumber[first]?.jsonName,
    read({ reader }) {
      const number = reader.int32();
      return byNumber[number]?.jsonName ?? (open ? number : undefined);
    },
    write(output, value) {
      const number = numbers.get(value);
      if (number === undefined) return undefined;
      output.varint(number);
      return number === first;
    },
  };
  enumForms.set(type, form);
  return form;
}
