import { avroType } from "../avro/avro-format.ts";
import { avroNode, type AvroNode } from "../avro/avro-node.ts";
import { avroText } from "../avro/avro-text.ts";
import type { ComparableSchema } from "../comparable-schema.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { avroIncompatibilities } from "./avro-compatibility.ts";
import { orderedJson } from "./ordered-json.ts";

const nodes = new WeakMap<ComparableSchema, AvroNode>();

export function comparableAvro(
  schema: string,
  references: readonly ReferencedSchema[],
): ComparableSchema {
  // Checks more than the structure, such as defaults.
  avroType(schema, references);
  const { node, references: referenced } = avroNode(schema, references);
  const text = avroText(node, referenced);
  const comparable: ComparableSchema = {
    schemaType: "AVRO",
    text,
    identity: orderedJson(text),
    normalizedIdentity: orderedJson(text),
    incompatibilities: (writer) => avroIncompatibilities(node, nodes.get(writer)!),
  };
  nodes.set(comparable, node);
  return comparable;
}
