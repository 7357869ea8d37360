import { callOptions } from "../../client/calls/requests/routes.ts";
import type { TopicMetadata } from "../../client/cluster/cluster.ts";
import { throwOnError } from "../../client/errors/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { protocolError } from "../errors/translate.ts";
import { toPartitionMetadata } from "../partition-metadata.ts";
import { checkArray, checkName } from "./arguments.ts";
import { asDeclared, type Call, type Run } from "./call.ts";
import type { ClusterDescription, ITopicMetadata } from "./types.ts";

/** Lists the names of all topics, including internal ones. */
export function listTopics(run: Run): Promise<string[]> {
  return run(async ({ cluster, deadline }) => {
    const topics = await cluster.metadataOf(null, callOptions(deadline));
    return topics.flatMap(({ name }) => name ?? []);
  });
}

/** Describes the partitions of topics, or of all topics if none is named. */
export async function fetchTopicMetadata(
  run: Run,
  options: { topics?: string[] } = {},
): Promise<{ topics: ITopicMetadata[] }> {
  const names = options.topics ?? [];
  checkArray(names, "topics array");
  for (const name of names) checkName(name, "topic");
  const topics = await run((call) => topicsWithLeaders(call, names.length === 0 ? null : names));
  return {
    topics: topics.map(({ name, partitions }) => ({
      name: name ?? "",
      partitions: toPartitionMetadata(partitions),
    })),
  };
}

/** Requests metadata until every partition has a leader. A topic that does not exist is an error at once. */
function topicsWithLeaders(
  { cluster, deadline }: Call,
  names: readonly string[] | null,
): Promise<readonly TopicMetadata[]> {
  return deadline.retry(async () => {
    const topics = await cluster.metadataOf(names, callOptions(deadline));
    const missing = topics.find(
      ({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    );
    if (missing !== undefined) throw unknownTopic(missing.name ?? "");
    topics.forEach(checkLeaders);
    return topics;
  });
}

/** Throws the error of a topic or of one of its partitions, such as a missing leader. */
export function checkLeaders({ name, errorCode, partitions }: TopicMetadata): void {
  const topic = name ?? undefined;
  throwOnError(errorCode, { topic });
  for (const partition of partitions) {
    throwOnError(partition.errorCode, { topic, partition: partition.partitionIndex });
  }
}

function unknownTopic(topic: string): Error {
  return protocolError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `there is no topic ${topic}`);
}

/** The numbers of the partitions of a topic, in ascending order. */
export async function partitionsOf(call: Call, topic: string): Promise<number[]> {
  const topics = await topicsWithLeaders(call, [topic]);
  return topics
    .flatMap(({ partitions }) => partitions.map(({ partitionIndex }) => partitionIndex))
    .sort((a, b) => a - b);
}

export function describeCluster(run: Run): Promise<ClusterDescription> {
  return run(async ({ cluster, deadline }) => {
    await cluster.metadataOf([], callOptions(deadline));
    const { brokers, controllerId, clusterId } = cluster;
    return {
      brokers: Array.from(brokers.values(), ({ nodeId, host, port }) => ({ nodeId, host, port })),
      controller: controllerId < 0 ? null : controllerId,
      clusterId: asDeclared<string>(clusterId),
    };
  });
}
