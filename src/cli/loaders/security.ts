import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/security.ts";

export const securityCommands: readonly CommandSpec[] = [
  withCode(specs.aclList, async () => (await import("../commands/security/acl.ts")).runList),
  withCode(specs.aclCreate, async () => (await import("../commands/security/acl.ts")).runCreate),
  withCode(specs.aclDelete, async () => (await import("../commands/security/acl.ts")).runDelete),
  withCode(specs.userList, async () => (await import("../commands/security/user.ts")).runList),
  withCode(specs.userSet, async () => (await import("../commands/security/user.ts")).runSet),
  withCode(specs.userDelete, async () => (await import("../commands/security/user.ts")).runDelete),
  withCode(specs.quotaList, async () => (await import("../commands/security/quota.ts")).runList),
  withCode(specs.quotaSet, async () => (await import("../commands/security/quota.ts")).runSet),
  withCode(specs.quotaUnset, async () => (await import("../commands/security/quota.ts")).runUnset),
  withCode(specs.tokenList, async () => (await import("../commands/security/token.ts")).runList),
  withCode(
    specs.tokenCreate,
    async () => (await import("../commands/security/token.ts")).runCreate,
  ),
  withCode(specs.tokenRenew, async () => (await import("../commands/security/token.ts")).runRenew),
  withCode(
    specs.tokenDelete,
    async () => (await import("../commands/security/token.ts")).runDelete,
  ),
];
