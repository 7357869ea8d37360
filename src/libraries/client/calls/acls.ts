import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  createAclsRequest,
  createAclsResponse,
} from "../../../common/protocol/messages/create-acls.ts";
import {
  type DeleteAclsResponse,
  deleteAclsRequest,
  deleteAclsResponse,
} from "../../../common/protocol/messages/delete-acls.ts";
import {
  describeAclsRequest,
  describeAclsResponse,
  type DescribeAclsResponse,
} from "../../../common/protocol/messages/describe-acls.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import type { Acl } from "../../../common/security/authorizer/acl.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { brokerError } from "../errors/errors.ts";
import { text } from "../options/kinds.ts";
import { unionOf } from "../options/options.ts";
import { aclOperations, type AclOperation } from "./names/acl-operations.ts";
import type { Outcome } from "./outcome.ts";
import { askAny, byController, errorCheck } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import { enumeration, type NameOf } from "./names/enumeration.ts";

export const createAclsCall = apiCall(createAclsRequest, createAclsResponse);
export const deleteAclsCall = apiCall(deleteAclsRequest, deleteAclsResponse);
export const describeAclsCall = apiCall(describeAclsRequest, describeAclsResponse);

const resourceTypes = enumeration([
  ["any", 1],
  ["topic", 2],
  ["group", 3],
  ["cluster", 4],
  ["transactionalId", 5],
  ["delegationToken", 6],
  ["user", 7],
]);
const patternTypes = enumeration([
  ["any", 1],
  ["match", 2],
  ["literal", 3],
  ["prefixed", 4],
]);
const permissions = enumeration([
  ["any", 1],
  ["deny", 2],
  ["allow", 3],
]);
/** The name of the only resource of type `cluster`. */
const CLUSTER_NAME = "kafka-cluster";
const ANY_HOST = "*";

type ResourceTypeWord = NameOf<typeof resourceTypes>;
type PatternTypeName = NameOf<typeof patternTypes>;
type PermissionWord = NameOf<typeof permissions>;
type OperationWord = Exclude<AclOperation, "unknown">;

/** The resource type of an ACL. */
export type AclResourceType = Exclude<ResourceTypeWord, "any"> | "unknown";
/** `literal`: exactly this name (`*`: all names). `prefixed`: all names with this prefix (KIP-290). */
export type AclPatternType = Exclude<PatternTypeName, "any" | "match"> | "unknown";
/** Whether an ACL allows or denies. A denial takes precedence. */
export type AclPermission = Exclude<PermissionWord, "any"> | "unknown";

/** An ACL: a principal that may or may not perform an operation on resources. */
export interface AclBinding {
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
  readonly patternType: AclPatternType;
  /** The principal, such as `User:alice`. `User:*` is every user. */
  readonly principal: string;
  /** The IP address of the client. `*` is any host. */
  readonly host: string;
  readonly operation: AclOperation;
  readonly permission: AclPermission;
}

/** An ACL to be created. */
export interface NewAcl {
  readonly resourceType: Exclude<AclResourceType, "unknown">;
  /** The name of the resource. Required, except for the type `cluster`. */
  readonly resourceName?: string | undefined;
  /** How the name is matched. Default `literal`. */
  readonly patternType?: Exclude<AclPatternType, "unknown"> | undefined;
  readonly principal: string;
  /** The IP address of the client. Default: any host. */
  readonly host?: string | undefined;
  readonly operation: Exclude<OperationWord, "any">;
  /** Whether the ACL allows or denies the operation. Default `allow`. */
  readonly permission?: Exclude<AclPermission, "unknown"> | undefined;
}

/** A filter that selects ACLs. A missing field matches any value. */
export interface AclFilter {
  readonly resourceType?: ResourceTypeWord | undefined;
  readonly resourceName?: string | undefined;
  /** `match`: all ACLs that apply to the resource with this name: literal, prefixed and `*` (KIP-290). */
  readonly patternType?: PatternTypeName | undefined;
  readonly principal?: string | undefined;
  readonly host?: string | undefined;
  readonly operation?: OperationWord | undefined;
  readonly permission?: PermissionWord | undefined;
}

/** The calls check these names of Kafka's enumerations. */
const aclNames = {
  resourceType: text(),
  resourceName: text(),
  patternType: text(),
  principal: text(),
  host: text(),
  operation: text(),
  permission: text(),
};
// An unknown field must not widen a filter for deleting ACLs.
export const aclFilter = unionOf<AclFilter>(aclNames);
export const newAcl = unionOf<NewAcl>({
  ...aclNames,
  resourceType: text().required(),
  principal: text().required(),
  operation: text().required(),
});

export async function createAcls(
  cluster: Cluster,
  acls: readonly NewAcl[],
  options: CallOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byController<NewAcl, undefined>({
    cluster,
    items: acls,
    deadline,
    contextOf: () => ({ api: "CreateAcls" }),
    async ask(connection, items, settle) {
      const body = {
        creations: items.map((acl) => ({
          resourceType: resourceTypes.codeOf(acl.resourceType),
          resourceName: nameOf(acl),
          resourcePatternType: patternTypes.codeOf(acl.patternType ?? "literal"),
          principal: acl.principal,
          host: acl.host ?? ANY_HOST,
          operation: aclOperations.codeOf(acl.operation),
          permissionType: permissions.codeOf(acl.permission ?? "allow"),
        })),
      };
      const bounds = cluster.bounds(deadline);
      const { results } = await connection.request(createAclsCall, body, bounds);
      for (const [index, item] of items.entries())
        settle.answered(item, results[index], () => undefined);
    },
  });
  return acls.map((acl) => ({ name: aclText(acl), ...resultOf(settled, acl) }));
}

function nameOf({ resourceType, resourceName }: NewAcl): string {
  return resourceName ?? (resourceType === "cluster" ? CLUSTER_NAME : "");
}

/** An ACL as text: `allow User:alice from * to read topic orders`. */
export function aclText(acl: NewAcl | AclBinding): string {
  const { permission = "allow", principal, host = ANY_HOST, operation, resourceType } = acl;
  const { resourceName = CLUSTER_NAME, patternType } = acl;
  const name = patternType === "prefixed" ? `${resourceName}…` : resourceName;
  return `${permission} ${principal} from ${host} to ${operation} ${resourceType} ${name}`;
}

const checkAcls = errorCheck({ api: "DescribeAcls" });

export async function describeAcls(
  cluster: Cluster,
  filter: AclFilter = {},
  options: CallOptions = {},
): Promise<readonly AclBinding[]> {
  const deadline = cluster.deadline(options);
  return bindingsIn(
    await askAny(cluster, describeAclsCall, wireFilter(filter), deadline, checkAcls),
  );
}

/** Lists ACLs as one broker knows them. The broker is asked once. */
export async function describeAclsAt(
  cluster: Cluster,
  brokerId: number,
  options: CallOptions = {},
  filter: AclFilter = {},
): Promise<readonly AclBinding[]> {
  const deadline = cluster.deadline(options);
  const connection = await cluster.connectionTo(brokerId, deadline);
  const response = await connection.request(
    describeAclsCall,
    wireFilter(filter),
    cluster.bounds(deadline),
  );
  checkAcls(response);
  return bindingsIn(response);
}

function bindingsIn(response: DescribeAclsResponse): AclBinding[] {
  return response.resources.flatMap(({ acls, ...resource }) =>
    acls.map((acl) => bindingOf({ ...resource, ...acl })),
  );
}

export async function deleteAcls(
  cluster: Cluster,
  filters: readonly AclFilter[],
  options: CallOptions = {},
): Promise<readonly Outcome<readonly Outcome<AclBinding>[]>[]> {
  const deadline = cluster.deadline(options);
  const settled = await byController<AclFilter, readonly Outcome<AclBinding>[]>({
    cluster,
    items: filters,
    deadline,
    contextOf: () => ({ api: "DeleteAcls" }),
    async ask(connection, items, settle) {
      const body = { filters: items.map(wireFilter) };
      const bounds = cluster.bounds(deadline);
      const { filterResults } = await connection.request(deleteAclsCall, body, bounds);
      for (const [index, item] of items.entries()) {
        settle.answered(item, filterResults[index], (answer) =>
          answer.matchingAcls.map(deletionOf),
        );
      }
    },
  });
  return filters.map((filter) => ({
    name: `ACLs of ${filter.principal ?? "anybody"}`,
    ...resultOf(settled, filter),
  }));
}

type WireDeletion = ElementOf<ElementOf<DeleteAclsResponse["filterResults"]>["matchingAcls"]>;

function deletionOf(wire: WireDeletion): Outcome<AclBinding> {
  const value = bindingOf(wire);
  const name = aclText(value);
  if (wire.errorCode === ErrorCode.NONE) return { name, value, error: undefined };
  const error = brokerError(wire.errorCode, { api: "DeleteAcls" }, wire.errorMessage);
  return { name, value: undefined, error };
}

function bindingOf(wire: Acl): AclBinding {
  return {
    resourceType: concrete(resourceTypes.nameOf(wire.resourceType)),
    resourceName: wire.resourceName,
    patternType: concrete(patternTypes.nameOf(wire.patternType)),
    principal: wire.principal,
    host: wire.host,
    operation: aclOperations.nameOf(wire.operation),
    permission: concrete(permissions.nameOf(wire.permissionType)),
  };
}

/** Names that only filters use never occur in responses. */
function concrete<Name extends string>(name: Name): Exclude<Name, "any" | "match"> | "unknown" {
  return isConcrete(name) ? name : "unknown";
}

function isConcrete<Name extends string>(name: Name): name is Exclude<Name, "any" | "match"> {
  return name !== "any" && name !== "match";
}

function wireFilter(filter: AclFilter) {
  return {
    resourceTypeFilter: resourceTypes.codeOf(filter.resourceType ?? "any"),
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: patternTypes.codeOf(filter.patternType ?? "any"),
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: aclOperations.codeOf(filter.operation ?? "any"),
    permissionType: permissions.codeOf(filter.permission ?? "any"),
  };
}
