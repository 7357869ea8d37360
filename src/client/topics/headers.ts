import type { NewHeader } from "../../records/build.ts";
import type { RecordHeader } from "../../records/record-cursor.ts";

/** A value of a header to send. */
export type HeaderValue = string | Uint8Array | null;
/** Headers to send: an object (with an array for several values), or a list in a fixed order. */
export type HeadersInput =
  | Readonly<Record<string, HeaderValue | readonly HeaderValue[] | undefined>>
  | readonly (readonly [name: string, value: HeaderValue])[];

/**
 * The headers of a record in order. As in Kafka, a name may have several values; methods for a single value return the
 * last one.
 */
export class Headers implements Iterable<RecordHeader> {
  /** The headers of records that have none. */
  static readonly none: Headers = new Headers([]);
  readonly #headers: readonly RecordHeader[];

  constructor(headers: readonly RecordHeader[]) {
    this.#headers = headers;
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
}

/** Headers in the record format. */
export function headersToWrite(input: HeadersInput | Headers | undefined): readonly NewHeader[] {
  if (input === undefined) return [];
  if (input instanceof Headers) return [...input];
  if (isPairs(input)) return [...input].map(([key, value]) => ({ key, value: bytesOf(value) }));
  const written: NewHeader[] = [];
  for (const [key, value] of Object.entries(input)) {
    if (value === undefined) continue;
    if (isSeveral(value)) for (const one of value) written.push({ key, value: bytesOf(one) });
    else written.push({ key, value: bytesOf(value) });
  }
  return written;
}

function isPairs(
  input: HeadersInput,
): input is readonly (readonly [name: string, value: HeaderValue])[] {
  return Array.isArray(input);
}

function isSeveral(value: HeaderValue | readonly HeaderValue[]): value is readonly HeaderValue[] {
  return Array.isArray(value);
}

function bytesOf(value: HeaderValue): Uint8Array | null {
  if (typeof value === "string") return Buffer.from(value, "utf8");
  if (value === null || value instanceof Uint8Array) return value;
  throw new TypeError(`expected a string, bytes or null, not ${typeof value}`);
}
