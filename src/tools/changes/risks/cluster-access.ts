/** Finds the users who lose a permission on the cluster, such as the one to change ACLs. */
import type { AclBinding } from "../../../libraries/client/calls/acls.ts";
import type { AclOperation } from "../../../libraries/client/calls/names/acl-operations.ts";
import { ALL_USERS } from "../../admin/names/acl-text.ts";
import { concernsOperation } from "../../admin/names/resource-operations.ts";
import { aclsAfter, type AclEdit, type AclState } from "./acl-state.ts";

/** A client does not know from which address the brokers see a user. */
type Access = "everywhere" | "some hosts" | "nowhere";

/** The permission for one operation on the cluster, for users who are no super users. */
export class ClusterAccess {
  readonly isOpen: boolean;
  readonly #rules = new Set<string>();

  constructor(acls: readonly AclBinding[], operation: AclOperation, mayBeOpen = false) {
    const own = acls.filter(isOnCluster);
    this.isOpen = mayBeOpen && own.length === 0;
    for (const { permission, principal, host } of own.filter((acl) =>
      concernsOperation(acl, operation),
    )) {
      this.#rules.add(`${permission}: ${principal}`);
      if (host === "*") this.#rules.add(`${permission} everywhere: ${principal}`);
    }
  }

  has(rule: `${"allow" | "deny"}${"" | " everywhere"}`, principal: string): boolean {
    return this.#rules.has(`${rule}: ${principal}`) || this.#rules.has(`${rule}: ${ALL_USERS}`);
  }

  of(principal: string): Access {
    if (this.isOpen) return "everywhere";
    if (this.has("deny everywhere", principal) || !this.has("allow", principal)) return "nowhere";
    return this.has("allow everywhere", principal) && !this.has("deny", principal)
      ? "everywhere"
      : "some hosts";
  }
}

/** The principals that can lose a permission on the cluster. `User:*` stands for those that no ACL names. */
export function clusterLosers(state: AclState, edit: AclEdit, operation: AclOperation): string[] {
  const before = new ClusterAccess(state.acls, operation, state.mayBeOpen);
  // If the last ACL is deleted, the cluster may be closed to everybody.
  const after = new ClusterAccess(aclsAfter(state.acls, edit), operation, before.isOpen);
  const created = new ClusterAccess(edit.created, operation);
  const deleted = new ClusterAccess(edit.deleted, operation);
  const named = [...state.acls, ...edit.created]
    .filter(isOnCluster)
    .map(({ principal }) => principal);
  return [...new Set([ALL_USERS, state.principal ?? ALL_USERS, ...named])].filter(
    (principal) =>
      before.of(principal) !== "nowhere" &&
      after.of(principal) !== "everywhere" &&
      (before.isOpen || created.has("deny", principal) || deleted.has("allow", principal)),
  );
}

/** Whether the user of this connection has a permission on the cluster now, and is certain to lose it. */
export function losesForCertain(state: AclState, edit: AclEdit, operation: AclOperation): boolean {
  const { acls, principal, mayBeOpen, mayHaveSuperUsers } = state;
  if (principal === undefined || mayHaveSuperUsers) return false;
  const isDenied = (some: readonly AclBinding[]): boolean =>
    new ClusterAccess(some, operation, mayBeOpen).of(principal) === "nowhere";
  return !isDenied(acls) && isDenied(aclsAfter(acls, edit));
}

export function isOnCluster({ resourceType }: AclBinding): boolean {
  return resourceType === "cluster";
}
