import {
  actOnDeadLetters,
  type LetterAction,
  type RerunCounts,
  type RerunOptions,
  type RerunResult,
} from "../../../client/admin/dead-letters/act-on-letters.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { isKafkaError } from "../../../client/errors.ts";
import { countText } from "../../../core/quantity-text.ts";
import { shellWord } from "../../../core/shell-word.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { parseCauseId, parseRecordPosition } from "../../parsing/dead-letter-choice.ts";
import { checkReaders, messageLines } from "../../resources/dead-letters.ts";
import { namingMissingGroup } from "../../resources/groups.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { groupRerun } from "../../specs/group.ts";
import { pushAll } from "../../../core/lists.ts";
import { givenOf } from "../../specs/option.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { drawProgress, progressReporter } from "../../terminal/progress.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { confirmPlan, reportOutcomes } from "../change-plan.ts";
import { difference, type Change } from "../../../changes/plan.ts";

type CommandOptions = Options<typeof groupRerun>;

interface Run extends LetterAction {
  readonly terminal: Terminal;
  readonly options: CommandOptions;
  readonly cluster: Cluster;
}

const DONE = { rerun: "queued", discard: "discarded" } as const;

/** `moldau group rerun`. */
export function runRerun(
  terminal: Terminal,
  [group = ""]: readonly string[],
  options: CommandOptions,
): Promise<ExitCode> {
  return runAction(terminal, { action: "rerun", group }, options);
}

/** `moldau group discard`. */
export function runDiscard(
  terminal: Terminal,
  [group = ""]: readonly string[],
  options: CommandOptions,
): Promise<ExitCode> {
  return runAction(terminal, { action: "discard", group }, options);
}

function runAction(
  terminal: Terminal,
  what: LetterAction,
  options: CommandOptions,
): Promise<ExitCode> {
  const choice = choiceOf(what.group, options);
  return withCluster(terminal, options, async (cluster) => {
    const run = { ...what, terminal, options, cluster };
    const needsPlan = options["dry-run"] || (what.action === "discard" && !options.yes);
    if (!needsPlan) return await apply(run, choice);
    const planned = await call(run, { ...choice, dryRun: true });
    if (what.action === "discard" && planned.letters > 0) {
      const lines = messageLines(planned.messages, planned.letters);
      await write(terminal.stderr, `The chosen letters have these messages:\n${lines}`);
    }
    const early = await confirmPlan(terminal, options, {
      changes: [changeOf(run, planned)],
      warnings: options["dry-run"] ? await warningsOf(run, planned) : [],
      question: `Discard ${countText(planned.letters, "dead letter")} of ${what.group}?`,
    });
    // The user has confirmed only the letters that were counted.
    return early ?? (await apply(run, { ...choice, before: planned.ends }));
  });
}

function choiceOf(group: string, options: CommandOptions): RerunOptions {
  const { all, cause, record, topic } = options;
  if (givenOf(options, ["all", "cause", "record"]).length !== 1) {
    throw usageProblem(
      "use one of --cause, --record and --all",
      `list the causes with: moldau group failures ${shellWord(group)}`,
    );
  }
  return {
    all,
    topic,
    cause: cause === undefined ? undefined : parseCauseId(cause),
    record: record === undefined ? undefined : parseRecordPosition(record),
  };
}

async function call(run: Run, options: RerunOptions): Promise<RerunResult> {
  const { terminal, cluster, action, group } = run;
  const report = progressReporter(terminal, action);
  const verb = options.dryRun === true ? "found" : DONE[action];
  const acting = actOnDeadLetters(cluster, run, {
    ...options,
    onProgress(progress) {
      options.onProgress?.(progress);
      report(progress.share, `${countText(progress.letters, "letter")} ${verb}`);
    },
  });
  try {
    return await namingMissingGroup(cluster, group, acting);
  } finally {
    drawProgress(terminal, "");
  }
}

async function apply(run: Run, choice: RerunOptions): Promise<ExitCode> {
  const { terminal, options, action } = run;
  let counts: RerunCounts = { letters: 0, shortened: 0, tooLarge: 0 };
  let error: unknown;
  try {
    const result = await withStop((signal) =>
      call(run, { ...choice, signal, onProgress: (progress) => void (counts = progress) }),
    );
    counts = result;
    await printWarnings(terminal, await warningsOf(run, result));
  } catch (thrown) {
    const isStopped = isKafkaError(thrown) && thrown.code === "CANCELLED";
    const message = `stopped after ${countText(counts.letters, "letter")}`;
    const remedy = `repeat the command for the rest; no letter is ${DONE[action]} twice`;
    error = isStopped ? new Problem("MLD3006", message, { remedy }) : thrown;
    if (counts.letters === 0) throw error;
  }
  const code = await reportOutcomes(terminal, options, { changes: [changeOf(run, counts)] }, [
    { error },
  ]);
  return error !== undefined || counts.shortened + counts.tooLarge > 0 ? ExitCode.partial : code;
}

function changeOf({ action, group }: LetterAction, { letters }: RerunCounts): Change {
  const change = { kind: "dead-letters", name: group, action };
  return letters === 0
    ? { ...change, differences: [], settled: { result: "unchanged" } }
    : { ...change, differences: [difference("letters", null, letters)] };
}

async function warningsOf({ cluster, action, group }: Run, result: RerunResult): Promise<string[]> {
  const { letters, shortened, tooLarge, ends } = result;
  const warnings: string[] = [];
  if (letters + shortened + tooLarge === 0)
    warnings.push(
      "No dead letter matches. Letters that are queued, done or discarded do not count.",
    );
  if (shortened > 0)
    warnings.push(
      `${countText(shortened, "letter")} cannot run again, because the record's content is missing. You can discard such letters.`,
    );
  if (tooLarge > 0)
    warnings.push(
      `The dead letter topic refused ${countText(tooLarge, "letter")}. Raise its max.message.bytes, and repeat the command.`,
    );
  if (action === "rerun") {
    const topics = ends.map(({ topic }) => topic);
    const readers = await checkReaders(cluster, group, topics);
    pushAll(warnings, readers.warnings);
    if (readers.isEmpty && letters > 0)
      warnings.push("The group has no members. Its queued letters run when you start one.");
  }
  return warnings;
}
