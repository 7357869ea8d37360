import type { Timer } from "../../../../common/platform/clock.ts";
import { backoffMs } from "../../../../common/wire/backoff.ts";
import type { Cluster, TopicMetadata } from "../../cluster/cluster.ts";
import { retryLimitsOf } from "../../cluster/connection-hooks.ts";
import { isRetriableError, KafkaError, refusalOf } from "../../errors/errors.ts";
import type { PartitionQueue, ProducerTopic } from "../batches/producer-topic.ts";
import { errorOf } from "../records/producer-error.ts";
import { producerNeeds } from "../../errors/missing-permission.ts";
import type { ResolvedOptions } from "../producer-options.ts";

/** How long a known topic may be missing before its records fail. The metadata of one broker may lag behind another. */
const MISSING_MS_MAX = 5_000;
/** How long a topic that was just created may be unknown to another broker. */
const APPEARS_MS_MAX = 1_000;
/** A broker that does not answer leaves time to ask others. */
const OTHER_BROKER_MS_MAX = 500;
/** Before all times: there was no response yet. */
const NEVER_MS = -Infinity;

type LookupOptions = Pick<ResolvedOptions, "blockTimeoutMs" | "retryBackoff" | "createTopics">;

export interface LookupListener {
  /** A topic was updated. `askedMs` is the time of the request, by the monotonic clock. */
  onLookedUp(topic: ProducerTopic, askedMs: number): void;
  /** The topic does not exist, or must not be written to. */
  onGone(topic: ProducerTopic, error: Error): void;
}

/** Requests metadata of topics, one request at a time for each. */
export class TopicLookup {
  readonly #cluster: Cluster;
  readonly #options: LookupOptions;
  readonly #listener: LookupListener;
  readonly #failures = new WeakMap<ProducerTopic, number>();
  readonly #errors = new WeakMap<ProducerTopic, unknown>();
  readonly #timers = new Set<Timer>();
  readonly #stop = new AbortController();

  constructor(cluster: Cluster, options: LookupOptions, listener: LookupListener) {
    this.#cluster = cluster;
    this.#options = options;
    this.#listener = listener;
  }

  /** Whether the leader of the partition is known. If not, requests metadata. */
  isLed(queue: PartitionQueue): boolean {
    const { topic, partition } = queue;
    const known = this.#cluster.knownTopic(topic.name);
    if (known !== undefined && known !== topic.metadata) topic.update(known);
    const leaderId = this.#cluster.knownLeaderOf(topic.name, partition);
    if (leaderId !== undefined) {
      queue.leaderId = leaderId;
      return true;
    }
    // A partition without a leader is requested even if its metadata is new.
    this.find(topic, known !== undefined);
    return false;
  }

  /** Takes the client's cached metadata, if there is any. */
  takeKnown(topic: ProducerTopic): void {
    const known = this.#cluster.knownTopic(topic.name);
    if (known !== undefined) topic.update(known);
  }

  /** The error of the last lookup. */
  errorOf(topic: ProducerTopic): unknown {
    return this.#errors.get(topic);
  }

  /** Requests a topic, after a pause if it was requested before. With `refresh` cached metadata does not count. */
  find(topic: ProducerTopic, refresh = false): void {
    if (topic.isLookingUp) return;
    topic.isLookingUp = true;
    const { clock } = this.#cluster.platform;
    const waitMs = topic.lookUpAfterMs - clock.monotonicMs();
    if (waitMs > 0) {
      this.#lookLater(topic, waitMs);
      return;
    }
    const askedMs = clock.monotonicMs();
    this.#ask(topic, refresh).then(
      (metadata) => {
        topic.isLookingUp = false;
        topic.lookUpAfterMs = clock.monotonicMs() + this.#options.retryBackoff.firstMs;
        this.#errors.delete(topic);
        this.#failures.delete(topic);
        topic.missingSinceMs = undefined;
        topic.update(metadata);
        this.#listener.onLookedUp(topic, askedMs);
      },
      (thrown: unknown) => this.#failed(topic, thrown),
    );
  }

  async #ask(topic: ProducerTopic, refresh: boolean): Promise<TopicMetadata> {
    const { name } = topic;
    const { blockTimeoutMs, createTopics: create } = this.#options;
    const timeoutMs = Math.min(blockTimeoutMs, this.#cluster.requestTimeoutMs);
    const options = { create, timeoutMs, signal: this.#stop.signal };
    const isFound = topic.missingSinceMs !== undefined && (await this.#askAnotherBroker(topic));
    if (refresh && !isFound) await this.#cluster.metadataOf([name], options);
    return this.#cluster.topic(name, { ...options, declared: topic.declared });
  }

  /** The broker that answers for metadata may be cut off from the controller. Each retry asks the next one. */
  async #askAnotherBroker(topic: ProducerTopic): Promise<boolean> {
    const nodeIds = [...this.#cluster.brokers.keys()];
    if (nodeIds.length < 2) return false;
    const nodeId = nodeIds[(this.#failures.get(topic) ?? 0) % nodeIds.length]!;
    const options = { timeoutMs: OTHER_BROKER_MS_MAX, signal: this.#stop.signal };
    try {
      return await this.#cluster.findTopicAt(nodeId, topic.name, options);
    } catch (thrown) {
      if (thrown instanceof KafkaError) return false;
      throw thrown;
    }
  }

  #failed(topic: ProducerTopic, thrown: unknown): void {
    this.#errors.set(topic, thrown);
    const failures = (this.#failures.get(topic) ?? 0) + 1;
    this.#failures.set(topic, failures);
    if (this.#stop.signal.aborted) return;
    if (!isRetriableError(thrown) && !this.#mayAppear(topic, thrown)) {
      topic.isLookingUp = false;
      const needs = producerNeeds(this.#options.createTopics);
      this.#listener.onGone(topic, errorOf(refusalOf({ needs }, thrown)));
      return;
    }
    const { random } = this.#cluster.platform;
    this.#lookLater(topic, backoffMs(random, failures, this.#options.retryBackoff));
  }

  /** Records that wait for the topic request it again after the pause. */
  #lookLater(topic: ProducerTopic, waitMs: number): void {
    const timer = this.#cluster.platform.clock.setTimer(waitMs, () => {
      this.#timers.delete(timer);
      topic.isLookingUp = false;
      this.#listener.onLookedUp(topic, NEVER_MS);
    });
    this.#timers.add(timer);
  }

  /** A topic that existed before may come back, and one that another broker has created may appear. */
  #mayAppear(topic: ProducerTopic, thrown: unknown): boolean {
    const isMissing = thrown instanceof KafkaError && thrown.code === "UNKNOWN_TOPIC_OR_PARTITION";
    if (!isMissing) return false;
    // The batches end with their retries.
    if (retryLimitsOf(this.#cluster.platform, this.#options.blockTimeoutMs) !== undefined)
      return true;
    const isNew = topic.metadata === undefined;
    if (isNew && this.#cluster.brokers.size === 1) return false;
    const nowMs = this.#cluster.platform.clock.monotonicMs();
    topic.missingSinceMs ??= nowMs;
    if (nowMs - topic.missingSinceMs < (isNew ? APPEARS_MS_MAX : MISSING_MS_MAX)) return true;
    // The program may create the topic now and send again.
    if (isNew) topic.missingSinceMs = undefined;
    return false;
  }

  close(): void {
    this.#stop.abort();
    for (const timer of this.#timers) timer.cancel();
  }
}
