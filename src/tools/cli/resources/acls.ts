import { describeAcls, type AclBinding } from "../../../libraries/client/calls/acls.ts";
import { operationText, resourceTypeText } from "../../admin/names/acl-text.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { shape, field, type ItemOf } from "../output/shape.ts";

export const aclShape = shape("Acl", "one ACL", {
  principal: field.text("such as User:ada; User:* for all users"),
  permission: field.text("allow or deny"),
  operation: field.text("such as read"),
  resourceType: field.text("topic, group, cluster, txn, token or user"),
  resourceName: field.text("name or prefix; * for any"),
  patternType: field.choice(["literal", "prefixed", "unknown"], "prefixed if the name is a prefix"),
  host: field.text("address of the client; * for any"),
});

export type AclRow = ItemOf<typeof aclShape>;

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

/** Says that a list is empty. Brokers with an authorizer leave out what the user may not describe, and do not say so. */
export async function noneVisibleText(cluster: Cluster, kind: "topic" | "group"): Promise<string> {
  const hasAuthorizer = await describeAcls(cluster, { resourceType: "cluster" }).then(
    () => true,
    (thrown: unknown) => {
      if (!(thrown instanceof KafkaError)) throw thrown;
      return thrown.code !== "SECURITY_DISABLED";
    },
  );
  return hasAuthorizer
    ? `There are no ${kind}s that this user may see. The list has only ${kind}s on which the user has the permission "describe".`
    : `There are no ${kind}s yet.`;
}
