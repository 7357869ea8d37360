/**
 * Declares settings as values. Their TypeScript types, validation, DescribeConfigs and `docs/reference/settings.md`
 * follow from the declarations.
 */
import type { ValueType } from "./value-type.ts";

/** How a setting can be changed (KIP-226). */
export type UpdateMode = "read-only" | "per-broker" | "cluster-wide";
export type Importance = "high" | "medium" | "low";

/** A broker setting whose value, times `multiplyBy`, is the default of this one. */
export interface Inherited {
  readonly name: string;
  readonly multiplyBy: number;
}

/** One declared setting. `Name` is its literal name, `T` the type of its value. */
export interface Setting<Name extends string = string, T = unknown> {
  readonly name: Name;
  readonly type: ValueType<T>;
  readonly changes: UpdateMode;
  readonly importance: Importance;
  /** This name and its synonyms, in order of precedence. */
  readonly synonyms: readonly string[];
  /** For topics and groups: broker settings; the first one with a value gives the default. */
  readonly inherits: readonly Inherited[];
  /** Descriptions contain it only if it is set. */
  readonly internal: boolean;
  /** Only records in the metadata log can set it, no file and no environment variable. */
  readonly dynamicOnly: boolean;
  /** Whether Moldau acts on it. Others are accepted with a warning or refused: see `without-effect.ts`. */
  readonly implemented: boolean;
  /** One sentence for DescribeConfigs and the documents. */
  readonly about: string;
}

export interface SettingOptions {
  readonly changes?: UpdateMode;
  readonly importance: Importance;
  readonly synonyms?: readonly string[];
  readonly inherits?: readonly (string | Inherited)[];
  readonly internal?: boolean;
  readonly dynamicOnly?: boolean;
  readonly implemented?: boolean;
  readonly about: string;
}

/** Declares a setting. Without `changes` it is read-only: changing it needs a restart. */
export function setting<const Name extends string, T>(
  name: Name,
  type: ValueType<T>,
  options: SettingOptions,
): Setting<Name, T> {
  return {
    name,
    type,
    changes: options.changes ?? "read-only",
    importance: options.importance,
    synonyms: options.synonyms ?? [name],
    inherits: (options.inherits ?? []).map((from) =>
      typeof from === "string" ? { name: from, multiplyBy: 1 } : from,
    ),
    internal: options.internal ?? false,
    dynamicOnly: options.dynamicOnly ?? false,
    implemented: options.implemented ?? false,
    about: options.about,
  };
}

/** Keeps the literal names of the declarations, from which `ValuesOf` infers the types. */
export function settings<const List extends readonly Setting[]>(...list: List): List {
  return list;
}

/** The value type of each setting of a list, by name. */
export type ValuesOf<List extends readonly Setting[]> = {
  readonly [S in List[number] as S["name"]]: S extends Setting<string, infer T> ? T : never;
};

/** A list of declarations by name. */
export function byName(list: readonly Setting[]): ReadonlyMap<string, Setting> {
  return new Map(list.map((declared) => [declared.name, declared]));
}

export type { ValueType };
