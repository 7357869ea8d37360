import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import { pushAll } from "../../../common/core/lists.ts";
import { isRegistryOutage, type RegistryClient } from "../../../common/schemas/registry-client.ts";
import { declaredTypes } from "../../../common/schemas/fields/declared-types.ts";
import { SchemaProblem } from "../../../common/schemas/schema-problem.ts";
import { SchemaSerde, type WritingSchema } from "../../../common/schemas/schema-serde.ts";
import { schemaHeaderOf } from "../../../common/schemas/wire-format.ts";
import { jsonForm } from "../../../common/schemas/json-form.ts";
import { subjectName } from "../../../common/schemas/subject-names.ts";
import { MASK_TEXT } from "../../selection/value-at.ts";
import type { Masks } from "../messages/masks.ts";
import { recordOf, type RawRecord } from "../messages/message-row.ts";
import { beginningOf } from "../messages/payload.ts";
import type { MessageRow, Payload } from "../shared/message-api.ts";
import type {
  SchemaOutline,
  SubjectInfo,
  SubjectList,
  TopicSchemas,
} from "../shared/schema-api.ts";
import { exampleOf } from "./schema-example.ts";
import { SchemaLabels } from "./schema-labels.ts";
import { outlineOf } from "./schema-outline.ts";
import { newestSchemaOf } from "./topic-schema.ts";
import type { Clock } from "../../../common/platform/clock.ts";

/** Subjects that are fetched with their versions; a page with more has names alone. */
const DETAILED_MAX = 200;
const REQUESTS_MAX = 20;

/** Decodes messages for pages, and shows the subjects of the registry. */
export class ConsoleSchemas {
  readonly #client: RegistryClient;
  readonly serde: SchemaSerde;
  readonly #labels: SchemaLabels;
  readonly #masks: Masks | undefined;
  readonly #mayChange: boolean;

  /** `mayChange`: the registry knows the login of the console, not its users. */
  constructor(
    client: RegistryClient,
    clock: Clock,
    {
      masks,
      mayChange = true,
    }: { readonly masks?: Masks | undefined; readonly mayChange?: boolean } = {},
  ) {
    this.#masks = masks;
    this.#mayChange = mayChange;
    this.#client = client;
    this.serde = new SchemaSerde(client, clock);
    this.#labels = new SchemaLabels(client, clock);
  }

  /** Adds the decoded form to keys and values that begin with a schema id, or the reason why there is none. */
  decode(rows: readonly MessageRow[], charactersMax: number): Promise<readonly MessageRow[]> {
    return Promise.all(
      rows.map(async (row) => {
        const record = recordOf(row);
        if (record === undefined) return row;
        const [key, value] = await Promise.all([
          this.#payload(row.key, record, "key", charactersMax),
          this.#payload(row.value, record, "value", charactersMax),
        ]);
        return { ...row, key, value };
      }),
    );
  }

  async #payload(
    payload: Payload,
    record: RawRecord,
    part: "key" | "value",
    charactersMax: number,
  ): Promise<Payload> {
    const bytes = record[part];
    const header = record.headers.get(schemaHeaderOf(part));
    const mask = this.#masks?.of(record);
    // The bytes of a message with a schema are no JSON, so that they are hidden as a whole.
    const isHidden = mask !== undefined && payload.text === MASK_TEXT;
    const isBinary = payload.kind === "binary" || isHidden;
    if (bytes === null || (!isBinary && header === undefined)) return payload;
    try {
      const { topic } = record;
      const subject = subjectName("topic", { topic, part });
      const json = jsonForm(await this.serde.decode(bytes, header, { subject }));
      const text = JSON.stringify(mask === undefined ? json : mask.json(part, json));
      const isCut = text.length > charactersMax;
      const decoded = { text: isCut ? beginningOf(text, charactersMax) : text, isCut };
      const schema = this.serde.loadedSchema(bytes, header, subject);
      if (typeof schema !== "object") return { ...payload, decoded };
      const label = await this.#labels.of({
        topic,
        part,
        bytes,
        header,
        format: schema.schemaType,
      });
      return { ...payload, decoded, schema: label };
    } catch (thrown) {
      if (isRegistryOutage(thrown)) {
        return { ...payload, undecodable: thrown.message, needsRegistry: true };
      }
      // Other binary formats have no schema id.
      const isUnnamed = thrown instanceof SchemaProblem && thrown.code === "NO_SCHEMA_ID";
      // The reason may quote the message.
      return isUnnamed || mask !== undefined
        ? payload
        : { ...payload, undecodable: messageOf(thrown) };
    }
  }

  /** The newest schemas of a topic. Rejects if the registry does not tell whether there are any. */
  async ofTopic(topic: string): Promise<TopicSchemas> {
    const of = async (part: "key" | "value"): Promise<TopicSchemas> => {
      const found = await newestSchemaOf(this.#client, topic, part);
      if (found === undefined) return {};
      const { subject, version, id, schemaType: type, schema, references } = found;
      const example = exampleOf(await declaredTypes(found));
      return { [part]: { subject, version, id, type, schema, references, example } };
    };
    const [key, value] = await Promise.all([of("key"), of("value")]);
    return { ...key, ...value };
  }

  /** The schema with an id, or else the newest one of the topic's keys or values if they have one. */
  async forWriting(
    topic: string,
    part: "key" | "value",
    id: number | undefined,
  ): Promise<WritingSchema | undefined> {
    if (id !== undefined) return this.serde.writingSchemaOf(id);
    const text = await newestSchemaOf(this.#client, topic, part);
    return text && { id: text.id, schema: await this.serde.parse(text), text };
  }

  /** The registry, for a user who may change its schemas. */
  clientForChanges(): RegistryClient {
    if (this.#mayChange) return this.#client;
    throw new MoldauError("Schemas are changed by users who may alter the cluster.", {
      code: "CLUSTER_AUTHORIZATION_FAILED",
      remedy: "The schema registry does not know the users of the console, nor their permissions.",
    });
  }

  async list(): Promise<SubjectList> {
    const client = this.#client;
    const [names, compatibility, all] = await Promise.all([
      client.subjects(),
      client.compatibility(),
      client.subjects({ withDeleted: true }),
    ]);
    const subjects: SubjectList["subjects"][number][] = [];
    for (let at = 0; at < names.length; at += REQUESTS_MAX) {
      const some = names.slice(at, at + REQUESTS_MAX);
      const rows = some.map(async (name) => (at < DETAILED_MAX ? this.#latest(name) : { name }));
      pushAll(subjects, await Promise.all(rows));
    }
    const live = new Set(names);
    return {
      registry: client.where,
      url: client.url,
      compatibility,
      mayChange: this.#mayChange,
      subjects,
      deleted: all.filter((name) => !live.has(name)),
    };
  }

  async #latest(name: string): Promise<SubjectList["subjects"][number]> {
    const { version, id, schemaType: type } = await this.#client.version(name, "latest");
    return { name, version, id, type };
  }

  async outline(subject: string, version: number): Promise<SchemaOutline> {
    return outlineOf(await declaredTypes(await this.#client.version(subject, version)));
  }

  async subject(name: string): Promise<SubjectInfo> {
    const client = this.#client;
    const [numbers, own, all] = await Promise.all([
      client.versions(name),
      client.ownCompatibility(name),
      client.versions(name, { withDeleted: true }),
    ]);
    const versions: SubjectInfo["versions"][number][] = [];
    for (const number of numbers.slice(-DETAILED_MAX)) {
      const found = await client.version(name, number);
      const { version, id, schemaType: type, schema, references } = found;
      versions.push({ version, id, type, schema, references });
    }
    return {
      name,
      url: client.url,
      mayChange: this.#mayChange,
      compatibility: own ?? (await client.compatibility()),
      hasOwnCompatibility: own !== undefined,
      versions,
      deleted: all.filter((number) => !numbers.includes(number)),
    };
  }
}
