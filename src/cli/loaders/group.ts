import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/group.ts";

export const groupCommands: readonly CommandSpec[] = [
  withCode(specs.groupList, async () => (await import("../commands/group-list.ts")).run),
  withCode(specs.groupDescribe, async () => (await import("../commands/group-describe.ts")).run),
  withCode(specs.groupReset, async () => (await import("../commands/group-reset.ts")).runReset),
  withCode(specs.groupSeek, async () => (await import("../commands/group-reset.ts")).runSeek),
  withCode(specs.groupDelete, async () => (await import("../commands/group-delete.ts")).runDelete),
  withCode(
    specs.groupDeleteOffsets,
    async () => (await import("../commands/group-delete.ts")).runDeleteOffsets,
  ),
];
