import { KafkaError } from "../../client/errors/errors.ts";
import {
  partsOf,
  type TransactionalProducer,
} from "../../client/producer/transactional-producer.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Client, ClientOwner } from "../connection/client-owner.ts";
import { pauseMs, retrying } from "../connection/retry.ts";
import { KafkaJSNumberOfRetriesExceeded } from "../errors/errors.ts";
import { protocolError, translateError } from "../errors/translate.ts";
import type { Logger } from "../logger.ts";
import { numberOr } from "../number-option.ts";
import { AbortOnlyError } from "./abort-only.ts";
import { Engines, sharedOptions } from "./engines.ts";
import { MessageWriter, type Engine } from "./message-writer.ts";
import { PendingCalls } from "./pending-calls.ts";
import { QueueSizes } from "./queue-sizes.ts";
import type { SendCall } from "./send-call.ts";
import { TopicPartitions } from "./topic-partitions.ts";
import type { PartitionerArgs, ProducerConfig, RecordMetadata } from "./types.ts";

/** What a producer has from `connect` to `disconnect`. */
export class Session {
  readonly client: Client;
  readonly engines: Engines;
  /** The result of {@link close}, once that was called. */
  closing: Promise<void> | undefined;
  readonly #owner: ClientOwner;
  readonly #config: ProducerConfig;
  readonly #writer: MessageWriter;
  readonly #pending = new PendingCalls();
  readonly #cancelExitWarning: (() => void) | undefined;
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
    const partitions = new TopicPartitions({ cluster, owner, createTopics });
    const inFlightMax = Math.ceil(numberOr(config.maxInFlightRequests, 0)) || Infinity;
    const queues = new QueueSizes(cluster, owner.instrumentation, inFlightMax);
    this.#writer = new MessageWriter(partitions, partitioner, queues);
    this.#cancelExitWarning = cluster.platform.onExit?.(exitWarning(this.#pending, owner.logger));
  }

  /** Writes the messages of a call, with the engine of a transaction or with that of its `acks`. */
  async send(call: SendCall, engine?: Engine): Promise<RecordMetadata[]> {
    const results = await this.run(() =>
      this.#writer.write(this.#withCodecRetries(call), engine ?? this.engines.for(call.acks)),
    );
    return call.acks === 0 ? [] : results;
  }

  /** As in kafkajs, a registered codec is called again if it marks its error as retriable. */
  #withCodecRetries(call: SendCall): SendCall {
    const once = call.settings.encode;
    if (once === undefined) return call;
    const options = {
      retry: this.#owner.retry,
      platform: this.client.cluster.platform,
      isRetriable: (error: Error) => Boolean(Reflect.get(error, "retriable")),
    };
    const encode: typeof once = (records, batch) => retrying(options, () => once(records, batch));
    return { ...call, settings: { ...call.settings, encode } };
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
      // Records and offsets fail with their own error, so these were those of another call.
      const { api } = cause.context;
      const isOfOtherCall = api !== "AddPartitionsToTxn" && api !== "EndTxn";
      return thrown.code === "TRANSACTION_ABORTED" && isOfOtherCall
        ? new AbortOnlyError(this.errorOf(cause))
        : protocolError(cause.errorCode, thrown.message);
    }
    if (!cause.retriable && cause.code !== "TIMED_OUT") return translateError(cause);
    // The client reports a transient error only after the last retry.
    while (cause.code === "TIMED_OUT" && cause.cause instanceof KafkaError) cause = cause.cause;
    const { retry } = this.#owner;
    const retries = { retryCount: retry.retries, retryTime: pauseMs(retry, retry.retries) };
    const exceeded = new KafkaJSNumberOfRetriesExceeded(translateError(cause), retries);
    // Only the outer message says whether records may be in the log, or a transaction may be committed.
    if (cause !== thrown)
      exceeded.message = exceeded.message.replace(cause.message, () => thrown.message);
    return exceeded;
  }

  /** The producer of transactions. One that has failed for good is replaced. */
  transactional(transactionalId: string): TransactionalProducer {
    const known = this.#transactional;
    if (known !== undefined && known.fatalError === undefined) return known;
    void known?.close();
    const options = sharedOptions(this.#owner, this.#config);
    const transactionTimeoutMs = Math.trunc(numberOr(this.#config.transactionTimeout, 60_000));
    this.#transactional = this.client.transactionalProducer(transactionalId, {
      ...options,
      transactionTimeoutMs,
    });
    return this.#transactional;
  }

  /** Waits for pending calls. An open transaction stays open, so that a later session can continue it. */
  close(): Promise<void> {
    return (this.closing ??= this.#close());
  }

  async #close(): Promise<void> {
    while (!this.#pending.isIdle) await this.#pending.idle();
    this.#cancelExitWarning?.();
    await this.engines.close();
    if (this.#transactional === undefined) return;
    const parts = partsOf(this.#transactional);
    if (parts.leaveOpen()) {
      this.#owner.logger.warn(
        "The producer disconnects with an open transaction, which holds up consumers until its commit, abort or timeout",
      );
      // The batch of a failed call may still be in flight.
      await parts.engine.drain();
    }
    await this.#transactional.close();
  }
}

/** The result does not refer to the session, so that a producer without `disconnect` can still be collected. */
function exitWarning(pending: PendingCalls, logger: Logger): () => void {
  return () => {
    if (pending.isIdle) return;
    logger.warn(
      "The process exits during a call of the producer, so its messages may be lost. Await producer.disconnect() before the process exits",
    );
  };
}
