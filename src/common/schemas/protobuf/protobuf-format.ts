import { toBinary, type DescMessage } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { messageOf } from "../../core/errors.ts";
import { addedWords } from "../added-words.ts";
import {
  readerIn,
  type MessageSchema,
  type Reading,
  type ReferencedSchema,
} from "../schema-format.ts";
import { SchemaProblem } from "../schema-problem.ts";
import { protobufFiles, wholeDescriptor, type ProtoFiles } from "./proto-files.ts";
import type { ProtoScope } from "./proto-scope.ts";
import type { ProtoBlock } from "./proto-syntax.ts";
import { ProtoValues } from "./proto-values.ts";
import { protobufOutline } from "./protobuf-outline.ts";
import { checkForms, hasMovedFields } from "./wire-forms.ts";

interface Parsed {
  readonly files: ProtoFiles;
  readonly values: ProtoValues;
}

const parsedSchemas = new WeakMap<MessageSchema, Parsed>();

/** Parses a Protobuf schema: the text of a .proto file, or a base64 `FileDescriptorProto` as Python's client sends it. */
export function parseProtobuf(
  text: string,
  references: readonly ReferencedSchema[],
): MessageSchema {
  const files = protobufFiles(text, references);
  const own = { files, values: new ProtoValues(files.registry) };
  let first: DescMessage | undefined;
  const messageOfIndexes = (indexes: readonly number[]): DescMessage =>
    indexes.length === 1 && indexes[0] === 0
      ? (first ??= messageAt(files, indexes))
      : messageAt(files, indexes);
  const texts = [text, ...references.map((reference) => reference.schema)];
  const schema: MessageSchema = {
    schemaType: "PROTOBUF",
    decode(bytes, indexes = [0], reading) {
      const reader = readerIn(parsedSchemas, schema, reading);
      return decode(own, messageOfIndexes(indexes), reader, bytes, reading);
    },
    typeAt: () => ({ name: "protobuf" }),
    addsWord: hasOtherWords(texts) ? () => true : addedWords(texts),
    encode(value, indexes = [0]) {
      const message = messageOfIndexes(indexes);
      try {
        return own.values.write(message, value);
      } catch (thrown) {
        throw new SchemaProblem("SCHEMA_MISMATCH", messageOf(thrown), { cause: thrown });
      }
    },
    outline: (indexes = [0]) => protobufOutline(messageAt(files, indexes)),
    indexesOf: (name) => (name === undefined ? [0] : indexesOf(files, name)),
  };
  parsedSchemas.set(schema, own);
  return schema;
}

/** The binary `FileDescriptorProto` of a schema, with its options. */
export function protobufDescriptor(text: string, references: readonly ReferencedSchema[]): Buffer {
  const descriptor = wholeDescriptor(protobufFiles(text, references));
  return Buffer.from(toBinary(FileDescriptorProtoSchema, descriptor));
}

/** A topic may have several types of messages. One that the reader does not have is read as it was written. */
function decode(
  writer: Parsed,
  written: DescMessage,
  reader: Parsed | undefined,
  bytes: Buffer,
  reading: Reading | undefined,
): unknown {
  const dates = reading?.dates === true;
  const wanted = reader?.files.registry.getMessage(written.typeName);
  try {
    if (
      reader === undefined ||
      wanted === undefined ||
      (reading?.keepsFieldNames === true && hasMovedFields(wanted, written))
    )
      return writer.values.read(written, bytes, { dates });
    checkForms(wanted, written, bytes);
    return reader.values.read(wanted, bytes, { dates, fallback: writer.values });
  } catch (thrown) {
    const reason = `it does not fit ${written.typeName}: ${messageOf(thrown)}`;
    throw new SchemaProblem("SCHEMA_MISMATCH", reason, { cause: thrown });
  }
}

/** As in Confluent's serializers, positions count the messages that the text declares with `message`. */
function messageAt(
  { source, scope, registry }: ProtoFiles,
  indexes: readonly number[],
): DescMessage {
  let block: ProtoBlock | undefined = source;
  let at = scope;
  for (const index of indexes) {
    const message: ProtoBlock["messages"][number] | undefined = block?.messages[index];
    block = message;
    if (message !== undefined) at = at.inner(message.name);
  }
  const found = block === undefined ? undefined : registry.getMessage(at.fullName);
  if (found !== undefined) return found;
  throw new SchemaProblem("SCHEMA_MISMATCH", `the schema has no message ${indexes.join(".")}`);
}

function indexesOf({ source, scope }: ProtoFiles, name: string): readonly number[] {
  // A nested message must not hide a top-level message of the same name.
  const topLevel = source.messages.findIndex((message) => message.name === name);
  if (topLevel >= 0) return [topLevel];
  const find = ({ messages }: ProtoBlock, outer: ProtoScope): number[] | undefined => {
    for (const [index, message] of messages.entries()) {
      const own = outer.inner(message.name);
      if (own.fullName === name || message.name === name) return [index];
      const inner = find(message, own);
      if (inner !== undefined) return [index, ...inner];
    }
    return undefined;
  };
  const found = find(source, scope);
  if (found !== undefined) return found;
  throw new SchemaProblem("SCHEMA_MISMATCH", `the schema has no message "${name}"`);
}

/** Files whose types add no names to the JSON of a message. */
const NAMELESS_IMPORT =
  /import\s+"google\/protobuf\/(?:timestamp|duration|struct|wrappers)\.proto"/g;

/** Whether messages have bytes, which JSON has as Base64, or names that are not in these texts. */
function hasOtherWords(texts: readonly string[]): boolean {
  return texts.some(
    (text) =>
      // A descriptor in Base64 has no names to search.
      !text.includes("{") ||
      /\b(?:import|group)\b|bytes/i.test(text.replaceAll(NAMELESS_IMPORT, "")),
  );
}
