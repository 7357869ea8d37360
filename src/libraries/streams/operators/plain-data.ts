import {
  holdsRoundedNumber,
  keepDigits,
  originalDigits,
} from "../../../common/schemas/json-numbers.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { isRawNumber } from "../../../common/core/exact-json.ts";
import { bytesOf, type ByteString } from "../state/byte-string.ts";

/**
 * The prefix of the tagged form. No JSON starts with it. After it, each array starts with the name of its
 * type.
 */
const TAGGED = "~";
const NOT_ASCII = /[\u0080-\uffff]/;
const DEPTH_MAX = 500;

/**
 * Encodes a value as JSON if that is lossless. Otherwise it uses a tagged form, so that a `Date` does not
 * come back as a string.
 */
export function encodePlainData(value: unknown): ByteString {
  return encodeUtf8(
    isJson(value, 0) ? JSON.stringify(value) : TAGGED + JSON.stringify(tagged(value, 0)),
  );
}

export function decodePlainData(bytes: ByteString): unknown {
  const text = decodeUtf8(bytes);
  return text.startsWith(TAGGED) ? untagged(JSON.parse(text.slice(1))) : JSON.parse(text);
}

export function encodeUtf8(text: string): ByteString {
  return NOT_ASCII.test(text) ? Buffer.from(text).toString("latin1") : text;
}

export function decodeUtf8(bytes: ByteString): string {
  return fieldOf(bytes).toString();
}

/** The key or value of a record with these bytes. ASCII stays a string, which saves a `Buffer`. */
export function fieldOf(bytes: ByteString): string | Buffer {
  return NOT_ASCII.test(bytes) ? bytesOf(bytes) : bytes;
}

function isJsonScalar(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  return typeof value === "string" || typeof value === "boolean" || value === null;
}

function hasPrototype(value: unknown, prototype: object | null): value is Record<string, unknown> {
  return typeof value === "object" && Object.getPrototypeOf(value) === prototype;
}

/** Also true for the objects of another realm, such as those of a test runner's sandbox. */
function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== "object") return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || (prototype !== null && hasPrototype(prototype, null));
}

function isJson(value: unknown, depth: number): boolean {
  if (isJsonScalar(value)) return true;
  if (depth > DEPTH_MAX || (typeof value === "object" && holdsRoundedNumber(value!))) return false;
  if (Array.isArray(value)) {
    for (const item of value) if (!isJson(item, depth + 1)) return false;
    return true;
  }
  if (!isPlainObject(value)) return false;
  for (const name in value) if (!isJson(value[name], depth + 1)) return false;
  return true;
}

function tagged(value: unknown, depth: number): unknown {
  if (isJsonScalar(value)) return value;
  if (depth > DEPTH_MAX) throw notPlain(`a value with a cycle or more than ${DEPTH_MAX} levels`);
  const inner = (item: unknown) => tagged(item, depth + 1);
  const pairs = (entries: Iterable<unknown[]>) => Array.from(entries, (pair) => pair.map(inner));
  const field = (name: string, item: unknown): unknown => {
    const digits = originalDigits(value as object, name, item);
    return digits === undefined ? inner(item) : ["number", digits];
  };
  if (value === undefined) return ["undefined"];
  if (typeof value === "number") return ["number", value === 0 ? "-0" : `${value}`];
  if (typeof value === "bigint") return ["bigint", `${value}`];
  if (Array.isArray(value)) return ["array", Array.from(value, (item, at) => field(`${at}`, item))];
  if (value instanceof Date) return ["date", `${value.getTime()}`];
  if (value instanceof Set) return ["set", Array.from(value, inner)];
  if (value instanceof Map) return ["map", pairs(value)];
  if (value instanceof Uint8Array) {
    return [Buffer.isBuffer(value) ? "buffer" : "bytes", Buffer.from(value).toString("base64")];
  }
  if (isPlainObject(value))
    return ["object", Object.entries(value).map(([name, item]) => [name, field(name, item)])];
  if (isRawNumber(value)) return ["raw", JSON.stringify(value)];
  if (hasPrototype(value, null)) return ["dictionary", pairs(Object.entries(value))];
  throw notPlain(`an instance of ${value?.constructor.name}`);
}

const list = (body: unknown) => (body as unknown[]).map(untagged);
const entries = (body: unknown) => (body as unknown[]).map(list) as [string, unknown][];

const readers = {
  undefined: () => undefined,
  number: Number,
  raw: (body) => JSON.rawJSON(String(body)),
  bigint: (body) => BigInt(String(body)),
  array: (body) => withDigits(list(body), (body as unknown[]).entries()),
  date: (body) => new Date(Number(body)),
  set: (body) => new Set(list(body)),
  map: (body) => new Map(entries(body)),
  buffer: (body) => Buffer.from(String(body), "base64"),
  bytes: (body) => new Uint8Array(Buffer.from(String(body), "base64")),
  object: (body) => withDigits(Object.fromEntries(entries(body)), body as [string, unknown][]),
  dictionary: (body): unknown => Object.setPrototypeOf(Object.fromEntries(entries(body)), null),
} satisfies Record<string, (body: unknown) => unknown>;

/** A number that was rounded when its JSON was read is stored with its original digits. */
function withDigits(holder: object, fields: Iterable<[string | number, unknown]>): object {
  for (const [name, field] of fields) {
    const isRounded =
      Array.isArray(field) && field[0] === "number" && /\d\d/.test(String(field[1]));
    if (isRounded) keepDigits(holder, `${name}`, String(field[1]));
  }
  return holder;
}

function untagged(value: unknown): unknown {
  return Array.isArray(value) ? readers[value[0] as keyof typeof readers](value[1]) : value;
}

function notPlain(what: string): MoldauError {
  return new MoldauError(`${what} cannot be stored without a codec`, {
    code: "MALFORMED",
    remedy:
      "Use plain objects, arrays, Map, Set, Date, bigint and bytes, or give a codec with storedAs() or in the options of the step.",
  });
}
