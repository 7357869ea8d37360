import { pushAll } from "../../common/core/lists.ts";
import { Admin } from "./admin/admin.ts";
import { Cluster, type ClusterOptions, type ConnectCall } from "./cluster/cluster.ts";
import { consumerCloseOptions, type ConsumerCloseOptions } from "./reading/consumer-arguments.ts";
import type { ConsumeOptions } from "./consumer/consumer-options.ts";
import { Consumer } from "./consumer/consumer.ts";
import type { RecordOf, TopicsToRead } from "./reading/topic-selection.ts";
import type { ProducerOptions } from "./producer/producer-options.ts";
import { errorOf } from "./producer/records/producer-error.ts";
import { Producer } from "./producer/producer.ts";
import { SharedEngine } from "./producer/engine/shared-engine.ts";
import {
  TransactionalProducer,
  type TransactionalProducerOptions,
  type TransactionOptions,
} from "./producer/transactional-producer.ts";
import { TransactionalProducers } from "./producer/transactional-producers.ts";
import type { Transaction } from "./producer/transactions/transaction.ts";
import { ShareConsumer, type TopicsToShare } from "./share/share-consumer.ts";
import type { ShareOptions } from "./share/share-options.ts";
import type { WorkerCall, WorkerDeadLetter, WorkerFunction } from "./worker/worker-function.ts";
import type { WorkerOptions } from "./worker/worker-options.ts";
import { Worker } from "./worker/worker.ts";

/** Closed producers and consumers are forgotten after this many new ones, or with the first new one after a long pause. */
const FORGET_EVERY = 32;
const FORGET_AFTER_MS = 3_600_000;

/** A producer, consumer or transaction that the client closes with itself. */
interface Made {
  readonly isClosed: boolean;
  /** Only consumers and workers have this. */
  readonly isAtWork?: boolean;
  close(options?: ConsumerCloseOptions): Promise<void>;
}

/** Options of a client. Times are in milliseconds. */
export type KafkaOptions = ClusterOptions;

/**
 * A client of one cluster, created by `connect`. Its producers, consumers and admin share connections and metadata.
 * Closing the client closes them as well.
 */
export class Kafka implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly admin: Admin;
  readonly #made = new Set<Made>();
  #madeSinceForgetting = 0;
  #lastMadeMs = Infinity;
  /** For all producers without options. */
  #shared: SharedEngine | undefined;
  #closing: Promise<void> | undefined;
  #cancelExitWarning: (() => void) | undefined;
  readonly #transactional = new TransactionalProducers((id) => this.transactionalProducer(id));

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.admin = new Admin(cluster);
  }

  /** Throws a {@link KafkaError} `BOOTSTRAP_FAILED` if no address answers. */
  static async connect(options: KafkaOptions, call: ConnectCall = {}): Promise<Kafka> {
    return new Kafka(await Cluster.connect(options, call));
  }

  /**
   * Creates a producer. All producers without options share buffers, connections and a producer id, so
   * `kafka.producer().send(…)` costs no more than a producer that is kept. Closing one of them waits for its records
   * and leaves the others open. Posted records that could not be written are reported by the next `flush` of any of
   * them, and when one that has posted is closed. With options, even `{}`, you get a producer of its own: close it, or
   * this client, when done.
   */
  producer(options?: ProducerOptions): Producer {
    this.#cancelExitWarning ??= this.cluster.platform.onExit?.(() => this.#warnOfUnsentRecords());
    if (options !== undefined) return this.#keep(new Producer(this.cluster, options));
    if (this.#shared?.isUsable !== true) this.#shared = this.#keep(new SharedEngine(this.cluster));
    return new Producer(this.cluster, {}, this.#shared.share());
  }

  /**
   * Starts a member of a group that calls `work` for each record, with the defaults that a service needs: a timeout, retries, dead
   * letters and a quick stop. `work` can throw `RetryLater` for an outage, and `Unprocessable` for a bad record.
   */
  worker<
    const T extends TopicsToRead,
    Batch extends WorkerOptions["batch"] = false,
    Transactional extends boolean | undefined = false,
  >(
    topics: T,
    options: Omit<WorkerOptions, "onDeadLetter"> & {
      readonly batch?: Batch;
      readonly transactional?: Transactional;
      readonly onDeadLetter?:
        | ((letter: WorkerDeadLetter<NoInfer<RecordOf<T>>>, call: WorkerCall) => unknown)
        | undefined;
    },
    work: NoInfer<WorkerFunction<T, Batch, Transactional>>,
  ): Worker {
    return this.#keep(new Worker(this.cluster, topics, options as WorkerOptions, work));
  }

  /** Starts a worker for a library above the client, which may have its own copy of this package, and so of the type `WorkerExtension`. */
  extendedWorker(
    topics: TopicsToRead,
    options: WorkerOptions,
    work: (given: never, call: never) => unknown,
    extension: object,
  ): Worker {
    return this.#keep(new Worker(this.cluster, topics, options, work, { extension }));
  }

  /**
   * Reads topics, alone or as a member of a group: typed topics, topics by name, or all whose name matches a pattern.
   * No request is sent before the program asks for the first record.
   */
  consume<const T extends TopicsToRead>(topics: T, options: ConsumeOptions = {}): Consumer<T> {
    return this.#keep(new Consumer(this.cluster, topics, options, { kept: this.#made }));
  }

  /**
   * Reads topics as a member of a share group (KIP-932), which delivers records one by one like a queue. No request is
   * sent before the program asks for the first record.
   */
  share<const T extends TopicsToShare>(topics: T, options: ShareOptions): ShareConsumer<T> {
    return this.#keep(new ShareConsumer(this.cluster, topics, options, { kept: this.#made }));
  }

  /**
   * Runs a function in a transaction with this transactional id, then commits. Records that it sends and offsets that
   * it commits become visible together or not at all. If the function rejects, the transaction is aborted, and the
   * records that the function got from consumers are read again; if a retry may help, the function runs again from its
   * beginning. Transactions of one id run one after the other. An id belongs to one process at a time; a new process
   * fences the old one.
   *
   * @throws KafkaError `PRODUCER_FENCED` if another process uses the id
   */
  transaction<T>(
    transactionalId: string,
    run: (transaction: Transaction) => Promise<T> | T,
    options: TransactionOptions = {},
  ): Promise<T> {
    return this.#transactional.transaction(transactionalId, run, options);
  }

  /** Creates a producer for a transactional id, to begin and end transactions explicitly or to set options. */
  transactionalProducer(
    transactionalId: string,
    options: TransactionalProducerOptions = {},
  ): TransactionalProducer {
    return this.#keep(new TransactionalProducer(this.cluster, transactionalId, options));
  }

  /** Whether a loop over one of its consumers is working on a record. */
  get isAtWork(): boolean {
    for (const one of this.#made) if (one.isAtWork === true) return true;
    return false;
  }

  /**
   * Closes everything that this client has created. Consumers wait for the records that loops work on, commit and
   * leave their groups; then producers send buffered records; then connections are closed. Rejects, once all is
   * closed, with the error of posted records that could not be written, unless `flush`, `close` or `onError` of
   * their producer has reported it. Errors of consumers go to the `logger`: records that they could not commit are
   * read again.
   */
  async close(options: ConsumerCloseOptions = {}): Promise<void> {
    if (this.#closing !== undefined) {
      // Only the first call rejects, so that `await using` does not repeat the error.
      await this.#closing.catch(() => undefined);
      return;
    }
    this.#closing = this.#close(consumerCloseOptions.read(options));
    await this.#closing;
  }

  async #close(options: ConsumerCloseOptions): Promise<void> {
    const dependents = [...this.cluster.dependents];
    if (dependents.length > 0) await Promise.allSettled(dependents.map((one) => one.close()));
    const made = [...this.#made];
    const isReader = (one: Made): boolean =>
      one instanceof Consumer || one instanceof ShareConsumer || one instanceof Worker;
    // Producers close last, because a program may send records while its consumer finishes one.
    const failures = await closeAll(made.filter(isReader), options);
    pushAll(failures, await closeAll(made.filter((one) => !isReader(one))));
    this.#made.clear();
    this.#cancelExitWarning?.();
    await this.cluster.shutdown();
    // Only a record that was not written is lost. Records without a committed offset are read again, and the
    // coordinator aborts open transactions.
    const lost = failures.find(({ one }) => one instanceof Producer || one instanceof SharedEngine);
    for (const failure of failures) {
      if (failure === lost) continue;
      this.cluster.logger.warn("closing the client failed", { error: failure.error });
    }
    if (lost !== undefined) throw lost.error;
  }

  /** Transactions and dead letters do not count, because their input is not committed before they are written. */
  #warnOfUnsentRecords(): void {
    let bytes = 0;
    for (const one of this.#made) {
      if (one instanceof Producer) bytes += one.bufferedBytes;
      if (one instanceof SharedEngine) bytes += one.engine.bufferedBytes;
    }
    if (bytes === 0) return;
    this.cluster.logger.warn(
      "the process exits with records that no broker has acknowledged, so they may be lost",
      { bytes, remedy: "Await kafka.close() before the process exits." },
    );
  }

  #keep<T extends Made>(made: T): T {
    this.#made.add(made);
    this.#madeSinceForgetting++;
    const nowMs = this.cluster.platform.clock.monotonicMs();
    if (this.#madeSinceForgetting >= FORGET_EVERY || nowMs - this.#lastMadeMs > FORGET_AFTER_MS) {
      this.#madeSinceForgetting = 0;
      for (const one of this.#made) if (one.isClosed) this.#made.delete(one);
    }
    this.#lastMadeMs = nowMs;
    return made;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

interface CloseFailure {
  readonly one: Made;
  readonly error: Error;
}

/** Closes all, and returns the errors of those that were still open. */
async function closeAll(
  made: readonly Made[],
  options?: ConsumerCloseOptions,
): Promise<CloseFailure[]> {
  const failures: CloseFailure[] = [];
  const closing = made.map(async (one) => {
    const { isClosed } = one;
    try {
      await one.close(options);
    } catch (thrown) {
      if (!isClosed) failures.push({ one, error: errorOf(thrown) });
    }
  });
  await Promise.all(closing);
  return failures;
}
