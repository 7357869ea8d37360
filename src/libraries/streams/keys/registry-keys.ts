import type { Warn } from "../../client/reading/topic-decoder.ts";
import type { RegistryCodec } from "../../client/topics/registry-codec.ts";
import { isRawNumber } from "../../../common/core/exact-json.ts";
import { SchemaProblem } from "../../../common/schemas/schema-problem.ts";
import { schemaNameOf } from "../../../common/schemas/wire-format.ts";
import { isMissing } from "../operators/item.ts";
import { decodePlainData, encodePlainData } from "../operators/plain-data.ts";
import type { AnyCodec } from "../operators/row-codec.ts";
import { byteString, bytesOf, type ByteString } from "../state/byte-string.ts";
import { ByteKeys, type Awaitable, type KeyStyle } from "./byte-keys.ts";
import { withoutValues } from "./json-keys.ts";
import { KeyFields } from "./key-fields.ts";
import { Memo } from "./memo.ts";
import { afterward } from "../../client/topics/json-validation.ts";

/** The prefix of a key that is plain data without a schema. The registry's wire format starts with 0 or 1. */
const SCHEMALESS = "\xfe\x00";
/** While a topic has no key schema, the registry is asked again after this many keys. */
const KEYS_BETWEEN_REQUESTS = 1_000;

/** Keys in Avro, Protobuf or JSON Schema are equal if their fields are, regardless of their schemas. */
export class RegistryKeys extends ByteKeys {
  override readonly hasSeveralEncodings = true;
  override readonly fingerprint: string;
  readonly #registry: RegistryCodec;
  readonly #identities = new Memo();
  readonly #headers = new Memo();
  readonly #keyFields: KeyFields;
  #keysUntilRequest = 0;

  constructor(codec: AnyCodec, registry: RegistryCodec, warn: Warn | undefined) {
    super(codec);
    this.#keyFields = new KeyFields(warn);
    this.#registry = registry;
    this.fingerprint = registry.fingerprint;
  }

  /** Notes the header that names the schema of a key, for a key that does not name it itself. */
  noteHeader(bytes: ByteString, header: Uint8Array): void {
    this.#headers.set(bytes, byteString(header));
  }

  override decode(bytes: ByteString): unknown {
    return afterward(this.#fields(bytes), (fields) => this.#registry.keyOf(fields));
  }

  override encode(key: unknown): Awaitable<ByteString> {
    if (this.#keysUntilRequest-- > 0) return this.encodeCanonical(key);
    return afterward(this.#registry.encodeWithoutRegistering(key), (bytes) => {
      if (bytes !== undefined) return byteString(bytes);
      this.#keysUntilRequest = KEYS_BETWEEN_REQUESTS;
      return this.encodeCanonical(key);
    });
  }

  override encodeAsProducer(key: unknown): Awaitable<ByteString> {
    return afterward(this.#registry.encodeWithoutRegistering(key), (bytes) => {
      if (bytes !== undefined) return byteString(bytes);
      // This error code makes the task wait and retry.
      throw new SchemaProblem(
        "REGISTRY_UNAVAILABLE",
        "a joined topic has no key schema yet, so the partition of a key is unknown; write a record to that topic, or read it with repartition: true",
      );
    });
  }

  override encodeCanonical(key: unknown): Awaitable<ByteString> {
    return afterward(this.#registry.normalize(key), encodeFields);
  }

  override asProducer(bytes: ByteString): Awaitable<ByteString> {
    return afterward(this.#fields(bytes), (fields) => this.encodeAsProducer(fields));
  }

  override identity(bytes: ByteString): Awaitable<ByteString> {
    const known = this.#identities.get(bytes);
    if (known !== undefined) return known;
    if (bytes.startsWith(SCHEMALESS)) {
      this.#keyFields.observe(this.#fields(bytes));
      return this.#identities.set(bytes, bytes);
    }
    const [encoded, header] = [bytesOf(bytes), this.#header(bytes)];
    if (schemaNameOf(encoded, header) === undefined) return bytes;
    return afterward(this.#registry.decodeAnySchema(encoded, header), (fields) => {
      this.#keyFields.observe(fields);
      const identity = encodeFields(fields);
      if (!identity.includes('["date",')) return this.#identities.set(bytes, identity);
      return afterward(this.#registry.decodeAnySchema(encoded, header, false), (exact) =>
        this.#identities.set(
          bytes,
          hasRoundedDate(fields, exact) ? `${identity}\n${encodeFields(exact)}` : identity,
        ),
      );
    });
  }

  override styleOf(bytes: ByteString, identity: ByteString): KeyStyle {
    const schema =
      this.#header(bytes) === undefined ? schemaNameOf(bytesOf(bytes), null) : undefined;
    return { shape: withoutValues(identity), style: JSON.stringify(schema ?? null) };
  }

  #header(bytes: ByteString): Buffer | undefined {
    const header = this.#headers.get(bytes);
    return header === undefined ? undefined : bytesOf(header);
  }

  #fields(bytes: ByteString): unknown {
    return bytes.startsWith(SCHEMALESS)
      ? decodePlainData(bytes.slice(SCHEMALESS.length).split("\n")[0]!)
      : this.#registry.decodeAnySchema(bytesOf(bytes), this.#header(bytes));
  }
}

/**
 * Whether a `Date` in a key has lost the microseconds of its timestamp, which is a number in Avro and a
 * string in Protobuf. The identity then gets the exact fields too, so that such keys stay distinct.
 */
export function hasRoundedDate(value: unknown, exact: unknown): boolean {
  if (value instanceof Date) {
    if (typeof exact === "string") return /\.\d{3}0*[1-9]/.test(exact);
    return [1n, 1_000n, 1_000_000n].every(
      (perMs) => `${BigInt(value.getTime()) * perMs}` !== String(exact),
    );
  }
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).some(([name, field]) =>
    hasRoundedDate(field, Reflect.get(Object(exact), name)),
  );
}

function encodeFields(fields: unknown): ByteString {
  return SCHEMALESS + encodePlainData(sortFields(fields));
}

function sortFields(value: unknown): unknown {
  if (isRawNumber(value)) {
    const digits = JSON.stringify(value);
    return /^-?\d+$/.test(digits) ? sortFields(BigInt(digits)) : value;
  }
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (typeof value !== "object" || value === null || value instanceof Date) return value;
  if (value instanceof Uint8Array) return Buffer.from(value);
  if (Array.isArray(value)) return value.map(sortFields);
  // A new version of a schema may add an optional field, so null counts as missing.
  const fields = Object.entries(value)
    .filter(([, field]) => !isMissing(field))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, sortFields(field)]));
}
