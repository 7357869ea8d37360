import { extname } from "node:path";
import { parseExactJson } from "../../core/exact-json.ts";
import { RegistryRefusal } from "../../schemas/registry-client.ts";
import type { SchemaText, SchemaType } from "../../schemas/schema-format.ts";
import { SchemaSerde, type WritingSchema } from "../../schemas/schema-serde.ts";
import { subjectName } from "../../schemas/subject-names.ts";
import { registryOf } from "../connection/registry.ts";
import { readText } from "../files/read-file.ts";
import type { Options } from "../specs/command-spec.ts";
import { givenOf } from "../specs/option.ts";
import type { produce } from "../specs/record.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { Encoder } from "./types.ts";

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
  options: Options<typeof produce>,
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
        ? await newest(serde, subject)
        : await askedSchema(serde, subject, asked, options["dry-run"]);
    const message = part === "value" ? options.message : undefined;
    return schema === undefined ? undefined : (text) => encode(serde, schema, text, message);
  };
  return { key: await encoderOf("key"), value: await encoderOf("value") };
}

/** The newest schema of a subject; `undefined` if there is no such subject. */
async function newest(serde: SchemaSerde, subject: string): Promise<WritingSchema | undefined> {
  try {
    return await serde.writingSchema(subject);
  } catch (thrown) {
    if (thrown instanceof RegistryRefusal && thrown.status === 404) return undefined;
    throw thrown;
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
  const text = schemaInFile(asked);
  const schema = await serde.parse(text);
  return { id: dryRun ? 0 : await serde.client.register(subject, text), schema, text };
}

const TYPES: Readonly<Record<string, SchemaType>> = {
  ".avsc": "AVRO",
  ".avro": "AVRO",
  ".proto": "PROTOBUF",
};

/** Reads a schema; its format follows from the name or content of the file, unless it is given. */
export function schemaInFile(file: string, schemaType?: SchemaType): SchemaText {
  const schema = readText(file);
  const type = schemaType ?? TYPES[extname(file).toLowerCase()] ?? guessed(schema);
  return { schema, schemaType: type, references: [] };
}

function guessed(schema: string): SchemaType {
  if (!/^\s*["{[]/.test(schema)) return "PROTOBUF";
  const isAvro = /"type"\s*:\s*"(?:record|enum|fixed)"|^\s*"/.test(schema);
  return isAvro ? "AVRO" : "JSON";
}

/** Encodes JSON. Plain text is accepted too where the schema is for text, such as a key. */
function encode(
  serde: SchemaSerde,
  schema: WritingSchema,
  text: string,
  message: string | undefined,
): Buffer {
  let problem: unknown;
  try {
    return serde.encode(schema, parseExactJson(text), message);
  } catch (thrown) {
    problem = thrown;
  }
  try {
    return serde.encode(schema, text, message);
  } catch {
    throw problem instanceof SyntaxError
      ? new Error(`this is not JSON: ${problem.message}`)
      : problem;
  }
}
