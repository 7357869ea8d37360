import type { Cluster } from "../client/cluster/cluster.ts";
import { needsBrokersToStart } from "../client/connect.ts";
import { Gauges } from "../client/diagnostics/gauges.ts";
import type { Kafka } from "../client/kafka.ts";
import { isObject } from "../client/options/kinds.ts";
import { checkArgument } from "../client/options/options.ts";
import { invalidOption } from "../client/producer/records/producer-error.ts";
import type {
  RecordFor,
  TopicLike,
  UntypedRecord,
} from "../client/producer/records/producer-record.ts";
import type { RecordOf, TopicsToRead } from "../client/reading/topic-selection.ts";
import { checkTopicName } from "../client/topics/topic.ts";
import type { WorkerCall, WorkerDeadLetter } from "../client/worker/worker-function.ts";
import type { Worker } from "../client/worker/worker.ts";
import { shareClasses } from "../../common/core/package-copies.ts";
import {
  checkClient,
  outboxOptions,
  relayOptions,
  scheduleOptions,
  storedName,
  type OutboxOptions,
  type OutboxSettings,
  type RelayOptions,
  type ScheduleOptions,
} from "./outbox-options.ts";
import { outboxGauges, metricReader, statusReader, type OutboxStatus } from "./outbox-status.ts";
import { LocalCommits } from "./relay/local-commits.ts";
import { RelayWatch } from "./relay/relay-watch.ts";
import { Relay } from "./relay/relay.ts";
import { claimTables } from "./tables/claim-tables.ts";
import { Database } from "./tables/database.ts";
import { dueBy } from "./tables/due-time.ts";
import { outboxSql } from "./tables/outbox-sql.ts";
import { PoolShare } from "./tables/pool-share.ts";
import { OutboxWorkers } from "./worker/outbox-workers.ts";
import { SharedRelay } from "./worker/shared-relay.ts";
import type {
  OutboxCall,
  OutboxWorkerFunction,
  OutboxTransactionOptions,
  OutboxWorkerOptions,
} from "./worker/worker-options.ts";
import { EventEncoder } from "./writing/event-encoder.ts";
import {
  DOUBTFUL_ID_WARNING,
  eventIdOf,
  sharedIdError,
  type EventIdentity,
} from "./writing/event-id.ts";
import { refuseUnsafeDriver } from "./writing/handle-guard.ts";
import { OpenTransaction } from "./writing/open-transaction.ts";
import { SharedConnectionCheck } from "./writing/shared-connection.ts";
import { TransactionWriter } from "./writing/transaction-writer.ts";

/**
 * Creates an outbox, without a request to the database or the brokers. Connect the client with `lazy: true`, so that the
 * service also starts while the brokers are down.
 *
 * @throws KafkaError `INVALID_ARGUMENT` for invalid options
 */
export function postgresOutbox<Pool extends object, Tx = unknown>(
  kafka: Kafka,
  options: OutboxOptions<Pool, Tx>,
): Outbox<Tx> {
  checkClient(kafka);
  const settings = outboxOptions.read(options);
  checkTopicName(settings.name);
  if (settings.transaction !== undefined) refuseUnsafeDriver(settings.database);
  return new Outbox(kafka, settings);
}

/**
 * Stores events in the application's database transaction. If that commits, each event appears in its topic exactly once and in
 * the order of its key. The calls that take a `transaction` reject with `NO_TRANSACTION` if they get anything else.
 */
export class Outbox<Tx = unknown> {
  readonly #kafka: Kafka;
  readonly #settings: OutboxSettings;
  readonly #database: Database;
  readonly #share: PoolShare;
  readonly #readStatus: () => Promise<OutboxStatus>;
  readonly #encoder: EventEncoder;
  readonly #sharedConnection: SharedConnectionCheck;
  readonly #writer: TransactionWriter;
  readonly #gauges: Gauges<OutboxStatus | undefined>;
  readonly #watch: RelayWatch;
  readonly #commits: LocalCommits;
  readonly #relay = new SharedRelay((signal) => this.#runRelay(signal));
  readonly #workers: OutboxWorkers;
  #hasWarnedOfIds = false;

  /** Use {@link postgresOutbox}. The class is exported as a token for dependency injection. */
  constructor(kafka: Kafka, settings: OutboxSettings) {
    if (!isObject(settings) || settings.pollEveryMs === undefined)
      throw invalidOption(
        "an Outbox cannot be created with new",
        "Call postgresOutbox(kafka, options). Under NestJS, do that in a provider with provide: Outbox and useFactory.",
      );
    this.#kafka = kafka;
    this.#settings = settings;
    this.#database = new Database(settings);
    this.#share = new PoolShare(kafka.cluster, this.#database);
    this.#readStatus = statusReader(this.#share);
    this.#encoder = new EventEncoder(kafka.cluster, settings.name);
    this.#sharedConnection = new SharedConnectionCheck(this.#database, this.#share);
    this.#writer = new TransactionWriter(this.#database, this.#sharedConnection);
    // The metric does not belong to the relay, because it must also show that no relay runs.
    const attributes = { "moldau.outbox.name": settings.name };
    this.#gauges = new Gauges(outboxGauges, attributes, metricReader(this.#share));
    this.#gauges.register();
    this.#watch = new RelayWatch(kafka.cluster, settings.name, this.#readStatus);
    this.#commits = new LocalCommits(kafka.cluster.platform.clock);
    const parts = { kafka, database: this.#database, relay: this.#relay };
    this.#workers = new OutboxWorkers(this, settings, parts);
    kafka.cluster.dependents.add({ close: () => Promise.resolve(this.#relay.close()) });
    kafka.cluster.dependents.add({ close: () => Promise.resolve(this.#gauges.close()) });
    kafka.cluster.dependents.add({ close: () => Promise.resolve(this.#watch.close()) });
  }

  /** Creates the tables, or updates those of an earlier version. Several instances may call it at the same time. */
  async install(): Promise<void> {
    await this.#database.run(outboxSql);
    await claimTables(this.#database, this.#settings.name);
  }

  /**
   * Starts a worker whose function gets an open transaction. Your database writes, your events and the record's id commit together,
   * once. An outage of the database or a wait for a lock is no attempt. The worker also starts the relay, which runs until the client is closed.
   *
   * @throws KafkaError `INVALID_ARGUMENT` for invalid options, and if the outbox has no option `transaction`
   */
  worker<const T extends TopicsToRead, Batch extends OutboxWorkerOptions["batch"] = false>(
    topics: T,
    options: Omit<OutboxWorkerOptions, "id" | "onDeadLetter"> & {
      readonly batch?: Batch;
      readonly id?: ((record: NoInfer<RecordOf<T>>) => string) | undefined;
      readonly onDeadLetter?:
        | ((letter: WorkerDeadLetter<NoInfer<RecordOf<T>>>, call: WorkerCall) => unknown)
        | undefined;
    },
    work: NoInfer<OutboxWorkerFunction<T, Tx, Batch>>,
  ): Worker {
    return this.#workers.start(topics, options as OutboxWorkerOptions, work);
  }

  /**
   * Runs a function in a transaction, and resolves with its result after the commit. Rejects with `TRANSACTION_ABORTED` if the function
   * has swallowed the error of a statement. It does not start the relay, and does not count towards `connections`.
   *
   * Rejects with `INVALID_ARGUMENT` within the running function of a worker or of another `transaction` of this outbox. Pass that
   * function's `{ tx, send }` on instead, or set `separate`.
   */
  transaction<T>(
    work: (call: OutboxCall<Tx>) => T,
    options?: OutboxTransactionOptions,
  ): Promise<Awaited<T>> {
    return this.#workers.transaction(work as (call: OutboxCall) => T, options);
  }

  /**
   * Stores an event, and resolves with the UUID that becomes its header `id`. This needs no broker, but a codec may need its
   * schema registry. Rejects with `ENCODE_FAILED` for an invalid value, and with `MESSAGE_TOO_LARGE`.
   */
  send<T extends TopicLike>(transaction: object, topic: T, record: RecordFor<T>): Promise<string>;
  send(transaction: object, topic: TopicLike, record: UntypedRecord): Promise<string> {
    return tracked(transaction, () => this.#send(transaction, topic, record));
  }

  async #send(transaction: object, topic: TopicLike, record: UntypedRecord): Promise<string> {
    this.#writer.check(transaction);
    this.#gauges.register();
    const id = await this.#encoder.store(topic, record, (event) =>
      this.#writer.send(transaction, event),
    );
    OpenTransaction.of(transaction)?.afterCommit.add(this.#commits.add);
    this.#watch.stored({ isScheduled: false });
    return id;
  }

  /** Like {@link send}, but the event appears when it is due. Its timestamp is the time of its appearance, not that of `record`. */
  schedule<T extends TopicLike>(
    transaction: object,
    topic: T,
    record: RecordFor<T>,
    options: ScheduleOptions,
  ): Promise<string>;
  schedule(
    transaction: object,
    topic: TopicLike,
    record: UntypedRecord,
    options: ScheduleOptions,
  ): Promise<string> {
    return tracked(transaction, () => this.#schedule(transaction, topic, record, options));
  }

  async #schedule(
    transaction: object,
    topic: TopicLike,
    record: UntypedRecord,
    options: ScheduleOptions,
  ): Promise<string> {
    this.#writer.check(transaction);
    const due = scheduleOptions.read(options);
    if ((due.at === undefined) === (due.inMs === undefined))
      throw invalidOption("a scheduled event needs exactly one time", "Give either at or inMs.");
    this.#gauges.register();
    const { clock } = this.#kafka.cluster.platform;
    const id = await this.#encoder.store(topic, record, async (event) => {
      if (await this.#writer.schedule(transaction, event, dueBy(clock, due))) return;
      throw invalidOption(
        `an event for another topic than ${(await event).topic} is already scheduled as "${due.name}"`,
        "All topics share the names of scheduled events, so give each kind a prefix, as in reminder:42. To replace the event, cancel it first.",
      );
    });
    this.#watch.stored({ isScheduled: true });
    return id;
  }

  /**
   * Removes a scheduled event. If this resolves with true and the transaction commits, the event never appears. Resolves with
   * false if no event with this name is scheduled, as after a relay has taken it. While no relay runs, that is later than its due time.
   */
  cancel(transaction: object, name: string): Promise<boolean> {
    return tracked(transaction, async () => {
      this.#writer.check(transaction);
      checkArgument(storedName, name, "name");
      return await this.#writer.cancel(transaction, name);
    });
  }

  /**
   * Stores that an event has had an effect, and resolves with false if it had that effect before. Write the effect in the same
   * transaction. `group` is the permanent name of the effect, such as `"payment"`. Keep it if you rename the consumer group, because
   * under another name every event is new again. `event` is a consumed record with the header `id`, or an id of your own. Rejects
   * with `INVALID_ARGUMENT` if several records have inherited one id, as the results of a `flatMap` do.
   */
  async isNew(transaction: object, group: string, event: EventIdentity): Promise<boolean> {
    this.#writer.check(transaction);
    checkArgument(storedName, group, "group");
    const { bytes, copyAt, isDoubtful } = eventIdOf(event);
    if (isDoubtful && !this.#hasWarnedOfIds) {
      this.#hasWarnedOfIds = true;
      const { message, remedy } = DOUBTFUL_ID_WARNING;
      this.#kafka.cluster.logger.warn(message, { group, remedy });
    }
    const add = (id: Uint8Array): Promise<boolean> => this.#writer.addId(transaction, group, id);
    if (copyAt === undefined) return await add(bytes);
    // The position tells a repeated delivery from another result of the same event.
    if (!(await add(Buffer.concat([bytes, Buffer.from(` ${copyAt}`)])))) return false;
    if (await add(bytes)) return true;
    throw sharedIdError(copyAt);
  }

  /**
   * Sends the stored events until the signal is aborted or the client is closed. Call it in every instance; one of them works
   * at a time. The relay waits through outages of the brokers and the database, and rejects only with an {@link OutboxError}.
   */
  async relay(options?: RelayOptions): Promise<void> {
    const { signal } = relayOptions.read(options);
    await this.#relay.yieldTo(() => this.#runRelay(signal));
  }

  async #runRelay(signal: AbortSignal | undefined): Promise<void> {
    const { cluster } = this.#kafka;
    this.#gauges.register();
    this.#sharedConnection.relayStarts();
    warnUnlessLazy(cluster);
    const closing = new AbortController();
    const stop = signal === undefined ? closing.signal : AbortSignal.any([signal, closing.signal]);
    const parts = { share: this.#share, commits: this.#commits };
    const running = new Relay(this.#kafka, parts, this.#settings, stop).run();
    const dependent = {
      close(): Promise<void> {
        closing.abort();
        return running;
      },
    };
    cluster.dependents.add(dependent);
    await this.#watch.during(running).finally(() => cluster.dependents.delete(dependent));
  }

  /**
   * Reads the age of the oldest waiting event and the relay's last error from the database. Rejects with `TIMED_OUT` after 15 seconds
   * without an answer, and with `LOCKED` while another session locks a whole table of the outbox.
   */
  status(): Promise<OutboxStatus> {
    return this.#readStatus();
  }
}

shareClasses({ Outbox });

/** In a transaction of a worker or of `transaction`, the commit waits for the call. */
function tracked<T>(transaction: object, call: () => Promise<T>): Promise<T> {
  return OpenTransaction.of(transaction)?.track(call) ?? call();
}

/** Without the warning, this mistake would show only at a restart during an outage. */
function warnUnlessLazy(cluster: Cluster): void {
  if (!needsBrokersToStart.has(cluster)) return;
  cluster.logger.warn("this service has an outbox, but cannot start while the brokers are down", {
    remedy: "Pass lazy: true to connect, or lazy: false if the start should fail then.",
  });
}
