import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/tools.ts";

export const toolCommands: readonly CommandSpec[] = [
  withCode(specs.doctor, async () => (await import("../commands/tools/doctor.ts")).run),
  withCode(specs.consoleCommand, async () => (await import("../commands/tools/console.ts")).run),
  withCode(specs.lag, async () => (await import("../commands/groups/lag.ts")).run),
  withCode(specs.completion, async () => (await import("../commands/tools/completion.ts")).run),
];
