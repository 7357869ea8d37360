import { setMaxListeners } from "node:events";
import { KafkaError } from "../../client/errors.ts";
import type { TransactionalProducer } from "../../client/producer/transactional-producer.ts";
import { messageOf } from "../../core/errors.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import type { Client, ClientOwner } from "../connection/client-owner.ts";
import { pauseMs } from "../connection/retry.ts";
import { KafkaJSNumberOfRetriesExceeded } from "../errors/errors.ts";
import { protocolError, translateError } from "../errors/translate.ts";
import { numberOr } from "../number-option.ts";
import { Engines, sharedOptions } from "./engines.ts";
import { MessageWriter, type Engine } from "./message-writer.ts";
import { PendingCalls } from "./pending-calls.ts";
import type { SendCall } from "./send-call.ts";
import { TopicPartitions } from "./topic-partitions.ts";
import type { PartitionerArgs, ProducerConfig, RecordMetadata } from "./types.ts";

/** What a producer has from `connect` to `disconnect`. */
export class Session {
  readonly client: Client;
  readonly engines: Engines;
  readonly #owner: ClientOwner;
  readonly #config: ProducerConfig;
  readonly #writer: MessageWriter;
  readonly #pending = new PendingCalls();
  readonly #stop = new AbortController();
  #transactional: TransactionalProducer | undefined;

  constructor(
    client: Client,
    owner: ClientOwner,
    config: ProducerConfig,
    partitioner: (args: PartitionerArgs) => number,
  ) {
    const { cluster } = client;
    this.client = client;
    this.#owner = owner;
    this.#config = config;
    this.engines = new Engines(cluster, owner, config);
    const { createTopics = true } = sharedOptions(owner, config);
    const { signal } = this.#stop;
    // Each call that waits for a topic listens to the signal.
    setMaxListeners(0, signal);
    const partitions = new TopicPartitions({ cluster, owner, createTopics, signal });
    this.#writer = new MessageWriter(partitions, partitioner);
  }

  /** Writes the messages of a call, with the engine of a transaction or with that of its `acks`. */
  async send(call: SendCall, engine?: Engine): Promise<RecordMetadata[]> {
    const results = await this.run(() =>
      this.#writer.write(call, engine ?? this.engines.for(call.acks)),
    );
    return call.acks === 0 ? [] : results;
  }

  /** Runs a call that {@link close} waits for. Logs and translates an error of Moldau's client. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    try {
      return await this.#pending.during(call);
    } catch (thrown) {
      if (!(thrown instanceof KafkaError)) throw thrown;
      this.#owner.logger.error(thrown.message);
      throw this.errorOf(thrown);
    }
  }

  /** The error that kafkajs throws for the same cause. */
  errorOf(thrown: unknown): Error {
    if (!(thrown instanceof KafkaError)) return translateError(thrown);
    let cause = thrown;
    const isOfTransaction = (): boolean =>
      cause.code === "TRANSACTION_ABORTED" || cause.code === "TRANSACTION_ABORTABLE";
    while (isOfTransaction() && cause.cause instanceof KafkaError) cause = cause.cause;
    // The coordinator has aborted the transaction after its timeout. The older protocol of kafkajs has another code for that.
    if (cause.errorCode === ErrorCode.INVALID_TXN_STATE && cause.context.api === "EndTxn") {
      const message = `${thrown.message}; it may have exceeded transactionTimeout`;
      return protocolError(ErrorCode.INVALID_PRODUCER_EPOCH, message);
    }
    if (cause !== thrown && cause.errorCode !== undefined) {
      return protocolError(cause.errorCode, thrown.message);
    }
    if (!cause.retriable && cause.code !== "TIMED_OUT") return translateError(cause);
    // The client reports a transient error only after the last retry.
    while (cause.code === "TIMED_OUT" && cause.cause instanceof KafkaError) cause = cause.cause;
    const { retry } = this.#owner;
    const retries = { retryCount: retry.retries, retryTime: pauseMs(retry, retry.retries) };
    const exceeded = new KafkaJSNumberOfRetriesExceeded(translateError(cause), retries);
    // Only the outer message says whether records may be in the log, or a transaction may be committed.
    exceeded.message = thrown.message;
    return exceeded;
  }

  /** The producer of transactions. One that has failed for good is replaced. */
  transactional(transactionalId: string): TransactionalProducer {
    const known = this.#transactional;
    if (known !== undefined && known.fatalError === undefined) return known;
    void known?.close();
    const options = sharedOptions(this.#owner, this.#config);
    const transactionTimeoutMs = numberOr(this.#config.transactionTimeout, 60_000);
    this.#transactional = this.client.transactionalProducer(transactionalId, {
      ...options,
      transactionTimeoutMs,
    });
    return this.#transactional;
  }

  /** Waits up to the request timeout for pending calls and for the abort of an open transaction. The rest fails. */
  async close(): Promise<void> {
    const { logger, requestTimeoutMs: timeoutMs } = this.#owner;
    const deadline = this.client.cluster.deadline({ timeoutMs });
    await deadline.within(this.#pending.idle()).catch(() => undefined);
    this.#stop.abort();
    await this.engines.close(deadline);
    if (this.#transactional === undefined) return;
    try {
      await deadline.within(this.#transactional.close());
    } catch (thrown) {
      logger.warn(`The open transaction stays until its timeout: ${messageOf(thrown)}`);
    }
  }
}
