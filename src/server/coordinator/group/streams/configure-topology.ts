/**
 * Finds out how many tasks a topology has, and which of its internal topics are missing: repartition topics have as many
 * partitions as what is written into them needs, changelogs one for each task.
 */

import type { MetadataImage } from "../../../metadata/image.ts";
import type { Topology } from "./streams-group-records.ts";

/** Codes of the states in responses to members. They are not errors. */
export const StreamsStatus = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const;

export interface Status {
  readonly statusCode: (typeof StreamsStatus)[keyof typeof StreamsStatus];
  readonly statusDetail: string;
}

/** An internal topic that the group needs. */
export interface MissingTopic {
  readonly name: string;
  readonly partitions: number;
  /** -1: the default of the cluster. */
  readonly replicationFactor: number;
  readonly configs: readonly { readonly key: string; readonly value: string }[];
}

export interface SubtopologyTasks {
  readonly subtopologyId: string;
  readonly taskCount: number;
  /** Whether the subtopology has state, which standby tasks copy. */
  readonly isStateful: boolean;
}

export interface ConfiguredTopology {
  /** Why the group gets no tasks; `undefined` when all topics are as they have to be. */
  readonly problem: Status | undefined;
  readonly subtopologies: readonly SubtopologyTasks[];
  readonly missingTopics: readonly MissingTopic[];
}

type Subtopology = Topology["subtopologies"][number];
type InternalTopic = Subtopology["stateChangelogTopics"][number];

/** Names in a status; a topology can have thousands of topics. */
const NAMES_MAX = 20;
const CLUSTER_DEFAULT = -1;

/** The topics do not fit each other. */
class PartitionMismatch extends Error {
  override readonly name = "PartitionMismatch";
}

/** The topics that the tasks of a subtopology read. */
export function sourceTopicsOf({ sourceTopics, repartitionSourceTopics }: Subtopology): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)];
}

/** The topics on whose partitions the tasks depend. */
export function requiredTopics({ subtopologies }: Topology): Set<string> {
  const names = new Set<string>();
  for (const part of subtopologies) {
    for (const name of sourceTopicsOf(part)) names.add(name);
    for (const { name } of part.stateChangelogTopics) names.add(name);
  }
  return names;
}

export function configureTopology(topology: Topology, image: MetadataImage): ConfiguredTopology {
  const { subtopologies } = topology;
  const countOf = (name: string): number | undefined => image.topic(name)?.partitions.length;
  const repartition = new Map(
    subtopologies.flatMap((part) => part.repartitionSourceTopics).map((one) => [one.name, one]),
  );
  const missing = subtopologies
    .flatMap((part) => part.sourceTopics)
    .filter((name) => !repartition.has(name) && countOf(name) === undefined);
  if (missing.length > 0) {
    const statusDetail = `Source topics ${namesOf(missing)} are missing.`;
    return failed({ statusCode: StreamsStatus.MISSING_SOURCE_TOPICS, statusDetail });
  }
  try {
    const counts = repartitionCounts(subtopologies, repartition, countOf);
    for (const part of subtopologies) copartition(part, repartition, counts, countOf);
    return withInternalTopics(subtopologies, repartition, counts, countOf);
  } catch (error) {
    if (!(error instanceof PartitionMismatch)) throw error;
    const statusCode = StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS;
    return failed({ statusCode, statusDetail: error.message });
  }
}

function failed(problem: Status): ConfiguredTopology {
  return { problem, subtopologies: [], missingTopics: [] };
}

type Counts = Map<string, number>;
type CountOf = (name: string) => number | undefined;

/** A repartition topic has the partitions that the topology asks for, or those of the topics that flow into it. */
function repartitionCounts(
  subtopologies: readonly Subtopology[],
  repartition: ReadonlyMap<string, InternalTopic>,
  countOf: CountOf,
): Counts {
  const counts: Counts = new Map();
  const writers = new Map<string, Subtopology[]>();
  for (const part of subtopologies) {
    for (const sink of part.repartitionSinkTopics) {
      writers.getOrInsert(sink, []).push(part);
    }
  }
  let open: string[] = [];
  for (const { name, partitions } of repartition.values()) {
    if (partitions > 0) counts.set(name, partitions);
    else open.push(name);
  }
  const sourceCounts = (name: string): (number | undefined)[] =>
    (writers.get(name) ?? [])
      .flatMap(sourceTopicsOf)
      .map((source) => (repartition.has(source) ? counts.get(source) : countOf(source)));
  /** Gives the open topics whose sources are known well enough their count, and returns the others. */
  const settle = (isEnough: (known: readonly (number | undefined)[]) => boolean): string[] =>
    open.filter((name) => {
      const known = sourceCounts(name);
      if (maxOf(known) === 0 || !isEnough(known)) return true;
      counts.set(name, maxOf(known));
      return false;
    });
  while (open.length > 0) {
    let left = settle((known) => !known.includes(undefined));
    // The others are in a cycle, or behind one. The topics that flow into it decide.
    if (left.length === open.length) left = settle(() => true);
    if (left.length === open.length) {
      throw new PartitionMismatch(
        `The number of partitions of repartition topics ${namesOf(left)} is unknown, because no source topic flows into them.`,
      );
    }
    open = left;
  }
  return counts;
}

/** Topics that are joined need the same number of partitions. */
function copartition(
  part: Subtopology,
  repartition: ReadonlyMap<string, InternalTopic>,
  counts: Counts,
  countOf: CountOf,
): void {
  for (const group of part.copartitionGroups) {
    const names = [
      ...group.sourceTopics.flatMap((i) => part.sourceTopics[i] ?? []),
      ...group.repartitionSourceTopics.flatMap((i) => part.repartitionSourceTopics[i]?.name ?? []),
    ];
    const isFixed = (name: string): boolean => (repartition.get(name)?.partitions ?? 1) > 0;
    const known = (name: string): number | undefined => counts.get(name) ?? countOf(name);
    const fixed = names.filter(isFixed);
    const wanted = maxOf((fixed.length > 0 ? fixed : names).map(known));
    if (fixed.some((name) => known(name) !== wanted)) {
      const found = fixed.map((name) => `${name}=${known(name)}`);
      throw new PartitionMismatch(
        `Following topics do not have the same number of partitions: [${namesOf(found)}]`,
      );
    }
    for (const name of names) if (!isFixed(name)) counts.set(name, wanted);
  }
}

function withInternalTopics(
  subtopologies: readonly Subtopology[],
  repartition: ReadonlyMap<string, InternalTopic>,
  counts: Counts,
  countOf: CountOf,
): ConfiguredTopology {
  const internal = new Map<string, MissingTopic>();
  for (const topic of repartition.values()) {
    internal.set(topic.name, internalTopic(topic, counts.get(topic.name)!));
  }
  const tasks: SubtopologyTasks[] = [];
  for (const part of subtopologies) {
    const { subtopologyId, stateChangelogTopics } = part;
    const taskCount = maxOf(sourceTopicsOf(part).map((name) => counts.get(name) ?? countOf(name)));
    for (const topic of stateChangelogTopics) {
      // A source topic can be the changelog of the table that is read from it.
      if (!part.sourceTopics.includes(topic.name)) {
        internal.set(topic.name, internalTopic(topic, taskCount));
      }
    }
    tasks.push({ subtopologyId, taskCount, isStateful: stateChangelogTopics.length > 0 });
  }
  const missingTopics: MissingTopic[] = [];
  for (const topic of internal.values()) {
    const found = countOf(topic.name);
    if (found === undefined) missingTopics.push(topic);
    else if (found !== topic.partitions) {
      throw new PartitionMismatch(
        `Existing topic ${topic.name} has different number of partitions: expected ${topic.partitions}, found ${found}`,
      );
    }
  }
  if (missingTopics.length === 0) {
    return { problem: undefined, subtopologies: tasks, missingTopics };
  }
  const statusCode = StreamsStatus.MISSING_INTERNAL_TOPICS;
  const statusDetail = `Internal topics are missing: ${namesOf(missingTopics.map(({ name }) => name))}`;
  return { problem: { statusCode, statusDetail }, subtopologies: tasks, missingTopics };
}

function internalTopic(topic: InternalTopic, partitions: number): MissingTopic {
  const { name, replicationFactor, topicConfigs } = topic;
  return {
    name,
    partitions,
    replicationFactor: replicationFactor === 0 ? CLUSTER_DEFAULT : replicationFactor,
    configs: topicConfigs,
  };
}

function maxOf(counts: readonly (number | undefined)[]): number {
  let max = 0;
  for (const count of counts) if (count !== undefined && count > max) max = count;
  return max;
}

function namesOf(names: readonly string[]): string {
  const sorted = [...new Set(names)].sort();
  const more = sorted.length - NAMES_MAX;
  const shown = sorted.slice(0, NAMES_MAX).join(", ");
  return more > 0 ? `${shown} and ${more} more` : shown;
}
