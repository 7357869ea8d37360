import { pushAll } from "../../../common/core/lists.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
  type DescribeTopicPartitionsResponse,
} from "../../../common/protocol/messages/describe-topic-partitions.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import type { TopicMetadata } from "../cluster/metadata-cache.ts";
import { AuthorizationError, throwOnError } from "../errors/errors.ts";
import { metadataCall, requestTopics } from "../cluster/metadata-refresher.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { Cluster, PartitionMetadata } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { flag, whole } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import { aclOperationsOf, type AclOperation } from "./names/acl-operations.ts";
import type { Outcome } from "./outcome.ts";
import { byAnyBroker, byBroker } from "./requests/routes.ts";
import { resultOf, type Settle } from "./requests/settle.ts";
import { selectorContext, selectorName, type TopicSelector } from "./topics.ts";
import { orNull } from "./names/enumeration.ts";

const describePartitionsCall = apiCall(
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
);

/** The largest page of a broker by default (`max.request.partition.size.limit`). */
const PARTITIONS_PER_ANSWER = 2_000;

/** A partition in the cluster's metadata. Replicas are broker ids. */
export interface PartitionDescription {
  readonly partition: number;
  /** The leader; null while the partition has none. */
  readonly leader: number | null;
  readonly leaderEpoch: number | null;
  /** The replicas. The first one is the preferred leader. */
  readonly replicas: readonly number[];
  /** The in-sync replicas, including the leader. */
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
  /** Replicas that may become leader although they are not in sync (KIP-966); null if the broker does not send them. */
  readonly eligibleLeaderReplicas: readonly number[] | null;
  /** The last known eligible leader replicas, if the partition no longer has any (KIP-966). */
  readonly lastKnownElr: readonly number[] | null;
}

/** A topic in the cluster's metadata. */
export interface TopicDescription {
  readonly name: string;
  /** The id of the topic; null if the broker does not support topic ids (KIP-516). */
  readonly topicId: string | null;
  /** Whether the topic is an internal topic of Kafka, such as `__consumer_offsets`. */
  readonly isInternal: boolean;
  /** The partitions, sorted by number. */
  readonly partitions: readonly PartitionDescription[];
  /** The number of replicas of the topic's first partition. */
  readonly replicationFactor: number;
  /** The operations that this client may perform on the topic, if requested (KIP-430). */
  readonly authorizedOperations: readonly AclOperation[] | null;
}

export const listTopicsOptions = declareOptions({
  ...callFields,
  /** Includes internal topics. Default false. */
  includeInternal: flag().or(false),
});

/** Options for listing topics. */
export interface ListTopicsOptions extends TypeOf<typeof listTopicsOptions>, Named {}

export const describeTopicsOptions = declareOptions({
  ...callFields,
  includeAuthorizedOperations: flag(),
  /** The maximum number of partitions in one response. Default: 2000, which brokers may lower. */
  partitionsPerAnswer: whole(),
});

/** Options for describing topics. */
export interface DescribeTopicsOptions extends TypeOf<typeof describeTopicsOptions>, Named {}

export async function listTopics(
  cluster: Cluster,
  options: ListTopicsOptions = {},
): Promise<readonly TopicDescription[]> {
  return listOf(await cluster.metadataOf(null, options), options);
}

/** All topics as one broker knows them, with the internal ones. */
export async function listTopicsAt(
  connection: BrokerConnection,
  bounds: RequestOptions,
): Promise<readonly TopicDescription[]> {
  const { errorCode, topics } = await requestTopics(connection, null, bounds);
  throwOnError(errorCode, { broker: connection.where, api: "Metadata" });
  return listOf(topics, { includeInternal: true });
}

/**
 * Returns the given topics that this client may not read. A missing topic counts only if the client may not
 * describe it.
 */
export async function unreadableTopics(
  cluster: Cluster,
  topics: readonly string[],
): Promise<readonly string[]> {
  const outcomes = await describeTopics(cluster, topics, { includeAuthorizedOperations: true });
  return outcomes.flatMap(({ name, value, error }) => {
    if (error instanceof AuthorizationError) return [name];
    if (error !== undefined && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    return value?.authorizedOperations?.includes("read") === false ? [name] : [];
  });
}

function listOf(topics: readonly TopicMetadata[], options: ListTopicsOptions): TopicDescription[] {
  const described: TopicDescription[] = [];
  for (const topic of topics) {
    if (topic.name === null || (topic.isInternal && options.includeInternal !== true)) continue;
    described.push(descriptionOf(topic, topic.partitions, false));
  }
  return described.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Describes topics by name or id; one outcome for each. Names are requested in pages if the broker supports it
 * (DescribeTopicPartitions, KIP-966), which adds eligible leader replicas. With `brokerId`, that broker is asked instead of any.
 */
export async function describeTopics(
  cluster: Cluster,
  topics: readonly TopicSelector[],
  options: DescribeTopicsOptions = {},
  brokerId?: number,
): Promise<readonly Outcome<TopicDescription>[]> {
  const deadline = cluster.deadline(options);
  const send: typeof byBroker = brokerId === undefined ? byAnyBroker : byBroker;
  const settled = await send<TopicSelector, TopicDescription>({
    cluster,
    brokerOf: () => brokerId,
    items: topics,
    deadline,
    contextOf: (topic) => selectorContext("Metadata", topic),
    async ask(connection, items, settle) {
      const names = items.filter((item) => typeof item === "string");
      const ids = items.filter((item) => typeof item !== "string");
      const paged = connection.versionOf(describePartitionsCall) !== undefined;
      const byMetadata = paged ? ids : items;
      if (paged && names.length > 0) {
        await describeInPages({ cluster, connection, deadline, options }, names, settle);
      }
      if (byMetadata.length > 0) {
        await describeByMetadata({ cluster, connection, deadline, options }, byMetadata, settle);
      }
    },
  });
  return topics.map((topic) => ({ name: selectorName(topic), ...resultOf(settled, topic) }));
}

interface Describing {
  readonly cluster: Cluster;
  readonly connection: BrokerConnection;
  readonly deadline: Deadline;
  readonly options: DescribeTopicsOptions;
}

type PagedTopic = ElementOf<DescribeTopicPartitionsResponse["topics"]>;

async function describeInPages(
  { cluster, connection, deadline, options }: Describing,
  names: readonly string[],
  settle: Settle<TopicSelector, TopicDescription>,
): Promise<void> {
  const { includeAuthorizedOperations: withOperations = false } = options;
  const limit = options.partitionsPerAnswer ?? PARTITIONS_PER_ANSWER;
  const partitions = new Map<string, WirePartition[]>();
  const heads = new Map<string, PagedTopic>();
  let left = [...names].sort();
  let cursor: DescribeTopicPartitionsResponse["nextCursor"] = null;
  do {
    const body = {
      topics: left.map((name) => ({ name })),
      responsePartitionLimit: limit,
      cursor,
    };
    const bounds = cluster.bounds(deadline);
    const response: DescribeTopicPartitionsResponse = await connection.request(
      describePartitionsCall,
      body,
      bounds,
    );
    for (const topic of response.topics) {
      const name = topic.name ?? "";
      heads.set(name, topic);
      const before = partitions.get(name);
      if (before === undefined) partitions.set(name, [...topic.partitions]);
      else pushAll(before, topic.partitions);
    }
    const next: DescribeTopicPartitionsResponse["nextCursor"] = response.nextCursor;
    if (next !== null) left = left.filter((name) => name >= next.topicName);
    cursor = next;
    deadline.check();
  } while (cursor !== null);
  for (const name of names) {
    settle.answered(name, heads.get(name), (head) =>
      descriptionOf(head, partitions.get(name) ?? [], withOperations),
    );
  }
}

async function describeByMetadata(
  { cluster, connection, deadline, options }: Describing,
  items: readonly TopicSelector[],
  settle: Settle<TopicSelector, TopicDescription>,
): Promise<void> {
  const { includeAuthorizedOperations: withOperations = false } = options;
  const body = {
    topics: items.map((item) =>
      typeof item === "string" ? { name: item } : { name: null, topicId: item.topicId },
    ),
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: withOperations,
  };
  const response = await connection.request(metadataCall, body, cluster.bounds(deadline));
  const byName = new Map(response.topics.map((topic) => [topic.name, topic]));
  const byId = new Map(response.topics.map((topic) => [topic.topicId, topic]));
  for (const item of items) {
    const topic = typeof item === "string" ? byName.get(item) : byId.get(item.topicId);
    if (topic === undefined) continue;
    // The topic exists, but one of its partitions has no leader.
    const isThere = topic.errorCode === ErrorCode.LEADER_NOT_AVAILABLE;
    const errorCode = isThere ? ErrorCode.NONE : topic.errorCode;
    settle.answered(item, { errorCode }, () =>
      descriptionOf(topic, topic.partitions, withOperations),
    );
  }
}

/** Metadata lacks the eligible leader replicas. */
type WirePartition = PartitionMetadata & Partial<ElementOf<PagedTopic["partitions"]>>;

function descriptionOf(
  topic: Omit<TopicMetadata, "partitions">,
  wire: readonly WirePartition[],
  withOperations: boolean,
): TopicDescription {
  const { name, topicId, isInternal, topicAuthorizedOperations } = topic;
  const partitions = wire.map(partitionOf).sort((a, b) => a.partition - b.partition);
  return {
    name: name ?? "",
    topicId: topicId === ZERO_UUID ? null : topicId,
    isInternal,
    partitions,
    replicationFactor: partitions[0]?.replicas.length ?? 0,
    authorizedOperations: withOperations ? aclOperationsOf(topicAuthorizedOperations) : null,
  };
}

function partitionOf(wire: WirePartition): PartitionDescription {
  return {
    partition: wire.partitionIndex,
    leader: orNull(wire.leaderId),
    leaderEpoch: orNull(wire.leaderEpoch),
    replicas: wire.replicaNodes,
    isr: wire.isrNodes,
    offlineReplicas: wire.offlineReplicas,
    eligibleLeaderReplicas: wire.eligibleLeaderReplicas ?? null,
    lastKnownElr: wire.lastKnownElr ?? null,
  };
}
