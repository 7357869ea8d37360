import { planGroupRestore } from "../../../changes/restore/group-restore.ts";
import { text, texts } from "../../command-line/option.ts";
import { readPastTime } from "../../parsing/past-time.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { carryOutWithUndo } from "../undo.ts";
import { groupArgument } from "./group-options.ts";
import { refuseMembers } from "./group-reset.ts";
import { undoOption } from "../../command-line/common-options.ts";
import { replannable } from "../../../changes/confirmation.ts";

export const groupRestore = changeCommand({
  name: "group restore",
  about: "Bring the offsets of a group back from the backup in the bucket",
  details: "The group must have no members. A share group also gets its acknowledgements back.",
  args: [groupArgument],
  options: {
    at: text({
      takes: "time",
      about: "take the offsets of this time, such as 2h (ago)",
    }),
    point: text({ takes: "name", about: "take this recovery point, such as 1.42" }),
    topic: texts({ short: "t", takes: "topic", about: "only this topic", completes: "topics" }),
    ...undoOption,
  },
  examples: [["moldau group restore billing --point 1.42", "undo a reset or a deletion"]],
  async run({ terminal, args: [group = ""], options, connect }): Promise<ExitCode> {
    const { at, point = "", topic: topics } = options;
    if ((at === undefined) === (point === ""))
      throw usageProblem(
        "use one of --at and --point",
        `give a time before the mistake, such as --at 2h, or the point that "moldau backup list" keeps for "a change of group ${group}"`,
      );
    const timeMs = at === undefined ? -1 : readPastTime(terminal, at, "at");
    const cluster = await connect();
    const plan = await replannable(() =>
      planGroupRestore(cluster, { group, point, timeMs, topics }),
    );
    if (!options["dry-run"]) await refuseMembers(cluster, group);
    return carryOutWithUndo(terminal, options, cluster, plan);
  },
});
