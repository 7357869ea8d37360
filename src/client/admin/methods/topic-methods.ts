import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import type { AnyTopic } from "../../topics/topic.ts";
import type { ConfigEntry, ConfigResourceType } from "../config-values.ts";
import {
  alterConfigs,
  type ConfigAlteration,
  type ConfigChanges,
  type ConfigResource,
  describeConfigs,
  type DescribeConfigsOptions,
  listConfigResources,
} from "../configs.ts";
import {
  describeTopics,
  type DescribeTopicsOptions,
  listTopics,
  type ListTopicsOptions,
  type TopicDescription,
} from "../describe-topics.ts";
import { type EnsuredTopic, type EnsureOptions, ensureTopic } from "../ensure.ts";
import {
  type DeletedRecords,
  deleteRecords,
  type FoundOffset,
  listOffsets,
  type ListOffsetsOptions,
  type OffsetQuery,
  type PartitionRange,
  type RecordsToDelete,
  topicOffsetsOf,
} from "../offsets.ts";
import { only, type Outcome, type PartitionOutcome } from "../outcome.ts";
import {
  type CreatedTopic,
  createPartitions,
  type CreatePartitionsOptions,
  createTopics,
  type CreateTopicsOptions,
  deleteTopics,
  type GrowOptions,
  type NewPartitions,
  type NewTopic,
  type TopicSelector,
  type ValidateOption,
} from "../topics.ts";

/** The methods of `Admin` for topics, their records, and settings. */
export abstract class TopicMethods {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  // Topics

  /** Lists all topics, sorted by name, in one request. */
  listTopics(options: ListTopicsOptions = {}): Promise<readonly TopicDescription[]> {
    return listTopics(this.#cluster, options);
  }

  /**
   * Describes topics by name or id; returns one outcome for each. Names are requested in pages if
   * the broker supports it (KIP-966), which adds eligible leader replicas.
   */
  describeTopics(
    topics: readonly TopicSelector[],
    options: DescribeTopicsOptions = {},
  ): Promise<readonly Outcome<TopicDescription>[]> {
    return describeTopics(this.#cluster, topics, options);
  }

  /** Describes a topic. Throws `UNKNOWN_TOPIC_OR_PARTITION`. */
  async describeTopic(
    topic: TopicSelector,
    options: DescribeTopicsOptions = {},
  ): Promise<TopicDescription> {
    return only(await describeTopics(this.#cluster, [topic], options));
  }

  /** Creates topics; returns one outcome for each. Waits until a broker knows their leaders. */
  createTopics(
    topics: readonly NewTopic[],
    options: CreateTopicsOptions = {},
  ): Promise<readonly Outcome<CreatedTopic>[]> {
    return createTopics(this.#cluster, topics, options);
  }

  /** Creates a topic. Throws `TOPIC_ALREADY_EXISTS`, `INVALID_CONFIG`, `POLICY_VIOLATION` … */
  async createTopic(topic: NewTopic, options: CreateTopicsOptions = {}): Promise<CreatedTopic> {
    return only(await createTopics(this.#cluster, [topic], options));
  }

  /** Deletes topics by name or id; returns one outcome for each. */
  deleteTopics(
    topics: readonly TopicSelector[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    return deleteTopics(this.#cluster, topics, options);
  }

  /** Deletes a topic. Throws `UNKNOWN_TOPIC_OR_PARTITION`, `TOPIC_DELETION_DISABLED`. */
  async deleteTopic(topic: TopicSelector, options: CallOptions = {}): Promise<void> {
    only(await deleteTopics(this.#cluster, [topic], options));
  }

  /**
   * Increases the number of partitions of a topic to `count`, and waits until a broker knows their leaders.
   * Existing keys may then map to different partitions. Throws `INVALID_PARTITIONS` if the topic already has that
   * many.
   */
  async createPartitions(topic: string, count: number, options: GrowOptions = {}): Promise<void> {
    const wanted = { topic, count, assignments: options.assignments };
    only(await createPartitions(this.#cluster, [wanted], options));
  }

  /** Increases the number of partitions of topics; returns one outcome for each. */
  createPartitionsOf(
    topics: readonly NewPartitions[],
    options: CreatePartitionsOptions = {},
  ): Promise<readonly Outcome[]> {
    return createPartitions(this.#cluster, topics, options);
  }

  /**
   * Creates a topic as declared. If it exists, compares the number of partitions, the replication factor, and the
   * settings in the declaration. Calling it again, or from several programs at once, is safe.
   *
   * @throws TopicMismatch if it differs, unless `grow` and `alter` allow the change
   */
  ensure(topic: AnyTopic, options: EnsureOptions = {}): Promise<EnsuredTopic> {
    return ensureTopic(this.#cluster, topic, options);
  }

  // Records and offsets

  /** Returns the first and the next offset of each partition of a topic. */
  async topicOffsets(
    topic: string,
    options: ListOffsetsOptions = {},
  ): Promise<readonly PartitionRange[]> {
    return only(await topicOffsetsOf(this.#cluster, [topic], options));
  }

  /**
   * Finds the first and the next offset of each partition of several topics; returns one outcome for each topic.
   */
  topicOffsetsOf(
    topics: readonly string[],
    options: ListOffsetsOptions = {},
  ): Promise<readonly Outcome<readonly PartitionRange[]>[]> {
    return topicOffsetsOf(this.#cluster, topics, options);
  }

  /**
   * Finds offsets by position (such as `earliest`) or by timestamp, with one request to each leader; returns one
   * outcome for each query.
   */
  listOffsets(
    queries: readonly OffsetQuery[],
    options: ListOffsetsOptions = {},
  ): Promise<readonly PartitionOutcome<FoundOffset>[]> {
    return listOffsets(this.#cluster, queries, options);
  }

  /** Deletes the records of partitions up to an offset (KIP-107); returns one outcome for each partition. */
  deleteRecords(
    records: readonly RecordsToDelete[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome<DeletedRecords>[]> {
    return deleteRecords(this.#cluster, records, options);
  }

  // Settings

  /** Returns the settings of a resource, including defaults. */
  async describeConfigs(
    resource: ConfigResource,
    options: DescribeConfigsOptions = {},
  ): Promise<readonly ConfigEntry[]> {
    return only(await describeConfigs(this.#cluster, [resource], options));
  }

  /** Reads the settings of several resources, with one request to each broker; returns one outcome for each. */
  describeConfigsOf(
    resources: readonly ConfigResource[],
    options: DescribeConfigsOptions = {},
  ): Promise<readonly Outcome<readonly ConfigEntry[]>[]> {
    return describeConfigs(this.#cluster, resources, options);
  }

  /** Changes settings of a resource and keeps the others (KIP-339). Throws `INVALID_CONFIG`. All changes are made, or none. */
  async alterConfigs(
    resource: ConfigResource,
    changes: ConfigChanges,
    options: ValidateOption = {},
  ): Promise<void> {
    only(await alterConfigs(this.#cluster, [{ resource, changes }], options));
  }

  /** Changes settings of resources (KIP-339); returns one outcome for each. */
  alterConfigsOf(
    alterations: readonly ConfigAlteration[],
    options: ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    return alterConfigs(this.#cluster, alterations, options);
  }

  /**
   * Lists all resources with settings of their own (KIP-1142): all topics and brokers, and those groups and metrics
   * subscriptions that have at least one setting. Without `types`, it lists resources of all types.
   */
  listConfigResources(
    types: readonly ConfigResourceType[] = [],
    options: CallOptions = {},
  ): Promise<readonly ConfigResource[]> {
    return listConfigResources(this.#cluster, types, options);
  }
}
