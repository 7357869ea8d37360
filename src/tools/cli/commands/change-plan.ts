import { largest } from "../../../common/core/lists.ts";
import { canAsk, confirm } from "../terminal/prompt.ts";
import type { ChangeOptions } from "../command-line/common-options.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { printItems, readByPeople, type Listing } from "../output/listing.ts";
import { printProblem, problemOf, usageProblem } from "../terminal/problem.ts";
import { displayWidth } from "../output/table.ts";
import { paintFor, write, type Paint, type Terminal } from "../terminal/terminal.ts";
import { noteDryRun } from "../terminal/dry-run.ts";
import { printWarnings } from "../terminal/warnings.ts";
import {
  lossesOf,
  notesOf,
  openChanges,
  resultsOf,
  warningsOf,
  CHANGE_ACTIONS,
  type Change,
  type Outcome,
  type Plan,
  type Result,
  type ChangeAction,
  type Difference,
} from "../../changes/plan.ts";
import { shape, field, nullable, optional, type ItemOf } from "../output/shape.ts";
import { keyOf, progressOf, refuseOutdated } from "../../changes/confirmation.ts";

const CHANGE_RESULTS = ["planned", "done", "unchanged", "failed"] as const;

/** The output of every command that changes something: one item per changed thing. */
export const changeShape = shape("Change", "one change, done or planned", {
  kind: field.text("topic, group, partition, config, …"),
  name: field.text("name of the changed thing"),
  action: field.choice(CHANGE_ACTIONS, "the requested change"),
  result: field.choice(
    CHANGE_RESULTS,
    "planned with --dry-run; unchanged if there was nothing to do",
  ),
  differences: field.rows("changed fields", {
    field: field.text("such as partitions, or the name of a setting"),
    before: nullable(field.text("null if there was no value")),
    after: nullable(field.text("null if there is no value any more")),
  }),
  copyBytes: optional(nullable(field.integer("the bytes that a move copies; null if unknown"))),
  undoCommands: optional(
    field.list(field.text(""), "the commands that undo the change from the backup"),
  ),
  error: optional(field.text("why it failed")),
  code: optional(field.text("the code of the error")),
});

type ChangeItem = ItemOf<typeof changeShape>;

/** A plan with the details of its presentation in a terminal. */
export interface CommandPlan<C extends Change = Change> extends Plan<C> {
  /** Runs after the confirmation. If it resolves with false, nothing is changed. */
  readonly prepare?: () => Promise<boolean>;
  /** Shows the plan before the changes are made, also with `--yes`. */
  readonly isShownFirst?: boolean;
  /** A table to show instead of the list of differences. */
  readonly view?: (wide: boolean) => string;
}

/**
 * Carries out a plan: with `--dry-run` only shows the changes, otherwise asks for confirmation if needed, makes the
 * changes and prints their results. Returns the exit code.
 */
export async function carryOut<C extends Change>(
  terminal: Terminal,
  options: ChangeOptions,
  plan: CommandPlan<C>,
): Promise<ExitCode> {
  const present = new Map<string, readonly Difference[]>();
  const early = await confirmPlan(terminal, options, plan, present);
  if (early !== undefined) return early;
  if ((await plan.prepare?.()) === false) return ExitCode.failed;
  const open = openChanges(plan);
  const outcomes = (open.length === 0 ? [] : await plan.apply(open)).map((outcome, index) => {
    const differences = present.get(keyOf(open[index]!));
    return { ...(differences && { differences }), ...outcome };
  });
  return reportOutcomes(terminal, options, plan, outcomes);
}

/** The `apply` of a plan that changes files of this machine. */
export function applyEach<C>(make: (change: C) => void) {
  return (open: readonly C[]): Promise<Outcome[]> => {
    for (const change of open) make(change);
    return Promise.resolve(open.map(() => ({})));
  };
}

type ShownPlan<C extends Change> = Omit<CommandPlan<C>, "apply" | "prepare">;

/** Shows a plan and asks for confirmation if needed. Returns an exit code if the command ends here. `present` gets the differences that were counted again. */
export async function confirmPlan<C extends Change>(
  terminal: Terminal,
  options: ChangeOptions,
  plan: ShownPlan<C>,
  present?: Map<string, readonly Difference[]>,
): Promise<ExitCode | undefined> {
  const open = openChanges(plan);
  const forPeople = readByPeople(terminal, options);
  const { yellow } = paintFor(terminal, terminal.stderr);
  await printWarnings(terminal, warningsOf(plan));
  const notes = forPeople ? notesOf(plan) : [];
  for (const note of notes) await write(terminal.stderr, `${yellow("note:")} ${note}\n`);
  const question = plan.question ?? (lossesOf(plan).length > 0 ? "Change it anyway?" : undefined);
  if (options["dry-run"]) {
    const items = plannedItems(plan);
    await showItems(terminal, options, items, plan.empty, (wide) => planText(terminal, plan, wide));
    if (forPeople && open.length > 0 && plan.countsOffsets)
      await write(terminal.stderr, COUNTS_OFFSETS);
    if (forPeople && open.length > 0) await noteDryRun(terminal);
    return conclude(terminal, options, resultsOf(plan));
  }
  if (open.length > 0 && question !== undefined && !options.yes) {
    if (!canAsk(terminal)) {
      throw usageProblem(
        `confirmation needed: ${question}`,
        "pass --yes to confirm, or --dry-run to see the changes",
      );
    }
    await write(terminal.stderr, planText(terminal, plan));
    if (plan.countsOffsets) await write(terminal.stderr, COUNTS_OFFSETS);
    if (!(await confirm(terminal, question))) return ExitCode.failed;
    const now = await plan.replan?.();
    if (now !== undefined) refuseOutdated(plan, now);
    if (now?.losingTopics === undefined) return undefined;
    // A reset commits the offsets that were shown, and the second plan may have later ones.
    if (openChanges(now).some(({ kind }) => kind === "offset")) return undefined;
    const recounted = new Set(warningsOf(now)).difference(new Set(warningsOf(plan)));
    await printWarnings(terminal, [...recounted]);
    for (const change of now.changes)
      if (change.basis !== undefined) present?.set(keyOf(change), change.differences);
  } else if (plan.isShownFirst === true && forPeople) {
    await write(terminal.stderr, planText(terminal, plan));
  }
  return undefined;
}

/** Prints the outcomes of the changes that are not settled. Returns the exit code. */
export async function reportOutcomes<C extends Change>(
  terminal: Terminal,
  options: ChangeOptions,
  plan: ShownPlan<C>,
  outcomes: readonly Outcome[],
): Promise<ExitCode> {
  const results = resultsOf(plan, outcomes);
  const items = results.map((result) => itemOf(result, "done"));
  const paint = paintFor(terminal, terminal.stdout);
  await showItems(terminal, options, items, plan.empty, () =>
    items.map((item) => doneText(paint, item)).join(""),
  );
  const exitCode = conclude(terminal, options, results);
  if (options.output !== "json" && options.output !== "ndjson")
    await tellRest(terminal, plan, results);
  return exitCode;
}

/** After a failure midway, prints how to continue a request that must not be repeated. */
export async function tellRest<C extends Change>(
  terminal: Terminal,
  plan: Pick<Plan<C>, "rest">,
  results: readonly Result<C>[],
): Promise<void> {
  const progress = plan.rest && progressOf(plan, results);
  if (progress !== undefined) await printWarnings(terminal, [progress]);
}

const COUNTS_OFFSETS = "These numbers count offsets, so there may be fewer records.\n";

function plannedItems(plan: Pick<Plan, "changes">): ChangeItem[] {
  return resultsOf(plan).map((result) => itemOf(result, "planned"));
}

function itemOf({ change, error, ...outcome }: Result, success: "planned" | "done"): ChangeItem {
  const { kind, name, action, settled } = change;
  const { undoCommands = [], unchanged } = outcome;
  const result = error !== undefined ? "failed" : unchanged ? "unchanged" : success;
  const problem = error === undefined ? undefined : problemOf(error);
  return {
    kind,
    name,
    action,
    result: settled?.result ?? result,
    differences: outcome.differences ?? change.differences,
    ...change.details,
    ...(undoCommands.length > 0 && { undoCommands }),
    ...(problem === undefined ? {} : { error: problem.message, code: problem.code }),
  };
}

function listingOf(items: readonly ChangeItem[], empty: string): Listing<ChangeItem> {
  return {
    items,
    id: ({ name }) => name,
    empty,
    columns: [
      { field: "kind" },
      { field: "name" },
      { field: "action" },
      { field: "result" },
      { title: "differences", of: ({ differences }) => differences.map(differenceText).join("; ") },
      { field: "error" },
      { field: "code" },
    ],
  };
}

async function showItems(
  terminal: Terminal,
  options: ChangeOptions,
  items: readonly ChangeItem[],
  empty: string | undefined = "There is nothing to change.",
  inWords: (wide: boolean) => string,
): Promise<void> {
  if (items.length === 0 && readByPeople(terminal, options)) {
    await write(terminal.stderr, `${empty}\n`);
  } else {
    await printItems(terminal, options, listingOf(items, empty), inWords);
  }
}

function planText<C extends Change>(terminal: Terminal, plan: ShownPlan<C>, wide = false): string {
  if (plan.view !== undefined) return plan.view(wide);
  const paint = paintFor(terminal, terminal.stdout);
  const items = plannedItems(plan);
  return items.map((item) => plannedText(paint, item)).join("");
}

/** Formats `topic orders  would be altered`, followed by the differences. */
function plannedText(paint: Paint, item: ChangeItem): string {
  const { kind, name, action, result, differences } = item;
  const head = `${kind} ${paint.bold(name)}`;
  if (result === "unchanged") return `${head}  ${paint.dim("unchanged")}\n`;
  if (result === "failed") return "";
  const width = largest(
    differences.map(({ field }) => displayWidth(field)),
    0,
  );
  const lines = differences.map((one) => {
    const [mark, color] = markOf(one);
    const space = " ".repeat(width - displayWidth(one.field));
    return `  ${paint[color](`${mark} ${one.field}${space}  ${valuesText(one)}`)}\n`;
  });
  return `${head}  would be ${PAST[action]}\n${lines.join("")}`;
}

function markOf({ before, after }: Difference): readonly [mark: string, color: keyof Paint] {
  if (before === null) return ["+", "green"];
  return after === null ? ["-", "red"] : ["~", "yellow"];
}

function valuesText({ before, after }: Difference): string {
  if (before === null) return shown(after);
  return after === null ? shown(before) : `${shown(before)} → ${shown(after)}`;
}

function shown(value: string | null): string {
  return value === "" ? '""' : (value ?? "");
}

function differenceText(one: Difference): string {
  return `${one.field} ${valuesText(one)}`;
}

const PAST: Readonly<Record<ChangeAction, string>> = {
  create: "created",
  alter: "altered",
  delete: "deleted",
  empty: "emptied",
  set: "set",
  unset: "unset",
  reset: "reset",
  seek: "moved",
  abort: "aborted",
  use: "in use",
  rename: "renamed",
  add: "added",
  remove: "removed",
  restore: "restored",
  rerun: "queued",
  discard: "discarded",
};

/** Differences in one line at most. */
const LINE_DIFFERENCES_MAX = 6;

/** Formats `✓ topic orders created  partitions 3, replicas 1`. Failures are printed to stderr. */
function doneText(paint: Paint, { kind, name, action, result, differences }: ChangeItem): string {
  const what = `${kind} ${paint.bold(name)}`;
  if (result === "unchanged") return `${what} ${paint.dim("unchanged")}\n`;
  if (result !== "done") return "";
  const few = differences.slice(0, LINE_DIFFERENCES_MAX).map(differenceText);
  const more = differences.length - few.length;
  const all = more > 0 ? [...few, `${more} more`] : few;
  const tail = all.length === 0 ? "" : `  ${paint.dim(all.join(", "))}`;
  return `${paint.green("✓")} ${what} ${PAST[action]}${tail}\n`;
}

/** Prints the failures; returns the exit code. */
function conclude(terminal: Terminal, { output }: ChangeOptions, all: readonly Result[]): ExitCode {
  const asJson = output === "json" || output === "ndjson";
  const problems = all.flatMap(({ error }) => (error === undefined ? [] : problemOf(error)));
  // A refusal of the whole request is the same for each change. Programs still get one line for each.
  const distinct = new Map(problems.map((one) => [`${one.code} ${one.message}`, one]));
  for (const problem of asJson ? problems : distinct.values())
    printProblem(terminal, problem, asJson);
  const [first] = problems;
  if (first === undefined) return ExitCode.ok;
  return problems.length < all.length ? ExitCode.partial : first.exitCode;
}
