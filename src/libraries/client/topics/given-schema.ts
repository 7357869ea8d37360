import type { StandardJSONSchemaV1, StandardSchemaV1 } from "@standard-schema/spec";
import { messageOf } from "../../../common/core/errors.ts";
import type { SchemaType } from "../../../common/schemas/schema-format.ts";
import { clientError, type KafkaError } from "../errors/errors.ts";

/** The option `schema` of a codec, as a registry takes it. */
export interface GivenSchema {
  readonly text: string;
  /** Set if the text was converted from a Standard Schema, which also checks and transforms values. */
  readonly standard?: StandardSchemaV1 | undefined;
}

type StandardProps = Partial<StandardSchemaV1.Props & StandardJSONSchemaV1.Props>;

/** The draft that all registries and clients know. */
const DRAFT = "draft-07";

/** The keywords that show an object to be a JSON Schema. */
const KEYWORD = new RegExp(
  "^(?:\\$.+|type|enum|const|format|pattern|required|not|if|definitions|(?:all|any|one|multiple)Of|" +
    "properties|propertyNames|items|contains|dependencies|dependent(?:Required|Schemas)|" +
    "(?:min|max|additional|unevaluated|pattern|prefix|unique)(?:Length|Items|Properties)|" +
    "(?:m|exclusiveM)(?:in|ax)imum)$",
);

/** How the schemas of a library become convertible, if they are not by themselves. */
const CONVERSIONS: Readonly<Record<string, string>> = {
  valibot: "Wrap it in toStandardJsonSchema() of @valibot/to-json-schema.",
  zod: 'Import z from "zod" 4.2 or newer, or give z.toJSONSchema(schema).',
};

/**
 * Converts the option `schema` to text. **A value that is no schema is refused**, because its JSON would be registered
 * as a schema that allows anything, and the true schema would then be incompatible with the subject.
 */
export function givenSchema(schemaType: SchemaType, schema: unknown): GivenSchema {
  if (typeof schema === "string") return { text: schema };
  const standard = standardOf(schema);
  if (standard !== undefined)
    return { text: converted(schemaType, standard), standard: schema as StandardSchemaV1 };
  if (schemaType === "PROTOBUF") {
    throw refused("the schema of protobuf() is not a string", "Give the text of the .proto file.");
  }
  if (!hasJsonForm(schema)) {
    throw refused(
      "the option schema is neither a string nor a plain object",
      'Give the text of the schema, as from readFileSync(path, "utf8"), or its parsed JSON.',
    );
  }
  const text = JSON.stringify(schema, refuseNestedValidator);
  if (schemaType === "JSON") refuseWithoutKeywords(JSON.parse(text));
  return { text };
}

/** A replacer for `JSON.stringify`. It reads from `this` to see a value before its `toJSON`. */
function refuseNestedValidator(
  this: Readonly<Record<string, unknown>>,
  key: string,
  json: unknown,
): unknown {
  const value = this[key];
  const standard = standardOf(value);
  if (standard === undefined) return json;
  // A library may attach a hidden validator to a plain JSON Schema.
  const isPlain = Object.getPrototypeOf(value) === Object.prototype;
  if (isPlain && !Object.prototype.propertyIsEnumerable.call(value, "~standard")) return json;
  throw refused(
    `the option schema is a plain object with a schema of ${standard.vendor ?? "a library"} in "${key}"`,
    "Give one schema for the whole value, such as z.object({ id: z.string() }).",
  );
}

/** JSON Schema ignores unknown keywords, so a wrapper or a list of fields would allow any value. */
function refuseWithoutKeywords(schema: unknown): void {
  if (typeof schema !== "object" || schema === null) return;
  const keys = Object.keys(schema);
  if (keys.some((key) => KEYWORD.test(key))) return;
  const stray = keys.find((key) => key !== "title" && key !== "description");
  if (stray === undefined) return;
  throw refused(
    `the option schema has "${stray}" but no keyword such as "type", so it would allow any value`,
    'Give the schema itself, such as { type: "object", properties: … }, or the default export of an imported file.',
  );
}

function standardOf(schema: unknown): StandardProps | undefined {
  const isObject = typeof schema === "function" || (typeof schema === "object" && schema !== null);
  if (!isObject || !("~standard" in schema)) return undefined;
  // The result of z.toJSONSchema is a JSON Schema, and also a Standard Schema.
  if (Object.hasOwn(schema, "$schema")) return undefined;
  return schema["~standard"] as StandardProps;
}

function converted(schemaType: SchemaType, standard: StandardProps): string {
  const { vendor = "its library", jsonSchema } = standard;
  if (schemaType !== "JSON") {
    const format = schemaType === "AVRO" ? "Avro" : "Protobuf";
    throw refused(
      `a schema of ${vendor} cannot be converted to ${format}`,
      `Use it with jsonSchema({ registry, schema }), or give a schema in ${format}.`,
    );
  }
  if (jsonSchema === undefined) {
    throw refused(
      `this schema of ${vendor} cannot be converted to JSON Schema`,
      CONVERSIONS[vendor] ?? "Convert it with its library, and give the JSON Schema.",
    );
  }
  try {
    // Records have the value before the transformations of the schema.
    return JSON.stringify(jsonSchema.input({ target: DRAFT }));
  } catch (cause) {
    throw refused(
      `this schema of ${vendor} cannot be converted to JSON Schema: ${messageOf(cause)}`,
      "Describe the value as JSON has it and transform that, such as z.iso.datetime().transform((text) => new Date(text)). For a bigint, give a JSON Schema with the type integer.",
      cause,
    );
  }
}

/** Whether the JSON of a value is the schema that it stands for. */
function hasJsonForm(schema: unknown): boolean {
  if (typeof schema === "boolean" || Array.isArray(schema)) return true;
  // Bytes, promises, dates and modules have other tags.
  if (Object.prototype.toString.call(schema) !== "[object Object]") return false;
  const prototype: unknown = Object.getPrototypeOf(schema);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return true;
  return typeof prototype === "object" && "toJSON" in prototype;
}

function refused(message: string, remedy: string, cause?: unknown): KafkaError {
  return clientError("INVALID_ARGUMENT", message, { remedy, cause });
}
