import type { Cluster } from "../cluster/cluster.ts";
import { cancelled, type Deadline } from "../cluster/deadline.ts";
import type { ProducerMetrics } from "../diagnostics/client-metrics.ts";
import { clientError, isRetriableError, KafkaError, kafkaError } from "../errors/errors.ts";
import { renewalLocks } from "../group/renewal-lock.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { abortSignal, callback, count, text, wireDuration } from "../options/kinds.ts";
import { checkArgument, declareOptions, without } from "../options/options.ts";
import { closeOptions, ProducerEngine, type CloseOptions } from "./engine/engine.ts";
import { producerOptions, resolveOptions, type ResolvedOptions } from "./producer-options.ts";
import type { AnyRecord } from "../reading/topic-decoder.ts";
import { chosenOffsetListeners, TransactionReads } from "../reading/transaction-reads.ts";
import { errorOf, invalidOption } from "./records/producer-error.ts";
import {
  endOptions,
  Transaction,
  type EndOptions,
  type OffsetSource,
} from "./transactions/transaction.ts";
import { TransactionManager } from "./transactions/transaction-manager.ts";
import type { TransactionVersion } from "./transactions/transaction-coordinator.ts";

export const transactionalProducerOptions = declareOptions({
  ...without(producerOptions.fields, "acks", "idempotent", "onError"),
  /**
   * The time after which the coordinator aborts an open transaction; at most `transaction.max.timeout.ms` of the
   * broker [`transaction.timeout.ms`]. Default 60,000.
   */
  transactionTimeoutMs: wireDuration().or(60_000),
});

/** Options of a transactional producer, which is idempotent and uses acks -1. */
export interface TransactionalProducerOptions
  extends TypeOf<typeof transactionalProducerOptions>, Named {}

const id = text();
const transactionBody = callback();

export const transactionOptions = declareOptions({
  /** How many times the function may run. Default 5. */
  attemptsMax: count().or(5),
  /** A signal that cancels waiting and retrying. */
  signal: abortSignal(),
});

/** Options of a transaction. */
export interface TransactionOptions extends TypeOf<typeof transactionOptions>, Named {}

/** Codes after which a new transaction may succeed. */
const worthAnotherTry: ReadonlySet<string> = new Set([
  "TRANSACTION_ABORTABLE",
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "UNKNOWN_PRODUCER_ID",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "INVALID_TXN_STATE",
]);

/** For stream programs and the outbox, which wait for acknowledgements within a transaction, and give a producer up without an abort. */
export let engineOf: (
  producer: TransactionalProducer,
) => Pick<ProducerEngine, "drain" | "sendTimes" | "onWritten" | "close" | "createsSpans">;

/** For `src/libraries/kafkajs`, which writes sets of records, and continues with the same identity after a reconnect. */
export let partsOf: (producer: TransactionalProducer) => {
  readonly engine: Pick<ProducerEngine, "addSets" | "drain">;
  readonly manager: Pick<TransactionManager, "current" | "state">;
  /** Keeps `close` from aborting. Returns whether a transaction is open. */
  leaveOpen(): boolean;
  /** Continues the transaction that a closed producer has left open. This producer must be unused. */
  takeOver(former: TransactionalProducer): Transaction;
};

/**
 * The producer of a transactional id. It fences an earlier producer of the id, and fails with `PRODUCER_FENCED` when
 * another one fences it. One transaction runs at a time; others wait.
 */
export class TransactionalProducer implements AsyncDisposable {
  readonly transactionalId: string;
  readonly #cluster: Cluster;
  readonly #options: ResolvedOptions;
  readonly #manager: TransactionManager;
  readonly #engine: ProducerEngine;
  #open: Transaction | undefined;
  #aborted: Transaction | undefined;
  /** Called after a commit, for the consumers whose offsets are in the transaction. */
  readonly #withOffsets: (() => void)[] = [];
  /** Resolves at the end of the last requested transaction. */
  #turn: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  static {
    engineOf = (producer) => producer.#engine;
    partsOf = (producer) => ({
      engine: producer.#engine,
      manager: producer.#manager,
      leaveOpen() {
        const isOpen = producer.#open?.isOver === false && producer.fatalError === undefined;
        producer.#open = undefined;
        return isOpen;
      },
      takeOver(former) {
        producer.#manager.takeOver(former.#manager);
        producer.#engine.takeOver(former.#engine);
        return producer.#newTransaction(1);
      },
    });
  }

  /** `versionMax` limits the version of the transaction protocol. */
  constructor(
    cluster: Cluster,
    transactionalId: string,
    options: TransactionalProducerOptions = {},
    versionMax?: TransactionVersion,
  ) {
    checkArgument(id, transactionalId, "transactionalId");
    if (transactionalId === "") {
      throw invalidOption("a transactional id cannot be empty", "Give each instance a unique one.");
    }
    this.transactionalId = transactionalId;
    this.#cluster = cluster;
    const { transactionTimeoutMs, ...rest } = transactionalProducerOptions.read(options);
    this.#options = resolveOptions(rest, cluster.requestTimeoutMs);
    let manager: TransactionManager | undefined;
    this.#engine = new ProducerEngine(cluster, this.#options, (onChange) => {
      const ids = { transactionalId, timeoutMs: transactionTimeoutMs, versionMax };
      manager = new TransactionManager(cluster, { ...ids, options: this.#options }, onChange);
      return manager;
    });
    if (manager === undefined) throw new TypeError("the engine makes its identities at once");
    this.#manager = manager;
  }

  /** Whether {@link close} was called. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The counters of this producer. */
  get metrics(): ProducerMetrics {
    return this.#engine.metrics;
  }

  /** The error after which the producer cannot be used, such as `PRODUCER_FENCED`. A new one may work. */
  get fatalError(): Error | undefined {
    return this.#manager.fatal;
  }

  /**
   * Runs the function in a transaction, and commits when its promise resolves. If it rejects, aborts; if a retry may
   * help, runs it again from its beginning in a new transaction. Records that the function got from consumers are read
   * again.
   *
   * @returns the result of the function
   */
  async transaction<T>(
    run: (transaction: Transaction) => Promise<T> | T,
    options?: TransactionOptions,
  ): Promise<T> {
    checkArgument(transactionBody, run, "run");
    const read = transactionOptions.read(options);
    const done = this.#turn.then(() => this.#runWhole(run, read));
    this.#turn = done.catch(() => undefined);
    return await done;
  }

  async #runWhole<T>(
    run: (transaction: Transaction) => Promise<T> | T,
    { attemptsMax, signal }: ReturnType<typeof transactionOptions.read>,
  ): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      if (signal?.aborted === true) throw cancelled(signal);
      const transaction = await this.#begin(attempt, { signal });
      const reads = new TransactionReads();
      let thrown: unknown;
      try {
        const result = await reads.during(() => run(transaction));
        if (!transaction.isOver) await transaction.commit({ signal });
        return result;
      } catch (reason) {
        thrown = reason;
      }
      // The function may have failed because of an earlier error of the transaction.
      const cause = this.#manager.cause ?? thrown;
      if (!transaction.isOver || this.#aborted === transaction) {
        try {
          if (!transaction.isOver) await this.#abortAfter(transaction, thrown);
        } finally {
          reads.undo(this.#manager.fatal === undefined);
        }
      }
      if (this.#manager.fatal !== undefined) throw this.#manager.fatal;
      if (attempt >= attemptsMax || !isWorthAnotherTry(cause)) throw thrown;
    }
  }

  /** Aborts after an error. An error of aborting replaces it only if it is fatal. */
  async #abortAfter(transaction: Transaction, thrown: unknown): Promise<void> {
    if (this.#manager.fatal !== undefined) {
      transaction.end();
      await this.#engine.drop(this.#manager.fatal);
      this.#open = undefined;
      return;
    }
    try {
      await transaction.abort();
    } catch (aborting) {
      if (this.#manager.fatal === undefined) throw aborting;
      throw withCause(this.#manager.fatal, thrown);
    }
  }

  /**
   * Begins a transaction that the program commits or aborts itself. Throws `INVALID_TXN_STATE` while another one is
   * open.
   */
  async begin(options?: EndOptions): Promise<Transaction> {
    const bounds = endOptions.read(options);
    if (this.#open !== undefined && !this.#open.isOver) {
      const { transactionalId } = this;
      const message = `transactional id ${transactionalId}: another transaction is open`;
      const context = { transactionalId };
      throw kafkaError(message, { code: "INVALID_TXN_STATE", context });
    }
    return await this.#begin(1, bounds);
  }

  async #begin(attempt: number, options: EndOptions): Promise<Transaction> {
    if (this.#isClosed) {
      throw clientError("CLOSED", `transactional id ${this.transactionalId}: it was closed`);
    }
    await this.#manager.init(this.#deadline(options));
    this.#manager.begin();
    return this.#newTransaction(attempt);
  }

  #newTransaction(attempt: number): Transaction {
    this.#withOffsets.length = 0;
    const transaction = new Transaction(
      {
        engine: this.#engine,
        manager: this.#manager,
        commitOffsets: (source, records, end) => this.#commitOffsets(source, records, end),
        commit: (end) => this.#commit(end),
        abort: (end) => this.#abort(end),
      },
      attempt,
    );
    this.#open = transaction;
    return transaction;
  }

  async #commitOffsets(
    source: OffsetSource,
    records: readonly AnyRecord[] | undefined,
    options: EndOptions,
  ): Promise<void> {
    const isConsumer = "groupMetadata" in source;
    const metadata = isConsumer ? source.groupMetadata() : source.metadata;
    const offsets = isConsumer ? source.positionsToCommit(records) : source.offsets;
    if (offsets.length === 0) return;
    const deadline = this.#deadline(options);
    const send = (): Promise<void> => this.#manager.commitOffsets(metadata, offsets, deadline);
    await (renewalLocks.get(metadata)?.send(send) ?? send());
    if (isConsumer) this.#withOffsets.push(() => source.committed?.(offsets));
    else this.#withOffsets.push(() => chosenOffsetListeners.get(metadata)?.(offsets));
  }

  async #commit(options: EndOptions): Promise<void> {
    this.#manager.beginCommit();
    const deadline = this.#deadline(options);
    await this.#engine.drain();
    await this.#manager.end(true, deadline);
    this.#open = undefined;
    for (const tell of this.#withOffsets.splice(0)) tell();
  }

  async #abort(options: EndOptions): Promise<void> {
    this.#withOffsets.length = 0;
    this.#aborted = this.#open;
    const { cause } = this.#manager;
    this.#manager.beginAbort();
    const deadline = this.#deadline(options);
    const message = `transactional id ${this.transactionalId}: the transaction was aborted`;
    await this.#engine.drop(clientError("TRANSACTION_ABORTED", message, { cause }));
    await this.#manager.end(false, deadline);
    this.#open = undefined;
  }

  #deadline({ timeoutMs = this.#options.blockTimeoutMs, signal }: EndOptions): Deadline {
    return this.#cluster.deadline({ timeoutMs, signal });
  }

  /** Closes the producer. Aborts an open transaction. */
  async close(options?: CloseOptions): Promise<void> {
    const bounds = closeOptions.read(options);
    if (this.#isClosed) return;
    this.#isClosed = true;
    const open = this.#open;
    try {
      if (open !== undefined && !open.isOver && this.#manager.fatal === undefined) {
        await open.abort({ signal: bounds.signal });
      }
    } catch (thrown) {
      // The new producer of the id has aborted the transaction.
      if (!(thrown instanceof KafkaError && thrown.code === "PRODUCER_FENCED")) throw thrown;
    } finally {
      await this.#engine.close({ ...bounds, drainMs: 0 });
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

export function isWorthAnotherTry(cause: unknown): boolean {
  return (
    isRetriableError(cause) ||
    (cause instanceof KafkaError && (cause.needsRejoin || worthAnotherTry.has(cause.code)))
  );
}

/** The error with its cause. */
function withCause(error: Error, cause: unknown): Error {
  error.cause ??= errorOf(cause);
  return error;
}
