import type { CompatibilityLevel } from "../schemas/registry-client.ts";
import type { SchemaReference } from "../schemas/schema-format.ts";
import type { Mode, RegistryRecord, StoredConfig, StoredSchema } from "./registry-records.ts";
import { guidOf } from "./schema-identity.ts";
import { contextOf, subjectIn } from "./subjects.ts";

/** The schemas of a context by id, and the highest id. */
interface Context {
  readonly schemas: Map<number, Set<StoredSchema>>;
  idMax: number;
}

/** Everything that the topic says. Only `apply` changes it. */
export class RegistryState {
  /** Versions by subject, in ascending order. */
  readonly #subjects = new Map<string, Map<number, StoredSchema>>();
  readonly #contexts = new Map<string, Context>();
  /** The versions with a GUID, in all contexts; the last one was written last. */
  readonly #guids = new Map<string, Set<StoredSchema>>();
  readonly #configs = new Map<string | null, StoredConfig>();
  readonly #modes = new Map<string | null, Mode>();

  apply(record: RegistryRecord): void {
    const { key } = record;
    switch (key.keytype) {
      case "SCHEMA":
        this.#putSchema(key.subject, key.version, record.value as StoredSchema | null);
        break;
      case "CONFIG":
        put(this.#configs, key.subject ?? null, record.value as StoredConfig | null);
        break;
      case "MODE":
        put(
          this.#modes,
          key.subject ?? null,
          (record.value as { mode: Mode } | null)?.mode ?? null,
        );
        break;
      case "DELETE_SUBJECT": {
        const { version: last = 0 } = (record.value as { version: number } | null) ?? {};
        for (const { version, ...schema } of this.versions(key.subject)) {
          if (version > last || schema.deleted) continue;
          this.#putSchema(key.subject, version, { version, ...schema, deleted: true });
        }
        break;
      }
      case "CLEAR_SUBJECT":
        if (record.value === null) break;
        for (const { version, deleted } of this.versions(key.subject)) {
          if (deleted) this.#putSchema(key.subject, version, null);
        }
    }
  }

  #putSchema(subject: string, version: number, schema: StoredSchema | null): void {
    const versions = this.#subjects.get(subject) ?? new Map<number, StoredSchema>();
    const before = versions.get(version);
    const context = this.#contextFor(subject);
    if (before !== undefined) this.#forget(context, before);
    if (schema === null) {
      versions.delete(version);
      if (versions.size === 0) this.#subjects.delete(subject);
      return;
    }
    const isLast = version > Math.max(0, ...versions.keys());
    versions.set(version, schema);
    const ordered = isLast
      ? versions
      : new Map([...versions].sort(([one], [other]) => one - other));
    this.#subjects.set(subject, ordered);
    addTo(context.schemas, schema.id, schema);
    addTo(this.#guids, guidOf(schema), schema);
    context.idMax = Math.max(context.idMax, schema.id);
  }

  #forget(context: Context, schema: StoredSchema): void {
    removeFrom(context.schemas, schema.id, schema);
    removeFrom(this.#guids, guidOf(schema), schema);
  }

  #contextFor(subject: string): Context {
    const name = contextOf(subject);
    let context = this.#contexts.get(name);
    if (context === undefined) {
      context = { schemas: new Map(), idMax: 0 };
      this.#contexts.set(name, context);
    }
    return context;
  }

  subjects(): IterableIterator<string> {
    return this.#subjects.keys();
  }

  /** All versions of a subject in ascending order, with soft-deleted ones. */
  versions(subject: string): readonly StoredSchema[] {
    return [...(this.#subjects.get(subject)?.values() ?? [])];
  }

  /** A version, even if it is soft-deleted. */
  version(subject: string, version: number): StoredSchema | undefined {
    return this.#subjects.get(subject)?.get(version);
  }

  /** The versions with an id, in the context of a subject. */
  withId(id: number, subject?: string): readonly StoredSchema[] {
    return [...(this.#contexts.get(contextOf(subject))?.schemas.get(id) ?? [])];
  }

  withGuid(guid: string): StoredSchema | undefined {
    return this.#withGuid(guid.toLowerCase()).at(-1);
  }

  /** The id that the same schema has in the context of the subject. */
  idOf(schema: Parameters<typeof guidOf>[0], subject: string): number | undefined {
    const context = contextOf(subject);
    return this.#withGuid(guidOf(schema)).findLast((one) => contextOf(one.subject) === context)?.id;
  }

  #withGuid(guid: string): readonly StoredSchema[] {
    return [...(this.#guids.get(guid) ?? [])];
  }

  /** Also the ids of removed schemas are not given again: old records with them would be read with another schema. */
  nextId(subject: string): number {
    return this.#contextFor(subject).idMax + 1;
  }

  contexts(): readonly string[] {
    const used = [...this.#contexts].filter(([, { schemas }]) => schemas.size > 0);
    return [...new Set([".", ...used.map(([name]) => name)])].sort();
  }

  config(subject: string | null): StoredConfig | undefined {
    return this.#configs.get(subject);
  }

  /** The level that holds for a subject. */
  level(subject: string): CompatibilityLevel {
    const own = this.#configs.get(subject)?.compatibilityLevel;
    return own ?? this.#configs.get(null)?.compatibilityLevel ?? "BACKWARD";
  }

  mode(subject: string | null): Mode | undefined {
    return this.#modes.get(subject);
  }

  modeFor(subject: string): Mode {
    return this.#modes.get(subject) ?? this.#modes.get(null) ?? "READWRITE";
  }

  /** The versions whose schemas refer to a version. */
  referencesTo(subject: string, version: number): readonly StoredSchema[] {
    const found: StoredSchema[] = [];
    for (const versions of this.#subjects.values()) {
      for (const schema of versions.values()) {
        const context = contextOf(schema.subject);
        const refers = (one: SchemaReference): boolean =>
          one.version === version && subjectIn(context, one.subject) === subject;
        if (schema.references?.some(refers) === true) found.push(schema);
      }
    }
    return found;
  }
}

function addTo<K>(map: Map<K, Set<StoredSchema>>, key: K, schema: StoredSchema): void {
  map.set(key, (map.get(key) ?? new Set<StoredSchema>()).add(schema));
}

function removeFrom<K>(map: Map<K, Set<StoredSchema>>, key: K, schema: StoredSchema): void {
  const same = map.get(key);
  same?.delete(schema);
  if (same?.size === 0) map.delete(key);
}

function put<V>(map: Map<string | null, V>, subject: string | null, value: V | null): void {
  if (value === null) map.delete(subject);
  else map.set(subject, value);
}
