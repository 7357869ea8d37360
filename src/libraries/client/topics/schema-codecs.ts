import type { StandardSchemaV1 } from "@standard-schema/spec";
import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { HttpCaller } from "../../../common/platform/http.ts";
import { nodeClock } from "../../../common/platform/node/clock.ts";
import { nodeHttp } from "../../../common/platform/node/http.ts";
import { RegistryClient, type RegistryOptions } from "../../../common/schemas/registry-client.ts";
import { TOP_LEVEL_BYTES, type SchemaType } from "../../../common/schemas/schema-format.ts";
import { SchemaSerde } from "../../../common/schemas/schema-serde.ts";
import { SUBJECT_STRATEGIES } from "../../../common/schemas/subject-names.ts";
import { schemaHeaderOf } from "../../../common/schemas/wire-format.ts";
import { tlsOptions, type ClientPlatform } from "../cluster/cluster-options.ts";
import { anyOf, flag, listOf, oneOf, text, timeout, unchecked, whole } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import type { TypeOf } from "../options/kind.ts";
import type { Codec } from "./codec.ts";
import { givenSchema } from "./given-schema.ts";
import { RegistryCodec } from "./registry-codec.ts";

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
  /** The schema registry: its URL, or an object with the URL and credentials. */
  registry: anyOf(text(), registryOptions).required(),
  /**
   * The program's schema: its source as a string, an object for Avro and JSON Schema, or for `jsonSchema` a
   * Standard Schema such as zod's. Values are sent with it, and records of other versions are read with its names
   * and defaults. Default: values are sent with the newest schema of the subject at the first record, and read as
   * they were written.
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
  /** Whether timestamps of Avro and Protobuf are read as `Date`. Default false. */
  dates: flag().or(false),
  /** For JSON Schema: whether integers beyond 2^53 are read as `bigint`, instead of `JSON.rawJSON`. Default true. */
  bigint: flag().or(true),
  /**
   * For Avro, if the whole schema is `bytes`: `raw` is the form of Confluent's serializers, and `length-prefixed` that of
   * Avro itself. Without it, the codec refuses to write such records, and reads both forms.
   */
  topLevelBytes: oneOf(...TOP_LEVEL_BYTES),
});

/** Options of {@link avro}, {@link protobuf} and {@link jsonSchema}. */
export interface SchemaCodecOptions extends TypeOf<typeof schemaCodecOptions> {}

/**
 * Avro with a schema registry. Values are as in JSON, with `Buffer` for bytes, `bigint` for numbers beyond 2^53 and
 * strings for decimals. `moldau schema types` prints the types: `T` for reading, and `Input` for sending.
 */
export function avro<T = unknown, Input = T>(options: SchemaCodecOptions): Codec<Input, T> {
  return schemaCodec("avro", "AVRO", options);
}

/** Protobuf with a schema registry. Values have the JSON form of Protobuf, with the names of the .proto file. */
export function protobuf<T = unknown, Input = T>(options: SchemaCodecOptions): Codec<Input, T> {
  return schemaCodec("protobuf", "PROTOBUF", options);
}

/**
 * JSON with a schema registry. Values are checked when they are sent. A Standard Schema (zod, arktype …) is registered as
 * JSON Schema, gives the types, and also checks and transforms the values that are read.
 *
 * @throws KafkaError `INVALID_ARGUMENT` for a Standard Schema that cannot be converted
 */
export function jsonSchema<S extends StandardSchemaV1>(
  options: SchemaCodecOptions & { readonly schema: S },
): Codec<StandardSchemaV1.InferInput<S>, StandardSchemaV1.InferOutput<S>>;
export function jsonSchema<T = unknown, Input = T>(options: SchemaCodecOptions): Codec<Input, T>;
export function jsonSchema(options: SchemaCodecOptions): Codec<unknown> {
  return schemaCodec("json-schema", "JSON", options);
}

/** By the method `encode`, which a copy of a codec shares and a wrapper replaces. */
const registryCodecs = sharedByCopies("registry-codecs", new WeakMap<object, RegistryCodec>());

/** The implementation of a codec that `avro`, `protobuf` or `jsonSchema` has made. */
export function registryCodecOf(codec: { readonly encode: object }): RegistryCodec | undefined {
  return registryCodecs.get(codec.encode);
}

const serdesByHttp = new WeakMap<HttpCaller, Map<string, SchemaSerde>>();

/** Codecs for the same registry share its schemas. */
function serdeFor(registry: string | RegistryOptions, http: HttpCaller, clock: Clock): SchemaSerde {
  const serdes = serdesByHttp.get(http) ?? new Map<string, SchemaSerde>();
  serdesByHttp.set(http, serdes);
  const options = typeof registry === "string" ? { url: registry } : registry;
  const key = JSON.stringify(options);
  let serde = serdes.get(key);
  if (serde === undefined) {
    serde = new SchemaSerde(new RegistryClient(options, http), clock);
    serdes.set(key, serde);
  }
  return serde;
}

/** The schemas of a registry, as the codecs of a client see them. */
export function serdeForClient(
  registry: string | RegistryOptions,
  { registryHttp, clock }: ClientPlatform,
): SchemaSerde {
  return serdeFor(registry, registryHttp ?? nodeHttp, clock);
}

function schemaCodec<In, Out>(
  name: string,
  schemaType: SchemaType,
  options: SchemaCodecOptions,
): Codec<In, Out> {
  const { registry, schema, ...rest } = schemaCodecOptions.read(options);
  const given = schema === undefined ? undefined : givenSchema(schemaType, schema);
  const forTopic = (topic: string | undefined, part: "key" | "value"): Codec<In, Out> => {
    const settings = { ...rest, schemaType, given, topic, part };
    // Two test brokers in one process have other ids for the same schema.
    const codecs = new WeakMap<HttpCaller, Codec<In, Out>>();
    const through = (http: HttpCaller, clock: Clock): Codec<In, Out> => {
      const known = codecs.get(http);
      if (known !== undefined) return known;
      const inner = new RegistryCodec(serdeFor(registry, http, clock), settings);
      const encode: Codec<In>["encode"] = (value) => inner.encode(value);
      registryCodecs.set(encode, inner);
      const codec: Codec<In, Out> = {
        name,
        schemaHeader: schemaHeaderOf(part),
        forTopic,
        encode,
        // The type is that of the program, or unknown.
        decode: (bytes, header) => inner.decode(bytes, header) as Out | Promise<Out>,
      };
      codecs.set(http, codec);
      return codec;
    };
    return {
      ...through(nodeHttp, nodeClock),
      forClient: ({ registryHttp, clock }) => through(registryHttp ?? nodeHttp, clock),
    };
  };
  return forTopic(undefined, "value");
}
