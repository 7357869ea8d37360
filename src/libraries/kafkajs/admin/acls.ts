// kafkajs takes and returns the numbers of Kafka's protocol, where the client's own functions have names.

import { createAclsCall, deleteAclsCall, describeAclsCall } from "../../client/calls/acls.ts";
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from "../constants.ts";
import { checkEntries, checkString, refuse, type OptionsOf } from "./arguments.ts";
import { asDeclared, atController, throwFirstError, type Run } from "./call.ts";
import type { AclFilter, DeleteAclResponse, DescribeAclResponse } from "./types.ts";

const textFields = ["principal", "host", "resourceName"] as const;
const numberFields = [
  ["operation", "operation", AclOperationTypes],
  ["resourcePatternType", "resource pattern", ResourcePatternTypes],
  ["permissionType", "permission", AclPermissionTypes],
  ["resourceType", "resource", AclResourceTypes],
] as const;

export async function createAcls(run: Run, { acl }: OptionsOf<"createAcls">): Promise<boolean> {
  checkEntries(acl, "ACL array", "Empty ACL array");
  for (const entry of acl) {
    for (const field of textFields)
      checkString(entry[field], `Invalid ACL array, the ${field}s have to be a valid string`);
    checkNumbers(entry, true);
  }
  return run(async (call) => {
    const body = { creations: acl };
    const response = await atController(call, createAclsCall, body, ({ results }) => results);
    throwFirstError(response.results);
    return true;
  });
}

export async function describeAcls(run: Run, filter: AclFilter): Promise<DescribeAclResponse> {
  const body = filterOf(filter, false);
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
  checkEntries(filters, "ACL Filter array", "Empty ACL Filter array");
  const body = { filters: filters.map((filter) => filterOf(filter, true)) };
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

function filterOf(filter: AclFilter, isListed: boolean) {
  for (const field of textFields) {
    const subject = isListed ? `ACL Filter array, the ${field}s` : `${field}, the ${field}`;
    // Only a field that is left out matches everything. A `null` from a failed lookup must not delete all ACLs.
    if (filter[field] !== undefined)
      checkString(filter[field], `Invalid ${subject} have to be a valid string`);
  }
  checkNumbers(filter, isListed);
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
function checkNumbers(acl: AclFilter, isListed: boolean): void {
  for (const [field, name, values] of numberFields) {
    const value = acl[field];
    if (value !== values.UNKNOWN && Object.values<unknown>(values).includes(value)) continue;
    if (isListed) refuse(`Invalid ${name} type ${value}: ${JSON.stringify(acl)}`);
    refuse(`Invalid ${name}${field === "resourcePatternType" ? " filter" : ""} type ${value}`);
  }
}
