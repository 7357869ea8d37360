/** Types of the console's API for schemas. */
import { fields, listOf, oneOf, optional, text, whole } from "../../changes/input/checks.ts";
import type { DeclaredType, SchemaField } from "../../../common/schemas/fields/schema-field.ts";

/** The schema that a key or a value was written with. */
export interface SchemaLabel {
  /** `AVRO`, `PROTOBUF` or `JSON`. */
  readonly format: string;
  /** Missing if the message names a GUID, and the registry does not tell its id. */
  readonly id?: number;
  readonly guid?: string;
  /** A version with this schema, if possible of the topic's own subject. Missing if it was deleted. */
  readonly subject?: string;
  readonly version?: number;
  /** For Protobuf: the path to the message type in its file, unless that is the first one. */
  readonly messageIndexes?: readonly number[];
}

/** `GET /api/topics/:name/schemas`: the newest versions of the subjects `NAME-key` and `NAME-value`. */
export interface TopicSchemas {
  readonly key?: TopicSchema;
  readonly value?: TopicSchema;
}
export interface TopicSchema extends SubjectVersionInfo {
  readonly subject: string;
  /** JSON with the fields of the schema, to fill in. Empty if it has no fields. */
  readonly example: string;
}

/** The schema with which the console encodes JSON. */
export type SchemaChoice = ReturnType<typeof schemaChoice>;
export const schemaChoice = fields({
  id: whole(0),
  /** For Protobuf: the message type, by its name or by its path. Default: the first one. */
  message: optional(text),
  messageIndexes: optional(listOf(whole(0))),
});

/** `GET /api/schemas`: the subjects of the schema registry. */
export interface SubjectList {
  /** Its host; missing without a registry. */
  readonly registry?: string;
  /** Its URL, for programs. */
  readonly url?: string;
  /** The level of subjects without one. */
  readonly compatibility?: string;
  /** Whether this user may change schemas. */
  readonly mayChange?: boolean;
  readonly subjects: readonly {
    readonly name: string;
    /** The newest version; missing in long lists. */
    readonly version?: number;
    readonly id?: number;
    readonly type?: string;
  }[];
  /** Names of subjects that are deleted, but not for good. */
  readonly deleted?: readonly string[];
}

/** `GET /api/schemas/:subject`: a subject with its versions, the oldest first. */
export interface SubjectInfo {
  readonly name: string;
  readonly url: string;
  readonly mayChange: boolean;
  readonly compatibility: string;
  /** Whether the subject has this level of its own. */
  readonly hasOwnCompatibility: boolean;
  readonly versions: readonly SubjectVersionInfo[];
  /** Versions that are deleted, but not for good. */
  readonly deleted: readonly number[];
}

export interface SubjectVersionInfo extends SchemaInfo {
  readonly version: number;
  readonly id: number;
}

/** `GET /api/schemas/:subject/versions/:version/outline`: the first fields of a version, by the type that has them. */
export interface SchemaOutline {
  readonly types: readonly DeclaredType<Omit<SchemaField, "example" | "uses">>[];
  readonly omittedFields: number;
}

/** Another schema that a schema uses, by the name that its text has for it. */
export type SchemaUse = ReturnType<typeof schemaUse>;
const schemaUse = fields({
  name: text,
  subject: text,
  version: whole(1),
});

export interface SchemaInfo {
  /** `AVRO`, `PROTOBUF` or `JSON`. */
  readonly type: string;
  readonly schema: string;
  readonly references: readonly SchemaUse[];
}

/** `POST /api/schemas/:subject/versions`: checks a schema, and registers it if `dryRun` is false. */
export const newSchema = fields({
  type: oneOf("AVRO", "PROTOBUF", "JSON"),
  schema: text,
  references: listOf(schemaUse),
});

export interface SchemaResult {
  /** Why the registry does not take the schema; nothing was written then. */
  readonly problems: readonly string[];
  /** The version with this schema: the new one, or one that the subject had before. */
  readonly version?: number;
  readonly id?: number;
  readonly wasKnown: boolean;
}
