import { isRegistryOutage } from "../../../common/schemas/registry-client.ts";
import { encodeJson, newestSchemaOf } from "../../console/schemas/topic-schema.ts";
import { inBytesForm } from "../../../common/schemas/avro/top-level-bytes.ts";
import { jsonForm } from "../../../common/schemas/json-form.ts";
import { readFrame, readMessageIndexes, writeFrame } from "../../../common/schemas/wire-format.ts";
import { SchemaSerde, type WritingSchema } from "../../../common/schemas/schema-serde.ts";
import { subjectName } from "../../../common/schemas/subject-names.ts";
import { registryOf } from "../connection/registry.ts";
import { givenOf } from "../command-line/option.ts";
import { Problem, problemOf, usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { userFiles } from "../files/read-file.ts";
import { schemaInFile } from "../../../common/schemas/schema-files.ts";
import type { Encoder } from "./types.ts";
import type { ConnectionOptions } from "../command-line/common-options.ts";

/** The options of `moldau produce` that choose the schemas. */
interface SchemaOptions extends ConnectionOptions {
  readonly "key-schema": string | undefined;
  readonly "value-schema": string | undefined;
  readonly message: string | undefined;
  readonly format: string | undefined;
  readonly "dry-run": boolean;
}

/** The newest versions of a subject, whose records are copied byte for byte. Older ones are encoded again. */
const KEPT_VERSIONS_MAX = 100;

/** Encoders for keys and values. */
export interface Encoders {
  readonly key: Encoder | undefined;
  readonly value: Encoder | undefined;
}

/**
 * Adds encoders for the schemas of `--key-schema` and `--value-schema`, and with a registry for the newest schemas of the
 * topic's subjects. Those of `--encode` take precedence.
 */
export async function withSchemas(
  terminal: Terminal,
  topic: string,
  options: SchemaOptions,
  encoders: Encoders,
): Promise<Encoders> {
  const client = await registryOf(terminal, options);
  const [flag] = givenOf(options, ["key-schema", "value-schema"]);
  if (client === undefined) {
    if (flag === undefined) return encoders;
    throw usageProblem(
      `--${flag} needs a schema registry`,
      "give --registry http://localhost:8081",
    );
  }
  const serde = new SchemaSerde(client);
  const encoderOf = async (part: "key" | "value"): Promise<Encoder | undefined> => {
    const asked = options[`${part}-schema`];
    if (encoders[part] !== undefined) {
      if (asked === undefined) return encoders[part];
      throw usageProblem(`--${part}-schema and --encode cannot be used together`);
    }
    const subject = subjectName("topic", { topic, part });
    const schema =
      asked === undefined
        ? await newest(serde, topic, part)
        : await askedSchema(serde, subject, asked, options["dry-run"]);
    const message = part === "value" ? options.message : undefined;
    if (schema === undefined) return undefined;
    const choice = message === undefined ? {} : { message };
    const isCopy = asked === undefined && options.format === "ndjson";
    const kept = isCopy ? await versionsOf(serde, subject) : [schema];
    return Object.assign((text: string) => encodeJson(schema, text, choice), {
      keeps: (bytes: Buffer, json: string) => decodedWith(kept, bytes) === json,
      ...(options.format === "csv" ? { schema: typedEncoder(schema, message) } : {}),
    });
  };
  return { key: await encoderOf("key"), value: await encoderOf("value") };
}

function typedEncoder(
  { id, schema }: WritingSchema,
  message: string | undefined,
): NonNullable<Encoder["schema"]> {
  const indexes = schema.indexesOf?.(message);
  return {
    outline: () => schema.outline(indexes),
    encode: (value) => writeFrame(id, inBytesForm(schema).encode(value, indexes), indexes),
  };
}

/** The newest schema of a topic's keys or values; `undefined` if they have none. */
async function newest(
  serde: SchemaSerde,
  topic: string,
  part: "key" | "value",
): Promise<WritingSchema | undefined> {
  try {
    const text = await newestSchemaOf(serde.client, topic, part);
    return text && { id: text.id, schema: await serde.parse(text), text };
  } catch (thrown) {
    if (!isRegistryOutage(thrown)) throw thrown;
    const { code, message, exitCode } = problemOf(thrown);
    throw new Problem(code, `nothing was written, because ${message}`, {
      remedy: `${topic} may have a schema; if it has none, write without the registry: --registry ''`,
      exitCode,
      cause: thrown,
    });
  }
}

async function versionsOf(serde: SchemaSerde, subject: string): Promise<WritingSchema[]> {
  const schemas: WritingSchema[] = [];
  for (const version of (await serde.client.versions(subject)).slice(-KEPT_VERSIONS_MAX)) {
    schemas.push(await serde.writingSchema(subject, version));
  }
  return schemas;
}

/** The JSON of a message that has the id of one of these schemas, and fits it. The id may be of another registry. */
function decodedWith(schemas: readonly WritingSchema[], bytes: Buffer): string | undefined {
  try {
    const { schema: name, payload } = readFrame(bytes, undefined);
    const schema = schemas.find(({ id }) => "id" in name && id === name.id)?.schema;
    if (schema === undefined) return undefined;
    const { indexes, rest } =
      schema.schemaType === "PROTOBUF"
        ? readMessageIndexes(payload)
        : { indexes: undefined, rest: payload };
    return JSON.stringify(jsonForm(schema.decode(rest, indexes)));
  } catch {
    return undefined;
  }
}

/** The schema with an id, or of a file, which is registered. */
async function askedSchema(
  serde: SchemaSerde,
  subject: string,
  asked: string,
  dryRun: boolean,
): Promise<WritingSchema> {
  if (/^\d+$/.test(asked)) return serde.writingSchemaOf(Number(asked));
  const text = schemaInFile(userFiles, asked);
  const schema = inBytesForm(await serde.parse(text));
  return { id: dryRun ? 0 : await serde.client.register(subject, text), schema, text };
}
