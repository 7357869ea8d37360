import { KafkaError } from "../../../client/errors.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import { untilAborted } from "../../../platform/waiting.ts";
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
  #joining: Promise<unknown> = Promise.resolve();

  constructor(options: ConsumerRunOptions) {
    this.#options = options;
  }

  /** Resolves when the consumer has joined its group, was stopped, or has crashed. */
  async start(): Promise<void> {
    const joining = this.#join();
    this.#joining = joining.catch(() => undefined);
    try {
      const { dispatcher } = await joining;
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
    this.seeks.set(topicPartitionName(topic, partition), offset);
    const assigned = this.#session?.run.core.find(topic, partition);
    if (assigned !== undefined) this.#session?.dispatcher.update(assigned);
  }

  /** Commits offsets for the program. Before the first join it waits for that. */
  async commit(offsets: readonly Position[]): Promise<void> {
    await this.#joining;
    await this.#session?.ledger.commit(offsets);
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
