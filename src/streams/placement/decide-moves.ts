import { largest } from "../../core/lists.ts";
import { createKeyForm } from "../keys/key-form.ts";
import { RegistryKeys } from "../keys/registry-keys.ts";
import type { Manifest } from "../manifest/manifest.ts";
import { moveName } from "../topology/moved-sources.ts";
import type { KeyGroup, Plan, SourceMove } from "../topology/plan.ts";
import { deviates, type Partitioner } from "./partitioner-sample.ts";

export interface SourceFacts {
  readonly partitionsOf: (source: string) => number;
  readonly previous?: Pick<Manifest, "inputs" | "topics"> | undefined;
  readonly partitioners?: ReadonlyMap<string, Partitioner>;
  /** The sources of which the program has committed keys that murmur2 puts into other partitions. */
  readonly misplaced?: readonly string[];
}

export interface Placement {
  readonly moves: readonly SourceMove[];
  /** The sources that are read directly, on the condition that murmur2 places all their keys. */
  readonly watched: readonly string[];
}

/** Decides which sources of a declared plan pass a repartition, so that equal keys reach the same task. */
export function decideMoves(plan: Plan, facts: SourceFacts): Placement {
  const stored = storedMoves(plan, facts.previous);
  const groups = plan.keyGroups
    .filter((group) => mayMove(group, facts))
    .map((group) => decideGroup(plan, group, facts, stored));
  return {
    moves: [...stored, ...groups.flatMap(({ moves }) => moves)],
    watched: groups.flatMap(({ watched }) => watched),
  };
}

/**
 * A source without a join works with any one partitioner, so it moves only if it has keys of both defaults. A
 * custom partitioner may spread a key on purpose, for an aggregation in two stages.
 */
function mayMove({ topics, sources }: KeyGroup, { partitioners }: SourceFacts): boolean {
  if (sources.length === 0) return false;
  const partitioner = partitioners?.get(topics[0]!);
  return topics.length > 1 || partitioner === "murmur2" || partitioner === "mixed";
}

/** A move stays for as long as its source has state, because it has placed that state. */
export function storedMoves(plan: Plan, manifest: SourceFacts["previous"]): SourceMove[] {
  return plan.keyGroups
    .flatMap(({ sources }) => sources)
    .flatMap(({ name: topic }) => {
      const found = manifest?.topics.find(({ format }) => format["moves"] === topic);
      if (found === undefined) return [];
      const isCanonical = found.name.startsWith(moveName({ topic, isCanonical: true }));
      return { topic, isCanonical, partitions: found.partitions };
    });
}

const UNCHANGED: Placement = { moves: [], watched: [] };

function decideGroup(
  plan: Plan,
  group: KeyGroup,
  facts: SourceFacts,
  stored: readonly SourceMove[],
): Placement {
  const { previous, partitionsOf, partitioners, misplaced = [] } = facts;
  const kept = stored.filter(({ topic }) => group.topics.includes(topic));
  const direct = group.sources
    .map(({ name }) => name)
    .filter((name) => !kept.some(({ topic }) => topic === name));
  const repartitions = plan.repartitions.filter(({ topic }) => group.topics.includes(topic));
  const existing = repartitions.flatMap(
    ({ name }) =>
      previous?.topics.find((old) => old.role === "repartition" && old.name === name) ?? [],
  );
  const known = previous?.inputs.filter(({ topic }) => direct.includes(topic)) ?? [];
  const stateful = known.filter(({ topic }) =>
    previous?.topics.some(
      ({ role, inputs }) => role === "changelog" && (inputs?.includes(topic) ?? true),
    ),
  );
  // The manifest refuses a source that has outgrown its state.
  if (stateful.some(({ topic, partitions }) => partitionsOf(topic) > partitions)) return UNCHANGED;
  const fitting = direct.filter((topic) => !deviates(partitioners?.get(topic)));
  const partitions =
    [...repartitions, ...kept, ...existing, ...stateful].find((fixed) => fixed.partitions)
      ?.partitions ?? largest((fitting.length > 0 ? fitting : direct).map(partitionsOf));
  if (direct.every((topic) => partitionsOf(topic) === partitions)) {
    const isNew = kept.length + existing.length + known.length < group.topics.length;
    const isPlacedByProducers = !isNew && direct.some((topic) => misplaced.includes(topic));
    const doProducersAgree = ["crc32", "custom"].some((shared) =>
      group.topics.every((topic) => direct.includes(topic) && partitioners?.get(topic) === shared),
    );
    if (partitions === 1 || isPlacedByProducers || doProducersAgree) return UNCHANGED;
  }
  const staying = fitting.filter((topic) => partitionsOf(topic) === partitions);
  const form = createKeyForm(group.sources[0]!.key);
  // Canonical keys meet however their producers have encoded them, but existing rows are placed by their bytes.
  const isEmpty = kept.length + existing.length + stateful.length === 0;
  const mayRecode = isEmpty && form.hasSeveralEncodings && staying.length < direct.length;
  const isCanonical = mayRecode || kept.some((move) => move.isCanonical);
  // The bytes of a key with a schema may depend on a header, which a repartition drops.
  if (!isCanonical && form instanceof RegistryKeys) return UNCHANGED;
  const watched = isCanonical ? [] : staying;
  return {
    moves: direct.flatMap((topic) =>
      watched.includes(topic) ? [] : { topic, partitions, isCanonical },
    ),
    watched: partitions === 1 ? [] : watched,
  };
}
