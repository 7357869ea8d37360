/** Decides how each step begins whose state a start creates, without I/O. */
import { offsetIn } from "../../client/admin/stream-programs/decide-rebuild.ts";
import { resetCommand } from "../../client/admin/stream-programs/find-programs.ts";
import {
  decideLosses,
  describeGaps,
  type SourceGaps,
} from "../../client/admin/stream-programs/missing-input.ts";
import type { OutlineStep } from "../../client/admin/stream-programs/rebuild-format.ts";
import { formatStreamTime } from "../../client/admin/stream-programs/stream-times.ts";
import type { InternalTopic, Manifest } from "../manifest/manifest.ts";
import { isDerivedTable, refusal, startFromLine } from "../manifest/refusal.ts";
import { outlineOf } from "../rebuild/rebuilt-plan.ts";
import { reachable, recordInputsOf, type Step } from "../topology/graph.ts";
import type { Plan, StepStart } from "../topology/plan.ts";
import type { SourcePlace } from "./source-places.ts";

export interface StateFacts {
  readonly previous: Pick<Manifest, "inputs" | "rebuilds"> | undefined;
  /** The steps whose stores this start creates, each after its inputs. */
  readonly newSteps: readonly Step[];
  readonly places: readonly SourcePlace[];
  readonly compacted: readonly string[];
  /** Whether instances of an earlier version still read the sources. */
  readonly hasInstances: boolean;
  /** The generation that this start builds from history. */
  readonly history: number | undefined;
}

/** A partition of a step's sources, with the first offset that is certain to reach the step. */
export interface StepInput extends SourcePlace {
  readonly begin: number;
}

export interface NewState {
  readonly step: Step;
  /** The choice that applies. After a reset and at a first start, either choice reads all that remains. */
  readonly from: StepStart["from"] | undefined;
  readonly inputs: readonly StepInput[];
  /** The sources in whose middle the step is added. */
  readonly consumed: readonly string[];
  /** Why the step lacks input, apart from what its choice leaves out. */
  readonly losses: readonly string[];
}

export interface StartWarning {
  readonly message: string;
  readonly remedy: string;
}

/** Whether a step draws conclusions from the absence of records, so that missing input gives wrong results. */
export function closesResults({ kind, variant }: Step): boolean {
  return kind === "window" || kind === "streamJoin" || variant?.hasOnTimer === true;
}

export function ownChoice({ options }: Plan, { name }: Step): StepStart["from"] | undefined {
  return Object.entries(options.startFrom ?? {}).find(([step]) => step === name)?.[1];
}

/** Whether a reset, or this start, has rewound the sources for a step. */
export function isRewound({ generation }: Step, previous: StateFacts["previous"]): boolean {
  return previous?.rebuilds?.generations.find(({ id }) => id === generation)?.pending !== undefined;
}

export function decideNewState(plan: Plan, facts: StateFacts): NewState[] {
  const { previous, history } = facts;
  const decided = new Map<Step, NewState>();
  for (const step of facts.newSteps) {
    const upstream = [...reachable([step], recordInputsOf)];
    const isFromHistory = history !== undefined && step.generation === history;
    const isAdded = previous !== undefined && (isFromHistory || !isRewound(step, previous));
    const inherited = upstream.flatMap((other) => decided.get(other)?.from ?? []);
    const choice =
      ownChoice(plan, step) ??
      (isFromHistory || inherited.includes("history") ? "history" : inherited[0]);
    const from = isAdded || choice === undefined ? choice : "history";
    const continues = isAdded && (from === "now" || !isFromHistory);
    const generation = continues ? 0 : step.generation;
    const skipped = previous?.rebuilds?.generations.find(({ id }) => id === generation)?.from ?? [];
    const inputs = facts.places
      .filter(({ topic }) => upstream.some((other) => other.declared?.name === topic))
      .map((place) => ({ ...place, begin: offsetIn(skipped, place) ?? place.offset }));
    const read = continues ? inputs.filter((input) => isConsumed(input, facts)) : [];
    const state = { step, from, inputs, consumed: [...new Set(read.map(({ topic }) => topic))] };
    decided.set(step, { ...state, losses: findLosses(plan, state, facts) });
  }
  return [...decided.values()];
}

function isConsumed(input: StepInput, { hasInstances, previous }: StateFacts): boolean {
  const isBeingRead = hasInstances && previous!.inputs.some(({ topic }) => topic === input.topic);
  return isBeingRead || input.begin > input.first || input.time >= 0;
}

function findLosses(
  plan: Plan,
  { step, from, inputs, consumed }: Omit<NewState, "losses">,
  { compacted }: StateFacts,
): string[] {
  // A delay has no results of its own, and a derived table is refused unless it gets all rows of its tables.
  if (["hold", "subscriptions"].includes(step.kind) || isDerivedTable(step.kind)) return [];
  const gaps = new Map<string, SourceGaps>();
  for (const [topic, places] of Map.groupBy(inputs, (input) => input.topic)) {
    if (consumed.includes(topic)) {
      const records = from === "now" ? [] : [`the program has already read a part of ${topic}`];
      gaps.set(topic, { records, history: [] });
      continue;
    }
    const deleted = places.reduce((sum, { first }) => sum + first, 0);
    const skipped = places.reduce((sum, { first, begin }) => sum + Math.max(0, begin - first), 0);
    // Only lookups read the earlier rows of a versioned table, and `orFirstRow` stands in for those.
    const needsHistory = from !== "now" && step.name !== topic;
    const compaction = needsHistory && compacted.includes(topic) ? "is compacted" : undefined;
    gaps.set(topic, describeGaps(topic, { deleted, skipped, compaction, cause: "start" }));
  }
  const declared = plan.rebuilt === undefined ? step.name! : step.name!.replace(/\.copy\d+$/, "");
  return decideLosses(withoutLookedUp(outlineOf(plan)), gaps).get(declared) ?? [];
}

/** A lookup takes its table as it is, so the gaps of that table do not count downstream. */
function withoutLookedUp(outline: readonly OutlineStep[]): OutlineStep[] {
  return outline.map((step) =>
    step.kind === "lookup" ? { ...step, inputs: step.inputs.slice(0, 1) } : step,
  );
}

/** The refusal of the windows, joins and timers that would begin in the middle of a source without a choice. */
export function missingChoice(plan: Plan, states: readonly NewState[]): Error | undefined {
  const open = states.filter(
    ({ step, from, consumed }) => from === undefined && consumed.length > 0 && closesResults(step),
  );
  if (open.length === 0) return undefined;
  const names = open.map(({ step }) => step.name!);
  const sources = quoted(open.flatMap(({ consumed }) => consumed));
  return refusal(
    "TOPOLOGY_CHANGED",
    `the new ${names.length === 1 ? "step" : "steps"} ${quoted(names)} would begin in the middle of ${sources}, which the program "${plan.name}" has already read, and would publish incomplete results`,
    `Add one of these options to \`streams\`. \`${startFromLine(plan, names, "history")}\` also computes and publishes the results of the past, from the records that the topics still have. \`${startFromLine(plan, names, "now")}\` withholds the windows, joins and timers that began before this start. In both cases the other steps keep their state, and publish nothing twice.`,
  );
}

/** The refusal of a table whose own topic has lost rows, so that each lookup would take them for missing. */
export function lostRows(
  states: readonly NewState[],
  retentions: ReadonlyMap<string, { readonly isCompacted: boolean }>,
): Error | undefined {
  const tables = states.filter(
    ({ step }) => step.kind === "table" && step.inputs[0]!.kind === "source",
  );
  const topic = tables
    .flatMap(({ inputs }) => inputs)
    .find(({ topic, first }) => first > 0 && retentions.get(topic)?.isCompacted === false)?.topic;
  return topic === undefined ? undefined : lostRowsOf(topic);
}

export function lostRowsOf(topic: string): Error {
  return refusal(
    "TOPOLOGY_CHANGED",
    `the table "${topic}" may lack rows, because ${topic} is not compacted, and has lost records`,
    `Run \`moldau topic alter ${topic} -c cleanup.policy=compact\`, and write the rows again. If the lost rows do not count, start once with acceptOffsets: true.`,
  );
}

export function lossWarnings(plan: Plan, states: readonly NewState[]): StartWarning[] {
  return states
    .filter(({ losses }) => losses.length > 0)
    .map((state) => ({
      message: `the step "${state.step.name}" starts without a part of its input: ${state.losses.join(", and ")}`,
      remedy: lossRemedy(plan, state),
    }));
}

function lossRemedy(plan: Plan, { step, from, consumed }: NewState): string {
  if (from === undefined && consumed.length > 0)
    return `To include the earlier records, stop the program and run \`${resetCommand(plan.name, [step.name!])} --to earliest\`. When you add a step, the option startFrom makes this choice beforehand.`;
  const start = closesResults(step) ? plan.starts?.get(step.id) : undefined;
  if (start === undefined) return "Its results count only the records that it still gets.";
  return `It withholds the results that need records from before ${formatStreamTime(start.time)}. To publish all results of the remaining records again, even incomplete ones, stop the program, run \`${resetCommand(plan.name, [step.name!])} --to earliest\`, and start it once with acceptOffsets: true.`;
}

/** A name without a step is not refused, because the choice of a removed or renamed step may stay in the code. */
export function unknownChoiceWarnings(plan: Plan): StartWarning[] {
  const { startFrom = {}, renamed = {}, dropped = [] } = plan.options;
  const known = [...plan.steps.map(({ name }) => name), ...Object.keys(renamed), ...dropped];
  const unknown = Object.keys(startFrom).filter((name) => !known.includes(name));
  if (unknown.length === 0) return [];
  return [
    {
      message: `startFrom names ${quoted(unknown)}, but the program has no such step`,
      remedy:
        "Correct or remove the name. A step that has already started needs a reset to start from history.",
    },
  ];
}

/** A kept step cannot go back in time, so its inputs no longer begin together if it gets another source. */
export function newInputWarnings(
  plan: Plan,
  kept: ReadonlyMap<string, InternalTopic>,
  before: readonly OutlineStep[],
): StartWarning[] {
  const outline = outlineOf(plan);
  return outline.flatMap(({ id, name }) => {
    const known = sourcesBefore(before, kept.get(id)?.name);
    const added = sourcesBefore(outline, id).filter((topic) => !known.includes(topic));
    if (known.length === 0 || added.length === 0) return [];
    return {
      message: `the step "${name}" keeps its state, but gets the new input ${quoted(added)}, whose earlier records it may miss or treat as late`,
      remedy: `To compute it from the history of all its inputs, stop the program and run \`${resetCommand(plan.name, [name!])} --to earliest\`.`,
    };
  });
}

function sourcesBefore(outline: readonly OutlineStep[], last: string | undefined): string[] {
  const ids = new Set([last]);
  for (const { id, inputs } of withoutLookedUp(outline).reverse())
    if (ids.has(id)) for (const input of inputs) ids.add(input);
  return outline.flatMap(({ id, kind, topic }) => (kind === "source" && ids.has(id) ? topic! : []));
}

function quoted(names: readonly string[]): string {
  return [...new Set(names)].map((name) => `"${name}"`).join(", ");
}
