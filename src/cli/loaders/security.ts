import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/security.ts";

export const securityCommands: readonly CommandSpec[] = [
  withCode(specs.aclList, async () => (await import("../commands/acl.ts")).runList),
  withCode(specs.aclCreate, async () => (await import("../commands/acl.ts")).runCreate),
  withCode(specs.aclDelete, async () => (await import("../commands/acl.ts")).runDelete),
  withCode(specs.userList, async () => (await import("../commands/user.ts")).runList),
  withCode(specs.userSet, async () => (await import("../commands/user.ts")).runSet),
  withCode(specs.userDelete, async () => (await import("../commands/user.ts")).runDelete),
  withCode(specs.quotaList, async () => (await import("../commands/quota.ts")).runList),
  withCode(specs.quotaSet, async () => (await import("../commands/quota.ts")).runSet),
  withCode(specs.quotaUnset, async () => (await import("../commands/quota.ts")).runUnset),
  withCode(specs.tokenList, async () => (await import("../commands/token.ts")).runList),
  withCode(specs.tokenCreate, async () => (await import("../commands/token.ts")).runCreate),
  withCode(specs.tokenRenew, async () => (await import("../commands/token.ts")).runRenew),
  withCode(specs.tokenDelete, async () => (await import("../commands/token.ts")).runDelete),
];
