import type { AclBinding, AclResourceType, NewAcl } from "../../../libraries/client/calls/acls.ts";
import type { AclOperation } from "../../../libraries/client/calls/names/acl-operations.ts";

/** The operations that Kafka checks for each type of resource. */
export const RESOURCE_OPERATIONS: ReadonlyMap<AclResourceType, readonly NewAcl["operation"][]> =
  new Map([
    [
      "topic",
      ["read", "write", "create", "delete", "alter", "describe", "describeConfigs", "alterConfigs"],
    ],
    ["group", ["read", "delete", "describe", "describeConfigs", "alterConfigs"]],
    // Kafka's documentation leaves out `delete`, with which its controller lets a user delete every topic.
    [
      "cluster",
      [
        "create",
        "delete",
        "alter",
        "describe",
        "clusterAction",
        "describeConfigs",
        "alterConfigs",
        "idempotentWrite",
      ],
    ],
    ["transactionalId", ["write", "describe", "twoPhaseCommit"]],
    ["delegationToken", ["describe"]],
    ["user", ["createTokens", "describeTokens"]],
  ]);

/** An allow rule for an operation also allows the implied one. A deny rule implies nothing. */
const IMPLIED: Readonly<Partial<Record<AclOperation, AclOperation>>> = {
  read: "describe",
  write: "describe",
  delete: "describe",
  alter: "describe",
  alterConfigs: "describeConfigs",
};

export function concernsOperation(
  { operation, permission }: AclBinding,
  asked: AclOperation,
): boolean {
  return (
    operation === asked ||
    operation === "all" ||
    (permission === "allow" && IMPLIED[operation] === asked)
  );
}

/** Whether any request can match an ACL. Kafka also stores the others. */
export function canMatch(acl: AclBinding): boolean {
  return (
    RESOURCE_OPERATIONS.get(acl.resourceType)?.some((asked) => concernsOperation(acl, asked)) ??
    true
  );
}
