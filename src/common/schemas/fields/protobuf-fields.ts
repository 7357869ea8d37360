import { protoSource } from "../protobuf/proto-files.ts";
import { groupsOf, type ProtoField, type ProtoMessage } from "../protobuf/proto-syntax.ts";
import type { DeclaredType, DescribedType, SchemaField } from "./schema-field.ts";

const NUMBERS = /^(?:double|float|(?:[su]?int|s?fixed)32)$/;
const LONG_NUMBERS = /^(?:[su]?int|s?fixed)64$/;

/** The messages of a .proto file, each before those that it contains. */
export function protobufFields(text: string): readonly DeclaredType[] {
  return protoSource(text).messages.flatMap(typesIn);
}

function typesIn(message: ProtoMessage): readonly DeclaredType[] {
  const choices = message.oneofs.flatMap(({ name, fields }) =>
    fields.map((field) =>
      fieldOf(field, { type: `${field.type} (one of ${name})`, example: undefined }),
    ),
  );
  const fields = [...message.fields.map((field) => fieldOf(field, describe(field))), ...choices];
  return [
    { name: message.name, doc: oneLine(message.doc), fields },
    ...[...message.messages, ...groupsOf(message)].flatMap(typesIn),
  ];
}

function fieldOf({ name, number, label, doc }: ProtoField, type: DescribedType): SchemaField {
  return { name, ...type, number, isRequired: label === "required", doc: oneLine(doc) };
}

function oneLine(comment: string | undefined): string | undefined {
  return comment?.replace(/\s+/g, " ").trim();
}

function describe({ type, label, mapKey }: ProtoField): DescribedType {
  if (mapKey !== undefined) return { type: `map<${mapKey}, ${type}>`, example: {} };
  if (label === "repeated") return { type: `list of ${type}`, example: [] };
  return { type: label === "optional" ? `optional ${type}` : type, ...exampleOf(type) };
}

function exampleOf(type: string): Omit<DescribedType, "type"> {
  if (type === "string" || type === "bytes") return { example: "" };
  if (type === "bool") return { example: false };
  if (NUMBERS.test(type)) return { example: 0 };
  if (LONG_NUMBERS.test(type)) return { example: "0" };
  if (type.endsWith("google.protobuf.Timestamp")) return { example: "{{now}}" };
  return { example: undefined, uses: type.slice(type.lastIndexOf(".") + 1) };
}
