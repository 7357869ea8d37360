import type { InputTopic, Scenario, Step } from "./scenario.ts";

/** An error or a warning. */
export interface Advice {
  readonly code: string;
  readonly message: string;
  readonly remedy?: string | undefined;
  readonly step?: string | undefined;
}

/**
 * The changes that errors and warnings have asked for. Advice counts only where the manual allows
 * for it, so that a warning cannot excuse a program that must be right as it stands.
 */
export class Remedies {
  readonly repartitionedTopics = new Set<string>();
  /** The steps that wait for the windows and timers upstream. */
  readonly waitingSteps = new Set<Step>();
  /** The tables that mark rows as deleted, so that an older record cannot re-create a row. */
  readonly markingSteps = new Set<Step>();
  /** The steps by the ids that the library has given them. */
  readonly stepsById = new Map<string | undefined, Step>();
  readonly #topics: readonly InputTopic[];

  constructor({ topics, steps, deployment }: Scenario) {
    this.#topics = topics;
    if (deployment.waitsFromStart) this.waitingSteps = new Set(steps.filter(getsDelayedResults));
  }

  /** Returns false if the advice asks for nothing new. */
  follow({ message, remedy = "", step: id }: Advice): boolean {
    const step = this.stepsById.get(id);
    if (step !== undefined && /inOrder|emits its input/.test(remedy))
      return addIfDelayed(this.waitingSteps, step);
    if (step !== undefined && /Mark rows as deleted/.test(remedy))
      return addIfDelayed(this.markingSteps, step);
    if (!/repartition/i.test(remedy) || !mayMisplaceKeys(this.#topics)) return false;
    const named = this.#topics.filter(
      ({ name }) =>
        `${message} ${remedy}`.includes(`"${name}"`) && !this.repartitionedTopics.has(name),
    );
    for (const { name } of named) this.repartitionedTopics.add(name);
    return named.length > 0;
  }
}

/** Returns false if the step is in the set already, or gets no delayed results. */
function addIfDelayed(steps: Set<Step>, step: Step): boolean {
  if (!getsDelayedResults(step) || steps.has(step)) return false;
  steps.add(step);
  return true;
}

function getsDelayedResults({ inputs }: Step): boolean {
  return inputs.some(
    (input) => input.operation?.waitsForTime === true || getsDelayedResults(input),
  );
}

function mayMisplaceKeys(topics: readonly InputTopic[]): boolean {
  return topics.some(
    ({ partitions, partitioner, keyFormat, encoding }) =>
      partitions !== topics[0]!.partitions ||
      (partitions > 1 &&
        (partitioner !== "murmur2" ||
          keyFormat === "avro" ||
          (keyFormat === "json" && encoding !== "first"))),
  );
}
