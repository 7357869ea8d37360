import type { CallOptions, Cluster } from "../../libraries/client/cluster/cluster.ts";
import {
  describeAcls,
  describeAclsAt,
  type AclBinding,
  type AclFilter,
} from "../../libraries/client/calls/acls.ts";
import { aclKey } from "./names/acl-text.ts";
import { KafkaError } from "../../libraries/client/errors/errors.ts";

/** The id of a service account, a user or an identity pool of Confluent Cloud. */
const RESOURCE_ID = /^User:(?:sa|u|pool)-/;
const NUMERIC_ID = /^User:\d+$/;

/**
 * Lists all ACLs, as any broker or as the broker `brokerId` knows them. Confluent Cloud lists the ACLs of `User:sa-…`
 * under a number, unless the filter has the principal `UserV2:*`. So such an ACL is returned under both names. In other
 * clusters that filter matches nothing.
 */
export async function listAcls(
  cluster: Cluster,
  { brokerId, ...call }: CallOptions & { readonly brokerId?: number } = {},
): Promise<readonly AclBinding[]> {
  const describe = (filter: AclFilter): Promise<readonly AclBinding[]> =>
    brokerId === undefined
      ? describeAcls(cluster, filter, call)
      : describeAclsAt(cluster, brokerId, call, filter);
  const acls = await describe({});
  if (!acls.some(({ principal }) => NUMERIC_ID.test(principal))) return acls;
  const renamed = await describe({ principal: "UserV2:*" }).catch((thrown: unknown) => {
    // A server can refuse a type of principal that it does not know.
    if (thrown instanceof KafkaError && thrown.code === "INVALID_REQUEST") return [];
    throw thrown;
  });
  const keys = new Set(acls.map(aclKey));
  return [
    ...acls,
    ...renamed.filter((acl) => RESOURCE_ID.test(acl.principal) && !keys.has(aclKey(acl))),
  ];
}
