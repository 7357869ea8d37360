import { withinLimits, type SchemaText } from "../schema-format.ts";
import { SchemaProblem } from "../schema-problem.ts";
import type { DeclaredType } from "./schema-field.ts";

/**
 * The types that a schema declares, with their fields. The first is the type of its values. Types of other schemas appear only by
 * name, so references are not needed. An invalid schema declares nothing.
 */
export async function declaredTypes({
  schemaType,
  schema,
}: Omit<SchemaText, "references">): Promise<readonly DeclaredType[]> {
  try {
    return await withinLimits(schema, async () => {
      switch (schemaType) {
        case "AVRO":
          return (await import("./avro-fields.ts")).avroFields(schema);
        case "PROTOBUF":
          return (await import("./protobuf-fields.ts")).protobufFields(schema);
        case "JSON":
          return (await import("./json-fields.ts")).jsonFields(schema);
      }
    });
  } catch (thrown) {
    if (thrown instanceof SchemaProblem) return [];
    throw thrown;
  }
}
