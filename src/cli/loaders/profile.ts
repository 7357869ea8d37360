import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/profile.ts";

export const profileCommands: readonly CommandSpec[] = [
  withCode(
    specs.profileCreate,
    async () => (await import("../commands/tools/profile.ts")).runCreate,
  ),
  withCode(specs.profileUse, async () => (await import("../commands/tools/profile.ts")).runUse),
  withCode(specs.profileList, async () => (await import("../commands/tools/profile.ts")).runList),
  withCode(specs.profileShow, async () => (await import("../commands/tools/profile.ts")).runShow),
  withCode(specs.profileEdit, async () => (await import("../commands/tools/profile.ts")).runEdit),
  withCode(
    specs.profileDelete,
    async () => (await import("../commands/tools/profile.ts")).runDelete,
  ),
  withCode(
    specs.profileRename,
    async () => (await import("../commands/tools/profile.ts")).runRename,
  ),
];
