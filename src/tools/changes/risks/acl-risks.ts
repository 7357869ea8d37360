import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { AclBinding } from "../../../libraries/client/calls/acls.ts";
import { unlessThrown } from "../../../common/core/errors.ts";
import {
  checkedHost,
  checkedPrincipal,
  checkedResource,
  type Acl,
  type WantedAcl,
} from "../input/acl.ts";
import { aclName, ALL_USERS, principalText, resourceText } from "../../admin/names/acl-text.ts";
import { canMatch } from "../../admin/names/resource-operations.ts";
import { isDenial, overlappingGroups, REQUEST_ACLS_MAX } from "./acl-order.ts";
import { AclPatterns } from "./acl-patterns.ts";
import { aclsAfter, aclsWithout, readAclState, type AclEdit, type AclState } from "./acl-state.ts";
import { clusterLosers } from "./cluster-access.ts";
import { sentenceAbout } from "./name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "./optional-reads.ts";
import { listAcls } from "../../admin/list-acls.ts";

const IF_OPEN = "If the brokers have allow.everyone.if.no.acl.found=true";

/** These warnings are for `kafka-acls`, which must accept what Kafka accepts. */
const SPELLING_RULES = [
  [checkedPrincipal, "a principal is User: and one exact name"],
  [checkedResource, "a resource is one exact name or prefix"],
  [({ host }: Acl) => checkedHost(host), "a host is an IP address or a range"],
] as const;

/** The warnings for a change of ACLs. `known` has all present ACLs, if the caller has read them. */
export async function assessAcls(
  cluster: Cluster,
  { created = [], deleted = [] }: Partial<AclEdit>,
  known?: readonly AclBinding[],
): Promise<string[]> {
  if (created.length + deleted.length === 0) return [];
  const acls = known ?? (await orUnknown(listAcls(cluster, BRIEFLY)));
  if (acls === undefined)
    return ["The present ACLs cannot be read, so it is unknown who loses access."];
  return aclRisks(await readAclState(cluster, acls), {
    created: aclsWithout(created, acls),
    deleted,
  });
}

/** Names everybody who can lose access, and everybody who can gain it without a new allow rule of their own. */
export function aclRisks(state: AclState, edit: AclEdit): string[] {
  const { created, deleted } = edit;
  const quotedName = (acl: AclBinding): string => `"${aclName(acl)}"`;
  return [
    ...sentenceAbout(
      created.filter((acl) => !canMatch(acl)).map(quotedName),
      (list) => `No request matches ${list}, because the resource has no such operation.`,
    ),
    ...SPELLING_RULES.flatMap(([check, rule]) =>
      sentenceAbout(
        created.filter((acl) => !unlessThrown(() => check(acl as WantedAcl))).map(quotedName),
        (list) => `Probably no request matches ${list}, because ${rule}.`,
      ),
    ),
    ...sentenceAbout(
      created.filter(({ principal }) => principal === ALL_USERS).map(quotedName),
      (list) => `An ACL for ${ALL_USERS} applies to every user, also to anonymous ones: ${list}.`,
    ),
    ...sentenceAbout(
      [...overridingDenials(state, edit), ...deleted.filter((acl) => !isDenial(acl))].map(
        (acl) => `${principalText(acl.principal)} to ${resourceText(acl)}`,
      ),
      (list) => `These users can lose access: ${list}.`,
    ),
    ...sentenceAbout(
      deleted.filter(isDenial).map(quotedName),
      (list) => `Without ${list}, users can gain access.`,
    ),
    ...(state.mayBeOpen ? openResourceRisks(state, edit) : []),
    ...clusterRisks(state, edit),
  ];
}

/** The new deny rules for users who are allowed something on that type of resource today. */
function overridingDenials({ acls }: AclState, { created }: AclEdit): AclBinding[] {
  const allowed = new Set(
    acls.flatMap((acl) => (isDenial(acl) ? [] : `${acl.resourceType} ${acl.principal}`)),
  );
  return created
    .filter((acl) => isDenial(acl) && canMatch(acl))
    .filter(
      ({ resourceType, principal }) =>
        principal === ALL_USERS ||
        allowed.has(`${resourceType} ${principal}`) ||
        allowed.has(`${resourceType} ${ALL_USERS}`),
    );
}

function openResourceRisks({ acls }: AclState, edit: AclEdit): string[] {
  const first = uncovered(edit.created, acls);
  const last = uncovered(edit.deleted, aclsAfter(acls, edit));
  const split = [first, last].flatMap((some) =>
    overlappingGroups(some)
      .filter(({ length }) => length > REQUEST_ACLS_MAX)
      .flat(),
  );
  return [
    ...sentenceAbout(
      first.map(resourceText),
      (list) =>
        `These resources get their first ACL: ${list}. ${IF_OPEN}, every user loses the access that no ACL allows.`,
    ),
    ...sentenceAbout(
      last.map(resourceText),
      (list) =>
        `These resources lose their last ACL: ${list}. ${IF_OPEN}, every user can gain access.`,
    ),
    ...sentenceAbout(
      split.map(resourceText),
      (list) =>
        `The ACLs of ${list} do not fit into one request. ${IF_OPEN}, users can lack access until the last request is done.`,
    ),
  ];
}

function uncovered(acls: readonly AclBinding[], others: readonly AclBinding[]): AclBinding[] {
  if (acls.length === 0) return [];
  const patterns = new AclPatterns(others);
  return acls.filter((acl) => !patterns.covers(acl));
}

function clusterRisks(state: AclState, edit: AclEdit): string[] {
  const { principal, mayHaveSuperUsers } = state;
  const admins = clusterLosers(state, edit, "alter");
  const exception = mayHaveSuperUsers ? "Super users keep it." : "The brokers have no super users.";
  return [
    ...sentenceAbout(
      clusterLosers(state, edit, "clusterAction"),
      (list) =>
        `${list} can lose the permission cluster-action, without which the nodes cannot work together. ${exception}`,
    ),
    ...sentenceAbout(
      admins,
      (list) => `${list} can lose the permission to change ACLs. ${exception}`,
    ),
    ...sentenceAbout(
      admins.filter((admin) => admin === principal),
      (own) => `You are logged in as ${own}, so you may be unable to undo this change.`,
    ),
  ];
}
