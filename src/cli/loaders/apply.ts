import { apply } from "../specs/apply.ts";
import { withCode, type CommandSpec } from "../specs/command-spec.ts";

export const applyCommands: readonly CommandSpec[] = [
  withCode(apply, async () => (await import("../commands/cluster/apply.ts")).run),
];
