import { OffsetSpec } from "../../../client/consumer/positions/list-offsets.ts";
import { KafkaError } from "../../../client/errors/errors.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { untilAborted } from "../../../../common/platform/waiting.ts";
import { isWorthRetrying } from "../../connection/retry.ts";
import { KafkaJSNonRetriableError } from "../../errors/errors.ts";
import type { PartitionChoice, Position } from "../arguments.ts";
import { findCoordinators } from "../../admin/groups.ts";
import type { TopicPartitions } from "../../admin/types.ts";
import { GroupSession, partitionsByTopic, type SessionOptions } from "./group-session.ts";
import type { OffsetLedger } from "./offset-ledger.ts";
import { Pauses } from "./pauses.ts";
import type { RunControls } from "./run-context.ts";

export interface ConsumerRunOptions extends SessionOptions {
  /** Loads the metadata of the topics, once the consumer has connected. */
  readonly prepare: () => Promise<void>;
  /** Called with the error that ends the run, unless it was stopped before. */
  readonly onCrash: (error: Error) => Promise<void>;
}

/** A consumer from `run` until it stops or crashes. As in kafkajs, pauses and seeks end with it. */
export class ConsumerRun implements RunControls {
  readonly pauses = new Pauses();
  readonly seeks = new Map<string, number>();
  isRunning = true;
  readonly #options: ConsumerRunOptions;
  readonly #stopping = new AbortController();
  #session: GroupSession | undefined;
  #hasJoined = false;

  constructor(options: ConsumerRunOptions) {
    this.#options = options;
  }

  /** Resolves when the consumer has joined its group, was stopped, or has crashed. */
  async start(): Promise<void> {
    try {
      const { dispatcher } = await this.#join();
      this.#hasJoined = true;
      dispatcher
        .dispatch()
        .catch((thrown: unknown) => this.#crash(readingError(this.#errorOf(thrown))));
    } catch (thrown) {
      await this.#crash(this.#errorOf(thrown));
    }
  }

  /** Waits for the handlers, commits and leaves the group. Call it once. */
  async stop(): Promise<void> {
    this.isRunning = false;
    this.#stopping.abort();
    await this.#session?.close();
  }

  pause(choices: readonly PartitionChoice[]): void {
    this.#options.logger.info("Partitions are paused", { topicPartitions: choices });
    for (const choice of choices) this.pauses.pause(choice);
    this.#updateAll();
  }

  resume(choices: readonly PartitionChoice[]): void {
    this.#options.logger.info("Partitions are resumed", { topicPartitions: choices });
    for (const choice of choices) this.pauses.resume(choice);
    this.#updateAll();
  }

  paused(): TopicPartitions[] {
    const assigned = this.#session?.run.member.assignment ?? [];
    return partitionsByTopic(assigned.filter((partition) => this.pauses.has(partition)));
  }

  seek({ topic, partition, offset }: Position): void {
    this.seeks.set(
      topicPartitionName(topic, partition),
      offset < 0 ? this.#meaningOf(topic, offset) : offset,
    );
    const assigned = this.#session?.run.core.find(topic, partition);
    if (assigned !== undefined) this.#session?.dispatcher.update(assigned);
  }

  /** kafkajs takes -2 and -1 alike for "no offset". It then reads from offset 0, or with `autoCommit` where the subscription begins. */
  #meaningOf(topic: string, spec: number): number {
    const { settings, topics, logger } = this.#options;
    const isEnd = settings.autoCommit && topics.get(topic) !== true;
    if (isEnd !== (spec === OffsetSpec.latest)) {
      logger.warn(
        `As in kafkajs, this seek to ${spec} goes to the ${isEnd ? "end" : "beginning"} of the partition; to choose the place, seek to an offset from admin.fetchTopicOffsets`,
        { topic },
      );
    }
    if (!settings.autoCommit) return 0;
    return isEnd ? OffsetSpec.latest : OffsetSpec.earliest;
  }

  /**
   * Commits offsets for the program. As in kafkajs, it does nothing before the first join and after `stop`: a handler that has left
   * its batch early may still name the end of that batch.
   */
  async commit(offsets: readonly Position[]): Promise<void> {
    const { logger, consumer } = this.#options;
    try {
      if (this.#hasJoined && this.isRunning) {
        await this.#session?.ledger.commit(offsets);
        for (const position of offsets) this.#followCommit(position);
        return;
      }
    } catch (thrown) {
      if (this.isRunning) throw thrown;
    }
    logger.warn(
      "As in kafkajs, commitOffsets has no effect before the consumer has joined and while it stops",
      { groupId: consumer.groupId, offsets },
    );
  }

  /** kafkajs takes the position of a partition from its commit when it first fetches it, which a pause delays. */
  #followCommit(position: Position): void {
    const { run, ledger } = this.#session!;
    const partition = run.core.find(position.topic, position.partition);
    if (partition?.isPaused !== true || this.seeks.has(partition.name)) return;
    if (!ledger.hasBegun(partition) && position.offset < partition.position) this.seek(position);
  }

  /** The offsets of this run, once it has joined its group. */
  get ledger(): OffsetLedger | undefined {
    return this.#session?.ledger;
  }

  async #join(): Promise<GroupSession> {
    const { owner, prepare } = this.#options;
    const { signal } = this.#stopping;
    const { cluster } = await untilAborted(owner.connect(), signal);
    await untilAborted(prepare(), signal);
    signal.throwIfAborted();
    const session = new GroupSession(cluster, this.#options, this);
    this.#session = session;
    session.outages.watch(signal).catch((thrown: unknown) => this.#crash(this.#errorOf(thrown)));
    try {
      await session.join(signal);
    } catch (thrown) {
      // kafkajs has another error class if even the search for the coordinator is refused.
      if (thrown instanceof KafkaError && thrown.code === "GROUP_AUTHORIZATION_FAILED") {
        const deadline = cluster.deadline({ signal });
        await findCoordinators({ cluster, deadline }, [this.#options.consumer.groupId]);
      }
      throw thrown;
    }
    return session;
  }

  #errorOf(thrown: unknown): Error {
    return (this.#session ?? this.#options.owner).errorOf(thrown);
  }

  async #crash(error: Error): Promise<void> {
    if (this.isRunning) await this.#options.onCrash(error);
  }

  #updateAll(): void {
    const session = this.#session;
    for (const partition of session?.run.core.partitions.values() ?? [])
      session?.dispatcher.update(partition);
  }
}

/** The names of the errors that kafkajs does not wrap when they end a running consumer. */
const finalNames: ReadonlySet<string> = new Set([
  "KafkaJSNonRetriableError",
  "KafkaJSNumberOfRetriesExceeded",
  "KafkaJSNotImplemented",
]);

/** After the first join, kafkajs reports an error that no retry can help as the `cause` of another one. */
function readingError(error: Error): Error {
  if (isWorthRetrying(error) || finalNames.has(error.name)) return error;
  return new KafkaJSNonRetriableError(error, { cause: error.cause ?? error });
}
