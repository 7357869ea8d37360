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
    if (step !== undefined && /inOrder|emits its input/.test(remedy)) {
      if (!getsDelayedResults(step) || this.waitingSteps.has(step)) return false;
      this.waitingSteps.add(step);
      return true;
    }
    if (!/repartition/i.test(remedy) || !mayMisplaceKeys(this.#topics)) return false;
    const named = this.#topics.filter(
      ({ name }) =>
        `${message} ${remedy}`.includes(`"${name}"`) && !this.repartitionedTopics.has(name),
    );
    for (const { name } of named) this.repartitionedTopics.add(name);
    return named.length > 0;
  }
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
