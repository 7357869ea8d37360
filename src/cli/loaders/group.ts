import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/group.ts";

export const groupCommands: readonly CommandSpec[] = [
  withCode(specs.groupList, async () => (await import("../commands/groups/group-list.ts")).run),
  withCode(
    specs.groupDescribe,
    async () => (await import("../commands/groups/group-describe.ts")).run,
  ),
  withCode(
    specs.groupFailures,
    async () => (await import("../commands/groups/group-failures.ts")).run,
  ),
  withCode(
    specs.groupRerun,
    async () => (await import("../commands/groups/group-rerun.ts")).runRerun,
  ),
  withCode(
    specs.groupDiscard,
    async () => (await import("../commands/groups/group-rerun.ts")).runDiscard,
  ),
  withCode(
    specs.groupReset,
    async () => (await import("../commands/groups/group-reset.ts")).runReset,
  ),
  withCode(
    specs.groupSeek,
    async () => (await import("../commands/groups/group-reset.ts")).runSeek,
  ),
  withCode(
    specs.groupRestore,
    async () => (await import("../commands/groups/group-restore.ts")).run,
  ),
  withCode(
    specs.groupDelete,
    async () => (await import("../commands/groups/group-delete.ts")).runDelete,
  ),
  withCode(
    specs.groupDeleteOffsets,
    async () => (await import("../commands/groups/group-delete.ts")).runDeleteOffsets,
  ),
];
