/** The start of a new or changed program whose inputs reach back to different times. */
import { lookup, lookupOrFirstRow, otherLookups } from "../join-operations.ts";
import type { Results } from "../oracle.ts";
import { describeScenario, type InputEvent, type Scenario, type Step } from "../scenario.ts";
import { keyBy, statelessOperations } from "../stream-operations.ts";

export type Choice = "history" | "now";

export interface Story {
  /** The steps and outputs of both versions. The last `liveEvents` are written after the start of the new one. */
  readonly scenario: Scenario;
  /** The outputs of the old version. A new program has none. */
  readonly oldOutputs: readonly Step[];
  readonly renamed: Step | undefined;
  readonly dropped: Step | undefined;
  /** The new step for which the user makes the choice. */
  readonly chosen: Step | undefined;
  readonly plot: Plot;
}

export interface Plot {
  readonly choice: Choice;
  /** If not, the user makes the choice only after a refusal, with the line that it prints. */
  readonly choosesAtOnce: boolean;
  readonly handover: "close" | "kill" | "rolling";
  /** So many events are written around the end of the old version, which may not read them. */
  readonly lagEvents: number;
  /** If not, the input is imported, and `idleMs` closes no window before a last restart. */
  readonly isLive: boolean;
  /** The old version is without input for this time. */
  readonly quietMs: number;
  /** An instance of the new version is killed and replaced so long after the call of `start`. */
  readonly killAfterMs: number | undefined;
  readonly cuts: readonly Cut[];
  /** The topics with `cleanup.policy=compact`. */
  readonly compacted: readonly string[];
  readonly runsCleaner: boolean;
}

/** Before the new version starts, retention deletes this share of the first events of a topic. */
export interface Cut {
  readonly topic: string;
  readonly share: number;
}

export interface LoggedEvent extends InputEvent {
  readonly partition: number;
  readonly offset: number;
}

/** The facts of a run that a user could see. The lists of events share their objects. */
export interface Observations {
  readonly events: readonly LoggedEvent[];
  /** The events that were written before the new version started. */
  readonly backlog: readonly LoggedEvent[];
  readonly deleted: readonly LoggedEvent[];
  /** The old version has committed these events. */
  readonly consumed: readonly LoggedEvent[];
  /** Includes the events that a killed or still running instance may have committed. */
  readonly maybeConsumed: readonly LoggedEvent[];
  readonly startedMs: number;
  readonly refusal: string | undefined;
  readonly choice: Choice | undefined;
  readonly warnings: readonly string[];
  readonly counts: { readonly early: number; readonly dropped: number };
  readonly results: Results;
}

export function isLookup({ operation }: Step): boolean {
  return [lookup, lookupOrFirstRow, ...otherLookups].some((known) => known === operation);
}

/** Whether each result depends on only one record of the step's stream. */
export function isStateless(step: Step): boolean {
  const { operation } = step;
  if (operation === undefined || isLookup(step)) return true;
  return (
    [keyBy, ...statelessOperations].includes(operation) ||
    ["updates", "table.filter", "table.map"].includes(operation.label)
  );
}

/** A step and all steps upstream of it. */
export function lineage(step: Step): Step[] {
  return [step, ...step.inputs.flatMap(lineage)];
}

/** The sources whose records reach a step. A table that is only looked up is no such source. */
export function sourcesOf(step: Step): Step[] {
  if (step.operation === undefined) return [step];
  return step.inputs.slice(0, isLookup(step) ? 1 : 2).flatMap(sourcesOf);
}

/** The events of a step's sources. */
export function reaching(step: Step, events: readonly LoggedEvent[]): LoggedEvent[] {
  return sourcesOf(step).flatMap(({ name }) => events.filter(({ topic }) => topic === name));
}

export function newSteps({ scenario, oldOutputs }: Story): Step[] {
  const old = oldOutputs.flatMap(lineage);
  return scenario.steps.filter((step) => !old.includes(step));
}

export function describeStory(story: Story): string {
  const { scenario, oldOutputs, renamed, dropped, chosen, plot } = story;
  const roles = {
    oldOutputs: oldOutputs.map(({ name }) => name),
    new: newSteps(story).map(({ name }) => name),
    chosen: chosen?.name,
    renamed: renamed?.name,
    dropped: dropped?.name,
  };
  return [JSON.stringify(roles), JSON.stringify(plot), describeScenario(scenario)].join("\n");
}
