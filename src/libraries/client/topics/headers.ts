import type { NewHeader } from "../../../common/records/build.ts";
import {
  decodeHeaderList,
  encodeHeaderList,
  hashOfHeaderNames,
} from "../../../common/records/encoded-headers.ts";
import type { RecordHeader } from "../../../common/records/record-cursor.ts";
import { wellFormed } from "../../../common/schemas/plain-value.ts";

/** A value of a header to send. */
export type HeaderValue = string | Uint8Array | null;
/** Headers to send: an object (with an array for several values), or a list in a fixed order. */
export type HeadersInput =
  | Readonly<Record<string, HeaderValue | readonly HeaderValue[] | undefined>>
  | readonly (readonly [name: string, value: HeaderValue])[];

const SPREAD_PREFIX = "moldau.headers.";
const SPREAD_FIELDS_MAX = 1_000;
/** By the hash of the header names. A new string for each record would be slow as the name of a field. */
const spreadFields = new Map<number, string>();

/**
 * The headers of a record in order. As in Kafka, a name may have several values; methods for a single value return the
 * last one.
 */
export class Headers implements Iterable<RecordHeader> {
  /** An empty list of headers. A consumed record without headers has another object, so test `headers.size === 0`. */
  static readonly none: Headers = new Headers([]);
  /**
   * `node:assert` compares only own fields, and `structuredClone` copies only those. This one holds all headers without
   * the cost of decoding them.
   */
  private readonly "moldau.headers": Buffer;
  #decoded: readonly RecordHeader[] | undefined;

  /** Takes a list, or the bytes of the headers in a record. */
  constructor(headers: readonly RecordHeader[] | Buffer) {
    const isEncoded = !isHeaderList(headers);
    this["moldau.headers"] = isEncoded ? headers : encodeHeaderList(headers);
    this.#decoded = isEncoded ? undefined : headers;
    const bytes = this["moldau.headers"];
    // In `{ ...a.headers, ...b.headers }` the first field is overwritten. This one is only if the headers have the same names.
    if (bytes.length > 0) (this as Record<string, unknown>)[spreadFieldOf(bytes)] = bytes;
  }

  get #headers(): readonly RecordHeader[] {
    return (this.#decoded ??= decodeHeaderList(this["moldau.headers"]));
  }

  get size(): number {
    return this.#headers.length;
  }

  [Symbol.iterator](): Iterator<RecordHeader> {
    return this.#headers[Symbol.iterator]();
  }

  has(name: string): boolean {
    return this.#headers.some(({ key }) => key === name);
  }

  /** The last value of a name, which may be null; `undefined` without one. A view of the received bytes. */
  get(name: string): Buffer | null | undefined {
    return this.#headers.findLast(({ key }) => key === name)?.value;
  }

  /** All values of a name, in order. */
  getAll(name: string): readonly (Buffer | null)[] {
    return this.#headers.filter(({ key }) => key === name).map(({ value }) => value);
  }

  /** The last value of a name as a UTF-8 string. */
  text(name: string): string | undefined {
    return this.get(name)?.toString("utf8");
  }

  /** The headers as strings for logs, with the last value of each name. */
  toJSON(): Record<string, string | null> {
    return Object.fromEntries(
      this.#headers.map(({ key, value }) => [key, value?.toString("utf8") ?? null]),
    );
  }

  /** Shows all values of a name, as strings unless they are binary. */
  [Symbol.for("nodejs.util.inspect.custom")](): unknown {
    return Object.fromEntries(
      [...Map.groupBy(this.#headers, ({ key }) => key)].map(([name, headers]) => {
        const values = headers.map(({ value }) => readable(value));
        return [name, values.length === 1 ? values[0] : values];
      }),
    );
  }
}

function spreadFieldOf(bytes: Buffer): string {
  const hash = hashOfHeaderNames(bytes);
  if (spreadFields.size > SPREAD_FIELDS_MAX) spreadFields.clear();
  let field = spreadFields.get(hash);
  if (field === undefined) spreadFields.set(hash, (field = SPREAD_PREFIX + hash));
  return field;
}

function isHeaderList(
  headers: readonly RecordHeader[] | Buffer,
): headers is readonly RecordHeader[] {
  return Array.isArray(headers);
}

function readable(value: Buffer | null): string | Buffer | null {
  const text = value?.toString("utf8");
  return text === undefined || /\uFFFD|(?![\t\n\r])\p{Cc}/u.test(text) ? value : text;
}

/** Headers in the record format. */
export function headersToWrite(input: HeadersInput | Headers | undefined): readonly NewHeader[] {
  if (input === undefined) return [];
  if (input instanceof Headers) return [...input];
  if (isPairs(input))
    return [...input].map(([key, value]) => ({ key, value: bytesOf(key, value) }));
  const written: NewHeader[] = [];
  for (const [key, value] of Object.entries(input)) {
    if (value === undefined) continue;
    // The fields of a `Headers` that was spread into this object.
    if (key.startsWith(SPREAD_PREFIX) && value instanceof Uint8Array) continue;
    if (key === "moldau.headers" && value instanceof Uint8Array) {
      for (const header of spreadHeaders(input, value)) written.push(header);
    } else if (isSeveral(value))
      for (const one of value) written.push({ key, value: bytesOf(key, one) });
    else written.push({ key, value: bytesOf(key, value) });
  }
  return written;
}

/** The headers of all records that were spread into an object. A later record replaces the values of its names. */
function spreadHeaders(input: HeadersInput, last: Uint8Array): readonly RecordHeader[] {
  const earlier = Object.entries(input).flatMap(([key, bytes]) =>
    key.startsWith(SPREAD_PREFIX) && bytes instanceof Uint8Array && bytes !== last ? [bytes] : [],
  );
  const replaced = new Set(namesAfterSpread(input));
  return [...earlier, last].reduceRight((later: RecordHeader[], bytes) => {
    const own = decodeHeaderList(Buffer.from(bytes)).filter(({ key }) => !replaced.has(key));
    for (const { key } of own) replaced.add(key);
    return [...own, ...later];
  }, []);
}

/** The bytes of a `Headers`, also if it was spread into this object. */
export function encodedHeadersOf(input: unknown): Uint8Array | undefined {
  if (typeof input !== "object" || input === null || !("moldau.headers" in input)) return undefined;
  const bytes = input["moldau.headers"];
  return bytes instanceof Uint8Array ? bytes : undefined;
}

/** The names that follow the spread in `{ ...headers, name: value }`. They replace or remove the spread values. */
export function namesAfterSpread(input: HeadersInput | Headers | undefined): ReadonlySet<string> {
  if (input === undefined || encodedHeadersOf(input) === undefined) return NO_NAMES;
  const names = Object.keys(input);
  const spreadAt = names.indexOf("moldau.headers");
  // An object lists numbers first, wherever they were written.
  return new Set(names.filter((name, at) => at > spreadAt || /^\d+$/.test(name)));
}

const NO_NAMES: ReadonlySet<string> = new Set();

function isPairs(
  input: HeadersInput,
): input is readonly (readonly [name: string, value: HeaderValue])[] {
  // A `Map` and the `Headers` of `fetch` have no properties. A `Headers` of another copy of this package has no pairs.
  return typeof input === "object" && Symbol.iterator in input && !("moldau.headers" in input);
}

function isSeveral(value: HeaderValue | readonly HeaderValue[]): value is readonly HeaderValue[] {
  return Array.isArray(value);
}

function bytesOf(name: string, value: HeaderValue): Uint8Array | null {
  if (typeof name === "string") wellFormed(name);
  if (typeof value === "string") return Buffer.from(wellFormed(value));
  if (value === null || value instanceof Uint8Array) return value;
  throw new TypeError(
    `expected a string, bytes or null, not ${typeof value}, in the header "${name}"`,
  );
}
