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
import { messageOf } from "../../core/errors.ts";
import { writtenBytes } from "../byte-output.ts";
import { define, isObject, type JsonObject } from "../json-text.ts";
import { asArray, asObject, isErrorWithProperties, UnfitValue } from "../plain-value.ts";
import { shortText } from "../schema-problem.ts";
import { DirectReader } from "./direct-reader.ts";
import { DirectWriter } from "./direct-writer.ts";
import { PLAIN_ANY, planOf } from "./field-plans.ts";
import { scalarJson, wellKnownJson } from "./proto-scalars.ts";

const TIMESTAMP = "google.protobuf.Timestamp";
const ANY = "google.protobuf.Any";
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
  readonly #writer = new DirectWriter((type, value, depth) => {
    const json = this.#prepared(type, value, depth) as JsonValue;
    return toBinary(
      type,
      fromJson(type, json, { registry: this.#registry, recursionLimit: DEPTH_MAX - depth }),
    );
  });

  constructor(registry: Registry) {
    this.#registry = registry;
    const any = registry.getMessage(ANY);
    this.#hasAny = any !== undefined;
    if (any !== undefined) Object.assign(any, { typeName: PLAIN_ANY });
  }

  read(type: DescMessage, bytes: Buffer, reading: ValueReading): unknown {
    try {
      const reader = new DirectReader(bytes, (inner, part, depth) =>
        this.#read(inner, part, reading, depth, DEPTH_MAX - depth),
      );
      const value = reader.message(planOf(type), bytes.length, 0);
      if (value !== undefined) return value;
    } catch {
      // The library says what is wrong with the whole message.
    }
    return this.#read(type, bytes, reading, 0);
  }

  /** Takes the JSON form, and in it `bigint` and the objects of `plain-value.ts`. */
  write(type: DescMessage, value: unknown): Buffer {
    try {
      return writtenBytes((output) => this.#writer.message(output, planOf(type), value, 0));
    } catch {
      // This finds the path to the problem.
      return Buffer.from(this.#write(type, value, 0));
    }
  }

  #read(
    type: DescMessage,
    bytes: Uint8Array,
    reading: ValueReading,
    depth: number,
    recursionLimit = DEPTH_MAX,
  ): unknown {
    const options = { registry: this.#registry, useProtoFieldName: true, alwaysEmitImplicit: true };
    const json = toJson(type, fromBinary(type, bytes, { recursionLimit }), options);
    return this.#hasAny || reading.dates ? this.#finished(type, json, reading, depth) : json;
  }

  #write(type: DescMessage, value: unknown, depth: number): Uint8Array {
    const json = this.#prepared(type, value, depth) as JsonValue;
    try {
      return toBinary(type, fromJson(type, json, { registry: this.#registry }));
    } catch (thrown) {
      this.#locateProblem(type, json);
      throw libraryProblem(thrown);
    }
  }

  /** Many errors of the library name only a type. This gives it each field alone, the innermost first, and throws with the path. */
  #locateProblem(type: DescMessage, json: unknown): void {
    if (hasCustomJsonRepresentation(type) || !isObject(json)) return;
    this.#mapFields(
      type,
      json,
      ({ message }, inner) => message && this.#locateProblem(message, inner),
    );
    mapValues(json, (inner, key) => {
      try {
        fromJson(type, { [key]: inner as JsonValue }, { registry: this.#registry });
      } catch (thrown) {
        throw libraryProblem(thrown);
      }
    });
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
    const inner = owner.#read(type, Buffer.from(value as string, "base64"), reading, depth + 1);
    return { ...(isWrapped(type) ? { value: inner } : (inner as object)), "@type": url };
  }

  #prepared(type: DescMessage, given: unknown, depth: number): unknown {
    checkDepth(depth);
    if (hasCustomJsonRepresentation(type)) return wellKnownJson(type, given);
    const value = asObject(given, type.fields) ?? wrong(`an object for ${type.name}`, given);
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
    if (typeof url !== "string") throw new UnfitValue(`cannot encode ${ANY}: it has no "@type"`);
    const type = this.#packedType(url);
    if (type !== undefined) {
      const bytes = this.#write(type, isWrapped(type) ? fields["value"] : fields, depth + 1);
      return { type_url: url, value: scalarJson(ScalarType.BYTES, bytes) };
    }
    if (names.join() === "value")
      return { type_url: url, value: scalarJson(ScalarType.BYTES, fields["value"]) };
    throw new UnfitValue(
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
        return mapItems(asArray(value) ?? wrong("an array", value), (item) => convert(field, item));
      }
      if (field.fieldKind !== "map") return convert(field, value);
      const entries = isErrorWithProperties(value) && !takesText(field) ? value : asObject(value);
      return mapValues(entries ?? wrong("an object", value), (item) => convert(field, item));
    });
  }

  #fieldOf(type: DescMessage, key: string): Field | undefined {
    if (key.startsWith("[")) {
      const extension = this.#registry.getExtension(key.slice(1, -1));
      if (extension === undefined || extension.extendee.typeName === type.typeName)
        return extension;
      throw new UnfitValue(`it extends ${extension.extendee.typeName}, not ${type.typeName}`);
    }
    let keys = this.#keys.get(type);
    if (keys === undefined) {
      const byJsonName = type.fields.map((field) => [field.jsonName, field] as const);
      keys = new Map([...byJsonName, ...type.fields.map((field) => [field.name, field] as const)]);
      this.#keys.set(type, keys);
    }
    return keys.get(key);
  }
}

function takesText({ scalar, message }: Field): boolean {
  return (
    scalar === ScalarType.STRING ||
    /^google\.protobuf\.(String)?Value$/.test(message?.typeName ?? "")
  );
}

function checkDepth(depth: number): void {
  if (depth > DEPTH_MAX) throw new UnfitValue(`it is nested deeper than ${DEPTH_MAX} levels`);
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
    const value = object[key];
    try {
      if (value !== undefined) define(made, key, convert(value, key));
    } catch (thrown) {
      throw UnfitValue.within(key, thrown);
    }
  }
  return made;
}

function mapItems(items: readonly unknown[], convert: (item: unknown) => unknown): unknown[] {
  const made: unknown[] = [];
  try {
    for (const item of items) made.push(convert(item));
  } catch (thrown) {
    throw UnfitValue.within(made.length, thrown);
  }
  return made;
}

function wrong(expected: string, value: unknown): never {
  throw new UnfitValue(`expected ${expected}, not ${shortText(value)}`);
}

/** The library speaks of decoding, because it reads JSON. */
function libraryProblem(thrown: unknown): UnfitValue {
  return new UnfitValue(messageOf(thrown).replace(/^cannot decode /, "cannot encode "));
}
