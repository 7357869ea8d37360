import type { TopicMetadata } from "../../../client/cluster/cluster.ts";
import { listOffsets, OffsetSpec } from "../../../client/consumer/positions/list-offsets.ts";
import { brokerError } from "../../../client/errors/errors.ts";
import { fetchOffsets } from "../../../client/group/group-offsets.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { describeGroups } from "../../admin/groups.ts";
import type { GroupDescriptions } from "../../admin/types.ts";
import type { ClientOwner } from "../../connection/client-owner.ts";
import { KafkaJSBrokerNotFound, KafkaJSTopicMetadataNotLoaded } from "../../errors/errors.ts";
import { toPartitionMetadata, type PartitionMetadata } from "../../partition-metadata.ts";
import type { TopicOffsets } from "../../producer/types.ts";
import { brokerRequests } from "./broker-requests.ts";
import type { BrokerMetadata, Cluster, CoordinatorMetadata, TopicOffsetQuery } from "./types.ts";

/** How long a topic may be unknown after the request to create it. Later the broker evidently creates no topics. */
const CREATION_MS = 3_000;
const CREATION_PAUSE_MS = 50;

export interface AssignerClusterOptions {
  readonly createsTopics: boolean;
  readonly readCommitted: boolean;
}

/** The `cluster` that assigners get. It also loads the metadata of the topics that the consumer subscribes to. */
export class AssignerCluster implements Cluster {
  readonly #owner: ClientOwner;
  readonly #options: AssignerClusterOptions;
  /** The topics that existed when they were added. */
  readonly targetTopics = new Set<string>();

  constructor(owner: ClientOwner, options: AssignerClusterOptions) {
    this.#owner = owner;
    this.#options = options;
  }

  isConnected(): boolean {
    return this.#owner.current !== undefined;
  }

  async connect(): Promise<void> {
    await this.#owner.client();
  }

  disconnect(): Promise<void> {
    return this.#owner.disconnect();
  }

  findTopicPartitionMetadata(topic: string): PartitionMetadata[] {
    const cluster = this.#owner.current?.cluster;
    if (cluster === undefined) {
      const message = `Topic metadata not loaded: the partitions of ${topic} are not known before the consumer connects`;
      throw new KafkaJSTopicMetadataNotLoaded(message, { topic });
    }
    return toPartitionMetadata(cluster.knownTopic(topic)?.partitions ?? []);
  }

  findLeaderForPartitions(topic: string, partitions: number[]): Record<string, number[]> {
    const known = this.findTopicPartitionMetadata(topic);
    const leaders = new Map(known.map(({ partitionId, leader }) => [partitionId, leader]));
    const existing = partitions.map(Number).filter((partition) => leaders.has(partition));
    return Object.fromEntries(Map.groupBy(existing, (partition) => String(leaders.get(partition))));
  }

  metadata({ topics = [] }: { topics?: string[] } = {}): Promise<BrokerMetadata> {
    return this.#owner.call(async ({ cluster }, bounds) => {
      const found = await cluster.metadataOf(topics.length === 0 ? null : topics, bounds);
      return {
        // The rack is null without one, which kafkajs also returns despite its types.
        brokers: [...cluster.brokers.values()].map(({ nodeId, host, port, rack }) => ({
          nodeId,
          host,
          port,
          rack: rack!,
        })),
        clusterId: cluster.clusterId,
        controllerId: cluster.controllerId,
        topicMetadata: found.map(({ name, errorCode, isInternal, partitions }) => ({
          topicErrorCode: errorCode,
          topic: name ?? "",
          isInternal,
          partitionMetadata: toPartitionMetadata(partitions),
        })),
      };
    });
  }

  addTargetTopic(topic: string): Promise<void> {
    return this.addMultipleTargetTopics([topic]);
  }

  /** Creates missing topics if that is allowed, and waits until they exist. Rejects with the error of a topic. */
  addMultipleTargetTopics(topics: string[]): Promise<void> {
    const create = this.#options.createsTopics;
    return this.#owner.call(async ({ cluster }, bounds) => {
      const deadline = cluster.deadline(bounds);
      const creation = cluster.deadline({ timeoutMs: create ? CREATION_MS : 0 });
      for (;;) {
        const timeoutMs = deadline.remainingMs();
        const found = await cluster.metadataOf(topics, { timeoutMs, create });
        const failed = found.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
        if (failed.length === 0) break;
        const refused = failed.find((topic) => !mayAppear(topic, creation.remainingMs() > 0));
        const { errorCode, name } = refused ?? failed[0]!;
        const error = brokerError(errorCode, { topic: name ?? "" });
        if (refused !== undefined) throw error;
        await deadline.wait(CREATION_PAUSE_MS);
        deadline.check(error);
      }
      for (const topic of topics) this.targetTopics.add(topic);
    });
  }

  refreshMetadata(): Promise<void> {
    const create = this.#options.createsTopics;
    return this.#owner.call(async ({ cluster }, bounds) => {
      await cluster.metadataOf([...this.targetTopics], { ...bounds, create });
    });
  }

  /** The client refreshes the topics that it knows by itself. */
  async refreshMetadataIfNecessary(): Promise<void> {
    const cluster = this.#owner.current?.cluster;
    const isKnown = (topic: string): boolean => cluster?.knownTopic(topic) !== undefined;
    if (cluster === undefined || ![...this.targetTopics].every(isKnown))
      await this.refreshMetadata();
  }

  getNodeIds(): number[] {
    const nodeIds: unknown[] = Array.from(
      this.#owner.current?.cluster.brokers.keys() ?? [],
      String,
    );
    return nodeIds as number[];
  }

  removeBroker(): void {
    this.#owner.current?.cluster.forget(brokerError(ErrorCode.NOT_LEADER_OR_FOLLOWER, {}));
  }

  async findBroker({ nodeId }: { nodeId: string | number }): Promise<object> {
    const { cluster } = await this.#owner.client();
    if (!cluster.brokers.has(Number(nodeId))) {
      throw new KafkaJSBrokerNotFound(`Broker ${nodeId} not found in the cached metadata`);
    }
    return this.#broker(Number(nodeId));
  }

  async findControllerBroker(): Promise<object> {
    const { cluster } = await this.#owner.client();
    return this.findBroker({ nodeId: cluster.controllerId });
  }

  async findGroupCoordinator(group: { groupId: string }): Promise<object> {
    return this.#broker((await this.findGroupCoordinatorMetadata(group)).coordinator.nodeId);
  }

  findGroupCoordinatorMetadata({ groupId }: { groupId: string }): Promise<CoordinatorMetadata> {
    return this.#owner.call(({ cluster }, bounds) => {
      const deadline = cluster.deadline(bounds);
      return deadline.retry(async () => {
        const nodeId = await cluster.coordinatorNodeOf(groupId, deadline);
        if (!cluster.brokers.has(nodeId)) await cluster.metadataOf([], bounds);
        const broker = cluster.brokers.get(nodeId);
        if (broker === undefined) throw brokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, {});
        return { errorCode: 0, coordinator: { nodeId, host: broker.host, port: broker.port } };
      });
    });
  }

  defaultOffset({ fromBeginning }: { fromBeginning?: boolean | undefined }): number {
    return fromBeginning ? OffsetSpec.earliest : OffsetSpec.latest;
  }

  fetchTopicsOffset(topics: TopicOffsetQuery[]): Promise<TopicOffsets[]> {
    const { readCommitted } = this.#options;
    return this.#owner.call(({ cluster }, bounds) => {
      const lookups = topics.map(async (query) => {
        const { topic, partitions, fromTimestamp = this.defaultOffset(query) } = query;
        const wanted = partitions.map(({ partition }) => ({ topic, partition }));
        const options = { ...bounds, readCommitted };
        const found = await listOffsets(cluster, wanted, Number(fromTimestamp), options);
        return {
          topic,
          partitions: found.map(({ partition, offset }) => ({ partition, offset: String(offset) })),
        };
      });
      return Promise.all(lookups);
    });
  }

  describeGroups(groupIds: readonly string[]): Promise<GroupDescriptions> {
    return this.#owner.call(({ cluster }, bounds) =>
      describeGroups({ cluster, deadline: cluster.deadline(bounds) }, groupIds),
    );
  }

  /** `metadata`, `describeGroups` and `offsetFetch` go to the broker that can answer them, which may be another one. */
  #broker(nodeId: number): object {
    return {
      ...brokerRequests(this.#owner, nodeId),
      nodeId,
      // The client closes idle connections by itself, and kafkajs would connect again.
      disconnect: () => Promise.resolve(),
      isConnected: () => this.isConnected(),
      connect: () => this.connect(),
      metadata: (topics: string[] = []) => this.metadata({ topics }),
      describeGroups: ({ groupIds }: { groupIds: string[] }) => this.describeGroups(groupIds),
      offsetFetch: async ({ groupId, topics }: { groupId: string; topics: TopicOffsets[] }) => ({
        responses: await Promise.all(topics.map((topic) => this.#committed(groupId, topic))),
        errorCode: 0,
      }),
    };
  }

  #committed(group: string, { topic, partitions }: TopicOffsets): Promise<TopicOffsets> {
    return this.#owner.call(async ({ cluster }, bounds) => {
      const query = {
        group,
        partitions: partitions.map(({ partition }) => ({ topic, partition })),
      };
      const found = await fetchOffsets(cluster, query, cluster.deadline(bounds));
      const byPartition = new Map(found.map((one) => [one.partition, one]));
      return {
        topic,
        partitions: partitions.map(({ partition }) => {
          const { offset = -1, metadata = "" } = byPartition.get(partition) ?? {};
          return { partition, offset: String(offset), metadata, errorCode: 0 };
        }),
      };
    });
  }
}

function mayAppear({ errorCode }: TopicMetadata, isBeingCreated: boolean): boolean {
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return isBeingCreated;
  return errorCode === ErrorCode.LEADER_NOT_AVAILABLE;
}
