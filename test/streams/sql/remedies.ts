import type { InputTopic, Scenario } from "./scenario.ts";

/** An error that has stopped the program. */
interface Advice {
  readonly code: string;
  readonly message: string;
  readonly remedy?: string | undefined;
}

/** The repartitions that errors have asked for. A warning never excuses a wrong result. */
export class Remedies {
  readonly repartitionedTopics = new Set<string>();
  readonly #topics: readonly InputTopic[];

  constructor({ topics }: Scenario) {
    this.#topics = topics;
  }

  /** Returns false if the advice asks for nothing new. */
  follow({ message, remedy = "" }: Advice): boolean {
    if (!/repartition/i.test(remedy) || !mayMisplaceKeys(this.#topics)) return false;
    const named = this.#topics.filter(
      ({ name }) =>
        `${message} ${remedy}`.includes(`"${name}"`) && !this.repartitionedTopics.has(name),
    );
    for (const { name } of named) this.repartitionedTopics.add(name);
    return named.length > 0;
  }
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
