import {
  letterChange,
  letterWarnings,
  planLetterAction,
} from "../../../changes/groups/dead-letters.ts";
import { letterChanges } from "../../../changes/declared/dead-letters.ts";
import { applySingle } from "../../../changes/single-change.ts";
import {
  actOnDeadLetters,
  type LetterAction,
  type RerunCounts,
  type RerunOptions,
  type RerunResult,
} from "../../../../libraries/client/admin/dead-letters/act-on-letters.ts";
import { deadLetterTopicsOf } from "../../../../libraries/client/calls/letter-offsets.ts";
import { commitsOf } from "../../../../libraries/client/calls/letter-topics.ts";
import { PartitionIndex } from "../../../../libraries/client/calls/requests/partition-index.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { isKafkaError } from "../../../../libraries/client/errors/errors.ts";
import { failureText, remedyFor } from "../../../../libraries/client/failures/failure-text.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { shellWord } from "../../../../common/core/shell-word.ts";
import type { Options } from "../../command-line/command.ts";
import { flagsOf } from "../../command-line/declared-flags.ts";
import { givenOf } from "../../command-line/option.ts";
import type { ClusterCall } from "../../connection/with-cluster.ts";
import { messageLines } from "../../resources/dead-letters.ts";
import { namingMissingGroup } from "../../resources/groups.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, problemOf, usageProblem } from "../../terminal/problem.ts";
import { drawProgress, progressReporter } from "../../terminal/progress.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { confirmPlan, reportOutcomes } from "../change-plan.ts";
import { groupArgument } from "./group-options.ts";
import { changeCommand } from "../change-command.ts";

type CommandOptions = Options<typeof groupRerun>;

interface Run extends LetterAction {
  readonly terminal: Terminal;
  readonly options: CommandOptions;
  readonly cluster: Cluster;
  /** The letters that have been changed so far. */
  counts: RerunCounts;
}

const NO_LETTERS: RerunCounts = { letters: 0, shortened: 0, tooLarge: 0 };
const DONE = { rerun: "queued", discard: "discarded" } as const;

export const groupRerun = changeCommand({
  name: "group rerun",
  about: "Run dead letters again, in the group that failed and in no other",
  details:
    "The letters are queued in the group's dead letter topic, and its members run them. You can interrupt and " +
    "repeat the command: no letter is queued twice.",
  args: [groupArgument],
  options: flagsOf(letterChanges.rerun),
  examples: [
    ["moldau group rerun billing --cause 3f2a91c0", "the letters with one cause"],
    ["moldau group rerun billing --record orders-0@17", "the letter of one record"],
    ["moldau group rerun billing --all --dry-run", "count the letters"],
  ],
  run: (given): Promise<ExitCode> => runAction(given, "rerun"),
});

export const groupDiscard = changeCommand({
  name: "group discard",
  about: "Take dead letters off the list of a group, so that they cannot run again",
  details:
    "The letters stay in the dead letter topic until retention deletes them. Queued letters still run.",
  args: [groupArgument],
  options: flagsOf(letterChanges.discard),
  examples: [["moldau group discard billing --cause 3f2a91c0", "the letters with one cause"]],
  run: (given): Promise<ExitCode> => runAction(given, "discard"),
});

async function runAction(
  { terminal, args: [group = ""], options, connect }: ClusterCall<CommandOptions>,
  action: LetterAction["action"],
): Promise<ExitCode> {
  const what = { action, group };
  const choice = choiceOf(what.group, options);
  const cluster = await connect();
  const run = { ...what, terminal, options, cluster, counts: NO_LETTERS };
  const act = (given: RerunOptions): Promise<RerunResult> =>
    given.dryRun === true
      ? call(run, given)
      : withStop((signal) => call(run, { ...given, signal }));
  // A rerun destroys nothing, so it does not read the topic twice.
  if (what.action === "rerun" && !options["dry-run"]) return await apply(run, () => act(choice));
  const plan = await planLetterAction(cluster, what, choice, act);
  const { messages, letters } = plan.counted;
  if (plan.question !== undefined && (options["dry-run"] || !options.yes))
    await write(
      terminal.stderr,
      `The chosen letters have these messages:\n${messageLines(messages, letters)}`,
    );
  const early = await confirmPlan(terminal, options, plan);
  if (early !== undefined) return early;
  if (letters > 0) return await apply(run, () => applySingle(plan));
  const code = await reportOutcomes(terminal, options, plan, []);
  return unchangedOf(plan.counted) > 0 ? ExitCode.partial : code;
}

function choiceOf(group: string, options: CommandOptions): RerunOptions {
  const { all, cause, record, topic } = options;
  if (givenOf(options, ["all", "cause", "record"]).length !== 1) {
    throw usageProblem(
      "use one of --cause, --record and --all",
      `list the causes with: moldau group failures ${shellWord(group)}`,
    );
  }
  return { all, topic, cause, record };
}

async function call(run: Run, options: RerunOptions): Promise<RerunResult> {
  const { terminal, cluster, action, group } = run;
  const report = progressReporter(terminal, action);
  const verb = options.dryRun === true ? "found" : DONE[action];
  const acting = actOnDeadLetters(cluster, run, {
    ...options,
    onProgress(progress) {
      if (options.dryRun !== true) run.counts = progress;
      if (progress.share === 0) return;
      report(progress.share, `${countText(progress.letters, "letter")} ${verb}`);
    },
  });
  try {
    const result = await namingMissingGroup(cluster, group, acting).finally(() =>
      drawProgress(terminal, ""),
    );
    if (result.letters + unchangedOf(result) === 0) await warnIfFailing(run, options);
    return result;
  } catch (thrown) {
    // A group without a dead letter topic is refused.
    if (isKafkaError(thrown) && thrown.code === "INVALID_ARGUMENT")
      await warnIfFailing(run, options);
    throw thrown;
  }
}

/** A chosen record may lack a letter because the group still fails on it, or on an earlier one of its partition. */
async function warnIfFailing(
  { terminal, cluster, group }: Run,
  { record }: RerunOptions,
): Promise<void> {
  if (record === undefined) return;
  const commits = await commitsOf(cluster, group, {});
  const note = new PartitionIndex(commits).get(record.topic, record.partition)?.failure;
  if (note === undefined || note.offset > record.offset) return;
  const failure = { ...record, ...note };
  const text = failureText(failure, cluster.platform.clock.nowMs());
  const remedy = remedyFor(group, failure, deadLetterTopicsOf(commits));
  await printWarnings(terminal, [`This command changes only dead letters. ${text} ${remedy}`]);
}

async function apply(run: Run, change: () => Promise<RerunResult>): Promise<ExitCode> {
  const { terminal, options, action } = run;
  let error: unknown;
  try {
    const result = await change();
    run.counts = result;
    await printWarnings(terminal, await letterWarnings(run.cluster, run, result));
  } catch (thrown) {
    const isStopped = isKafkaError(thrown) && thrown.code === "CANCELLED";
    if (run.counts.letters === 0 && !isStopped) throw thrown;
    const done = `stopped after ${countText(run.counts.letters, "letter")}`;
    const again = `repeat the command for the rest; no letter is ${DONE[action]} twice`;
    const { code, message, remedy } = problemOf(thrown);
    error = isStopped
      ? new Problem("MLD3006", done, { remedy: again })
      : new Problem(code, `${message}; ${done}; ${again}`, { remedy, cause: thrown });
    if (run.counts.letters === 0) throw error;
  }
  const code = await reportOutcomes(
    terminal,
    options,
    { changes: [letterChange(run, run.counts)] },
    [{ error }],
  );
  // A queued record is no dead letter, so all chosen letters are discarded.
  return error !== undefined || unchangedOf({ ...run.counts, queued: 0 }) > 0
    ? ExitCode.partial
    : code;
}

/** The number of chosen letters that stay as they are. */
function unchangedOf({ shortened, tooLarge, superseded = 0, queued = 0 }: RerunCounts): number {
  return shortened + tooLarge + superseded + queued;
}
