import { parseExactJson } from "../../core/exact-json.ts";
import type { ComparableSchema } from "../comparable-schema.ts";
import { parseJsonSchema } from "../json/json-format.ts";
import { JsonDocument } from "../json/json-refs.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { jsonIncompatibilities } from "./json-compatibility.ts";
import { orderedJson } from "../json-text.ts";

const documents = new WeakMap<ComparableSchema, JsonDocument>();

export async function comparableJson(
  schema: string,
  references: readonly ReferencedSchema[],
): Promise<ComparableSchema> {
  await parseJsonSchema(schema, references);
  const document = new JsonDocument(schema, references);
  const text = JSON.stringify(parseExactJson(schema));
  const comparable: ComparableSchema = {
    schemaType: "JSON",
    text,
    identity: orderedJson(text),
    normalizedIdentity: orderedJson(text),
    incompatibilities: (writer) => jsonIncompatibilities(document, documents.get(writer)!),
  };
  documents.set(comparable, document);
  return comparable;
}
