// kafkajs takes and returns the numbers of Kafka's protocol, where the client's own functions have names.

import { createAclsCall, deleteAclsCall, describeAclsCall } from "../../client/admin/acls.ts";
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from "../constants.ts";
import { checkSomeEntries, checkString, invalid, type OptionsOf } from "./arguments.ts";
import { asDeclared, atController, throwFirstError, type Run } from "./call.ts";
import type { AclFilter, DeleteAclResponse, DescribeAclResponse } from "./types.ts";

const textFields = ["principal", "host", "resourceName"] as const;
const numberFields = [
  ["operation", "AclOperationTypes", AclOperationTypes],
  ["resourcePatternType", "ResourcePatternTypes", ResourcePatternTypes],
  ["permissionType", "AclPermissionTypes", AclPermissionTypes],
  ["resourceType", "AclResourceTypes", AclResourceTypes],
] as const;

export async function createAcls(run: Run, { acl }: OptionsOf<"createAcls">): Promise<boolean> {
  checkSomeEntries(acl, "acl");
  for (const entry of acl) {
    for (const field of textFields) checkString(entry[field], `${field} of an ACL`);
    checkNumbers(entry);
  }
  return run(async (call) => {
    const body = { creations: acl };
    const response = await atController(call, createAclsCall, body, ({ results }) => results);
    throwFirstError(response.results);
    return true;
  });
}

export async function describeAcls(run: Run, filter: AclFilter): Promise<DescribeAclResponse> {
  const body = filterOf(filter);
  return run(async (call) => {
    const response = await atController(call, describeAclsCall, body, (result) => [result]);
    throwFirstError([response]);
    return asDeclared({
      resources: response.resources.map(({ resourceType, resourceName, patternType, acls }) => ({
        resourceType,
        resourceName,
        resourcePatternType: patternType,
        acls: acls.map(entryOf),
      })),
    });
  });
}

export async function deleteAcls(
  run: Run,
  { filters }: OptionsOf<"deleteAcls">,
): Promise<DeleteAclResponse> {
  checkSomeEntries(filters, "filters");
  const body = { filters: filters.map(filterOf) };
  return run(async (call) => {
    const { filterResults } = await atController(
      call,
      deleteAclsCall,
      body,
      (response) => response.filterResults,
    );
    throwFirstError(filterResults);
    throwFirstError(filterResults.flatMap(({ matchingAcls }) => matchingAcls));
    return asDeclared({
      filterResponses: filterResults.map(({ errorCode, errorMessage, matchingAcls }) => ({
        errorCode,
        errorMessage,
        matchingAcls: matchingAcls.map((acl) => ({
          errorCode: acl.errorCode,
          errorMessage: acl.errorMessage,
          resourceType: acl.resourceType,
          resourceName: acl.resourceName,
          resourcePatternType: acl.patternType,
          ...entryOf(acl),
        })),
      })),
    });
  });
}

function entryOf(acl: {
  principal: string;
  host: string;
  operation: number;
  permissionType: number;
}) {
  const { principal, host, operation, permissionType } = acl;
  return { principal, host, operation, permissionType };
}

function filterOf(filter: AclFilter) {
  for (const field of textFields) {
    // Only a field that is left out matches everything. A `null` from a failed lookup must not delete all ACLs.
    if (filter[field] !== undefined) checkString(filter[field], `${field} of an ACL filter`);
  }
  checkNumbers(filter);
  return {
    resourceTypeFilter: filter.resourceType,
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: filter.resourcePatternType,
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: filter.operation,
    permissionType: filter.permissionType,
  };
}

/** Refuses `UNKNOWN` too, because Kafka answers it by closing the connection, which would be retried. */
function checkNumbers(acl: AclFilter): void {
  for (const [field, name, values] of numberFields) {
    const value = acl[field];
    if (value !== values.UNKNOWN && Object.values<unknown>(values).includes(value)) continue;
    throw invalid(field, `one of ${name} other than UNKNOWN`, value);
  }
}
