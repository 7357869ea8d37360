import { planKeepNewer } from "../../../changes/restore/keep-newer.ts";
import { flag, text, texts } from "../../command-line/option.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";

export const topicKeepNewer = changeCommand({
  name: "topic keep-newer",
  about: "Append the newer records that a restore has removed from a topic",
  details:
    "By default these are the records that some group had not processed. Producers and consumers may keep running. " +
    "If the command is interrupted, repeat it; no record is appended twice.",
  args: [{ name: "<topic>", about: "the restored topic", completes: "topics" }],
  options: {
    all: flag({ about: "also keep the records that all groups had processed" }),
    group: texts({
      short: "g",
      takes: "name",
      about: "keep only what this group had not processed",
      completes: "groups",
    }),
    point: text({
      takes: "name",
      about: "after the restore of a cluster: the recovery point with the newer records",
    }),
  },
  examples: [
    ["moldau topic keep-newer orders", "after topic restore --replace"],
    ["moldau topic keep-newer orders --all --dry-run", "count all newer records"],
  ],
  async run({ terminal, args: [topic = ""], options, connect }): Promise<ExitCode> {
    const { all, group: groups, point = "" } = options;
    if (all && groups.length > 0) throw usageProblem("--all cannot be used with --group");
    const cluster = await connect();
    return carryOut(terminal, options, await planKeepNewer(cluster, { topic, point, all, groups }));
  },
});
