import { withinLimits, type SchemaType } from "./schema-format.ts";

/** The names for which a schema needs references: files of Protobuf, named types of Avro, and documents of JSON Schema. */
export function usedNames(schemaType: SchemaType, schema: string): Promise<readonly string[]> {
  return withinLimits(schema, async () => {
    switch (schemaType) {
      case "AVRO":
        return (await import("./avro/avro-parser.ts")).avroNames(schema).missing;
      case "PROTOBUF":
        return (await import("./protobuf/proto-files.ts")).importsOf(schema);
      case "JSON":
        return (await import("./json/json-parser.ts")).missingDocuments(schema);
    }
  });
}

/** The full names of the types that an Avro schema declares. */
export function declaredAvroNames(schema: string): Promise<readonly string[]> {
  return withinLimits(
    schema,
    async () => (await import("./avro/avro-parser.ts")).avroNames(schema).declared,
  );
}
