import {
  createAcls,
  deleteAcls,
  type AclBinding,
  type AclFilter,
  type NewAcl,
} from "../../../libraries/client/calls/acls.ts";
import { aclKey, aclName } from "../../admin/names/acl-text.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import type { Change, Outcome, Plan } from "../plan.ts";
import { isDenial } from "../risks/acl-order.ts";
import { assessAcls } from "../risks/acl-risks.ts";
import { sentenceAbout } from "../risks/name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import { aclDigest, readAppliedAcls } from "./applied-acls.ts";
import { requestOf, type Undo } from "../declared/declaration.ts";
import { changeAcls } from "../declared/security.ts";
import { exactAcl } from "../input/acl.ts";

export interface WantedAcls {
  readonly created?: readonly AclBinding[];
  /** ACLs that the cluster has listed. */
  readonly deleted?: readonly AclBinding[];
  /** All ACLs of the cluster, if the caller has read them. An ACL among them is not created again. */
  readonly present?: readonly AclBinding[];
}

export type AclChange = Change & { readonly action: "create" | "delete"; readonly acl: AclBinding };

/** The creations come first and must all succeed, so that a client keeps its permissions while one ACL replaces another. */
export async function planAclChange(
  cluster: Cluster,
  { created = [], deleted = [], present }: WantedAcls,
  call: CallOptions = {},
): Promise<Plan<AclChange>> {
  const existing = new Set(present?.map(aclKey));
  const common = { kind: "acl", differences: [] };
  return {
    changes: [
      ...created.map((acl): AclChange => {
        const change = { ...common, name: aclName(acl), action: "create", acl } as const;
        if (!existing.has(aclKey(acl))) return change;
        // If somebody else creates it after a preview, the undo of that preview would delete it.
        return { ...change, basis: { it: "there" }, settled: { result: "unchanged" } };
      }),
      ...deleted.map((acl): AclChange => ({
        ...common,
        name: aclName(acl),
        action: "delete",
        acl,
      })),
    ],
    warnings: [
      ...(await assessAcls(cluster, { created, deleted }, present)),
      ...(await returningRules(cluster, deleted)),
    ],
    ...(deleted.length > 0 && { question: `Delete ${countText(deleted.length, "ACL")}?` }),
    empty: "There are no such ACLs.",
    apply: (open) => applyChanges(cluster, open, call),
    undo: undoOf,
  };
}

function undoOf(made: readonly AclChange[]): Undo | undefined {
  const { create: added = [], delete: removed = [] } = Object.groupBy(made, ({ action }) => action);
  const create = removed.flatMap(({ acl }) => exactAcl(acl) ?? []);
  if (made.length === 0 || create.length < removed.length) return undefined;
  const names = (changes: readonly AclChange[]): string[] => changes.map(({ name }) => `"${name}"`);
  return {
    about: [
      ...sentenceAbout(names(removed), (list) => `Create ${list} again.`),
      ...sentenceAbout(names(added), (list) => `Delete ${list}.`),
    ].join(" "),
    request: requestOf(changeAcls, { create, delete: added.map(({ acl }) => acl) }),
  };
}

async function applyChanges(
  cluster: Cluster,
  changes: readonly AclChange[],
  call: CallOptions,
): Promise<Outcome[]> {
  const acls = changes.flatMap(({ action, acl }) => (action === "create" ? (acl as NewAcl) : []));
  const filters = changes.slice(acls.length).map(({ acl }) => acl as AclFilter);
  const creations = acls.length === 0 ? [] : await createAcls(cluster, acls, call);
  const failure = creations.find(({ error }) => error !== undefined);
  if (failure !== undefined) return [...creations, ...filters.map(() => failure)];
  const deletions = filters.length === 0 ? [] : await deleteAcls(cluster, filters, call);
  return [
    ...creations,
    ...deletions.map(
      (outcome) => outcome.value?.find(({ error }) => error !== undefined) ?? outcome,
    ),
  ];
}

/** A start with `--apply` always creates a missing deny rule, but never a recorded allow rule. */
async function returningRules(cluster: Cluster, deleted: readonly AclBinding[]): Promise<string[]> {
  const denials = deleted.filter(isDenial);
  const applied =
    denials.length === 0 ? undefined : await orUnknown(readAppliedAcls(cluster, BRIEFLY));
  return sentenceAbout(
    denials.filter((acl) => applied?.has(aclDigest(acl))).map((acl) => `"${aclName(acl)}"`),
    (list) =>
      `A file has declared ${list}. A node that starts with --apply creates a deny rule again, so remove it from that file too.`,
  );
}
