/** Decides what a reset of single steps rebuilds, copies and keeps, without I/O. */
import { largest, smallest } from "../../../../common/core/lists.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { invalidArgument } from "../../options/options.ts";
import type { PartitionOffset } from "../../calls/log-positions.ts";
import { Generations, runsBefore, sourcesOf, type StepRun } from "./generations.ts";
import type { Generation, NamedStep, OutlineStep, Rebuilds } from "./rebuild-format.ts";

const NEVER_RESET: Rebuilds = { generations: [{ id: 0, from: [] }], steps: [] };

export interface RebuildScope {
  /** The id of the new generation. */
  readonly id: number;
  /** The earlier generations that stay in use. */
  readonly earlier: readonly Generation[];
  readonly steps: readonly NamedStep[];
  /** The names of the steps that start empty. */
  readonly rebuilt: readonly string[];
  /** The names of the kept steps of which the rebuilt ones get a copy. */
  readonly copied: readonly string[];
  /** The names of the stores and repartitions whose topics stay. */
  readonly keptNames: ReadonlySet<string>;
  readonly sources: readonly string[];
  /** The sinks and other steps whose effects outside the program are repeated. */
  readonly repeated: readonly OutlineStep[];
}

export function decideScope(
  outline: readonly OutlineStep[],
  names: readonly string[],
  rebuilds = NEVER_RESET,
): RebuildScope {
  const { named } = new Generations(outline, rebuilds);
  const unknown = names.find((name) => !named.has(name));
  if (unknown !== undefined) {
    throw invalidArgument({
      message: `the program has no step "${unknown}" that can be reset`,
      remedy:
        named.size === 0 ? "Leave out --step." : `Its steps are ${[...named.keys()].join(", ")}.`,
    });
  }
  const id = largest(rebuilds.generations.map((generation) => generation.id)) + 1;
  const dependents = findDependents(outline, names).names;
  const after = new Generations(outline, {
    generations: [...rebuilds.generations, { id, from: [], pending: [] }],
    steps: [...named.values()].map((step) =>
      dependents.has(step.name)
        ? { name: step.name, reset: id, main: id, generations: [id] }
        : step,
    ),
  });
  if (after.repeatedCall !== undefined)
    throw invalidArgument(describeRepeatedCall(after.repeatedCall));
  // A step that only rebuilt steps need is rebuilt with them, under its plain name.
  const steps = [...after.named.values()].map((step) =>
    step.generations.includes(id) && !step.generations.includes(step.main)
      ? { ...step, main: id }
      : step,
  );
  const renewed = steps.filter(({ generations }) => generations.includes(id));
  const fresh = after.runs.filter(({ generation }) => generation === id);
  const kept = after.runs.filter(({ generation }) => generation !== id);
  const isUsed = (old: Generation): boolean =>
    old.id === 0 ||
    steps.some(({ reset, generations }) => reset === old.id || generations.includes(old.id));
  return {
    id,
    earlier: rebuilds.generations.filter(isUsed),
    steps,
    rebuilt: renewed.filter(({ main }) => main === id).map(({ name }) => name),
    copied: renewed.filter(({ main }) => main !== id).map(({ name }) => name),
    keptNames: new Set(
      kept.flatMap((run) =>
        [run.step.id, ...run.step.stores].map((name) => after.rename(run, name)),
      ),
    ),
    sources: sourcesOf(fresh),
    repeated: runsBefore(fresh).flatMap(({ step }) =>
      ["sink", "mapAsync"].includes(step.kind) ? step : [],
    ),
  };
}

export function describeRepeatedCall(call: StepRun): { message: string; remedy: string } {
  const name = runsBefore([call]).find(({ step }) => step.name !== undefined)?.step.name;
  return {
    message: `the mapAsync after "${name}" feeds rebuilt and kept steps, so it would be called twice for each new record`,
    remedy: `Rebuild all steps after it with --step ${name}.`,
  };
}

/** The named steps and all steps downstream of them. */
export function findDependents(
  outline: readonly OutlineStep[],
  names: readonly string[],
): Record<"ids" | "names", Set<string>> {
  const ids = new Set<string>();
  const found = new Set(names);
  for (const { id, name, inputs } of outline) {
    if (!found.has(name ?? "") && !inputs.some((input) => ids.has(input))) continue;
    ids.add(id);
    if (name !== undefined) found.add(name);
  }
  return { ids, names: found };
}

export function offsetIn(
  offsets: readonly PartitionOffset[],
  { topic, partition }: TopicPartition,
): number | undefined {
  return offsets.find((other) => other.topic === topic && other.partition === partition)?.offset;
}

/** How far the program has ever read. During a rebuild, its committed offsets are lower. */
export function furthestOffsets(
  committed: readonly PartitionOffset[],
  rebuilds = NEVER_RESET,
): PartitionOffset[] {
  const from = rebuilds.generations[0]?.from ?? [];
  return committed.map((place) => ({
    ...place,
    offset: Math.max(place.offset, offsetIn(from, place) ?? 0),
  }));
}

/**
 * Each generation continues at its own offsets, and the group at the lowest of them. Deciding again after the group
 * has moved gives the same result, so an interrupted reset can be repeated.
 *
 * @param committed has all partitions of all sources
 */
export function decideOffsets(
  { id, earlier, steps }: RebuildScope,
  { committed, targets }: Record<"committed" | "targets", readonly PartitionOffset[]>,
): { rebuilds: Rebuilds; offsets: PartitionOffset[] } {
  const affected = committed.filter((place) =>
    [targets, ...earlier.map(({ from }) => from)].some(
      (list) => offsetIn(list, place) !== undefined,
    ),
  );
  const at = (offsetOf: (place: PartitionOffset) => number): PartitionOffset[] =>
    affected.map((place) => ({ ...place, offset: offsetOf(place) }));
  const generations = earlier.map((old): Generation => ({
    ...old,
    from: at((place) => {
      const from = offsetIn(old.from, place) ?? place.offset;
      return old.pending === undefined ? Math.max(from, place.offset) : from;
    }),
  }));
  generations.push({
    id,
    from: at((place) => offsetIn(targets, place) ?? offsetIn(generations[0]!.from, place)!),
    pending: [...new Set(targets.map(({ topic }) => topic))],
  });
  return {
    rebuilds: { generations, steps },
    offsets: at((place) => smallest(generations.map(({ from }) => offsetIn(from, place)!))),
  };
}
