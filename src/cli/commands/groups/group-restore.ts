import { planGroupRestore, restoreGroup } from "../../../client/admin/restore/group-restore.ts";
import { offsetsSubject } from "../../../changes/undo.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { groupRestore } from "../../specs/group.ts";
import { escapeMessage } from "../../terminal/control-characters.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOutWithUndo } from "../undo.ts";
import { refuseMembers } from "./group-reset.ts";
import { readPastTime } from "../../parsing/past-time.ts";
import { difference } from "../../../changes/plan.ts";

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
    const time = new Date(plan.choice.timeMs).toISOString();
    const differences = [
      difference("point", null, plan.choice.point),
      difference("time", null, time),
      ...plan.offsets.map(({ topic, partition, before, after }) =>
        difference(topicPartitionName(topic, partition), before, after),
      ),
    ];
    const loss = plan.warnings.map(escapeMessage);
    return carryOutWithUndo(terminal, options, cluster, {
      changes: [{ kind: "group", name: group, action: "restore", differences, loss }],
      question: `Give ${group} the offsets of recovery point ${plan.choice.point}?`,
      subjectsOf: () => [offsetsSubject(group, plan.offsets)],
      apply: async () => {
        await restoreGroup(cluster, plan);
        return [{}];
      },
    });
  });
}
