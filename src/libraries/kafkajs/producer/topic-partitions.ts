import type { Cluster, TopicMetadata } from "../../client/cluster/cluster.ts";
import { brokerError, throwOnError } from "../../client/errors/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { ClientOwner } from "../connection/client-owner.ts";
import { retrying } from "../connection/retry.ts";
import { KafkaJSNonRetriableError, KafkaJSProtocolError } from "../errors/errors.ts";
import { toPartitionMetadata, type PartitionMetadata } from "../partition-metadata.ts";

export interface TopicPartitionsOptions {
  readonly cluster: Cluster;
  readonly owner: ClientOwner;
  readonly createTopics: boolean;
}

/** The partitions of topics as partitioners see them, from the client's metadata. */
export class TopicPartitions {
  readonly #options: TopicPartitionsOptions;
  readonly #converted = new WeakMap<TopicMetadata, PartitionMetadata[]>();
  /** Metadata requests in flight, which all calls for the topic share. */
  readonly #requests = new Map<string, Promise<void>>();

  constructor(options: TopicPartitionsOptions) {
    this.#options = options;
  }

  /** The partitions in the order of their ids, if the topic is in the cache. */
  known(topic: string): PartitionMetadata[] | undefined {
    const metadata = this.#options.cluster.knownTopic(topic);
    if (metadata === undefined || metadata.partitions.length === 0) return undefined;
    let partitions = this.#converted.get(metadata);
    if (partitions === undefined) {
      partitions = toPartitionMetadata(metadata.partitions);
      this.#converted.set(metadata, partitions);
    }
    return partitions;
  }

  /** Resolves when the topic is in the cache. A missing topic is retried as `retry` says, because it may appear. */
  async load(topic: string): Promise<void> {
    const { cluster, owner } = this.#options;
    try {
      await retrying({ retry: owner.retry, platform: cluster.platform }, async () => {
        if (this.known(topic) === undefined) await this.refresh(topic);
      });
    } catch (thrown) {
      // kafkajs wraps an invalid name and a missing permission in this way.
      const isRefusal = thrown instanceof KafkaJSProtocolError && !thrown.retriable;
      throw isRefusal ? new KafkaJSNonRetriableError(thrown, { cause: thrown }) : thrown;
    }
  }

  /** Requests the topic, even if it is in the cache. */
  refresh(topic: string): Promise<void> {
    let request = this.#requests.get(topic);
    if (request === undefined) {
      request = this.#request(topic).finally(() => this.#requests.delete(topic));
      this.#requests.set(topic, request);
    }
    return request;
  }

  async #request(topic: string): Promise<void> {
    const { cluster, owner, createTopics: create } = this.#options;
    try {
      const options = { create, timeoutMs: owner.callTimeoutMs };
      const [found] = await cluster.metadataOf([topic], options);
      if (this.known(topic) !== undefined) return;
      throwOnError(found?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, { topic });
      throw brokerError(ErrorCode.LEADER_NOT_AVAILABLE, { topic });
    } catch (thrown) {
      throw owner.errorOf(thrown);
    }
  }
}
