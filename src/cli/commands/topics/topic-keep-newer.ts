import { planKeepNewer } from "../../../changes/restore/keep-newer.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicKeepNewer } from "../../specs/topic.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";

/** `moldau topic keep-newer`. */
export function run(
  terminal: Terminal,
  [topic = ""]: readonly string[],
  options: Options<typeof topicKeepNewer>,
): Promise<ExitCode> {
  const { all, group: groups, point = "" } = options;
  if (all && groups.length > 0) throw usageProblem("--all cannot be used with --group");
  return withCluster(terminal, options, async (cluster) =>
    carryOut(terminal, options, await planKeepNewer(cluster, { topic, point, all, groups })),
  );
}
