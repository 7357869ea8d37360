/** Turns the choice "history" into a reset of the new steps, without I/O. */
import type { PartitionOffset } from "../../client/calls/log-positions.ts";
import {
  decideOffsets,
  decideScope,
  findDependents,
  type RebuildScope,
} from "../../client/admin/stream-programs/decide-rebuild.ts";
import { resetCommand } from "../../client/admin/stream-programs/find-programs.ts";
import type { OutlineStep } from "../../client/admin/stream-programs/rebuild-format.ts";
import { KafkaError } from "../../client/errors/errors.ts";
import { keptTopics } from "../manifest/decide-manifest.ts";
import type { InternalTopic, Manifest } from "../manifest/manifest.ts";
import { refusal, startFromLine } from "../manifest/refusal.ts";
import { outlineOf } from "../rebuild/rebuilt-plan.ts";
import { isUnusedCopy } from "../rebuild/unused-copies.ts";
import { followRenames } from "../rebuild/version-changes.ts";
import { allInputsOf, reachable, recordInputsOf, type Step } from "../topology/graph.ts";
import type { Plan } from "../topology/plan.ts";
import { decideNewState, isRewound, ownChoice, type StateFacts } from "./decide-new-state.ts";

interface HistoryFacts extends StateFacts {
  readonly previous: Manifest;
  readonly nowMs: number;
}

export interface History {
  readonly generation: number;
  /** The manifest as a reset of the new steps would leave it. It is never stored. */
  readonly manifest: Manifest;
  /** The offsets to which the group goes back. */
  readonly offsets: readonly PartitionOffset[];
}

/**
 * Returns `undefined` if no new step needs records that the program has read.
 *
 * @throws ProgramRefused if a kept step would lose its state, or get records twice
 */
export function decideHistory(plan: Plan, facts: HistoryFacts): History | undefined {
  const { previous, places, nowMs } = facts;
  const chosen = findChosen(plan, facts);
  if (chosen.length === 0) return undefined;
  const names = [...new Set(chosen.map(({ name }) => name!))];
  const obstacle = findObstacle(plan, names, facts);
  if (obstacle !== undefined) throw noHistory(plan, names, obstacle);
  // A new table upstream is built with them, or it would need a copy forever.
  const upstream = [...reachable(chosen, allInputsOf)].flatMap((step) =>
    facts.newSteps.includes(step) &&
    feedsOnly(plan, step, chosen) &&
    findObstacle(plan, [step.name!], facts) === undefined
      ? step.name!
      : [],
  );
  const scope = scopeOf(plan, [...names, ...upstream], previous);
  const rebuilt = [...keptTopics(plan, previous)].flatMap(([{ name }, old]) =>
    scope.keptNames.has(name) ? [] : old,
  );
  refuseLostState(plan, names, rebuilt, facts);
  // The new scope no longer records these copies, so no later plan would drop them.
  const unused = previous.topics.filter((old) => isUnusedCopy(plan, previous, old));
  const replaced = [...new Set([...rebuilt, ...unused])];
  const { rebuilds, offsets } = decideOffsets(scope, {
    committed: places.map(({ topic, partition, offset }) => ({ topic, partition, offset })),
    targets: places
      .filter(({ topic, hasOffset }) => hasOffset && scope.sources.includes(topic))
      .map(({ topic, partition, first }) => ({ topic, partition, offset: first })),
  });
  const generations = rebuilds.generations.map((generation) =>
    generation.id === scope.id ? { ...generation, pending: scope.sources } : generation,
  );
  const manifest = {
    ...previous,
    topics: previous.topics.filter((old) => !replaced.includes(old)),
    suspended: previous.suspended.filter((old) => !replaced.includes(old)),
    retired: [...previous.retired, ...replaced.map((old) => ({ ...old, retiredMs: nowMs }))],
    rebuilds: { ...rebuilds, generations },
  };
  return { generation: scope.id, manifest, offsets };
}

/** The added steps with this choice that would otherwise miss records, or the earlier rows of a table that is looked up before or after them. */
function findChosen(plan: Plan, facts: HistoryFacts): Step[] {
  const { previous, places, hasInstances } = facts;
  const read = [
    ...places.filter(({ offset, first, time }) => offset > first || time >= 0),
    ...(previous.rebuilds?.generations[0]?.from ?? []),
    ...(hasInstances ? previous.inputs : []),
  ].map(({ topic }) => topic);
  const needsRewind = (step: Step): boolean =>
    [...reachable([step, ...tablesAfter(plan, step)], allInputsOf)].some(({ declared }) =>
      read.includes(declared?.name ?? ""),
    );
  return decideNewState(plan, facts)
    .filter(
      ({ step, from }) => from === "history" && !isRewound(step, previous) && needsRewind(step),
    )
    .map(({ step }) => step);
}

/** The tables in which the results of a step are looked up. */
function tablesAfter({ steps }: Plan, step: Step): Step[] {
  const downstream = reachable([step], (input) =>
    steps.filter((next) => recordInputsOf(next).includes(input)),
  );
  return [...downstream].flatMap(({ kind, inputs }) => (kind === "lookup" ? inputs.slice(1) : []));
}

/** Whether the records of a step reach nothing but the chosen steps, so that their choice decides no other branch. */
function feedsOnly(plan: Plan, step: Step, chosen: readonly Step[]): boolean {
  const upstream = reachable(chosen, allInputsOf);
  const downstream = reachable([step], (input) =>
    chosen.includes(input) ? [] : plan.steps.filter((next) => allInputsOf(next).includes(input)),
  );
  return [...downstream].every((next) => upstream.has(next) && ownChoice(plan, next) !== "now");
}

/** Why these steps cannot get old records without passing them to a part of the program that has had them. */
function findObstacle(
  plan: Plan,
  names: readonly string[],
  { previous, newSteps }: HistoryFacts,
): string | undefined {
  const outline = outlineOf(plan);
  const { ids } = findDependents(outline, names);
  const dependents = outline.filter(({ id }) => ids.has(id));
  const kept = [...keptTopics(plan, previous).keys()].find(({ name }) => ids.has(name));
  if (kept !== undefined) return `the existing step "${kept.step}" would get old records again`;
  // The steps that records reach without passing new state may have had these records.
  const bypassed = new Set<string>();
  for (const { id, kind, topic, inputs } of outline) {
    const isReached =
      kind === "source"
        ? previous.inputs.some((input) => input.topic === topic)
        : inputs.slice(0, kind === "lookup" ? 1 : undefined).some((input) => bypassed.has(input));
    if (isReached && !newSteps.some((step) => step.id === id)) bypassed.add(id);
  }
  const mayHaveRun = ({ kind, topic }: OutlineStep): boolean =>
    (kind === "sink" || kind === "mapAsync") &&
    (previous.steps?.some((old) => old.kind === kind && old.topic === topic) ?? true);
  const effect = dependents.find((step) => bypassed.has(step.id) && mayHaveRun(step));
  if (effect === undefined) return undefined;
  const receiver = effect.kind === "sink" ? `the topic "${effect.topic}"` : "a mapAsync or forEach";
  return `${receiver} would get the old results of other steps again`;
}

/** Unlike a reset, a start may lack steps that were dropped or suspended. Their records stay, so that their copies are found. */
function scopeOf(plan: Plan, names: readonly string[], previous: Manifest): RebuildScope {
  const stored = previous.rebuilds && followRenames(plan, previous.rebuilds);
  try {
    const scope = decideScope(outlineOf(plan), names, stored);
    if (stored === undefined) return scope;
    const absent = stored.steps.filter((old) => !scope.steps.some(({ name }) => name === old.name));
    return { ...scope, earlier: stored.generations, steps: [...scope.steps, ...absent] };
  } catch (thrown) {
    throw thrown instanceof KafkaError ? noHistory(plan, names, thrown.message) : thrown;
  }
}

/** A step that feeds only the new steps is rebuilt with them. A `process` may have state that is older than its input. */
function refuseLostState(
  plan: Plan,
  names: readonly string[],
  replaced: readonly InternalTopic[],
  facts: HistoryFacts,
): void {
  const newSteps = [...keptTopics(plan, facts.previous)].flatMap(([{ name }, old]) =>
    plan.steps.filter(
      ({ id, kind }) => id === name && kind === "process" && replaced.includes(old),
    ),
  );
  const places = facts.places.map((place) => ({ ...place, offset: place.first }));
  const lost = decideNewState(plan, { ...facts, previous: undefined, newSteps, places }).find(
    ({ losses }) => losses.length > 0,
  );
  if (lost === undefined) return;
  const reason = `the state of "${lost.step.name}" would have to be computed again, and ${lost.losses[0]}`;
  throw noHistory(plan, names, reason);
}

function noHistory(plan: Plan, names: readonly string[], reason: string): Error {
  return refusal(
    "TOPOLOGY_CHANGED",
    `"${names[0]}" cannot start from history, because ${reason}`,
    `Pass \`${startFromLine(plan, names, "now")}\` to \`streams\`. To rebuild an existing step too, give it a new name and drop the old one. Or compute all state and results again: stop the program and run \`${resetCommand(plan.name, [])} --to earliest\`.`,
  );
}
