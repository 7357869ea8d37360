import { withCluster } from "../../connection/with-cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicResumeCleanup } from "../../specs/topic.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { planCleanupResumption } from "../../../changes/topics/cleanup-resumption.ts";
import { carryOutWithUndo } from "../undo.ts";

/** `moldau topic resume-cleanup`. */
export function run(
  terminal: Terminal,
  topics: readonly string[],
  options: Options<typeof topicResumeCleanup>,
): Promise<ExitCode> {
  if (options.all === topics.length > 0)
    throw usageProblem("give either the names of topics or --all");
  return withCluster(terminal, options, async (cluster) => {
    const plan = await planCleanupResumption(cluster, options.all ? "all" : topics);
    return carryOutWithUndo(terminal, options, cluster, plan);
  });
}
