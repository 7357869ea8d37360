import { type AclResource } from "../../apply/acl-words.ts";
import type { AclBinding, AclFilter } from "../../client/admin/acls.ts";
import type { AclRow } from "../shapes/security.ts";
import { operationText, resourceTypeText } from "../../client/admin/names/acl-text.ts";

/** An ACL as a row of the output. */
export function aclRow(acl: AclBinding): AclRow {
  return {
    principal: acl.principal,
    permission: acl.permission,
    operation: operationText(acl.operation),
    resourceType: resourceTypeText(acl.resourceType),
    resourceName: acl.resourceName,
    patternType: acl.patternType,
    host: acl.host,
  };
}

/** A filter for ACLs; fields that are undefined match everything. */
export function filterFor(
  resource: AclResource | undefined,
  narrow: Pick<AclFilter, "principal" | "host" | "operation" | "permission">,
  match: boolean,
): AclFilter {
  if (resource === undefined) return narrow;
  const { resourceType, resourceName, patternType } = resource;
  return { ...narrow, resourceType, resourceName, patternType: match ? "match" : patternType };
}
