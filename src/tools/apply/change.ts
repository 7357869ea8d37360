import type { AclBinding } from "../../libraries/client/calls/acls.ts";
import type { AclEdit } from "../changes/risks/acl-state.ts";
import type { MinInsyncRaise } from "../changes/risks/blocked-writes.ts";
import type { MoldauError } from "../../common/core/errors.ts";
import type { CompatibilityLevel } from "../../common/schemas/registry-client.ts";
import type { Acl, DeclaredSubject, DeclaredTopic } from "./declaration.ts";
import { ALL_USERS } from "../admin/names/acl-text.ts";
import type { Difference } from "../changes/plan.ts";

interface Planned {
  readonly name: string;
  /** The place in the declaration. */
  readonly where: string;
  readonly isUnchanged: boolean;
  readonly differences: readonly Difference[];
  /** The reason why the change cannot be made. */
  readonly refusal: MoldauError | undefined;
}

export interface TopicChange extends Planned {
  readonly kind: "topic";
  readonly action: "create" | "alter";
  readonly topic: DeclaredTopic;
  /** Sentences that say what can be lost. A change with a risk needs confirmation. */
  readonly risks: readonly string[];
  /** Sentences that say which writes are refused afterwards. They need no confirmation. */
  readonly warnings?: readonly string[];
  /** The settings to set, or to remove with `null`. */
  readonly config: ReadonlyMap<string, string | null>;
  /** The new number of partitions of an existing topic. */
  readonly growTo: number | undefined;
  readonly minInsyncRaise?: MinInsyncRaise;
  /** Says which declared settings wait, because a restore or a move needs their present values. */
  readonly deferral?: string | undefined;
}

/** The action is `create` while the subject has neither a version nor a level. */
export interface LevelChange extends Planned {
  readonly kind: "compatibility";
  readonly action: "create" | "alter";
  readonly level: CompatibilityLevel | null;
}

export interface SchemaChange extends Planned {
  readonly kind: "schema";
  readonly action: "create" | "alter";
  readonly subject: DeclaredSubject;
  /** The subject's newest version. */
  readonly latest: number | undefined;
  /** The versions of the direct imports that the registry has already, by subject. */
  readonly importVersions: ReadonlyMap<string, number>;
  /** Whether the plan also changes the subject's compatibility level. */
  readonly changesLevel: boolean;
}

export interface AclCreation extends Planned {
  readonly kind: "acl";
  readonly action: "create";
  readonly acl: Acl;
}

export interface AclRemoval extends Planned {
  readonly kind: "acl";
  readonly action: "delete";
  readonly acl: AclBinding;
}

/** One item of a plan. No type of change deletes a topic or a schema. */
export type Change = TopicChange | LevelChange | SchemaChange | AclCreation | AclRemoval;

/** The result of a change; successful if there is no error. */
export interface ChangeOutcome {
  readonly error?: unknown;
  /** The topic exists, and the error only concerns settings that the server ignores. The later steps still run. */
  readonly hasIgnoredSettings?: boolean;
  /** Another run has made the change meanwhile. */
  readonly unchanged?: boolean;
  /** Differences that are only known afterwards. */
  readonly differences?: readonly Difference[];
}

/** Whether a change is still to be made, and can be made. */
export function isOpen({ isUnchanged, refusal }: Change): boolean {
  return !isUnchanged && refusal === undefined;
}

/** The ACLs that the changes create and delete. */
export function aclEditOf(changes: readonly Change[]): AclEdit {
  const aclsTo = (action: Change["action"]): AclBinding[] =>
    changes.flatMap((change) =>
      change.kind === "acl" && change.action === action && isOpen(change) ? change.acl : [],
    );
  return { created: aclsTo("create"), deleted: aclsTo("delete") };
}

/** The topics whose `min.insync.replicas` the changes raise. */
export function minInsyncRaisesOf(changes: readonly Change[]): Map<string, MinInsyncRaise> {
  return new Map(
    changes.flatMap((change) =>
      change.kind === "topic" && change.minInsyncRaise !== undefined && isOpen(change)
        ? [[change.name, change.minInsyncRaise]]
        : [],
    ),
  );
}

/** Pruning and ACLs for all users need confirmation. The other risks of ACLs only cause warnings. */
export function needsConfirmation({ created, deleted }: AclEdit): boolean {
  return deleted.length > 0 || created.some(({ principal }) => principal === ALL_USERS);
}
