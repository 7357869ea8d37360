import { ZERO_UUID } from "../../core/uuid.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import {
  metadataRequest,
  metadataResponse,
  type MetadataRequest,
  type MetadataResponseInput,
} from "../../protocol/messages/metadata.ts";
import { MetadataRights } from "../authorization/metadata-rights.ts";
import type { Answer } from "../request/answer.ts";
import { isInternalTopic } from "../metadata/internal-topics.ts";
import { inTurns, mapInSteps, type Steps } from "../turns/turns.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import type { RequestContext } from "../request/request-context.ts";
import { invalidTopicName } from "../../controller/rules/topic-names.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<
  "brokerWatches" | "clock" | "clusterId" | "config" | "metadata" | "nodeId" | "topicCreator"
>;

type TopicAnswer = NonNullable<MetadataResponseInput["topics"]>[number];
type PartitionAnswer = NonNullable<TopicAnswer["partitions"]>[number];

/** Topics after which other requests may have their turn. */
const STEP_TOPICS = 32;
/** Up to this version an empty list asks for all topics, later null does. */
const EMPTY_MEANS_ALL_VERSION = 0;
/** From here a client can forbid that topics are created. */
const AUTO_CREATION_FLAG_VERSION = 4;
/** From here a request may name topics by id alone (KIP-516). */
const TOPIC_ID_VERSION = 12;

/**
 * Metadata, versions 0 to 13. Topics that are missing and may be created on first use are created
 * before the response, so that the client can use them at once.
 *
 * v1 null for all topics. v4 auto-creation flag. v8 authorized operations (KIP-430). v9 flexible.
 * v10 and v12 topic ids (KIP-516). v13 top-level error.
 */
function handle(
  request: MetadataRequest,
  context: RequestContext,
  broker: Parts,
): Answer<MetadataResponseInput> {
  const refusal = refuseIds(context, request);
  if (refusal !== undefined) return refusal;
  return inTurns(broker.clock, metadataInSteps(broker, context, request), () => {
    context.holdsNext = true;
  });
}

function* metadataInSteps(
  broker: Parts,
  context: RequestContext,
  request: MetadataRequest,
): Steps<MetadataResponseInput> {
  const rights = new MetadataRights(context.access, request, wantsAll(context, request));
  const missing = yield* topicsToCreate(broker, context, request, rights);
  if (missing.length > 0) yield broker.topicCreator.create(missing, context);
  const settled = broker.brokerWatches?.settled();
  if (settled !== undefined) yield settled;
  return {
    brokers: broker.metadata.endpoints(context.listenerName),
    clusterId: broker.clusterId,
    controllerId: broker.nodeId,
    topics: yield* describeTopics(broker, context, request, rights),
    clusterAuthorizedOperations: rights.clusterOperations,
  };
}

function wantsAll({ apiVersion }: RequestContext, { topics }: MetadataRequest): boolean {
  return topics === null || (topics.length === 0 && apiVersion <= EMPTY_MEANS_ALL_VERSION);
}

/** Versions 10 and 11 have topic ids in the response only. */
function refuseIds(
  context: RequestContext,
  request: MetadataRequest,
): MetadataResponseInput | undefined {
  const { topics } = request;
  if (context.apiVersion >= TOPIC_ID_VERSION || topics === null) return undefined;
  if (topics.every(({ name, topicId }) => name !== null && topicId === ZERO_UUID)) return undefined;
  return {
    clusterId: null,
    controllerId: -1,
    topics: topics.map(({ name, topicId }) => ({
      errorCode: ErrorCode.INVALID_REQUEST,
      name: name ?? "",
      topicId,
    })),
  };
}

function* topicsToCreate(
  broker: Parts,
  context: RequestContext,
  request: MetadataRequest,
  rights: MetadataRights,
): Steps<string[]> {
  const allowed = request.allowAutoTopicCreation || context.apiVersion < AUTO_CREATION_FLAG_VERSION;
  if (!allowed || !broker.config.get("auto.create.topics.enable") || request.topics === null)
    return [];
  const names = new Set<string>();
  if (asksByIds(context, request.topics)) return [];
  let seen = 0;
  for (const { name } of request.topics) {
    if (++seen % STEP_TOPICS === 0) yield;
    if (name === null || invalidTopicName(name) !== undefined) continue;
    if (broker.metadata.image.topic(name) !== undefined || names.has(name)) continue;
    if (rights.mayDescribe(name) && rights.mayCreate(name)) names.add(name);
  }
  return [...names];
}

function* describeTopics(
  broker: Parts,
  context: RequestContext,
  request: MetadataRequest,
  rights: MetadataRights,
): Steps<TopicAnswer[]> {
  const { topics } = request;
  const { image } = broker.metadata;
  if (topics === null || wantsAll(context, request)) {
    const described = yield* mapInSteps(broker.metadata.topics(), STEP_TOPICS, (topic) =>
      rights.mayDescribe(topic.name) ? [describeTopic(broker, topic, rights)] : [],
    );
    return described.flat();
  }
  if (asksByIds(context, topics)) {
    const ids = yield* distinct(topics, ({ topicId }) => topicId);
    ids.delete(ZERO_UUID);
    return yield* mapInSteps(ids, STEP_TOPICS, (topicId) => {
      const topic = image.topicById(topicId);
      if (topic === undefined) {
        return { errorCode: ErrorCode.UNKNOWN_TOPIC_ID, name: null, topicId };
      }
      return rights.mayDescribe(topic.name)
        ? describeTopic(broker, topic, rights)
        : { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, name: null, topicId };
    });
  }
  const names = yield* distinct(topics, ({ name }) => name ?? "");
  return yield* mapInSteps(names, STEP_TOPICS, (name) => {
    if (rights.isRefused(name)) {
      // It looks the same whether the topic exists or not.
      return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, name };
    }
    const topic = image.topic(name);
    return topic === undefined
      ? refuse(name, rights.topicOperations(name))
      : describeTopic(broker, topic, rights);
  });
}

function* distinct<T>(items: readonly T[], keyOf: (item: T) => string): Steps<Set<string>> {
  const keys = new Set<string>();
  for (const [index, item] of items.entries()) {
    keys.add(keyOf(item));
    if ((index + 1) % STEP_TOPICS === 0) yield;
  }
  return keys;
}

/** One id is enough: names beside it are ignored. */
function asksByIds(
  context: RequestContext,
  topics: NonNullable<MetadataRequest["topics"]>,
): boolean {
  return (
    context.apiVersion >= TOPIC_ID_VERSION && topics.some(({ topicId }) => topicId !== ZERO_UUID)
  );
}

function refuse(name: string, topicAuthorizedOperations: number): TopicAnswer {
  const errorCode =
    invalidTopicName(name) === undefined
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.INVALID_TOPIC_EXCEPTION;
  return { errorCode, name, topicAuthorizedOperations };
}

function describeTopic(broker: Parts, topic: TopicImage, rights: MetadataRights): TopicAnswer {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: topic.partitions.map((partition, index) => {
      // librdkafka asks at once when a leader ends. If it is told the same leader again, it waits a second or two.
      const hasEnded = broker.brokerWatches?.hasJustEnded(partition.leader) === true;
      const leaderId = hasEnded ? NO_LEADER : partition.leader;
      const answer: PartitionAnswer = {
        errorCode: leaderId < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE,
        partitionIndex: index,
        leaderId,
        leaderEpoch: partition.leaderEpoch,
        replicaNodes: partition.replicas,
        isrNodes: partition.isr,
        offlineReplicas: broker.metadata.offlineReplicas(partition),
      };
      return answer;
    }),
    topicAuthorizedOperations: rights.topicOperations(topic.name),
  };
}

export const metadata = route(metadataRequest, metadataResponse, handle);
