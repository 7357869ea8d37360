import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as start from "../specs/start.ts";
import * as node from "../specs/node.ts";

export const nodeCommands: readonly CommandSpec[] = [
  withCode(start.start, async () => (await import("../commands/start.ts")).run),
  withCode(start.dev, async () => (await import("../commands/start.ts")).runDev),
  withCode(node.secure, async () => (await import("../commands/secure.ts")).run),
  withCode(node.format, async () => (await import("../commands/format.ts")).run),
  withCode(node.logDump, async () => (await import("../commands/log-dump.ts")).run),
];
