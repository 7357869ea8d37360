import { planCleanupResumption } from "../../../changes/topics/cleanup-resumption.ts";
import { flag } from "../../command-line/option.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { carryOutWithUndo } from "../undo.ts";
import { topicsArgument } from "./topic-options.ts";
import { undoOption } from "../../command-line/common-options.ts";
import { replannable } from "../../../changes/confirmation.ts";

export const topicResumeCleanup = changeCommand({
  name: "topic resume-cleanup",
  about: "Allow retention and compaction again after a restore",
  args: [{ ...topicsArgument, name: "[topic...]" }],
  options: { all: flag({ about: "all topics whose cleanup is suspended" }), ...undoOption },
  examples: [
    ["moldau topic resume-cleanup orders", "asks for confirmation"],
    ["moldau topic resume-cleanup --all --dry-run", "list the suspended settings"],
  ],
  async run({ terminal, args: topics, options, connect }): Promise<ExitCode> {
    if (options.all === topics.length > 0)
      throw usageProblem("give either the names of topics or --all");
    const cluster = await connect();
    const plan = await replannable(() =>
      planCleanupResumption(cluster, options.all ? "all" : topics),
    );
    return carryOutWithUndo(terminal, options, cluster, plan);
  },
});
