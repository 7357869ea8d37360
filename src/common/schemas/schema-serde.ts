import { messageOf } from "../core/errors.ts";
import type { Clock } from "../platform/clock.ts";
import type { FoundSchema, RegistryClient } from "./registry-client.ts";
import { parseSchema } from "./parse-schema.ts";
import { contextPrefixOf, SchemaCache } from "./schema-cache.ts";
import type {
  MessageSchema,
  Reading,
  ReferencedSchema,
  SchemaReference,
  SchemaText,
} from "./schema-format.ts";
import { SchemaProblem, UnusableSchema } from "./schema-problem.ts";
import {
  readFrame,
  readMessageIndexes,
  schemaNameOf,
  writeFrame,
  type FramedMessage,
  type SchemaName,
} from "./wire-format.ts";

/** References that one schema may have, with those of its references. */
const REFERENCES_MAX = 1000;

/** Where a message comes from, and how the program wants to get it. */
export interface Decoding {
  /** The subject of the topic's keys or values, by which the registry finds the context of an id. */
  readonly subject?: string | undefined;
  readonly reading?: Reading | undefined;
}

const NO_DECODING: Decoding = {};

/** A schema with its id, for writing. */
export interface WritingSchema {
  readonly id: number;
  readonly schema: MessageSchema;
  readonly text: SchemaText;
}

/** Reads and writes messages in Confluent's wire format. Schemas are requested once. */
export class SchemaSerde {
  readonly client: RegistryClient;
  readonly #cache: SchemaCache;

  /** The clock limits how often `decode` asks for a schema that the registry does not have. */
  constructor(client: RegistryClient, clock?: Clock) {
    this.client = client;
    this.#cache = new SchemaCache((name, subject) => this.#lookUp(name, subject), clock);
  }

  /**
   * Decodes a message. `header` is the value of its header with the schema's name, if it has one. Returns a promise
   * only if the schema is not known yet.
   */
  decode(bytes: Buffer, header?: Uint8Array | null, { subject, reading } = NO_DECODING): unknown {
    const frame = readFrame(bytes, header);
    const known = this.#cache.get(frame.schema, subject);
    if (known !== undefined) return decodeFrame(known, frame, reading);
    return this.#cache
      .load(frame.schema, subject)
      .then((schema) => decodeFrame(schema, frame, reading));
  }

  /** The schema that a message names; `undefined` if it names none. */
  loadedSchema(
    bytes: Buffer,
    header?: Uint8Array | null,
    subject?: string,
  ): MessageSchema | "not loaded" | undefined {
    const name = schemaNameOf(bytes, header);
    if (name === undefined) return undefined;
    return this.#cache.get(name, subject) ?? "not loaded";
  }

  /** Encodes a value; `message` is the name of a message type of Protobuf, by default the first. */
  encode({ id, schema }: WritingSchema, value: unknown, message?: string): Buffer {
    const indexes = schema.indexesOf?.(message);
    return writeFrame(id, schema.encode(value, indexes), indexes);
  }

  /** The newest schema of a subject, or a given version. */
  async writingSchema(
    subject: string,
    version: number | "latest" = "latest",
  ): Promise<WritingSchema> {
    const text = await this.client.version(subject, version);
    return { id: text.id, schema: await this.parse(text), text };
  }

  /** The schema with an id. */
  async writingSchemaOf(id: number): Promise<WritingSchema> {
    const text = await this.client.schema({ id });
    return { id, schema: await this.parse(text), text };
  }

  /** Parses a schema with its references, which the registry has. */
  async parse(text: FoundSchema): Promise<MessageSchema> {
    const { schemaType, schema } = text;
    const references = await this.references(referencesOf(text));
    try {
      return await parseSchema(schemaType, schema, references);
    } catch (cause) {
      if (cause instanceof SchemaProblem) throw cause;
      const message = `the library for ${schemaType} schemas has failed: ${messageOf(cause)}`;
      const remedy =
        'If the program is a bundle, see "Bundling" in docs/develop/client.md of the package.';
      throw new UnusableSchema(message, { code: "INVALID_SCHEMA", cause, remedy });
    }
  }

  /** The texts of references and of theirs, each before those that use it. */
  async references(references: readonly SchemaReference[]): Promise<readonly ReferencedSchema[]> {
    const found = new Map<string, ReferencedSchema>();
    const open = new Set<string>();
    const visit = async ({ name, subject, version }: SchemaReference): Promise<void> => {
      if (found.has(name)) return;
      if (open.has(name)) {
        throw new SchemaProblem("INVALID_SCHEMA", `the reference "${name}" refers to itself`);
      }
      if (open.size + found.size > REFERENCES_MAX) {
        throw new SchemaProblem(
          "INVALID_SCHEMA",
          `a schema has more than ${REFERENCES_MAX} references`,
        );
      }
      open.add(name);
      // Records outlive the deletion of their subject, and of the subjects that it refers to.
      const text = await this.client.version(subject, version, { withDeleted: true });
      for (const inner of referencesOf(text)) await visit(inner);
      found.set(name, { name, schema: text.schema });
      open.delete(name);
    };
    for (const reference of references) await visit(reference);
    return [...found.values()];
  }

  async #lookUp(name: SchemaName, subject: string | undefined): Promise<MessageSchema> {
    const text = await this.client.schema(name, subject);
    return this.parse(subject === undefined ? text : { subject, ...text });
  }
}

function decodeFrame(
  schema: MessageSchema,
  frame: FramedMessage,
  reading: Reading | undefined,
): unknown {
  if (schema.schemaType !== "PROTOBUF") return schema.decode(frame.payload, undefined, reading);
  const isInHeader = frame.indexes === "header";
  const { indexes, rest } = readMessageIndexes(isInHeader ? frame.headerRest : frame.payload);
  return schema.decode(isInHeader ? frame.payload : rest, indexes, reading);
}

/** The references of a schema. Those that name no context are in the context of its subject, such as `:.stage:`. */
function referencesOf({ subject, references }: FoundSchema): readonly SchemaReference[] {
  const context = contextPrefixOf(subject);
  if (context === undefined) return references;
  return references.map((one) =>
    one.subject.startsWith(":.") ? one : { ...one, subject: `${context}${one.subject}` },
  );
}
