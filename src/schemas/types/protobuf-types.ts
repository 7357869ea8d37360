import { ScalarType, type DescEnum, type DescField, type DescMessage } from "@bufbuild/protobuf";
import { protobufFiles } from "../protobuf/proto-files.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { arrayOf, Declarations, interfaceText } from "./declarations.ts";

/** The types of values that `protobuf(…)` reads and writes: the JSON form, with the names of the .proto file. */
export function typesOfProtobuf(schema: string, references: readonly ReferencedSchema[]): string {
  const declarations = new Declarations();
  for (const message of protobufFiles(schema, references).file.messages) {
    messageType(message, declarations);
  }
  return declarations.text;
}

/** Messages with a JSON form of their own. */
const STANDARD_TYPES: Readonly<Record<string, string>> = {
  "google.protobuf.Timestamp": "string",
  "google.protobuf.Duration": "string",
  "google.protobuf.FieldMask": "string",
  "google.protobuf.Struct": "Record<string, unknown>",
  "google.protobuf.Value": "unknown",
  "google.protobuf.ListValue": "unknown[]",
  "google.protobuf.Any": "Record<string, unknown>",
  "google.protobuf.Empty": "Record<string, never>",
  "google.protobuf.BoolValue": "boolean",
  "google.protobuf.StringValue": "string",
  "google.protobuf.BytesValue": "string",
  "google.protobuf.DoubleValue": "number",
  "google.protobuf.FloatValue": "number",
  "google.protobuf.Int32Value": "number",
  "google.protobuf.UInt32Value": "number",
  "google.protobuf.Int64Value": "string",
  "google.protobuf.UInt64Value": "string",
};

const BIG_NUMBERS: ReadonlySet<ScalarType> = new Set([
  ScalarType.INT64,
  ScalarType.UINT64,
  ScalarType.SINT64,
  ScalarType.FIXED64,
  ScalarType.SFIXED64,
]);

function messageType(message: DescMessage, declarations: Declarations): string {
  const standard = STANDARD_TYPES[message.typeName];
  if (standard !== undefined) return standard;
  return declarations.nameOf(message, message.name, (name) => {
    const fields = message.fields.map((field) => ({
      name: field.name,
      type: fieldType(field, declarations),
      // Others have their default if they are not set.
      isOptional:
        field.oneof !== undefined || field.fieldKind === "message" || field.proto.proto3Optional,
    }));
    return interfaceText(name, fields);
  });
}

function fieldType(field: DescField, declarations: Declarations): string {
  const type = valueType(field, declarations);
  if (field.fieldKind === "map") return `Record<string, ${type}>`;
  return field.fieldKind === "list" ? arrayOf(type) : type;
}

function valueType(field: DescField, declarations: Declarations): string {
  if (field.message !== undefined) return messageType(field.message, declarations);
  if (field.enum !== undefined) return enumType(field.enum, declarations);
  const { scalar } = field;
  if (scalar === ScalarType.BOOL) return "boolean";
  if (scalar === undefined || scalar === ScalarType.STRING || scalar === ScalarType.BYTES)
    return "string";
  return BIG_NUMBERS.has(scalar) ? "string" : "number";
}

function enumType(type: DescEnum, declarations: Declarations): string {
  return declarations.nameOf(type, type.name, (name) => {
    const names = type.values.map((value) => JSON.stringify(value.name));
    return `export type ${name} = ${names.join(" | ")};\n`;
  });
}
