import { AUTHORIZED_OPERATIONS_OMITTED } from "../../../../common/protocol/constants.ts";
import { enumeration, type NameOf } from "./enumeration.ts";

/** Numbers of `org.apache.kafka.common.acl.AclOperation`; in responses they are also bits. */
export const aclOperations = enumeration([
  ["any", 1],
  ["all", 2],
  ["read", 3],
  ["write", 4],
  ["create", 5],
  ["delete", 6],
  ["alter", 7],
  ["describe", 8],
  ["clusterAction", 9],
  ["describeConfigs", 10],
  ["alterConfigs", 11],
  ["idempotentWrite", 12],
  ["createTokens", 13],
  ["describeTokens", 14],
  ["twoPhaseCommit", 15],
]);
const OPERATION_BITS = 32;

/** An operation that an ACL allows or denies. */
export type AclOperation = NameOf<typeof aclOperations> | "unknown";

/** The operations in a bit field (KIP-430), or null if they were not requested. */
export function aclOperationsOf(bits: number): readonly AclOperation[] | null {
  if (bits === AUTHORIZED_OPERATIONS_OMITTED) return null;
  const operations: AclOperation[] = [];
  for (let code = 0; code < OPERATION_BITS; code++) {
    if (((bits >>> code) & 1) === 1) operations.push(aclOperations.nameOf(code));
  }
  return operations;
}
