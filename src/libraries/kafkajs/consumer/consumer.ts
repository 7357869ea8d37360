import { OffsetSpec } from "../../client/consumer/positions/list-offsets.ts";
import { ReadHistory } from "../../client/consumer/state/read-history.ts";
import { DeadLetterTopic } from "../../client/retries/dead-letter-topic.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Timer } from "../../../common/platform/clock.ts";
import type { ClientContext } from "../connection/client-context.ts";
import type { ClientOwner } from "../connection/client-owner.ts";
import { mergeRetry } from "../connection/retry.ts";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import { warnOfNumbers } from "../number-option.ts";
import {
  readChoices,
  readConfig,
  readPosition,
  readRunConfig,
  readSubscription,
  type ConsumerSettings,
  type RunSettings,
} from "./arguments.ts";
import { AssignerCluster } from "./assigners/assigner-cluster.ts";
import { PartitionAssigners } from "./assigners/round-robin.ts";
import type { Assigner } from "./assigners/types.ts";
import { events } from "./events.ts";
import { ConsumerRun } from "./running/consumer-run.ts";
import type {
  Consumer,
  ConsumerConfig,
  ConsumerRunConfig,
  TopicPartitionOffsetAndMetadata,
} from "./types.ts";

/** The pause before a restart if `initialRetryTime` is 0, as in kafkajs. */
const RESTART_PAUSE_MS = 300;

/**
 * Creates a consumer. It is a plain object whose methods need no `this`, because programs take them apart and tracing
 * libraries replace them.
 */
export function createConsumer(
  context: ClientContext,
  config: Partial<ConsumerConfig> = {},
): Consumer {
  const life = new ConsumerLife(context, config);
  const { owner } = life;
  // Taking "0" for 0 would skip or hold back records that kafkajs delivers.
  const isFound = (method: string, partition: unknown): boolean => {
    if (typeof partition === "number") return true;
    owner.logger.error(
      `As in kafkajs, ${method} has no effect on a partition that is given as a ${typeof partition}; pass a number`,
    );
    return false;
  };
  return {
    connect: async () => {
      await owner.connect();
    },
    disconnect: () => life.disconnect(),
    subscribe: (subscription) => life.subscribe(subscription),
    stop: () => life.stop(),
    run: (runConfig = {}) => life.run(runConfig),
    commitOffsets: async (given?: TopicPartitionOffsetAndMetadata[]) => {
      const offsets = (given ?? []).map((offset) => readPosition(offset));
      await life.running().commit(offsets);
    },
    seek: ({ topic, partition, offset }) => {
      const position = readPosition({ topic, partition, offset }, OffsetSpec.earliest);
      const run = life.running();
      if (isFound("seek", partition)) run.seek(position);
    },
    describeGroup: async () =>
      (await life.cluster.describeGroups([life.settings.groupId])).groups[0]!,
    pause: (topics) => {
      const choices = readChoices("pause", topics).map(({ topic }, index) => ({
        topic,
        partitions: topics[index]!.partitions?.filter((one) => isFound("pause", one)),
      }));
      life.running().pause(choices);
    },
    paused: () => life.current?.paused() ?? [],
    resume: (topics) => {
      const choices = readChoices("resume", topics);
      life.running().resume(choices);
    },
    on: owner.instrumentation.on,
    events,
    logger: () => owner.logger,
  };
}

/** The subscription of a consumer, and its runs: starting, stopping, crashing and restarting. */
class ConsumerLife {
  readonly owner: ClientOwner;
  readonly settings: ConsumerSettings;
  /** Set from `run` until the consumer has stopped. */
  current: ConsumerRun | undefined;
  readonly #context: ClientContext;
  readonly cluster: AssignerCluster;
  readonly #assigners: readonly Assigner[];
  /** The subscribed topics, each with `fromBeginning`. */
  readonly #topics = new Map<string, boolean>();
  /** The calls of `subscribe`, which programs do not always wait for. */
  #subscribing: Promise<unknown> = Promise.resolve();
  #stopping: Promise<void> | undefined;
  #restartTimer: Timer | undefined;
  readonly #history = new ReadHistory();
  #ignoreSentOffsets: (() => void) | undefined;
  /** Counts the calls of `run`, `stop` and `disconnect`. Each of them cancels a restart. */
  #commands = 0;
  #isDeadLetterChecked = false;

  constructor(context: ClientContext, config: Partial<ConsumerConfig>) {
    const {
      retry = { retries: 5 },
      rackId,
      partitionAssigners = [PartitionAssigners.roundRobin],
    } = config;
    this.settings = readConfig(config);
    const { groupId, metadataMaxAgeMs: metadataMaxAge } = this.settings;
    this.#context = context;
    this.owner = context.createOwner({ kind: "consumer", events, retry, metadataMaxAge, rackId });
    const cluster = new AssignerCluster(this.owner, this.settings);
    const { logger } = this.owner;
    this.cluster = cluster;
    this.#assigners = partitionAssigners.map((create) => create({ groupId, logger, cluster }));
  }

  /** The current run, for a method that needs one. */
  running(): ConsumerRun {
    if (this.current !== undefined) return this.current;
    throw new KafkaJSNonRetriableError(
      "Consumer group was not initialized, consumer#run must be called first",
    );
  }

  subscribe(subscription: Parameters<Consumer["subscribe"]>[0]): Promise<void> {
    const subscribing = this.#subscribe(subscription);
    this.#subscribing = Promise.allSettled([this.#subscribing, subscribing]).then(() => undefined);
    // A new promise, so that a rejection that the program ignores is reported as unhandled.
    return subscribing.then(() => undefined);
  }

  async #subscribe(subscription: Parameters<Consumer["subscribe"]>[0]): Promise<void> {
    if (this.current !== undefined) {
      throw new KafkaJSNonRetriableError("Cannot subscribe to topic while consumer is running");
    }
    const wanted = readSubscription(subscription);
    const deadLetter = this.settings.failures?.deadLetter;
    if (deadLetter !== undefined && wanted.includes(deadLetter)) {
      throw new KafkaJSNonRetriableError(
        `Cannot subscribe to the dead letter topic ${deadLetter} of this consumer, because failed records would come back forever`,
      );
    }
    const hasPattern = wanted.some((topic) => typeof topic !== "string");
    const existing = hasPattern ? (await this.cluster.metadata()).topicMetadata : [];
    const names = wanted.flatMap((one) =>
      typeof one === "string"
        ? one
        : existing
            .map(({ topic }) => topic)
            .filter((name) => name.search(one) >= 0 && name !== deadLetter),
    );
    for (const name of names) this.#topics.set(name, Boolean(subscription.fromBeginning));
    await this.cluster.addMultipleTargetTopics(names);
    // `run` only logs its errors, so a service would start and then consume nothing.
    if (deadLetter !== undefined) await this.#checkDeadLetter(deadLetter);
  }

  /** Rejects if the dead letter topic cannot keep letters. */
  async #checkDeadLetter(name: string): Promise<void> {
    if (this.#isDeadLetterChecked) return;
    await this.owner.call(async ({ cluster }, bounds) => {
      const topic = new DeadLetterTopic(cluster, name);
      await topic.checkExists(bounds);
      await topic.checkKeepsLetters(bounds);
    });
    this.#isDeadLetterChecked = true;
  }

  async run(config: ConsumerRunConfig): Promise<void> {
    if (this.current !== undefined) {
      const { groupId } = this.settings;
      this.owner.logger.warn("The call of run is ignored, because the consumer is running", {
        groupId,
      });
      return;
    }
    warnOfNumbers(this.#context.logger, config);
    const settings = readRunConfig(config);
    this.#cancelRestart();
    this.#history.forgetCommits();
    await this.#start(settings);
  }

  stop(): Promise<void> {
    this.#cancelRestart();
    return this.#stop();
  }

  disconnect(): Promise<void> {
    this.#cancelRestart();
    return this.#disconnect();
  }

  #start(settings: RunSettings): Promise<void> {
    const { owner } = this;
    owner.logger.info("The consumer starts", { groupId: this.settings.groupId });
    this.current = new ConsumerRun({
      owner,
      logger: this.#context.logger.namespace("ConsumerGroup"),
      consumer: this.settings,
      settings,
      assigners: this.#assigners,
      topics: this.#topics,
      targetTopics: this.cluster.targetTopics,
      history: this.#history,
      connectRetry: mergeRetry(this.#context.config.retry),
      prepare: async () => {
        await this.#subscribing;
        await this.cluster.refreshMetadataIfNecessary();
        const deadLetter = this.settings.failures?.deadLetter;
        if (deadLetter !== undefined) await this.#checkDeadLetter(deadLetter);
      },
      onCrash: (error) => this.#crash(error, settings),
    });
    this.#ignoreSentOffsets = this.#context.sentOffsets.subscribe({
      groupId: this.settings.groupId,
      withTopicIds: (offsets) => this.current?.ledger?.identify(offsets) ?? offsets,
      betweenRenewals: (send) => this.current?.ledger?.queue.lock.send(send) ?? send(),
      onSent: (offsets) => this.current?.ledger?.sentInTransaction(offsets),
      onCommitted: (offsets) => this.current?.ledger?.queue.storedByTransaction(offsets),
    });
    return this.current.start();
  }

  #stop(): Promise<void> {
    const { current, owner } = this;
    if (current === undefined) return Promise.resolve();
    this.#stopping ??= current.stop().then(() => {
      this.current = undefined;
      this.#stopping = undefined;
      this.#ignoreSentOffsets?.();
      owner.instrumentation.emit(events.STOP);
      owner.logger.info("The consumer has stopped", { groupId: this.settings.groupId });
    });
    return this.#stopping;
  }

  async #disconnect(): Promise<void> {
    await this.#stop();
    await this.owner.disconnect();
  }

  #cancelRestart(): void {
    this.#commands++;
    this.#restartTimer?.cancel();
  }

  async #crash(error: Error, settings: RunSettings): Promise<void> {
    const { logger, instrumentation, retry } = this.owner;
    const { groupId } = this.settings;
    const commands = this.#commands;
    const { retryCount, retryTime: pauseMs } = error as { retryCount?: number; retryTime?: number };
    const details = { groupId, retryCount, stack: error.stack };
    logger.error(`The consumer crashed with ${error.name}: ${error.message}`, details);
    await this.#disconnect().catch((thrown: unknown) => {
      logger.error(`The consumer could not disconnect: ${messageOf(thrown)}`, { groupId });
    });
    const restart = (await this.#mayRestart(error)) && commands === this.#commands;
    instrumentation.emit(events.CRASH, { error, groupId, restart });
    // A listener may have stopped or started the consumer.
    if (!restart || commands !== this.#commands) return;
    const retryTime = pauseMs || retry.initialRetryTime || RESTART_PAUSE_MS;
    logger.error(`The consumer restarts in ${retryTime} ms`, { groupId, retryCount, retryTime });
    this.#restartTimer = this.#context.platform.clock.setTimer(
      retryTime,
      () => void this.#start(settings),
    );
  }

  async #mayRestart(error: Error): Promise<boolean> {
    const { retry, logger } = this.owner;
    const isRetriable =
      error.name === "KafkaJSNumberOfRetriesExceeded" ||
      Reflect.get(firstCause(error), "retriable") === true;
    if (!isRetriable || !retry.restartOnFailure) return isRetriable;
    try {
      return await retry.restartOnFailure(error);
    } catch (thrown) {
      const details = {
        groupId: this.settings.groupId,
        error: messageOf(thrown),
        cause: error.message,
      };
      logger.error("restartOnFailure threw an error, so the consumer restarts", details);
      return true;
    }
  }
}

/** The innermost cause of an error. Causes may form a cycle. */
function firstCause(error: Error): Error {
  const seen = new Set([error]);
  let inner = error;
  while (
    typeof inner.cause === "object" &&
    inner.cause !== null &&
    !seen.has(inner.cause as Error)
  ) {
    inner = inner.cause as Error;
    seen.add(inner);
  }
  return inner;
}
