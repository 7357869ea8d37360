/** Gives each window, join and timer, and each total with a choice, the time from which its input is complete. */
import { largest } from "../../../common/core/lists.ts";
import { refusal, startFromLine } from "../manifest/refusal.ts";
import { Calendar } from "../topology/calendar.ts";
import { reachable, recordInputsOf, type Step } from "../topology/graph.ts";
import type { Plan, StepStart } from "../topology/plan.ts";
import type { CalendarWindows } from "../topology/windows.ts";
import { closesResults, ownChoice, type NewState, type StartWarning } from "./decide-new-state.ts";
import type { MissedTimes } from "./missed-times.ts";

/** A table or `distinct` has no start time, because it would lose rows or records by ignoring older input. */
export function needsStartTime(plan: Plan, { step, from, consumed }: NewState): boolean {
  if (closesResults(step)) return from !== undefined || consumed.length === 0;
  const isTotal = step.kind === "aggregate" || step.kind === "process";
  return isTotal && from === "now" && ownChoice(plan, step) === "now";
}

/** Adds the starts of the new steps to those of the kept steps in `plan.starts`. */
export async function findStartTimes(
  plan: Plan,
  states: readonly NewState[],
  missed: MissedTimes,
): Promise<Map<string, StepStart>> {
  const starts = new Map(plan.starts);
  for (const state of states.filter((one) => needsStartTime(plan, one))) {
    const { step, from, consumed } = state;
    const upstream = [...reachable(recordInputsOf(step), recordInputsOf)];
    // If the program has no position in any source of the step, "now" is the end of these sources.
    const isAtEnd = from === "now" && !state.inputs.some(({ hasOffset }) => hasOffset);
    const inputs = state.inputs.map((input) => (isAtEnd ? { ...input, begin: input.end } : input));
    const times = [(await missed.latest(inputs, Number(step.settings?.["graceMs"] ?? 0))) + 1];
    for (const other of upstream) {
      const start = starts.get(other.id);
      if (start !== undefined && closesResults(step)) times.push(completeOutputFrom(other, start));
      // Timers may have fired up to the wall clock, far beyond the time of the last record.
      const isKept = !states.some((created) => created.step === other);
      if (isKept && other.variant?.hasOnTimer && consumed.length > 0) times.push(missed.nowMs + 1);
    }
    const time = largest(times);
    if (time > 0) starts.set(step.id, { from: from ?? "history", time });
  }
  return starts;
}

/** Refuses a start if only the user can know whether deleted records are missing from the results. */
export async function undecidedLoss(
  plan: Plan,
  states: readonly NewState[],
  missed: MissedTimes,
): Promise<Error | undefined> {
  for (const state of states) {
    const question = state.from === undefined && (await questionFor(plan, state, missed));
    if (!question) continue;
    const name = state.step.name!;
    return refusal(
      "TOPOLOGY_CHANGED",
      `the step "${name}" may lack a part of its input: ${question.doubt}`,
      `If ${question.condition}, start once with acceptOffsets: true. Otherwise add \`${startFromLine(plan, [name], "history")}\` to \`streams\`, which withholds the incomplete results.`,
    );
  }
  return undefined;
}

async function questionFor(
  { starts }: Plan,
  { step, inputs }: NewState,
  missed: MissedTimes,
): Promise<{ doubt: string; condition: string } | undefined> {
  const time = starts?.get(step.id)?.time;
  const cut = [...new Set(inputs.flatMap(({ topic, first }) => (first > 0 ? topic : [])))];
  if (time === undefined || cut.length === 0) return undefined;
  for (const input of isMergedOnly(step) ? inputs : []) {
    if (cut.includes(input.topic) || (await missed.firstTime(input)) >= time) continue;
    const doubt = `${cut.join(" and ")} has lost records, but ${input.topic} has records from that time`;
    return { doubt, condition: `${input.topic} has the lost records too` };
  }
  const topic = cut.find((name) => missed.doubtful.has(name));
  if (topic === undefined) return undefined;
  return {
    doubt: `${topic} has lost records, and begins later than its retention.ms explains`,
    condition: "it was only quiet, or the lost records do not count",
  };
}

function isMergedOnly(step: Step): boolean {
  const kinds = new Set([...reachable([step], recordInputsOf)].map(({ kind }) => kind));
  return kinds.has("merge") && !kinds.has("streamJoin");
}

/** The time after those of all results that a step withholds or misses. */
function completeOutputFrom({ kind, format = {} }: Step, { time }: StepStart): number {
  const ms = (name: string): number => Number(format[name] ?? 0);
  if (kind === "streamJoin") return time + Math.max(ms("beforeMs"), ms("afterMs"));
  if (format["window"] === "calendar") {
    const unit = format["unit"] as CalendarWindows["unit"];
    return new Calendar(unit, String(format["timeZone"])).periodOf(time - 1).end;
  }
  const lastStart = ms("everyMs") > 0 ? time - 1 - ((time - 1) % ms("everyMs")) : time;
  return lastStart + ms("sizeMs") + ms("gapMs");
}

/** A withheld session or a missed timer may end at any time, so no start time protects the steps downstream. */
export function downstreamWarnings({ starts }: Plan, states: readonly NewState[]): StartWarning[] {
  return states.flatMap(({ step }) => {
    const cause = [...reachable(recordInputsOf(step), recordInputsOf)].find(
      ({ id, format, variant }) =>
        starts?.has(id) && (format?.["window"] === "session" || variant?.hasOnTimer),
    );
    if (cause === undefined || !closesResults(step)) return [];
    const missing = cause.kind === "window" ? "sessions" : "timers";
    return {
      message: `the step "${step.name}" starts without a part of its input: "${cause.name}" withholds the ${missing} that began before its start`,
      remedy: `Its results are complete once the last of these ${missing} would have ended.`,
    };
  });
}
