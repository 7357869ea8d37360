/** Runs a job that moves replicas or changes nodes: its plan, the confirmation, the progress and the result. */
import type { Copy } from "../../../changes/placement/loop/job-progress.ts";
import { JobRunner, type JobResult } from "../../../changes/placement/loop/job-runner.ts";
import { stepsOf, type Job, type Step } from "../../../changes/placement/loop/job.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { bytesText } from "../../../../common/core/quantity-text.ts";
import type { ChangeOptions, waitOptions } from "../../command-line/common-options.ts";
import type { Values } from "../../command-line/option.ts";
import { escapeMessage } from "../../terminal/control-characters.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { drawProgress, progressReporter } from "../../terminal/progress.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { confirmPlan, reportOutcomes } from "../change-plan.ts";
import { conclusionOf, planSummary } from "./move-texts.ts";
import { changeOf, planJob, type JobChange } from "../../../changes/placement/job-plan.ts";
import { lossesOf, notesOf, type Change } from "../../../changes/plan.ts";
import { applySingle } from "../../../changes/single-change.ts";

export type MoveOptions = ChangeOptions & Partial<Values<typeof waitOptions>>;

/** The brokers continue if this command is stopped. `empty` is the message if there is nothing to change. */
export async function runJob(
  terminal: Terminal,
  options: MoveOptions,
  cluster: Cluster,
  job: Job,
  empty: string,
): Promise<ExitCode> {
  const print = linePrinter(terminal);
  const progress = progressReporter(terminal, "Moving");
  const warned = new Set<string>();
  const runner = new JobRunner(cluster, job, {
    bytesPerSecond: options.throttle,
    waits: options["no-wait"] !== true,
    onWait: (reason, copies) =>
      copies.length === 0 ? print(`waiting: ${reason}`) : progress(...progressOf(copies, reason)),
    onNote(note) {
      if (!warned.has(note)) print(`note: ${note}`);
    },
  });
  const change = await planJob(job, runner);
  const { planned, question, warnings = [] } = change;
  const { plan } = planned;
  for (const warning of warnings) warned.add(warning);
  for (const line of planSummary(plan)) print(line);
  for (const note of notesOf(change)) print(`note: ${note}`);
  const steps = stepsOf(plan).filter((step) => isListed(job, step));
  const shown = (of: JobChange): Change[] =>
    steps.map((step, index) => ({ ...changeOf(step), loss: index === 0 ? lossesOf(of) : [] }));
  const early = await confirmPlan(terminal, options, {
    changes: shown(change),
    // The runner chooses its steps again anyway, so only a new loss counts.
    replan: async () => ({ changes: shown(await planJob(job, runner)) }),
    warnings,
    ...(question !== undefined && { question }),
    empty: plan.waits[0] === undefined ? empty : `The command would wait: ${plan.waits[0]}`,
  });
  if (early !== undefined) return early;
  const result = await applySingle(change);
  drawProgress(terminal, "");
  const code = await reportSteps(terminal, options, job, result, empty);
  for (const line of conclusionOf(job, planned.observed, result)) print(line);
  if (typeof result.end !== "string") throw result.end;
  return code;
}

/** The commands for brokers and topics list only changes of replicas, which scripts rely on. */
function isListed(job: Job, step: Step): boolean {
  return job.kind === "nodes" || job.kind === "balance" || step.kind === "move";
}

function reportSteps(
  terminal: Terminal,
  options: MoveOptions,
  job: Job,
  { steps, end }: JobResult,
  empty: string,
): Promise<ExitCode> {
  const listed = steps.filter(
    ({ step, state }) =>
      typeof state !== "string" || (isListed(job, step) && (state === "done" || end === "started")),
  );
  const changes = listed.map(({ step }) => changeOf(step));
  const outcomes = listed.map(({ state }) => (typeof state === "string" ? {} : { error: state }));
  return reportOutcomes(
    terminal,
    options,
    { changes, empty: end === "reached" ? empty : "No change is complete." },
    outcomes,
  );
}

/** Returns a function that prints each line once, in place of the progress bar. */
function linePrinter(terminal: Terminal): (line: string) => void {
  const printed = new Set<string>();
  return (line) => {
    if (printed.has(line)) return;
    printed.add(line);
    drawProgress(terminal, "");
    terminal.stderr.write(escapeMessage(`${line}\n`));
  };
}

function progressOf(copies: readonly Copy[], reason: string): [share: number, state: string] {
  const done = copies.filter(({ isDone }) => isDone).length;
  const copied = copies.reduce((sum, { copiedBytes }) => sum + copiedBytes, 0);
  const total = copies.reduce((sum, { totalBytes }) => sum + (totalBytes ?? 0), 0);
  const isKnown = copies.every(({ totalBytes }) => totalBytes !== null);
  const bytes = `${bytesText(copied)} of ${isKnown ? bytesText(total) : "an unknown size"}`;
  const share = isKnown && total > 0 ? copied / total : done / copies.length;
  return [share, `${bytes}, ${done} of ${copies.length} partitions moved; waiting: ${reason}`];
}
