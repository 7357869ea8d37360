import { planKeepNewer } from "../../../changes/restore/keep-newer.ts";
import type { LogPosition } from "../../../../common/core/topic-partition.ts";
import { hasConditions } from "../../../selection/selection.ts";
import { shownRegistry } from "../../command-line/common-options.ts";
import { selector, choice, flag, text, texts } from "../../command-line/option.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";
import { parsePosition } from "../../../changes/input/position.ts";
import { parseNumbers } from "../../../changes/input/partitions.ts";
import { readPastTime } from "../../parsing/past-time.ts";
import { conditionOptions, conditionsOf, recordDecoderOf } from "../../records/conditions.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";

export const topicKeepNewer = changeCommand({
  name: "topic keep-newer",
  about: "Append the newer records that a restore has removed from a topic",
  details:
    "By default these are the records that some group had not processed. After a bad deployment, pass --all and select the valid ones. " +
    "If --until is before --from, the records between the two are left out. Producers and consumers may keep running. " +
    "If the command is interrupted, repeat it; no record is appended twice.",
  args: [{ name: "<topic>", about: "the restored topic", completes: "topics" }],
  options: {
    all: flag({ about: "also keep the records that all groups had passed" }),
    group: texts({
      short: "g",
      takes: "name",
      about: "keep only what this group had not processed",
      completes: "groups",
    }),
    from: text({ takes: "position", about: "keep the records from this time or offset on" }),
    until: text({ takes: "position", about: "keep the records before this time or offset" }),
    late: choice({
      takes: "action",
      of: ["keep", "skip"],
      about: "keep or skip the records whose timestamps are out of order at such a time",
    }),
    partition: selector({ short: "p", takes: "number,…", about: "only these partitions" }),
    ...conditionOptions,
    ...shownRegistry,
    point: text({
      takes: "name",
      about: "after the restore of a cluster: the recovery point with the newer records",
    }),
  },
  examples: [
    [
      "moldau topic keep-newer orders --all --until 2h --from 90m",
      "leave out the half hour of a bad deployment",
    ],
    ["moldau topic keep-newer orders --all --where 'value.total > 0'", "select by a field"],
    ["moldau topic keep-newer orders", "all newer records are valid"],
    ["moldau topic keep-newer orders --all --dry-run", "count all newer records"],
  ],
  rules: [refuseWith("--all", "--group")],
  async run({ terminal, args: [topic = ""], options, connect }): Promise<ExitCode> {
    const { all, group: groups, point = "" } = options;
    if (options.text === "" || options.grep === "")
      throw usageProblem(
        `--${options.text === "" ? "text" : "grep"} is empty, so it would select all records`,
      );
    const conditions = conditionsOf(options);
    const selection = {
      ...conditions,
      until: positionOf(terminal, options.until, "until"),
      from: positionOf(terminal, options.from, "from"),
      late: options.late,
      partitions: options.partition === undefined ? undefined : parseNumbers(options.partition),
      decoder: hasConditions(conditions) ? await recordDecoderOf(terminal, options) : undefined,
    };
    const plan = await planKeepNewer(await connect(), { topic, point, all, groups, selection });
    return carryOut(terminal, options, plan);
  },
});

/** A time is read as the `--at` of the restore is, because a wrong time zone would select wrong records. */
function positionOf(
  terminal: Terminal,
  given: string | undefined,
  name: string,
): LogPosition | undefined {
  if (given === undefined) return undefined;
  const position = parsePosition(given, terminal.platform.clock.nowMs(), name);
  if (position.kind !== "time") return position;
  return { kind: "time", timeMs: readPastTime(terminal, given, name) };
}
