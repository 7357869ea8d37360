import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/streams.ts";

const TYPE = "Streams";

export const streamsCommands: readonly CommandSpec[] = [
  withCode(specs.streamsList, async () => {
    const { run } = await import("../commands/groups/group-list.ts");
    return (terminal, args, options) => run(terminal, args, { ...options, type: undefined }, TYPE);
  }),
  withCode(specs.streamsDescribe, async () => {
    const { run } = await import("../commands/groups/group-describe.ts");
    return (terminal, args, options) => run(terminal, args, options, TYPE);
  }),
  withCode(specs.streamsReset, async () => {
    const { runReset } = await import("../commands/groups/group-reset.ts");
    return (terminal, args, options) => runReset(terminal, args, options, TYPE);
  }),
  withCode(
    specs.streamsDelete,
    async () => (await import("../commands/groups/streams-delete.ts")).runDelete,
  ),
];
