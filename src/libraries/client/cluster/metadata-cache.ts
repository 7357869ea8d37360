import { ZERO_UUID, type Uuid } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { MetadataResponse } from "../../../common/protocol/messages/metadata.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";

/** A topic in a Metadata response. */
export type TopicMetadata = ElementOf<MetadataResponse["topics"]>;
/** A partition in a Metadata response. */
export type PartitionMetadata = ElementOf<TopicMetadata["partitions"]>;
/** A broker in a Metadata response. */
export type BrokerMetadata = ElementOf<MetadataResponse["brokers"]>;

/** The leader of a partition and its epoch (KIP-320), -1 if brokers send none. */
export interface LeaderAndEpoch {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

/** A cached topic. */
interface KnownTopic {
  /** Its partitions are in order of their index. */
  metadata: TopicMetadata;
  /** Whether the topic may be outdated, so that it is requested again before the next use. */
  isStale: boolean;
  /** Partitions that may be outdated. */
  readonly stalePartitions: Set<number>;
  /** Whether the topic was used since the last call of {@link MetadataCache.dropUnused}. */
  isUsed: boolean;
}

/**
 * Caches brokers and topics. A broker that lags behind may report former leaders, so the leader with the newest epoch
 * is kept for each partition (KIP-320), as long as the topic has the same id.
 */
export class MetadataCache {
  clusterId: string | null = null;
  controllerId = -1;
  readonly #brokers = new Map<number, BrokerMetadata>();
  readonly #topics = new Map<string, KnownTopic>();
  readonly #names = new Map<Uuid, string>();

  get brokers(): ReadonlyMap<number, BrokerMetadata> {
    return this.#brokers;
  }

  /** The cached topic, even if it may be outdated. */
  topic(name: string): TopicMetadata | undefined {
    const known = this.#topics.get(name);
    if (known === undefined) return undefined;
    known.isUsed = true;
    return known.metadata;
  }

  /** The cached topic, unless it may be outdated. */
  freshTopic(name: string): TopicMetadata | undefined {
    const known = this.#topics.get(name);
    if (known === undefined || isStale(known)) return undefined;
    known.isUsed = true;
    return known.metadata;
  }

  topicById(id: Uuid): TopicMetadata | undefined {
    const name = this.#names.get(id);
    return name === undefined ? undefined : this.topic(name);
  }

  /** The cached partition, even if its topic may be outdated. */
  partition(topic: string, partition: number): PartitionMetadata | undefined {
    return partitionIn(this.topic(topic), partition);
  }

  /** The leader of a partition, unless it may be outdated or its broker is not known. */
  knownLeaderOf(topic: string, partition: number): number | undefined {
    const known = this.#topics.get(topic);
    if (known === undefined || known.isStale || known.stalePartitions.has(partition)) {
      return undefined;
    }
    known.isUsed = true;
    const found = partitionIn(known.metadata, partition);
    return found !== undefined && this.#brokers.has(found.leaderId) ? found.leaderId : undefined;
  }

  /**
   * Takes a Metadata response. Its brokers replace all others, its topics replace those in the cache. A response about
   * all topics only updates topics in the cache: the others may never be used.
   */
  learn(response: MetadataResponse, isAboutAll = false): void {
    this.clusterId = response.clusterId;
    this.controllerId = response.controllerId;
    this.#setBrokers(response.brokers);
    for (const topic of response.topics) {
      if (!isAboutAll || this.#topics.has(topic.name ?? "")) this.#learnTopic(topic);
    }
  }

  /**
   * Takes only the newer leaders of a response that may come from a broker with old metadata. Its brokers replace the
   * others unless it has an older leader. Returns whether they have.
   */
  learnElections({ brokers, topics }: MetadataResponse): boolean {
    let isCurrent = brokers.length > 0;
    for (const { name, topicId, partitions } of topics) {
      const known = this.#topics.get(name ?? "");
      if (known?.metadata.topicId !== topicId) continue;
      const newer = new Map<PartitionMetadata, PartitionMetadata>();
      for (const fresh of partitions) {
        const before = partitionIn(known.metadata, fresh.partitionIndex);
        if (before === undefined || fresh.leaderEpoch < 0) continue;
        if (fresh.leaderEpoch < before.leaderEpoch) isCurrent = false;
        if (fresh.leaderEpoch > before.leaderEpoch) newer.set(before, fresh);
      }
      if (newer.size === 0) continue;
      const merged = known.metadata.partitions.map((one) => newer.get(one) ?? one);
      known.metadata = { ...known.metadata, partitions: merged };
    }
    if (isCurrent) this.#setBrokers(brokers);
    return isCurrent;
  }

  #setBrokers(brokers: readonly BrokerMetadata[]): void {
    this.#brokers.clear();
    for (const broker of brokers) this.#brokers.set(broker.nodeId, broker);
  }

  #learnTopic(fresh: TopicMetadata): void {
    const name = fresh.name ?? this.#names.get(fresh.topicId);
    if (name === undefined) return;
    const { errorCode } = fresh;
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.LEADER_NOT_AVAILABLE) {
      this.forgetTopic(name);
      return;
    }
    const known = this.#topics.get(name);
    const metadata = newestOf(known?.metadata, fresh);
    if (known === undefined) {
      this.#topics.set(name, {
        metadata,
        isStale: false,
        stalePartitions: new Set(),
        isUsed: true,
      });
    } else {
      if (known.metadata.topicId !== metadata.topicId) this.#names.delete(known.metadata.topicId);
      known.metadata = metadata;
      known.isStale = false;
      known.stalePartitions.clear();
    }
    if (metadata.topicId !== ZERO_UUID) this.#names.set(metadata.topicId, name);
  }

  /** Adds a broker from another response, such as a hint about a new leader. */
  learnBroker(broker: BrokerMetadata): void {
    this.#brokers.set(broker.nodeId, broker);
  }

  /** Takes a leader of a cached partition. Returns whether it is newer. */
  learnLeader(topic: string, partition: number, leader: LeaderAndEpoch): boolean {
    const known = this.#topics.get(topic);
    const before = partitionIn(known?.metadata, partition);
    const { leaderId, leaderEpoch } = leader;
    if (known === undefined || before === undefined) return false;
    if (leaderId < 0 || leaderEpoch <= before.leaderEpoch) return false;
    const partitions = known.metadata.partitions.map((one) =>
      one === before ? { ...before, errorCode: ErrorCode.NONE, leaderId, leaderEpoch } : one,
    );
    known.metadata = { ...known.metadata, partitions };
    known.stalePartitions.delete(partition);
    return true;
  }

  /** Marks a topic, or one of its partitions, as outdated. */
  markStale(topic: string, partition?: number): void {
    const known = this.#topics.get(topic);
    if (known === undefined) return;
    if (partition === undefined) known.isStale = true;
    else known.stalePartitions.add(partition);
  }

  /** Marks all topics as outdated; with a node id only its partitions and those without a leader. */
  markAllStale(nodeId?: number): void {
    for (const known of this.#topics.values()) {
      if (nodeId === undefined) known.isStale = true;
      for (const { partitionIndex, leaderId } of known.metadata.partitions) {
        if (leaderId === nodeId || leaderId < 0) known.stalePartitions.add(partitionIndex);
      }
    }
  }

  forgetTopic(name: string): void {
    const known = this.#topics.get(name);
    if (known === undefined) return;
    this.#topics.delete(name);
    this.#names.delete(known.metadata.topicId);
  }

  /** Forgets all brokers and marks all topics as outdated. */
  forgetBrokers(): void {
    this.#brokers.clear();
    this.controllerId = -1;
    this.markAllStale();
  }

  topicNames(): string[] {
    return [...this.#topics.keys()];
  }

  staleTopicNames(): string[] {
    const names: string[] = [];
    for (const [name, known] of this.#topics) if (isStale(known)) names.push(name);
    return names;
  }

  /** Forgets topics that were not used since the last call (`metadata.max.idle.ms`). */
  dropUnused(): void {
    for (const [name, known] of this.#topics) {
      if (known.isUsed) known.isUsed = false;
      else this.forgetTopic(name);
    }
  }
}

function isStale(known: KnownTopic): boolean {
  return known.isStale || known.stalePartitions.size > 0;
}

function partitionIn(
  topic: TopicMetadata | undefined,
  partition: number,
): PartitionMetadata | undefined {
  const found = topic?.partitions[partition];
  if (found === undefined || found.partitionIndex === partition) return found;
  return topic?.partitions.find(({ partitionIndex }) => partitionIndex === partition);
}

/** The new metadata, with those cached partitions that have newer leaders. */
function newestOf(known: TopicMetadata | undefined, fresh: TopicMetadata): TopicMetadata {
  const partitions = [...fresh.partitions].sort((a, b) => a.partitionIndex - b.partitionIndex);
  if (known !== undefined && known.topicId === fresh.topicId) {
    for (const [i, fresh] of partitions.entries()) {
      const before = partitionIn(known, fresh.partitionIndex);
      const isOlder = before !== undefined && fresh.leaderEpoch < before.leaderEpoch;
      if (isOlder && fresh.leaderEpoch >= 0) partitions[i] = before;
    }
  }
  return { ...fresh, partitions };
}
