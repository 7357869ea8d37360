import { backupClaim } from "../specs/backup-claim.ts";
import { backupCopy, backupVerify } from "../specs/backup-verification.ts";
import * as specs from "../specs/backup.ts";
import { withCode, type CommandSpec } from "../specs/command-spec.ts";

export const backupCommands: readonly CommandSpec[] = [
  withCode(specs.backupList, async () => (await import("../commands/backup/list.ts")).run),
  withCode(specs.backupNow, async () => (await import("../commands/backup/now.ts")).run),
  withCode(specs.backupForget, async () => (await import("../commands/backup/forget.ts")).run),
  withCode(specs.backupHold, async () => (await import("../commands/backup/hold.ts")).runHold),
  withCode(
    specs.backupRelease,
    async () => (await import("../commands/backup/hold.ts")).runRelease,
  ),
  withCode(backupClaim, async () => (await import("../commands/backup/claim.ts")).run),
  withCode(backupVerify, async () => (await import("../commands/backup/verify.ts")).run),
  withCode(backupCopy, async () => (await import("../commands/backup/copy.ts")).run),
];
