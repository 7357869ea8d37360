import type { AclBinding } from "../../libraries/client/calls/acls.ts";
import type { MoldauError } from "../../common/core/errors.ts";
import { refusalAt } from "./apply-problem.ts";
import type { AclCreation, AclRemoval } from "./change.ts";
import type { DeclaredPrincipal } from "./declaration.ts";
import { aclName, aclKey, ALL_USERS } from "../admin/names/acl-text.ts";

/** What a client knows about its own principal. Kafka has no request that returns it. */
export interface Identity {
  /** The principals that the login suggests. */
  readonly principals: readonly string[];
  /** False if the broker can map the login to another principal, as it does with certificates and tokens. */
  readonly isCertain: boolean;
}

/** One change for each declared ACL. Deny rules come first, so that an allow rule is never without its exceptions. */
export function planAclCreations(
  principals: readonly DeclaredPrincipal[],
  present: readonly AclBinding[],
): AclCreation[] {
  const keys = new Set(present.map(aclKey));
  const changes = principals.flatMap(({ where, acls }) =>
    acls.map((acl): AclCreation => {
      const name = aclName(acl);
      const isUnchanged = keys.has(aclKey(acl));
      return {
        kind: "acl",
        action: "create",
        name,
        where,
        acl,
        isUnchanged,
        differences: [],
        refusal: undefined,
      };
    }),
  );
  return [...changes.filter(isDenial), ...changes.filter((change) => !isDenial(change))];
}

/** The removal of the principals' other ACLs. Deny rules come last, for the same reason as above. */
export function planAclRemovals(
  principals: readonly DeclaredPrincipal[],
  present: readonly AclBinding[],
  identity: Identity,
): AclRemoval[] {
  const declared = principals.flatMap(({ acls }) => acls);
  const declaredKeys = new Set(declared.map(aclKey));
  const named = new Set(principals.map(({ name }) => name));
  const isPruned = (acl: AclBinding): boolean =>
    named.has(acl.principal) && !declaredKeys.has(aclKey(acl));
  const byPrincipal = Map.groupBy(present, ({ principal }) => principal);
  const changes = principals.flatMap((principal) => {
    const acls = byPrincipal.get(principal.name) ?? [];
    const refusal = ownPruning(principal, acls, identity);
    return acls.filter(isPruned).map((acl): AclRemoval => ({
      kind: "acl",
      action: "delete",
      name: aclName(acl),
      where: principal.where,
      acl,
      isUnchanged: false,
      differences: [],
      refusal: refusal ?? unknownField(principal, acl),
    }));
  });
  return [...changes.filter((change) => !isDenial(change)), ...changes.filter(isDenial)];
}

function isDenial({ acl }: AclCreation | AclRemoval): boolean {
  return acl.permission === "deny";
}

/**
 * Prevents that users lock themselves out. A user who may prune is a super user, who needs no ACL, or may alter the
 * cluster. So where the principal is uncertain, every principal with that permission is protected.
 */
function ownPruning(
  { name, where }: DeclaredPrincipal,
  acls: readonly AclBinding[],
  identity: Identity,
): MoldauError | undefined {
  const remedy = "add its other ACLs to the file, or remove them with moldau acl delete";
  if (identity.principals.includes(name)) {
    return refusalAt(where, `you are logged in as ${name}, so its ACLs are not pruned`, remedy);
  }
  const isOneUser = name.startsWith("User:") && name !== ALL_USERS;
  const mayChangeAcls = acls.some(
    ({ resourceType, permission, operation }) =>
      resourceType === "cluster" &&
      permission === "allow" &&
      (operation === "alter" || operation === "all"),
  );
  if (!mayChangeAcls || (identity.isCertain && isOneUser)) return undefined;
  const message = `${name} may change ACLs and can stand for your own login, so its ACLs are not pruned`;
  return refusalAt(where, message, remedy);
}

/** A filter cannot name a field that this client does not know. */
function unknownField({ where }: DeclaredPrincipal, acl: AclBinding): MoldauError | undefined {
  const { resourceType, patternType, operation, permission } = acl;
  if (![resourceType, patternType, operation, permission].includes("unknown")) return undefined;
  const message = `the ACL "${aclName(acl)}" is of a kind that Moldau does not know`;
  return refusalAt(where, message, "remove it with the tools of the cluster");
}
