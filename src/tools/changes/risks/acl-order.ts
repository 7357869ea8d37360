import { pushAll } from "../../../common/core/lists.ts";
import type { AclBinding } from "../../../libraries/client/calls/acls.ts";
import { AclPatterns } from "./acl-patterns.ts";
import { aclsAfter, type AclEdit, type AclState } from "./acl-state.ts";

const USUAL_REQUEST_ACLS = 200;
/** Kafka's controller refuses a request that needs more metadata records. */
export const REQUEST_ACLS_MAX = 10_000;

/** Requests that are sent in this order, each only if all earlier ones have succeeded. */
export interface AclStep {
  readonly action: "create" | "delete";
  readonly requests: readonly (readonly AclBinding[])[];
}

/**
 * Orders a change so that, after each request, every access is as before the change or as after it. That holds for
 * the old and the new ACLs together, so all creations come first. The deletions are the way from the new ACLs to that
 * state, in reverse.
 */
export function aclSteps(
  state: AclState,
  edit: AclEdit,
  requestAcls = USUAL_REQUEST_ACLS,
): AclStep[] {
  const requestsOf = (groups: AclBinding[][]): AclBinding[][] => pack(groups, requestAcls);
  const creations = additions(state, edit.created).map(requestsOf);
  const deletions = additions({ ...state, acls: aclsAfter(state.acls, edit) }, edit.deleted).map(
    requestsOf,
  );
  return [
    ...creations.map((requests): AclStep => ({ action: "create", requests })),
    ...deletions
      .reverse()
      .map((requests): AclStep => ({ action: "delete", requests: requests.reverse() })),
  ].filter(({ requests }) => requests.length > 0);
}

/** The ACLs whose patterns share resources, with the deny rules first in each group. */
export function overlappingGroups(acls: readonly AclBinding[]): AclBinding[][] {
  const patterns = new AclPatterns(acls);
  const sorted = [...acls.filter(isDenial), ...acls.filter((acl) => !isDenial(acl))];
  return [...Map.groupBy(sorted, (acl) => patterns.widest(acl)).values()];
}

export function isDenial({ permission }: AclBinding): boolean {
  return permission === "deny";
}

/**
 * Two steps, each with groups that must not be split. Deny rules come first, so that an allow rule is never without
 * its exceptions. But the first ACL closes an open resource to all users, so its ACLs must arrive together.
 */
function additions({ acls, mayBeOpen }: AclState, added: readonly AclBinding[]): AclBinding[][][] {
  const present = new AclPatterns(acls);
  const {
    open = [],
    deny = [],
    allow = [],
  } = Object.groupBy(added, (acl) => {
    // The controllers decide who may change ACLs, and their settings can differ from those of the brokers.
    if ((mayBeOpen || acl.resourceType === "cluster") && !present.covers(acl)) return "open";
    return isDenial(acl) ? "deny" : "allow";
  });
  return [deny.map((acl) => [acl]), [...overlappingGroups(open), ...allow.map((acl) => [acl])]];
}

function pack(groups: readonly AclBinding[][], requestAcls: number): AclBinding[][] {
  const requests: AclBinding[][] = [];
  for (const group of groups) {
    const last = requests.at(-1);
    if (last !== undefined && last.length + group.length <= requestAcls) {
      pushAll(last, group);
      continue;
    }
    for (let from = 0; from < group.length; from += REQUEST_ACLS_MAX)
      requests.push(group.slice(from, from + REQUEST_ACLS_MAX));
  }
  return requests;
}
