import { ownLoginOf, type Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { AclBinding } from "../../../libraries/client/calls/acls.ts";
import { aclKey } from "../../admin/names/acl-text.ts";
import { liveBrokers, readSettings } from "./optional-reads.ts";

/** The facts that decide on access, as far as a client can know them. */
export interface AclState {
  readonly acls: readonly AclBinding[];
  /** False only if a resource without ACLs is known to be closed. */
  readonly mayBeOpen: boolean;
  readonly mayHaveSuperUsers: boolean;
  /** The principal of this connection, if its login tells. */
  readonly principal: string | undefined;
}

export interface AclEdit {
  readonly created: readonly AclBinding[];
  readonly deleted: readonly AclBinding[];
}

const AUTHORIZER = "authorizer.class.name";
const ALLOW_EVERYONE = "allow.everyone.if.no.acl.found";
const SUPER_USERS = "super.users";

/** Brokers hide the values of their authorizer's settings, but they list the names of those that are set. */
export async function readAclState(
  cluster: Cluster,
  acls: readonly AclBinding[],
): Promise<AclState> {
  const names = [AUTHORIZER, ALLOW_EVERYONE, SUPER_USERS];
  const brokers = cluster.isOfControllers
    ? []
    : await readSettings(cluster, liveBrokers(cluster), names);
  const isKnown =
    brokers.length > 0 &&
    brokers.every((settings) => settings.get(AUTHORIZER)?.value?.endsWith(".StandardAuthorizer"));
  const mayHave = (name: string): boolean =>
    !isKnown || brokers.some((settings) => settings.has(name));
  const login = ownLoginOf(cluster);
  return {
    acls,
    mayBeOpen: mayHave(ALLOW_EVERYONE),
    mayHaveSuperUsers: mayHave(SUPER_USERS),
    principal: login && `User:${login.user}`,
  };
}

export function aclsAfter(
  acls: readonly AclBinding[],
  { created, deleted }: AclEdit,
): AclBinding[] {
  return [...aclsWithout(acls, deleted), ...created];
}

export function aclsWithout(
  acls: readonly AclBinding[],
  others: readonly AclBinding[],
): readonly AclBinding[] {
  if (acls.length === 0 || others.length === 0) return acls;
  const keys = new Set(others.map(aclKey));
  return acls.filter((acl) => !keys.has(aclKey(acl)));
}
