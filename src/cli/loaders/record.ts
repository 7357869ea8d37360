import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/record.ts";

/** Commands with a name of their own that are also verbs of `record`. */
const shortcuts: readonly CommandSpec[] = [
  withCode(specs.produce, async () => (await import("../commands/records/produce.ts")).run),
  withCode(specs.consume, async () => (await import("../commands/records/consume.ts")).run),
  withCode(specs.tail, async () => (await import("../commands/records/consume.ts")).runTail),
  withCode(specs.replay, async () => (await import("../commands/records/replay.ts")).run),
];

export const recordCommands: readonly CommandSpec[] = [
  ...shortcuts,
  ...shortcuts.map((spec) => ({ ...spec, name: `record ${spec.name}` })),
  withCode(
    specs.recordDelete,
    async () => (await import("../commands/records/record-delete.ts")).run,
  ),
];
