import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import type { ConsumerSession } from "../../consumer/consumer-session.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import {
  AuthorizationError,
  clientError,
  isKafkaError,
  TransactionError,
  UnsupportedError,
} from "../../errors/errors.ts";
import { RetryLater } from "../../failures/handler-errors.ts";
import { isWorthAnotherTry, TransactionalProducer } from "../../producer/transactional-producer.ts";
import { TransactionalProducers } from "../../producer/transactional-producers.ts";
import type { OffsetSource, Transaction } from "../../producer/transactions/transaction.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { Call, Given, Work } from "../engine/call.ts";
import type { TransactionalWorkerCall } from "../worker-function.ts";
import type { WorkerSettings } from "../worker-options.ts";

/** A transaction may last this much longer than its call, up to the brokers' default of `transaction.max.timeout.ms`. */
const COMMIT_MS = 30_000;
const TRANSACTION_MS_MAX = 900_000;

/**
 * Runs each call of a worker in a transaction. **Each partition has its own transactional id**, so instances share none, and a new
 * owner aborts what a killed one has left open. Until then the coordinator would withhold the partition's offset.
 */
export class WorkerTransactions {
  readonly #session: ConsumerSession;
  readonly #group: string;
  readonly #producers: TransactionalProducers;
  readonly #onFatal: (error: Error) => void;
  #lateSend: Error | undefined;

  constructor(
    session: ConsumerSession,
    { group, timeoutMs }: WorkerSettings,
    onFatal: (error: Error) => void,
  ) {
    const transactionTimeoutMs = Math.min(Math.ceil(timeoutMs) + COMMIT_MS, TRANSACTION_MS_MAX);
    this.#session = session;
    this.#group = group;
    this.#onFatal = onFatal;
    this.#producers = new TransactionalProducers(
      (id) => new TransactionalProducer(session.core.cluster, id, { transactionTimeoutMs }),
      // A producer is closed with its partition. Under any limit, busy partitions would evict each other's in turn.
      Infinity,
    );
    void this.#followRebalances();
  }

  async #followRebalances(): Promise<void> {
    for await (const { kind, partitions } of this.#session.events.subscribe()) {
      if (this.#session.core.isStopping) continue;
      for (const id of partitions.map((partition) => this.#idOf(partition))) {
        if (kind !== "assigned") void this.#producers.close(id);
        // After a transient error, the broker aborts the former transaction at its timeout.
        else
          this.#producers
            .transaction(id, () => undefined)
            .catch((thrown: unknown) => this.#retryLater(thrown));
      }
    }
  }

  /** The engine's `Around`. */
  async run(given: Given, call: Call, work: Work): Promise<void> {
    const { signal, delivery } = call;
    const partition = this.#session.core.assigned(delivery.partition);
    partition.progress.forgetOffer();
    // Before and after the function, only the brokers can take time.
    call.brokerWaits = 1;
    let own: { readonly thrown: unknown } | undefined;
    let refused: { readonly thrown: unknown } | undefined;
    const transact = async (transaction: Transaction): Promise<void> => {
      let hasReturned = false;
      const sends: Promise<unknown>[] = [];
      const send: Transaction["send"] = (topic, record, options) => {
        if (hasReturned) return this.#refuseLate(call.record);
        const sending = transaction.send(topic, record, options);
        const settled = sending.catch((thrown: unknown) => (refused ??= { thrown }));
        call.brokerWaits++;
        sends.push(settled.then(() => call.brokerWaits--));
        return sending;
      };
      call.cancelIfLost();
      // The time has gone into the wait for the coordinator.
      if (signal.aborted) throw new RetryLater("the transaction could not begin in time");
      call.brokerWaits--;
      try {
        const calls: TransactionalWorkerCall = { signal, send };
        await work(given, calls);
        call.checkReturn();
      } catch (thrown) {
        own = { thrown };
        throw thrown;
      } finally {
        call.brokerWaits++;
      }
      hasReturned = true;
      await Promise.all(sends);
      if (call.isCancelled) signal.throwIfAborted();
      await transaction.commitOffsets(this.#offsetsOf(partition, call));
      if (this.#lateSend !== undefined) throw this.#lateSend;
    };
    try {
      // The engine repeats the call, because each attempt needs a fresh record.
      await this.#producers.transaction(this.#idOf(partition), transact, { attemptsMax: 1 });
    } catch (thrown) {
      // A retry would repeat the results of a transaction whose outcome only seemed to be a failure.
      const committed = await this.#session.transactions.committedByLastCall(
        partition,
        delivery.waits,
      );
      if (committed !== undefined && committed > delivery.offset) return;
      if (own === undefined && refused === undefined) throw this.#retryLater(thrown);
      if (own !== undefined && own.thrown !== refused?.thrown) throw own.thrown;
      throw isOfCluster(refused?.thrown) ? this.#retryLater(refused?.thrown) : refused?.thrown;
    }
  }

  /** The offset after the call's records. The position is also past the markers that follow them. */
  #offsetsOf(partition: AssignedPartition, { delivery, count }: Call): OffsetSource {
    const { transactions } = this.#session;
    const end = Math.min(partition.position, delivery.records[count]?.offset ?? Infinity);
    const offsets = transactions.offer([partition.offsetToCommit(end)]);
    const offer = offsets[0] && partition.progress.offer(offsets[0]);
    return {
      groupMetadata: () => this.#session.groupMetadata(),
      positionsToCommit: () => offsets,
      committed: () => {
        if (offer !== undefined) partition.progress.offerCommitted(offer);
        transactions.committed(offsets);
      },
    };
  }

  close(): Promise<void> {
    return this.#producers.close();
  }

  /** **A result that has missed its transaction ends the worker**, because the same mistake would lose the results of later records. */
  #refuseLate({ topic, partition, offset }: ConsumerRecord): Promise<never> {
    const record = `${topicPartitionName(topic, partition)}@${offset}`;
    const message = `send was called after the call for ${record} had returned, so its result was not written`;
    const remedy =
      "Await all work that leads to send; forEach(async …) does not. If the group has committed that record, reset it to there.";
    const error = clientError("INVALID_ARGUMENT", message, {
      remedy,
      context: { topic, partition, offset },
    });
    this.#session.core.cluster.logger.error(message, { group: this.#group, remedy });
    this.#onFatal((this.#lateSend ??= error));
    const refusal = Promise.reject(error);
    refusal.catch(() => undefined);
    return refusal;
  }

  #idOf({ topic, partition }: TopicPartition): string {
    // The name of a topic has no colon, so two groups never share an id.
    return `${this.#group}:${topicPartitionName(topic, partition)}`;
  }

  /** **An outage of the brokers, a rebalance or a missing permission makes no dead letter.** */
  #retryLater(cause: unknown): RetryLater {
    if (isFatal(cause)) this.#onFatal(cause);
    return new RetryLater("the transaction has failed", { cause });
  }
}

function isFatal(thrown: unknown): thrown is Error {
  if (thrown instanceof AuthorizationError || thrown instanceof UnsupportedError) return true;
  return isKafkaError(thrown) && thrown.code === "INVALID_TRANSACTION_TIMEOUT";
}

/** Whether `send` has failed for another reason than its record. */
function isOfCluster(thrown: unknown): boolean {
  return isFatal(thrown) || thrown instanceof TransactionError || isWorthAnotherTry(thrown);
}
