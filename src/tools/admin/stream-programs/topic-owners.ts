import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { findProgram } from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import {
  manifestTopicOf,
  possiblePrograms,
  statusTopicOf,
} from "../../../libraries/client/admin/stream-programs/program-names.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";

/** A list of topics must appear even while a manifest has no leader. */
const MANIFEST_TIMEOUT_MS = 3_000;
const INTERNAL_SUFFIX = /-(?:manifest|status|changelog|repartition)$/;

/** Maps each internal topic of a stream program to the name of that program. */
export type TopicOwners = ReadonlyMap<string, string>;

export function mayBelongToProgram(topic: string): boolean {
  return INTERNAL_SUFFIX.test(topic);
}

/**
 * Finds the programs that own the `wanted` topics. The manifests decide, because applications use
 * names such as `orders-status` too. If a manifest cannot be read, the names decide.
 */
export async function findTopicOwners(
  cluster: Cluster,
  { all, wanted = all }: { readonly all: readonly string[]; readonly wanted?: readonly string[] },
): Promise<TopicOwners> {
  const candidates = wanted.filter(mayBelongToProgram);
  const lookups = possiblePrograms(new Set(all)).map(async (program) => {
    const named = candidates.filter((topic) => topic.startsWith(`${program}-`));
    const owned = named.length === 0 ? [] : await ownedTopics(cluster, program, named);
    return owned.map((topic) => [topic, program] as const);
  });
  return new Map((await Promise.all(lookups)).flat());
}

/** The stream programs to which these topics belong. */
export async function topicOwners(
  cluster: Cluster,
  wanted: readonly string[],
): Promise<TopicOwners> {
  if (!wanted.some(mayBelongToProgram)) return new Map();
  const all = (await listTopics(cluster, {})).map(({ name }) => name);
  return findTopicOwners(cluster, { all, wanted });
}

async function ownedTopics(
  cluster: Cluster,
  program: string,
  named: readonly string[],
): Promise<string[]> {
  const fixed = [manifestTopicOf(program), statusTopicOf(program)];
  try {
    const found = await findProgram(cluster, program, { timeoutMs: MANIFEST_TIMEOUT_MS });
    return found === undefined ? [] : [...fixed, ...found.internalTopics];
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return [...fixed, ...named.filter((topic) => /-(?:changelog|repartition)$/.test(topic))];
  }
}
