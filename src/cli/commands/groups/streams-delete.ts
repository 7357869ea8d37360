import { withCluster } from "../../connection/with-cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { streamsDelete } from "../../specs/streams.ts";
import { programsAmong, streamsNames } from "../../resources/stream-programs.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOutDeletion } from "./group-delete.ts";
import { refuseOtherTypes } from "../../resources/groups.ts";
import { planProgramDeletion } from "../../../changes/stream-programs/program-deletion.ts";

/** `moldau streams delete`. */
export function runDelete(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof streamsDelete>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await streamsNames(cluster, args, options);
    const programs = await programsAmong(cluster, names);
    const others = names.filter((name) => !programs.has(name));
    const plan = await planProgramDeletion(cluster, others, [...programs.values()]);
    refuseOtherTypes(
      plan.groups.flatMap(({ description }) => description ?? []),
      "Streams",
    );
    return carryOutDeletion(terminal, options, cluster, plan);
  });
}
