import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { isInternalTopic } from "../../admin/names/internal-topics.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem } from "../terminal/problem.ts";
import { matching, namesMatching, notFound } from "../parsing/name-patterns.ts";
import { findTopicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { brokerError } from "../../../libraries/client/errors/errors.ts";
import type { Needs } from "../../../libraries/client/errors/missing-permission.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { choosePartitions, parsePartitions } from "../../changes/input/partitions.ts";

/** The topic names of a command: the arguments, or with `--regex` the names that match them. */
export async function topicNames(
  cluster: Cluster,
  args: readonly string[],
  options: { readonly regex: boolean; readonly internal: boolean },
): Promise<readonly string[]> {
  if (!options.regex) return args;
  const found = await matchingTopics(cluster, args, options);
  if (found.length > 0) return found;
  const [internal] = namesMatching("topic", args, await allTopicNames(cluster));
  throw new Problem(
    "MLD3010",
    `only internal topics match ${args.join(" or ")}, such as ${internal}`,
    {
      exitCode: ExitCode.notFound,
      remedy: "add --internal if you mean them",
    },
  );
}

/** The names that match patterns. An internal topic needs `internal` or its exact name, so that `.*` cannot destroy it. */
export async function matchingTopics(
  cluster: Cluster,
  patterns: readonly string[],
  { internal }: { readonly internal: boolean },
): Promise<string[]> {
  const topics = await listTopics(cluster, { includeInternal: true });
  const found = matching(topics, patterns, ({ name }) => name);
  const wanted = found.map(({ name }) => name);
  if (internal) return wanted;
  const owners = await findTopicOwners(cluster, { all: topics.map(({ name }) => name), wanted });
  return found
    .filter(
      (topic) => !isInternalTopic(topic, owners.get(topic.name)) || patterns.includes(topic.name),
    )
    .map(({ name }) => name);
}

export async function allTopicNames(cluster: Cluster): Promise<string[]> {
  const topics = await listTopics(cluster, { includeInternal: true });
  return topics.map(({ name }) => name);
}

/** The problem of an unknown topic, with the most similar name as a hint. */
export async function missingTopic(cluster: Cluster, name: string): Promise<Problem> {
  return notFound("topic", name, await allTopicNames(cluster));
}

/** The partitions of texts such as `orders` and `orders:0,1`. Throws a problem for one that does not exist. */
export async function partitionsOf(
  cluster: Cluster,
  texts: readonly string[],
): Promise<TopicPartition[]> {
  return choosePartitions(texts.map(parsePartitions), (topic) =>
    partitionNumbersOf(cluster, topic),
  );
}

/** The numbers of the partitions of a topic, in order. A refusal names the `needs` of the caller. */
export async function partitionNumbersOf(
  cluster: Cluster,
  topic: string,
  needs?: Needs,
): Promise<number[]> {
  const [found] = await cluster.metadataOf([topic]);
  if (found?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    throw brokerError(found.errorCode, { api: "Metadata", topic, needs });
  if (found === undefined || found.name === null || found.partitions.length === 0) {
    throw await missingTopic(cluster, topic);
  }
  return found.partitions.map(({ partitionIndex }) => partitionIndex).sort((a, b) => a - b);
}
