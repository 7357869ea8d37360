import { isUtf8 } from "node:buffer";
import { parseExactJson } from "../../common/core/exact-json.ts";
import { jsonForm } from "../../common/schemas/json-form.ts";
import { isRegistryOutage, orMissing } from "../../common/schemas/registry-client.ts";
import type { MessageSchema } from "../../common/schemas/schema-format.ts";
import { SchemaProblem } from "../../common/schemas/schema-problem.ts";
import type { SchemaSerde } from "../../common/schemas/schema-serde.ts";
import { subjectName } from "../../common/schemas/subject-names.ts";
import { schemaHeaderOf, schemaNameOf } from "../../common/schemas/wire-format.ts";
import type { FieldType } from "../../common/schemas/value-outline.ts";
import { binaryKeyOf, binaryKeyText, type BinaryKey } from "./binary-key.ts";
import type { Field } from "./field.ts";
import { isBinary, isTextKey } from "./key-pattern.ts";
import type { RecordContent, SelectableRecord } from "./selection.ts";
import { MASK_TEXT, valueAt } from "./value-at.ts";

/**
 * Schemas that a decoder looks up in vain for the keys, or for the values, of one topic. After that it asks the registry for no
 * others there, because bytes of another format may look like a new schema id in each record.
 */
const MISSING_MAX = 20;

/** The value of a field that a mask hides. */
export const HIDDEN = Symbol("hidden");
/** The value of a field whose key or value is neither JSON nor fits a known schema. */
export const UNREADABLE = Symbol("unreadable");

export type Part = "key" | "value";

/** Hides fields of records, as the console does. */
export interface RecordMasks {
  /** Returns `undefined` if nothing in the record is hidden. */
  of(record: SelectableRecord): RecordMask | undefined;
  /** Whether a rule hides the field in the whole topic. Other fields are hidden only in records of an unexpected form, or in copies. */
  names(topic: string, field: Field): boolean;
}

export interface RecordMask {
  contentOf(record: RecordContent): RecordContent;
  /** A key or value that was decoded with its schema, without its hidden fields. */
  json(part: Part, value: unknown): unknown;
}

/** Reads the fields of records for one selection: with their schema if they name one, and without what masks hide. */
export class RecordDecoder {
  readonly #serde: SchemaSerde | undefined;
  readonly #masks: RecordMasks | undefined;
  /** For each subject, the ids and GUIDs as JSON. */
  readonly #missing = new Map<string, Set<string>>();
  /** Whether a topic has a subject for its keys. It is looked up only if a key of 8 bytes names a known schema. */
  readonly #hasKeySubject = new Map<string, boolean>();
  #subjects: Readonly<Record<"topic" | Part, string>> | undefined;
  /** Several conditions, and then a count, read the fields of the same record. */
  #last: { readonly record: SelectableRecord; key?: unknown; value?: unknown } | undefined;

  constructor(serde?: SchemaSerde, masks?: RecordMasks) {
    this.#serde = serde;
    this.#masks = masks;
  }

  /**
   * Loads the schemas that these parts name. The other methods see only loaded schemas. Returns a promise only if there is one to load.
   *
   * @throws SchemaProblem if the registry does not answer
   */
  load(record: SelectableRecord, parts: readonly Part[]): Promise<void> | undefined {
    if (this.#serde === undefined) return undefined;
    for (const part of parts) {
      if (this.#schemaState(record, part) !== "not loaded") continue;
      const missing = this.#missing.get(this.#subjectOf(record, part));
      if ((missing?.size ?? 0) >= MISSING_MAX) continue;
      const name = schemaNameOf(record[part] ?? Buffer.alloc(0), schemaHeaderIn(record, part));
      const id = JSON.stringify(name);
      if (missing?.has(id) === true) continue;
      return this.#loadSchema(record, part, id).then(() => this.load(record, parts));
    }
    if (!parts.includes("key") || record.key?.length !== 8) return undefined;
    if (this.#hasKeySubject.has(record.topic) || !this.schemaOf(record, "key")) return undefined;
    return this.#lookUpKeySubject(record, this.#serde);
  }

  /** Whether a decoded key may be a `long` that only happens to begin like a schema id. */
  mayBeLong(record: SelectableRecord): boolean {
    if (this.#hasKeySubject.get(record.topic) !== false || record.key?.length !== 8) return false;
    if (schemaHeaderIn(record, "key") || this.isMasked(record)) return false;
    return this.decoded(record, "key") !== undefined;
  }

  schemaOf(record: SelectableRecord, part: Part): MessageSchema | undefined {
    const schema = this.#schemaState(record, part);
    return schema === "not loaded" ? undefined : schema;
  }

  /** Whether the schema of a part gives each field one type, which JSON Schema does not. */
  isTyped(record: SelectableRecord, part: Part): boolean {
    return this.schemaOf(record, part)?.schemaType !== "JSON";
  }

  /** What the schema of a record says about a field. Without a schema it is `undefined`. */
  typeOf(record: SelectableRecord, { root, path }: Field): FieldType | undefined {
    return root === "key" || root === "value"
      ? this.schemaOf(record, root)?.typeAt?.(path)
      : undefined;
  }

  /** Whether a part seems to name a schema that is not known. No registry gives out the id 0, with which most binary numbers begin. */
  lacksSchema(record: SelectableRecord, part: Part): boolean {
    const bytes = record[part];
    const name = bytes === null ? undefined : schemaNameOf(bytes, schemaHeaderIn(record, part));
    if (name === undefined || ("id" in name && name.id <= 0)) return false;
    if (this.schemaOf(record, part) !== undefined) return false;
    // A larger `long` begins like any schema id, so only the registry can tell that it has none.
    const type = part === "key" ? binaryKeyIn(record)?.type : undefined;
    return type === undefined || (type === "int64" && this.#serde === undefined);
  }

  /** The JSON form of a part with a schema. Returns `undefined` if it has no known schema, or does not fit it. */
  decoded(record: SelectableRecord, part: Part): unknown {
    if (this.schemaOf(record, part) === undefined) return undefined;
    try {
      return this.read(record, part);
    } catch (thrown) {
      if (thrown instanceof SchemaProblem) return undefined;
      throw thrown;
    }
  }

  /** Whether a part or its header has the name of a schema, which need not exist. */
  namesSchema(record: SelectableRecord, part: Part): boolean {
    return this.#schemaState(record, part) !== undefined;
  }

  /**
   * The JSON form of a part with a schema. Returns a promise only if it must load the schema.
   *
   * @throws SchemaProblem that says why the part cannot be decoded
   */
  read(record: SelectableRecord, part: Part): unknown {
    const bytes = record[part];
    const subject = this.#subjectOf(record, part);
    const value = bytes && this.#serde?.decode(bytes, schemaHeaderIn(record, part), { subject });
    if (value instanceof Promise) return value.then((late) => this.#jsonOf(record, part, late));
    return this.#jsonOf(record, part, value);
  }

  /** The record's bytes without its hidden fields. It is the record itself if no mask applies. */
  shown(record: SelectableRecord): RecordContent {
    return this.#masks?.of(record)?.contentOf(record) ?? record;
  }

  /** The value of a field, `undefined` if the record lacks it, {@link HIDDEN} or {@link UNREADABLE}. */
  field(record: SelectableRecord, { root, path }: Field): unknown {
    if (root !== "key" && root !== "value" && root !== "headers") return record[root];
    const opaque = this.#masks?.of(record) === undefined ? undefined : MASK_TEXT;
    let found: unknown;
    if (root === "headers") found = this.#header(record, path, opaque);
    else if (path === "") found = this.#whole(record, root);
    else {
      const content = this.#content(record, root);
      const isText = typeof content === "string" && content !== opaque;
      found = isText || content === UNREADABLE ? UNREADABLE : valueAt(content, path, opaque);
    }
    return opaque !== undefined && found === opaque ? HIDDEN : found;
  }

  isMasked(record: SelectableRecord): boolean {
    return this.#masks?.of(record) !== undefined;
  }

  hidesInTopic(topic: string, field: Field): boolean {
    return this.#masks?.names(topic, field) === true;
  }

  hides(record: SelectableRecord, field: Field): boolean {
    return this.isMasked(record) && this.field(record, field) === HIDDEN;
  }

  /** If a name is there more than once, the last value counts, as in Kafka's clients. */
  #header(record: SelectableRecord, path: string, opaque: string | undefined): unknown {
    const headers = Array.from(this.shown(record).headers);
    const exact = headers.findLast(({ key }) => key === path);
    if (exact !== undefined) return textIn(exact.value);
    const outer = headers.findLast(({ key }) => path.startsWith(`${key}.`));
    if (outer === undefined) return undefined;
    return valueAt(contentIn(outer.value), path.slice(outer.key.length + 1), opaque);
  }

  #whole(record: SelectableRecord, part: Part): unknown {
    const decoded = this.decoded(record, part);
    if (decoded !== undefined) return decoded;
    const shown = this.shown(record);
    const bytes = shown[part];
    if (part === "value" || bytes === null) return textIn(bytes);
    if (!isBinary(bytes)) return bytes.toString("utf8");
    const binary = binaryKeyIn(shown);
    if (binary !== undefined) return binary.text;
    const hasSchema = this.schemaOf(record, part) !== undefined || this.lacksSchema(record, part);
    return hasSchema || isTextKey(bytes) ? textIn(bytes) : binaryKeyText(bytes);
  }

  #content(record: SelectableRecord, part: Part): unknown {
    if (this.#last?.record !== record) this.#last = { record };
    if (this.#last[part] !== undefined) return this.#last[part];
    const decoded = this.decoded(record, part);
    this.#last[part] = decoded === undefined ? contentIn(this.shown(record)[part]) : decoded;
    return this.#last[part];
  }

  async #loadSchema(record: SelectableRecord, part: Part, id: string): Promise<void> {
    try {
      await this.read(record, part);
    } catch (thrown) {
      if (!(thrown instanceof SchemaProblem) || isRegistryOutage(thrown)) throw thrown;
    }
    if (this.#schemaState(record, part) !== "not loaded") return;
    const subject = this.#subjectOf(record, part);
    this.#missing.set(subject, (this.#missing.get(subject) ?? new Set<string>()).add(id));
  }

  /** The answer decides only about a warning, so a registry that refuses it does not end the search. */
  async #lookUpKeySubject(record: SelectableRecord, { client }: SchemaSerde): Promise<void> {
    const subject = this.#subjectOf(record, "key");
    const versions = orMissing(() => client.versions(subject, { withDeleted: true }));
    this.#hasKeySubject.set(record.topic, (await versions.catch(() => [])) !== undefined);
  }

  #jsonOf(record: SelectableRecord, part: Part, value: unknown): unknown {
    const json = jsonForm(value);
    const mask = this.#masks?.of(record);
    return mask === undefined ? json : mask.json(part, json);
  }

  #schemaState(record: SelectableRecord, part: Part): MessageSchema | "not loaded" | undefined {
    const bytes = record[part];
    if (bytes === null || this.#serde === undefined) return undefined;
    const header = schemaHeaderIn(record, part);
    return this.#serde.loadedSchema(bytes, header, this.#subjectOf(record, part));
  }

  /** The registry needs the subject to find an id in other contexts. */
  #subjectOf({ topic }: SelectableRecord, part: Part): string {
    if (this.#subjects?.topic !== topic) {
      const key = subjectName("topic", { topic, part: "key" });
      this.#subjects = { topic, key, value: subjectName("topic", { topic, part: "value" }) };
    }
    return this.#subjects[part];
  }
}

/** Such keys stay decoded, because a copy of a topic has no subject either. */
export function longKeyNote(topic: string): string {
  return `Keys of 8 bytes in ${topic} were decoded with a schema that is not registered for its keys. If they are 64-bit integers instead, read them without the registry, as with --registry ''.`;
}

/** The parts whose schemas these fields need. */
export function partsOf(fields: readonly (Field | undefined)[]): Part[] {
  return (["key", "value"] as const).filter((part) => fields.some((field) => field?.root === part));
}

const SCHEMA_HEADERS = { key: schemaHeaderOf("key"), value: schemaHeaderOf("value") };

/** The header that names the schema of a part. */
export function schemaHeaderIn({ headers }: RecordContent, part: Part): Buffer | null | undefined {
  let found: Buffer | null | undefined;
  for (const { key, value } of headers) if (key === SCHEMA_HEADERS[part]) found = value;
  return found;
}

/** A key whose schema is named in a header has no prefix, so it can have any size. */
function binaryKeyIn(record: RecordContent): BinaryKey | undefined {
  const { key } = record;
  return key !== null && isBinary(key) && !schemaHeaderIn(record, "key")
    ? binaryKeyOf(key)
    : undefined;
}

/** A zero byte at the start belongs to a schema id or to a binary number. */
function textIn(bytes: Buffer | null): string | null | typeof UNREADABLE {
  if (bytes === null) return null;
  return bytes[0] !== 0 && isUtf8(bytes) ? bytes.toString("utf8") : UNREADABLE;
}

function contentIn(bytes: Buffer | null): unknown {
  const text = textIn(bytes);
  if (typeof text !== "string") return text;
  try {
    // `trimStart` also removes a byte-order mark.
    const json = text.trimStart();
    return /^[[{]|^null\s*$/.test(json) ? parseExactJson(json) : text;
  } catch {
    return text;
  }
}
