import type { ValidateFunction } from "ajv";
import { parseExactJson } from "../../core/exact-json.ts";
import { parseJson, withBigint, withRawJson } from "../json-parse.ts";
import { asParsed, stringifyJson, withoutErrorMessages } from "../json-writer.ts";
import { UnfitValue } from "../plain-value.ts";
import {
  readerIn,
  type MessageSchema,
  type Reading,
  type ReferencedSchema,
} from "../schema-format.ts";
import { mismatch, SchemaProblem } from "../schema-problem.ts";
import { utf8Text } from "../utf8.ts";
import { JsonDefaults } from "./json-defaults.ts";
import { jsonOutline } from "./json-outline.ts";
import { jsonDocument } from "./json-parser.ts";
import { compileValidator } from "./json-validator.ts";
import { refuseUnwrittenFields } from "./unwritten-fields.ts";

const defaults = new WeakMap<MessageSchema, JsonDefaults>();

/**
 * Parses a JSON Schema. Values are checked when they are written; like Confluent's consumers, reading accepts any JSON.
 */
export function parseJsonSchema(
  text: string,
  references: readonly ReferencedSchema[],
): MessageSchema {
  const document = jsonDocument(text, references);
  let validate: ValidateFunction | undefined;
  let validatePlain: ValidateFunction | undefined;
  const schema: MessageSchema = {
    schemaType: "JSON",
    decode(bytes, _indexes, reading) {
      const json = utf8Text(bytes);
      if (json === undefined) throw mismatch("", "it is not UTF-8");
      const value = parseValue(json, reading);
      readerIn(defaults, schema, reading)?.fill(value, (one) => parseValue(one, reading));
      return value;
    },
    // The bytes are the JSON.
    addsWord: () => false,
    outline: () => jsonOutline(document.root),
    encode(value) {
      const parsed = asParsed(value);
      if (
        parsed !== undefined &&
        (validatePlain ??= compileValidator(document, { inheritsOnlyUsual: true }))(parsed)
      ) {
        return Buffer.from(JSON.stringify(parsed));
      }
      const json = messageText(value);
      if (json === undefined) throw mismatch("", `${typeof value} has no JSON form`);
      refuseUnwrittenFields(document.root, value);
      // The text that is sent, so that dates and numbers are checked in the form that consumers get.
      validate ??= compileValidator(document);
      if (!validate(JSON.parse(json))) {
        const [error] = validate.errors ?? [];
        const other = withoutErrorMessages(value, json);
        if (other !== undefined && validate(JSON.parse(other))) return Buffer.from(other);
        const path = (error?.instancePath ?? "").slice(1).replaceAll("/", ".");
        const { additionalProperty } = (error?.params ?? {}) as { additionalProperty?: string };
        const which = additionalProperty === undefined ? "" : ` ("${additionalProperty}")`;
        throw mismatch(path, `${error?.message ?? "it does not fit the schema"}${which}`);
      }
      return Buffer.from(json);
    },
  };
  const hasDefaults = document.nodes.some(({ source }) => "default" in source);
  if (hasDefaults) defaults.set(schema, new JsonDefaults(document.root));
  return schema;
}

function messageText(value: unknown): string | undefined {
  try {
    return stringifyJson(value);
  } catch (thrown) {
    throw thrown instanceof UnfitValue ? mismatch("", thrown.message) : thrown;
  }
}

function parseValue(text: string, { plainNumbers, bigint = true }: Reading = {}): unknown {
  try {
    return plainNumbers ? parseJson(text, bigint ? withBigint : withRawJson) : parseExactJson(text);
  } catch (thrown) {
    throw new SchemaProblem("SCHEMA_MISMATCH", "it is not JSON", { cause: thrown });
  }
}
