import type { HttpCaller } from "../../platform/http.ts";
import { nodeHttp } from "../../platform/node/http.ts";
import { RegistryClient, type RegistryOptions } from "../../schemas/registry-client.ts";
import type { SchemaReference, SchemaText, SchemaType } from "../../schemas/schema-format.ts";
import { SchemaSerde, type WritingSchema } from "../../schemas/schema-serde.ts";
import { SUBJECT_STRATEGIES, subjectName } from "../../schemas/subject-names.ts";
import { recordNameOf } from "../../schemas/record-names.ts";
import { schemaHeaderOf } from "../../schemas/wire-format.ts";
import { tlsOptions } from "../cluster/cluster-options.ts";
import { anyOf, flag, listOf, oneOf, text, timeout, unchecked, whole } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import type { TypeOf } from "../options/kind.ts";
import type { Codec } from "./codec.ts";

export const registryOptions = declareOptions({
  /** `http://host:8081`, or `https://…`. Several addresses of one registry are separated by commas. */
  url: text().required(),
  user: text(),
  password: text(),
  /** A token instead of user and password. */
  token: text(),
  tls: tlsOptions,
  /** How long to wait for a response. Default 10,000. */
  timeoutMs: timeout().or(10_000),
});

const reference = declareOptions({
  /** The name that the schema has for it. */
  name: text().required(),
  subject: text().required(),
  version: whole({ min: 1 }).required(),
});

export const schemaCodecOptions = declareOptions({
  /** The schema registry: its URL, or an object with a login too. */
  registry: anyOf(text(), registryOptions).required(),
  /**
   * The schema of the values that are sent: its text, or an object for Avro and JSON Schema. Default: the newest one of
   * the subject when the first record is sent.
   */
  schema: unchecked<string | object>("the text of a schema, or an object"),
  /** Whether `schema` is registered with the first record that is sent. Otherwise the registry must have it. Default true. */
  register: flag().or(true),
  /** Other schemas that `schema` uses. */
  references: listOf(reference),
  /** The subject in the registry. Default: by `subjectStrategy`. */
  subject: text(),
  /**
   * How the subject is named: `topic` (`orders-value`), `record` (`shop.Order`) or `topic-record`
   * (`orders-shop.Order`). The last two need `schema`. Default `topic`.
   */
  subjectStrategy: oneOf(...SUBJECT_STRATEGIES).or("topic"),
  /** For Protobuf: the message type to send. Default: the first one of the schema. */
  message: text(),
});

/** Options of {@link avro}, {@link protobuf} and {@link jsonSchema}. */
export interface SchemaCodecOptions extends TypeOf<typeof schemaCodecOptions> {}

/**
 * Avro with a schema registry. Values are as in JSON, with `Buffer` for bytes, `bigint` for numbers beyond 2^53 and text
 * for decimals. `moldau schema types` prints the type `T` of a subject.
 */
export function avro<T = unknown>(options: SchemaCodecOptions): Codec<T> {
  return schemaCodec<T>("avro", "AVRO", options);
}

/** Protobuf with a schema registry. Values have the JSON form of Protobuf, with the names of the .proto file. */
export function protobuf<T = unknown>(options: SchemaCodecOptions): Codec<T> {
  return schemaCodec<T>("protobuf", "PROTOBUF", options);
}

/** JSON with a schema registry. Values are checked when they are sent. */
export function jsonSchema<T = unknown>(options: SchemaCodecOptions): Codec<T> {
  return schemaCodec<T>("json-schema", "JSON", options);
}

const serdesByHttp = new WeakMap<HttpCaller, Map<string, SchemaSerde>>();

/** Codecs for the same registry share its schemas. */
function serdeFor(registry: string | RegistryOptions, http: HttpCaller): SchemaSerde {
  const serdes = serdesByHttp.get(http) ?? new Map<string, SchemaSerde>();
  serdesByHttp.set(http, serdes);
  const options = typeof registry === "string" ? { url: registry } : registry;
  const key = JSON.stringify(options);
  let serde = serdes.get(key);
  if (serde === undefined) {
    serde = new SchemaSerde(new RegistryClient(options, http));
    serdes.set(key, serde);
  }
  return serde;
}

function schemaCodec<T>(
  name: string,
  schemaType: SchemaType,
  options: SchemaCodecOptions,
): Codec<T> {
  const read = schemaCodecOptions.read(options);
  const forTopic = (topic: string | undefined, part: "key" | "value"): Codec<T> => {
    // Two test brokers in one process have other ids for the same schema.
    const codecs = new WeakMap<HttpCaller, Codec<T>>();
    const through = (http: HttpCaller): Codec<T> => {
      let codec = codecs.get(http);
      if (codec === undefined) {
        codec = withSerde(serdeFor(read.registry, http), topic, part);
        codecs.set(http, codec);
      }
      return codec;
    };
    return {
      ...through(nodeHttp),
      forClient: ({ registryHttp }) => through(registryHttp ?? nodeHttp),
    };
  };
  const withSerde = (
    serde: SchemaSerde,
    topic: string | undefined,
    part: "key" | "value",
  ): Codec<T> => {
    let writing: WritingSchema | undefined;
    let loading: Promise<WritingSchema> | undefined;
    return {
      name,
      schemaHeader: schemaHeaderOf(part),
      forTopic,
      encode(value) {
        if (writing !== undefined) return serde.encode(writing, value, read.message);
        // After a failure, the next record tries again.
        loading ??= writingSchema(serde, schemaType, read, topic, part).finally(() => {
          loading = undefined;
        });
        return loading.then((loaded) => {
          writing = loaded;
          return serde.encode(loaded, value, read.message);
        });
      },
      // The type is that of the program, or unknown.
      decode: (bytes, header) => serde.decode(bytes, header) as T | Promise<T>,
    };
  };
  return forTopic(undefined, "value");
}

async function writingSchema(
  serde: SchemaSerde,
  schemaType: SchemaType,
  options: ReturnType<typeof schemaCodecOptions.read>,
  topic: string | undefined,
  part: "key" | "value",
): Promise<WritingSchema> {
  const { schema, subject, subjectStrategy, register, message } = options;
  const references: readonly SchemaReference[] = options.references ?? [];
  const given: SchemaText | undefined =
    schema === undefined
      ? undefined
      : {
          schemaType,
          references,
          schema: typeof schema === "string" ? schema : JSON.stringify(schema),
        };
  const record = given === undefined ? undefined : recordNameOf(given, message);
  const name = subject ?? subjectName(subjectStrategy, { topic, part, record });
  if (given === undefined) return serde.writingSchema(name);
  const parsed = await serde.parse(given);
  const id = register
    ? await serde.client.register(name, given)
    : (await serde.client.lookup(name, given)).id;
  return { id, schema: parsed, text: given };
}
