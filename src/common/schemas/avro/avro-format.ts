import { addedWords } from "../added-words.ts";
import { readerIn, type MessageSchema, type ReferencedSchema } from "../schema-format.ts";
import type { AvroNode } from "./avro-node.ts";
import { avroOutline, avroTypeAt } from "./avro-outline.ts";
import { avroNode } from "./avro-parser.ts";
import { AvroReader } from "./avro-reader.ts";
import { writeAvro } from "./avro-writer.ts";
import { withLength, withoutLength } from "./top-level-bytes.ts";
import { planOf } from "./write-plan.ts";

const nodes = new WeakMap<MessageSchema, AvroNode>();

/** Parses an Avro schema. */
export function parseAvro(text: string, references: readonly ReferencedSchema[]): MessageSchema {
  const { node } = avroNode(text, references);
  const plan = planOf(node);
  const isBytes = node.kind === "bytes";
  const readers = new WeakMap<AvroNode, AvroReader>();
  const schema: MessageSchema = {
    schemaType: "AVRO",
    decode(bytes, _indexes, reading) {
      const reader = readerIn(nodes, schema, reading) ?? node;
      const encoded = isBytes ? withLength(bytes, reading?.topLevelBytes) : bytes;
      let resolved = readers.get(reader);
      if (resolved === undefined)
        readers.set(reader, (resolved = new AvroReader({ writer: node, reader })));
      return resolved.read(encoded, reading?.dates === true);
    },
    addsWord: addedWords([text, ...references.map((reference) => reference.schema)]),
    outline: () => avroOutline(node),
    typeAt: (path) => avroTypeAt(node, path === "" ? [] : path.split(".")),
    encode: (value) => writeAvro(plan, value),
    encodeRaw: isBytes ? (value) => withoutLength(writeAvro(plan, value)) : undefined,
  };
  nodes.set(schema, node);
  return schema;
}
