import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { compareText } from "../../../common/core/lists.ts";
import {
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponseInput,
} from "../../../common/protocol/messages/describe-topic-partitions.ts";
import { MetadataRights } from "../authorization/metadata-rights.ts";
import { isInternalTopic } from "../metadata/internal-topics.ts";
import type { TopicImage } from "../../metadata/image.ts";
import type { RequestContext } from "../request/request-context.ts";
import { invalidTopicName } from "../../controller/rules/topic-names.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<"config" | "metadata">;

type TopicAnswer = NonNullable<DescribeTopicPartitionsResponseInput["topics"]>[number];
type PartitionAnswer = NonNullable<TopicAnswer["partitions"]>[number];

/** Responses always list the operations on topics. */
const operationsAsked = {
  includeTopicAuthorizedOperations: true,
  includeClusterAuthorizedOperations: false,
};

/**
 * DescribeTopicPartitions, version 0 (KIP-966). Topics are in order of their names. A response has
 * at most `max.request.partition.size.limit` partitions, and a cursor to continue from.
 */
function handle(
  request: DescribeTopicPartitionsRequest,
  context: RequestContext,
  broker: Parts,
): DescribeTopicPartitionsResponseInput {
  const { cursor } = request;
  const all = request.topics.length === 0;
  const asked = all
    ? broker.metadata.topics().map((topic) => topic.name)
    : [...new Set(request.topics.map((topic) => topic.name))];
  const isLost = cursor !== null && !all && !asked.includes(cursor.topicName);
  if (isLost || (cursor !== null && cursor.partitionIndex < 0)) return refuseCursor(request);
  const rest =
    cursor === null ? asked : asked.filter((name) => compareText(name, cursor.topicName) >= 0);
  const rights = new MetadataRights(context.access, operationsAsked, all);
  const names = rest.filter((name) => rights.mayDescribe(name)).sort(compareText);
  const denied = all ? [] : rest.filter((name) => !rights.mayDescribe(name)).map(deny);
  let left = Math.max(
    1,
    Math.min(request.responsePartitionLimit, broker.config.get("max.request.partition.size.limit")),
  );
  const topics: TopicAnswer[] = [];
  for (const name of names) {
    if (left === 0) {
      const nextCursor = { topicName: name, partitionIndex: 0 };
      return { topics: [...topics, ...denied], nextCursor };
    }
    const topic = broker.metadata.image.topic(name);
    if (topic === undefined) {
      topics.push(refuse(name, rights));
      continue;
    }
    const from = cursor !== null && cursor.topicName === name ? cursor.partitionIndex : 0;
    const to = Math.max(from, Math.min(topic.partitions.length, from + left));
    topics.push(describeTopic(broker, topic, { from, to }, rights));
    left -= to - from;
    if (to < topic.partitions.length) {
      const nextCursor = { topicName: name, partitionIndex: to };
      return { topics: [...topics, ...denied], nextCursor };
    }
  }
  return { topics: [...topics, ...denied], nextCursor: null };
}

/** Refuses a cursor at a topic that the request does not name, or before the first partition. */
function refuseCursor(
  request: DescribeTopicPartitionsRequest,
): DescribeTopicPartitionsResponseInput {
  return {
    topics: request.topics.map(({ name }) => ({ errorCode: ErrorCode.INVALID_REQUEST, name })),
  };
}

/** The same whether the topic exists or not. */
function deny(name: string): TopicAnswer {
  return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, name };
}

function refuse(name: string, rights: MetadataRights): TopicAnswer {
  const errorCode =
    invalidTopicName(name) === undefined
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.INVALID_TOPIC_EXCEPTION;
  return { errorCode, name, topicAuthorizedOperations: rights.topicOperations(name) };
}

function describeTopic(
  broker: Parts,
  topic: TopicImage,
  { from, to }: { readonly from: number; readonly to: number },
  rights: MetadataRights,
): TopicAnswer {
  const states = broker.metadata.partitionsForClients(topic);
  const partitions: PartitionAnswer[] = [];
  for (let index = from; index < to; index++) {
    const partition = states[index]!;
    partitions.push({
      errorCode: partition.leader < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE,
      partitionIndex: index,
      leaderId: partition.leader,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes: partition.replicas,
      isrNodes: partition.isr,
      eligibleLeaderReplicas: partition.eligibleLeaderReplicas,
      lastKnownElr: partition.lastKnownElr,
      offlineReplicas: broker.metadata.offlineReplicas(partition),
    });
  }
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions,
    topicAuthorizedOperations: rights.topicOperations(topic.name),
  };
}

export const describeTopicPartitions = route(
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
  handle,
);
