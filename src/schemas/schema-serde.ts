import { messageOf } from "../core/errors.ts";
import { isRegistryOutage, type FoundSchema, type RegistryClient } from "./registry-client.ts";
import { parseSchema } from "./parse-schema.ts";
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
  type SchemaName,
} from "./wire-format.ts";

/** Schemas that are kept; the oldest goes first. */
const KEPT_MAX = 1000;
/** A missing schema is looked up again after so many messages that name it. */
const MISSED_MAX = 1000;
/** References that one schema may have, with those of its references. */
const REFERENCES_MAX = 1000;

interface Known {
  readonly loading: Promise<MessageSchema>;
  schema?: MessageSchema;
  problem?: unknown;
  misses: number;
}

/** Where a message comes from, and how the program wants to get it. */
export interface Decoding {
  /** The subject of the topic's keys or values, by which the registry finds the context of an id. */
  readonly subject?: string | undefined;
  readonly reading?: Reading | undefined;
}

type SchemasOfSubject = Map<number | string, Known>;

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
  /** By the subject that was sent with the request, because the same id may be another schema in another context. */
  readonly #known = new Map<string | undefined, SchemasOfSubject>();
  /** Removes each known schema, the oldest first. */
  readonly #removals = new Map<Known, () => void>();

  constructor(client: RegistryClient) {
    this.client = client;
  }

  /**
   * Decodes a message. `header` is the value of its header with the schema's name, if it has one. Returns a promise
   * only if the schema is not known yet.
   */
  decode(bytes: Buffer, header?: Uint8Array | null, { subject, reading } = NO_DECODING): unknown {
    const frame = readFrame(bytes, header);
    const known = this.#find(frame.schema, subject);
    const decode = (schema: MessageSchema): unknown => {
      if (schema.schemaType !== "PROTOBUF") return schema.decode(frame.payload, undefined, reading);
      const isInHeader = frame.indexes === "header";
      const { indexes, rest } = readMessageIndexes(isInHeader ? frame.headerRest : frame.payload);
      return schema.decode(isInHeader ? frame.payload : rest, indexes, reading);
    };
    if (known.schema !== undefined) return decode(known.schema);
    if (known.problem !== undefined) throw known.problem;
    return known.loading.then(decode);
  }

  /** The schema that a message names; `undefined` if it names none, or one that can't be used. */
  loadedSchema(
    bytes: Buffer,
    header?: Uint8Array | null,
    subject?: string,
  ): MessageSchema | "not loaded" | undefined {
    const name = schemaNameOf(bytes, header);
    if (name === undefined) return undefined;
    const known = this.#known.get(subject)?.get(keyOf(name));
    return known?.problem === undefined ? (known?.schema ?? "not loaded") : undefined;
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
      const text = await this.client.version(subject, version);
      for (const inner of referencesOf(text)) await visit(inner);
      found.set(name, { name, schema: text.schema });
      open.delete(name);
    };
    for (const reference of references) await visit(reference);
    return [...found.values()];
  }

  #find(name: SchemaName, subject: string | undefined): Known {
    const key = keyOf(name);
    const before = this.#known.get(subject)?.get(key);
    if (before !== undefined) {
      if (before.problem === undefined || ++before.misses < MISSED_MAX) return before;
      this.#removals.get(before)?.();
    }
    const known: Known = {
      misses: 0,
      loading: this.client.schema(name, subject).then(async (text) => {
        known.schema = await this.parse(subject === undefined ? text : { subject, ...text });
        return known.schema;
      }),
    };
    known.loading.catch((thrown: unknown) => {
      // A registry that is away may be back for the next message.
      const isVerdict = thrown instanceof SchemaProblem && !isRegistryOutage(thrown);
      if (isVerdict) known.problem = thrown;
      else this.#removals.get(known)?.();
    });
    this.#keep(subject, key, known);
    return known;
  }

  #keep(subject: string | undefined, key: number | string, known: Known): void {
    if (this.#removals.size >= KEPT_MAX) this.#removals.values().next().value?.();
    const schemas: SchemasOfSubject = this.#known.get(subject) ?? new Map();
    this.#known.set(subject, schemas.set(key, known));
    this.#removals.set(known, () => {
      this.#removals.delete(known);
      schemas.delete(key);
      if (schemas.size === 0) this.#known.delete(subject);
    });
  }
}

/** The references of a schema. Those that name no context are in the context of its subject, such as `:.stage:`. */
function referencesOf({ subject = "", references }: FoundSchema): readonly SchemaReference[] {
  const context = /^:\.[^:]+:/.exec(subject)?.[0];
  if (context === undefined) return references;
  return references.map((one) =>
    one.subject.startsWith(":.") ? one : { ...one, subject: `${context}${one.subject}` },
  );
}

function keyOf(name: SchemaName): number | string {
  return "id" in name ? name.id : name.guid;
}
