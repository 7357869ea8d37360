import type { DescFile } from "@bufbuild/protobuf";
import type { ComparableSchema } from "../comparable-schema.ts";
import { descriptorIn, protobufFiles } from "../protobuf/protobuf-format.ts";
import { protoText } from "../protobuf/proto-text.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { protobufIncompatibilities } from "./protobuf-compatibility.ts";

const files = new WeakMap<ComparableSchema, DescFile>();

export function comparableProtobuf(
  schema: string,
  references: readonly ReferencedSchema[],
): ComparableSchema {
  const { file } = protobufFiles(schema, references);
  const identity = protoText(file.proto);
  const comparable: ComparableSchema = {
    schemaType: "PROTOBUF",
    // Descriptors are stored as text, which people and other registries can read.
    text: descriptorIn(schema) === undefined ? schema : identity,
    identity,
    normalizedIdentity: identity,
    incompatibilities: (writer) => protobufIncompatibilities(file, files.get(writer)!),
  };
  files.set(comparable, file);
  return comparable;
}
