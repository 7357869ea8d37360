import {
  fromBinary,
  fromJson,
  ScalarType,
  toBinary,
  toJson,
  type DescExtension,
  type DescField,
  type DescMessage,
  type JsonValue,
  type Registry,
} from "@bufbuild/protobuf";
import { hasCustomJsonRepresentation } from "@bufbuild/protobuf/wkt";
import { define, isObject, type JsonObject } from "../json-text.ts";

const TIMESTAMP = "google.protobuf.Timestamp";
const ANY = "google.protobuf.Any";
/** The library fails for an `Any` of an unknown type. Under this name it treats `Any` as a plain message. */
const PLAIN_ANY = "Any (google.protobuf)";
/** As deep as the library reads messages; an `Any` in an `Any` starts its count anew. */
const DEPTH_MAX = 100;

type Field = DescField | DescExtension;

export interface ValueReading {
  readonly dates: boolean;
  /** Knows further types that an `Any` may have. */
  readonly fallback?: ProtoValues | undefined;
}

/** Converts the messages of one schema to their JSON form and back. It takes over the registry's `Any`. */
export class ProtoValues {
  readonly #registry: Registry;
  readonly #hasAny: boolean;
  readonly #keys = new Map<DescMessage, ReadonlyMap<string, DescField>>();

  constructor(registry: Registry) {
    this.#registry = registry;
    const any = registry.getMessage(ANY);
    this.#hasAny = any !== undefined;
    if (any !== undefined) Object.assign(any, { typeName: PLAIN_ANY });
  }

  read(type: DescMessage, bytes: Uint8Array, reading: ValueReading, depth = 0): unknown {
    const options = { registry: this.#registry, useProtoFieldName: true, alwaysEmitImplicit: true };
    const json = toJson(type, fromBinary(type, bytes), options);
    return this.#hasAny || reading.dates ? this.#finished(type, json, reading, depth) : json;
  }

  /** Takes the JSON form, and in it `Date`, `bigint`, bytes and `undefined`. */
  write(type: DescMessage, value: unknown, depth = 0): Uint8Array {
    const json = this.#prepared(type, value, depth) as JsonValue;
    return toBinary(type, fromJson(type, json, { registry: this.#registry }));
  }

  #finished(type: DescMessage, json: unknown, reading: ValueReading, depth: number): unknown {
    checkDepth(depth);
    if (type.typeName === TIMESTAMP) return reading.dates ? new Date(json as string) : json;
    if (hasCustomJsonRepresentation(type) || !isObject(json)) return json;
    if (type.typeName === PLAIN_ANY) return this.#unpacked(json, reading, depth);
    return this.#mapFields(type, json, (field, value) =>
      field.message === undefined
        ? value
        : this.#finished(field.message, value, reading, depth + 1),
    );
  }

  /** An `Any` of a type that no schema has is `{ "@type", value }`, with its bytes in Base64. */
  #unpacked({ type_url: url, value }: JsonObject, reading: ValueReading, depth: number): unknown {
    if (typeof url !== "string" || url === "") return {};
    const owner = this.#packedType(url) === undefined ? (reading.fallback ?? this) : this;
    const type = owner.#packedType(url);
    if (type === undefined) return { value, "@type": url };
    const inner = owner.read(type, Buffer.from(value as string, "base64"), reading, depth + 1);
    return { ...(isWrapped(type) ? { value: inner } : (inner as object)), "@type": url };
  }

  #prepared(type: DescMessage, value: unknown, depth: number): unknown {
    checkDepth(depth);
    if (value instanceof Date) {
      if (Number.isNaN(value.getTime()))
        throw new Error(`cannot encode ${type.typeName}: the Date is invalid`);
      // Any other message would take it for an object without fields.
      return value.toISOString();
    }
    if (hasCustomJsonRepresentation(type)) {
      const [field, second] = type.fields;
      return field?.scalar === undefined || second !== undefined
        ? freeJson(value)
        : scalarJson(field.scalar, value);
    }
    if (!isObject(value)) return value;
    if (type.typeName === PLAIN_ANY) return this.#packed(value, depth);
    return this.#mapFields(type, value, (field, inner) =>
      field.message === undefined
        ? scalarJson(field.scalar, inner)
        : this.#prepared(field.message, inner, depth + 1),
    );
  }

  #packed({ "@type": url, ...fields }: JsonObject, depth: number): unknown {
    const names = Object.keys(fields);
    if (url === undefined && names.length === 0) return {};
    if (typeof url !== "string") throw new Error(`cannot encode ${ANY}: it has no "@type"`);
    const type = this.#packedType(url);
    if (type !== undefined) {
      const bytes = this.write(type, isWrapped(type) ? fields["value"] : fields, depth + 1);
      return { type_url: url, value: scalarJson(ScalarType.BYTES, bytes) };
    }
    if (names.join() === "value")
      return { type_url: url, value: scalarJson(ScalarType.BYTES, fields["value"]) };
    throw new Error(
      `cannot encode ${ANY}: the schema has no type "${url}"; give its bytes as "value"`,
    );
  }

  #packedType(url: string): DescMessage | undefined {
    return this.#registry.getMessage(url.slice(url.lastIndexOf("/") + 1));
  }

  /** A copy of a message with each value converted, also in lists and maps, and without those that are `undefined`. */
  #mapFields(
    type: DescMessage,
    message: JsonObject,
    convert: (field: Field, value: unknown) => unknown,
  ): unknown {
    return mapValues(message, (value, key) => {
      const field = this.#fieldOf(type, key);
      if (field === undefined || value === null) return value;
      if (field.fieldKind === "list") {
        return Array.isArray(value) ? value.map((item) => convert(field, item)) : value;
      }
      if (field.fieldKind !== "map") return convert(field, value);
      return isObject(value) ? mapValues(value, (item) => convert(field, item)) : value;
    });
  }

  #fieldOf(type: DescMessage, key: string): Field | undefined {
    if (key.startsWith("[")) return this.#registry.getExtension(key.slice(1, -1));
    let keys = this.#keys.get(type);
    if (keys === undefined) {
      const byJsonName = type.fields.map((field) => [field.jsonName, field] as const);
      keys = new Map([...byJsonName, ...type.fields.map((field) => [field.name, field] as const)]);
      this.#keys.set(type, keys);
    }
    return keys.get(key);
  }
}

function checkDepth(depth: number): void {
  if (depth > DEPTH_MAX) throw new Error(`it is nested deeper than ${DEPTH_MAX} levels`);
}

/** Whether an `Any` has the JSON of this type under `value`, because that JSON need not be an object. */
function isWrapped(type: DescMessage): boolean {
  return type.typeName === PLAIN_ANY || hasCustomJsonRepresentation(type);
}

function mapValues(
  object: JsonObject,
  convert: (value: unknown, key: string) => unknown,
): JsonObject {
  const made: Record<string, unknown> = {};
  for (const key of Object.keys(object)) {
    if (object[key] !== undefined) define(made, key, convert(object[key], key));
  }
  return made;
}

function scalarJson(type: ScalarType | undefined, value: unknown): unknown {
  if (type === undefined || type === ScalarType.STRING) return value;
  if (type === ScalarType.BYTES)
    return value instanceof Uint8Array ? Buffer.from(value).toString("base64") : value;
  if (JSON.isRawJSON(value)) return JSON.stringify(value);
  const isText =
    typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value));
  return isText ? String(value) : value;
}

/** The content of a `Struct` or `Value`, as `JSON.stringify` would write it. */
function freeJson(value: unknown): unknown {
  return typeof value === "object" ? JSON.parse(JSON.stringify(value)) : value;
}
