import { planGroupRestore } from "../../../changes/restore/group-restore.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { groupRestore } from "../../specs/group.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOutWithUndo } from "../undo.ts";
import { refuseMembers } from "./group-reset.ts";
import { readPastTime } from "../../parsing/past-time.ts";

/** `moldau group restore`. */
export function run(
  terminal: Terminal,
  [group = ""]: readonly string[],
  options: Options<typeof groupRestore>,
): Promise<ExitCode> {
  const { at, point = "", topic: topics } = options;
  if ((at === undefined) === (point === ""))
    throw usageProblem(
      "use one of --at and --point",
      `give a time before the mistake, such as --at 2h, or the point that "moldau backup list" keeps for "a change of group ${group}"`,
    );
  const timeMs = at === undefined ? -1 : readPastTime(terminal, at, "at");
  return withCluster(terminal, options, async (cluster) => {
    const plan = await planGroupRestore(cluster, { group, point, timeMs, topics });
    if (!options["dry-run"]) await refuseMembers(cluster, group);
    return carryOutWithUndo(terminal, options, cluster, plan);
  });
}
