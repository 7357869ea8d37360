import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/config.ts";

export const configCommands: readonly CommandSpec[] = [
  withCode(
    specs.configDescribe,
    async () => (await import("../commands/cluster/config.ts")).runDescribe,
  ),
  withCode(specs.configSet, async () => (await import("../commands/cluster/config.ts")).runSet),
  withCode(specs.configUnset, async () => (await import("../commands/cluster/config.ts")).runUnset),
];
