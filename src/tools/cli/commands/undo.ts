/** Commands that destroy records or offsets make a recovery point first, and print how to undo their change. */
import {
  prepareUndo,
  undoCommands,
  type PreparedUndo,
  type UndoObstacle,
  type UndoSubject,
} from "../../changes/undo.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { readByPeople } from "../output/listing.ts";
import type { UndoOptions } from "../command-line/common-options.ts";
import { escapeMessage } from "../terminal/control-characters.ts";
import type { ExitCode } from "../terminal/exit-code.ts";
import { canAsk, confirm } from "../terminal/prompt.ts";
import { paintFor, write, type Terminal } from "../terminal/terminal.ts";
import { carryOut, tellRest, type CommandPlan } from "./change-plan.ts";
import { applyPlan, openChanges, type Plan, type Result, type Change } from "../../changes/plan.ts";
import { withTopicIds } from "../../changes/confirmation.ts";
import { Problem } from "../terminal/problem.ts";

const CENTURY_MS = 100 * 365 * 86_400_000;

/** Like {@link carryOut}. The point is made after the question, so that it has all records up to the change. */
export async function carryOutWithUndo<C extends Change>(
  terminal: Terminal,
  options: UndoOptions,
  cluster: Cluster,
  plan: CommandPlan<C>,
): Promise<ExitCode> {
  const { subjectsOf = () => [], replan } = plan;
  const subjects = openChanges(plan).flatMap(subjectsOf);
  const isAsked = !options.yes && canAsk(terminal);
  const forPeople = plan.isRoutine !== true && (isAsked || readByPeople(terminal, options));
  let undo = await prepareUndo(cluster, isAsked || options["dry-run"] ? subjects : [], {
    isDryRun: true,
  });
  await tellObstacle(terminal, undo.obstacle ?? plan.undoObstacle, forPeople);
  let isInterrupted = false;
  let harmed: readonly UndoSubject[] = [];
  const commandsFor = (some: readonly UndoSubject[]): string[] =>
    undoCommands(undo, some).map(({ command }) => command);
  try {
    return await carryOut(terminal, options, {
      ...(isAsked ? await withTopicIds(cluster, plan) : plan),
      replan: replan && (async () => withTopicIds(cluster, await replan())),
      async prepare() {
        const known = undo.obstacle;
        undo = await prepareUndo(cluster, subjects);
        const { obstacle } = undo;
        if (obstacle === undefined) return true;
        const needsConsent = obstacle.kind === "failed" && !options["allow-no-undo"];
        if (needsConsent && !isAsked) {
          throw new Problem("MLD1031", `${obstacle.message} Nothing was changed.`, {
            remedy: "pass --allow-no-undo to make the change anyway",
          });
        }
        const isKnown = obstacle.message === known?.message;
        if (!isKnown) await tellObstacle(terminal, obstacle, forPeople);
        const isConfirmed = isKnown && plan.question !== undefined;
        return !needsConsent || isConfirmed || confirm(terminal, "Continue anyway?");
      },
      async apply(open) {
        // If the change throws, a part of it may be done.
        harmed = subjects;
        isInterrupted = true;
        const outcomes = await plan.apply(open);
        isInterrupted = false;
        harmed = open.filter((_, index) => mayBeMade(outcomes[index] ?? {})).flatMap(subjectsOf);
        return outcomes.map((outcome, index) => {
          if (!mayBeMade(outcome)) return outcome;
          return { ...outcome, undoCommands: commandsFor(subjectsOf(open[index]!)) };
        });
      },
    });
  } finally {
    // With JSON, the commands are in the items. A change that throws prints no items.
    if (options.output !== "json" && options.output !== "ndjson")
      await tellUndo(terminal, undo, harmed);
    else if (isInterrupted && undo.point !== undefined)
      await write(terminal.stderr, `${JSON.stringify({ undoCommands: commandsFor(harmed) })}\n`);
  }
}

/** Makes the point and the changes, and prints the undo. Kafka's tools use it, because they ask no question. */
export async function applyWithUndo<C extends Change, Value>(
  terminal: Terminal,
  cluster: Cluster,
  plan: Plan<C, Value>,
): Promise<Result<C, Value>[]> {
  const { subjectsOf = () => [] } = plan;
  let harmed = openChanges(plan);
  const undo = await prepareUndo(cluster, harmed.flatMap(subjectsOf));
  await tellObstacle(
    terminal,
    undo.obstacle ?? plan.undoObstacle,
    plan.isRoutine !== true && canAsk(terminal),
  );
  try {
    const results = await applyPlan(plan);
    harmed = openChanges({ changes: results.filter(mayBeMade).map(({ change }) => change) });
    await tellRest(terminal, plan, results);
    return results;
  } finally {
    await tellUndo(terminal, undo, harmed.flatMap(subjectsOf));
  }
}

function mayBeMade({ error, isPartial = false }: Omit<Result, "change">): boolean {
  return error === undefined || isPartial;
}

/** Scripts are not told each time that their cluster has no backup. */
async function tellObstacle(
  terminal: Terminal,
  obstacle: UndoObstacle | undefined,
  forPeople: boolean,
): Promise<void> {
  if (obstacle === undefined || (obstacle.kind === "no-backup" && !forPeople)) return;
  const label = paintFor(terminal, terminal.stderr).yellow(
    obstacle.kind === "failed" ? "warning:" : "note:",
  );
  await write(terminal.stderr, `${label} ${escapeMessage(obstacle.message)}\n`);
}

async function tellUndo(
  terminal: Terminal,
  undo: PreparedUndo,
  subjects: readonly UndoSubject[],
): Promise<void> {
  if (undo.point === undefined) return;
  const { timeMs, remainingMs } = undo.point;
  const until =
    remainingMs === 0
      ? "For the next few minutes"
      : `Until ${new Date(timeMs + Math.min(remainingMs, CENTURY_MS)).toISOString()}`;
  for (const { subject, command, isPartial } of undoCommands(undo, subjects)) {
    const name = subject.kind === "group" ? `group ${subject.name}` : subject.name;
    const result = isPartial
      ? `only the intact records of ${name} back as they were`
      : `${name} back as it was`;
    const text = `${until} you can bring ${result} at ${new Date(timeMs).toISOString()}: ${command}`;
    await write(terminal.stderr, `${escapeMessage(text)}\n`);
  }
}
