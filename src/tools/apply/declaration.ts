import type { AclPatternType, AclPermission } from "../../libraries/client/calls/acls.ts";
import type { CompatibilityLevel } from "../../common/schemas/registry-client.ts";
import type { ReferencedSchema, SchemaType } from "../../common/schemas/schema-format.ts";
import type { AclOperationWord, AclResourceWord } from "../changes/input/acl.ts";
import type { ApplyProblem } from "./apply-problem.ts";

/** The checked content of a file. Each `where` is a place for messages, such as `kafka.yaml:12`. */
export interface Declaration {
  readonly topics: readonly DeclaredTopic[];
  /** Each subject comes after the subjects that its schema imports. */
  readonly subjects: readonly DeclaredSubject[];
  readonly principals: readonly DeclaredPrincipal[];
  /** In the file of a start, the first problem for which `moldau apply` would refuse it. */
  readonly tolerated?: ApplyProblem | undefined;
}

/** A topic. An undefined number is the broker's default for a new topic, and is not compared. */
export interface DeclaredTopic {
  readonly name: string;
  readonly where: string;
  readonly partitions: number | undefined;
  readonly replicas: number | undefined;
  /** `null` removes the topic's own value. */
  readonly config: ReadonlyMap<string, string | null>;
  /** The places of `partitions`, `replicas` and the settings, unless all are on the line of the topic. */
  readonly places?: ReadonlyMap<string, string> | undefined;
}

/** Topics without settings share this map, because even an empty one takes 200 bytes. */
export const NO_SETTINGS: DeclaredTopic["config"] = new Map();

/** A subject of the schema registry, with the text of a schema file. */
export interface DeclaredSubject {
  readonly name: string;
  readonly where: string;
  readonly path: string;
  readonly schemaType: SchemaType;
  readonly schema: string;
  /** The direct imports: the schema's name for each, and its subject. */
  readonly uses: readonly { readonly name: string; readonly subject: string }[];
  /** The texts that are needed to parse the schema. */
  readonly imports: readonly ReferencedSchema[];
  /** `null` removes the subject's own level, and `undefined` leaves it alone. */
  readonly compatibility: CompatibilityLevel | null | undefined;
}

/** An ACL whose fields are all known. */
export interface Acl {
  readonly resourceType: AclResourceWord;
  readonly resourceName: string;
  readonly patternType: Exclude<AclPatternType, "unknown">;
  readonly principal: string;
  readonly host: string;
  readonly operation: AclOperationWord;
  readonly permission: Exclude<AclPermission, "unknown">;
}

/** A principal, such as `User:billing`, with its ACLs. */
export interface DeclaredPrincipal {
  readonly name: string;
  readonly where: string;
  readonly acls: readonly Acl[];
  /** Names the first rule without effect, with its place. */
  readonly warning?: string;
}

/** The place of a topic's field or setting; without one, the place of the topic. */
export function placeOf(topic: DeclaredTopic, field: string): string {
  return topic.places?.get(field) ?? topic.where;
}
