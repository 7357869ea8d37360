import type { StandardSchemaV1 } from "@standard-schema/spec";
import { hasLongNumber, parseExactJson } from "../../../common/core/exact-json.ts";
import { inBytesForm } from "../../../common/schemas/avro/top-level-bytes.ts";
import { parseJson, withBigint } from "../../../common/schemas/json-parse.ts";
import { stringifyJson } from "../../../common/schemas/json-writer.ts";
import { recordNameOf } from "../../../common/schemas/record-names.ts";
import { RegistryRefusal } from "../../../common/schemas/registry-client.ts";
import type {
  MessageSchema,
  Reading,
  SchemaReference,
  SchemaText,
  SchemaType,
  TopLevelBytes,
} from "../../../common/schemas/schema-format.ts";
import { SchemaProblem, UnusableSchema } from "../../../common/schemas/schema-problem.ts";
import type { Decoding, SchemaSerde, WritingSchema } from "../../../common/schemas/schema-serde.ts";
import { subjectName, type SubjectStrategy } from "../../../common/schemas/subject-names.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { murmur2OfText } from "../../../common/core/murmur2.ts";
import { accepted, writeCheck } from "./codec.ts";
import type { GivenSchema } from "./given-schema.ts";
import { afterward, readValidator } from "./json-validation.ts";
import { asRegistryRequest, outageIn } from "./registry-wait.ts";

/** What a codec with a registry is for. */
export interface RegistryCodecSettings {
  readonly schemaType: SchemaType;
  readonly given: GivenSchema | undefined;
  readonly references: readonly SchemaReference[] | undefined;
  readonly register: boolean;
  readonly subject: string | undefined;
  readonly subjectStrategy: SubjectStrategy;
  readonly message: string | undefined;
  readonly dates: boolean;
  readonly bigint?: boolean | undefined;
  readonly topLevelBytes?: TopLevelBytes | undefined;
  readonly topic: string | undefined;
  readonly part: "key" | "value";
}

/** Encodes and decodes the keys or values of one topic with one registry. After a failed request the next call asks again. */
export class RegistryCodec {
  readonly #serde: SchemaSerde;
  readonly #settings: RegistryCodecSettings;
  readonly #text: SchemaText | undefined;
  readonly #reading: Reading;
  readonly #check: ((value: unknown) => void | Promise<void>) | undefined;
  readonly #validate: StandardSchemaV1.Props["validate"] | undefined;
  #writing: WritingSchema | undefined;
  #loadingWriting: Promise<WritingSchema> | undefined;
  /** The schema of `encodeWithoutRegistering`. */
  #registered: WritingSchema | undefined;
  #parsed: MessageSchema | undefined;
  #decoding: Decoding | undefined;
  #loadingDecoding: Promise<Decoding> | undefined;

  constructor(serde: SchemaSerde, settings: RegistryCodecSettings) {
    const { schemaType, given, references = [], dates, bigint, topLevelBytes } = settings;
    this.#serde = serde;
    this.#settings = settings;
    this.#reading = { dates, bigint, plainNumbers: true, topLevelBytes };
    this.#text = given === undefined ? undefined : { schemaType, references, schema: given.text };
    this.#check = given?.standard && writeCheck(given.standard);
    this.#validate = given?.standard && readValidator(given.standard);
    // A Standard Schema adds its own defaults.
    if (given === undefined || given.standard !== undefined) {
      this.#decoding = { subject: this.#subjectToRead(), reading: this.#reading };
    }
  }

  encode(value: unknown): Buffer | Promise<Buffer> {
    const checking = this.#check?.(value);
    return checking ? checking.then(() => this.#encode(value)) : this.#encode(value);
  }

  #encode(value: unknown): Buffer | Promise<Buffer> {
    const { message } = this.#settings;
    if (this.#writing !== undefined) return this.#serde.encode(this.#writing, value, message);
    this.#loadingWriting ??= this.#writingSchema(this.#settings.register).finally(() => {
      this.#loadingWriting = undefined;
    });
    return this.#loadingWriting.then((writing) => {
      this.#writing = writing;
      return this.#serde.encode(this.#writing, value, message);
    });
  }

  /** Differs for codecs that read the same bytes as different values. */
  get fingerprint(): string {
    const form = this.#settings.topLevelBytes === "raw" ? " raw" : "";
    return `${murmur2OfText(`${this.#settings.dates} ${this.#text?.schema}${form}`)}`;
  }

  /**
   * Encodes with the codec's schema if the subject has it, and otherwise with the subject's newest
   * schema. The result is `undefined` if the subject has no schema.
   */
  encodeWithoutRegistering(value: unknown): Buffer | Promise<Buffer | undefined> {
    if (this.#registered !== undefined)
      return this.#serde.encode(this.#registered, value, this.#settings.message);
    return this.#findRegistered().then((found) => {
      this.#registered ??= found;
      return found && this.encodeWithoutRegistering(value);
    });
  }

  /** The value as it is read after the codec's own schema has written it, with its defaults. */
  normalize(value: unknown): unknown {
    const { message, dates } = this.#settings;
    if (this.#text === undefined) return this.#withIntegers(value, parseExactJson);
    if (this.#parsed === undefined) {
      return this.#serde
        .parse({ ...this.#text, subject: this.#subjectToRead() ?? "" })
        .then((schema) => {
          this.#parsed = schema;
          return this.normalize(value);
        });
    }
    const indexes = this.#parsed.indexesOf?.(message);
    return this.#parsed.decode(this.#parsed.encode(value, indexes), indexes, { dates });
  }

  /** Decodes without validation. Bytes that the codec's schema cannot read are read as written. */
  decodeAnySchema(
    bytes: Buffer,
    header: Buffer | undefined,
    dates = this.#settings.dates,
  ): unknown {
    if (this.#decoding === undefined)
      return this.#loadDecoding().then(() => this.decodeAnySchema(bytes, header, dates));
    const { subject, reading } = this.#decoding;
    const asWritten = (): unknown =>
      this.#serde.decode(bytes, header, {
        subject,
        reading: { dates, topLevelBytes: this.#settings.topLevelBytes },
      });
    try {
      const value = this.#serde.decode(bytes, header, {
        subject,
        // Keys that differ only in the last digits of a decimal must stay distinct.
        reading: { ...reading, dates, keepsFieldNames: true, plainNumbers: false },
      });
      if (!(value instanceof Promise)) return value;
      return value.catch((thrown: unknown) => {
        if (outageIn(thrown) !== undefined) throw thrown;
        return asWritten();
      });
    } catch {
      return asWritten();
    }
  }

  decode(bytes: Buffer, header: Buffer | null | undefined): unknown {
    if (this.#decoding === undefined)
      return asRegistryRequest(this.#loadDecoding().then(() => this.decode(bytes, header)));
    const value = this.#serde.decode(bytes, header, this.#decoding);
    if (!(value instanceof Promise)) return this.#validated(value);
    return asRegistryRequest(value.then((late) => this.#validated(late)));
  }

  /** The key that a program gets for a result of `decodeAnySchema`. */
  keyOf(fields: unknown): unknown {
    return this.#validated(this.#withIntegers(fields, (text) => parseJson(text, withBigint)));
  }

  /** Stores have the identities of keys in the form of `parseExactJson`, whereas programs get a `bigint`. */
  #withIntegers(key: unknown, parse: (text: string) => unknown): unknown {
    const { schemaType, bigint } = this.#settings;
    const text = schemaType === "JSON" && bigint ? stringifyJson(key) : undefined;
    return text !== undefined && hasLongNumber(text) ? parse(text) : key;
  }

  /** Applies the Standard Schema of the codec, if it has one. */
  #validated(value: unknown): unknown {
    return this.#validate === undefined ? value : afterward(this.#validate(value), accepted);
  }

  /** The other strategies name the subject after the writer's record, which is not known before its schema. */
  #subjectToRead(): string | undefined {
    const { subject, subjectStrategy, topic, part } = this.#settings;
    if (subject !== undefined || subjectStrategy !== "topic" || topic === undefined) return subject;
    return subjectName(subjectStrategy, { topic, part });
  }

  async #loadDecoding(): Promise<void> {
    this.#loadingDecoding ??= this.#readersDecoding().finally(() => {
      this.#loadingDecoding = undefined;
    });
    this.#decoding = await this.#loadingDecoding;
  }

  async #readersDecoding(): Promise<Decoding> {
    const subject = this.#subjectToRead();
    try {
      const text = this.#text;
      const reader = text && (await this.#serde.parse({ ...text, subject: subject ?? "" }));
      return { subject, reading: { ...this.#reading, reader } };
    } catch (cause) {
      if (outageIn(cause) !== undefined || cause instanceof UnusableSchema) throw cause;
      throw new UnusableSchema(`the schema of the codec cannot be used: ${messageOf(cause)}`, {
        code: "INVALID_SCHEMA",
        cause,
        remedy:
          "Correct the option schema or references, or leave them out to read records as they were written.",
      });
    }
  }

  #subjectToWrite(): string {
    const { subject, subjectStrategy, message, topic, part } = this.#settings;
    const record = this.#text && recordNameOf(this.#text, message);
    return subject ?? subjectName(subjectStrategy, { topic, part, record });
  }

  async #findRegistered(): Promise<WritingSchema | undefined> {
    if ((this.#settings.topic ?? this.#settings.subject) === undefined) return undefined;
    const own = this.#text && (await this.#writingSchema(false).catch(ignoreMissing));
    return own ?? this.#newestSchema().catch(ignoreMissing);
  }

  async #newestSchema(): Promise<WritingSchema> {
    const newest = await this.#serde.writingSchema(this.#subjectToWrite());
    return { ...newest, schema: inBytesForm(newest.schema, this.#settings.topLevelBytes) };
  }

  async #writingSchema(register: boolean): Promise<WritingSchema> {
    const text = this.#text;
    if (text === undefined) return this.#newestSchema();
    const subject = this.#subjectToWrite();
    const parsed = await this.#serde.parse({ ...text, subject });
    const schema = inBytesForm(parsed, this.#settings.topLevelBytes);
    const id = register
      ? await this.#register(subject, text)
      : (await this.#serde.client.lookup(subject, text)).id;
    return { id, schema, text };
  }

  /** A user who may not register a schema may still use one that is registered. */
  async #register(subject: string, text: SchemaText): Promise<number> {
    const { client } = this.#serde;
    try {
      return await client.register(subject, text);
    } catch (refusal) {
      if (!(refusal instanceof RegistryRefusal) || refusal.status !== 403) throw refusal;
      try {
        return (await client.lookup(subject, text)).id;
      } catch (thrown) {
        if (outageIn(thrown) !== undefined) throw thrown;
        throw new SchemaProblem(
          "REGISTRY_REFUSED",
          `the schema is not registered for ${subject}, and ${refusal.message}`,
          { remedy: REGISTER_REMEDY },
        );
      }
    }
  }
}

function ignoreMissing(thrown: unknown): undefined {
  const isMissing = thrown instanceof RegistryRefusal && thrown.status === 404;
  if (!isMissing || outageIn(thrown) !== undefined) throw thrown;
}

const REGISTER_REMEDY =
  "Register the schema beforehand (moldau schema register) and set register: false, or give the user the ACL write on the topic _schemas and on the transactional id moldau-schema-registry.";
