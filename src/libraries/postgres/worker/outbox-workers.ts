import type { Kafka } from "../../client/kafka.ts";
import { checkArgument } from "../../client/options/options.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { TopicSelection, type TopicsToRead } from "../../client/reading/topic-selection.ts";
import { Slots } from "../../client/worker/engine/slots.ts";
import { checkWorkerFunction, settleList } from "../../client/worker/guarded-work.ts";
import type { Worker } from "../../client/worker/worker.ts";
import { storedName, type OutboxSettings, type OutboxTransaction } from "../outbox-options.ts";
import type { Database } from "../tables/database.ts";
import { OpenTransaction } from "../writing/open-transaction.ts";
import { DatabaseWorker } from "./database-worker.ts";
import { enclose, refusalIfEnclosed } from "./enclosing.ts";
import { GroupRows } from "./group-rows.ts";
import type { SharedRelay } from "./shared-relay.ts";
import type { WorkerContext } from "./worker-context.ts";
import {
  outboxTransactionOptions,
  outboxWorkerOptions,
  type OutboxTransactionOptions,
  type OutboxCall,
  type OutboxWorkerOptions,
} from "./worker-options.ts";
import { relayPermissions } from "../notes/permissions.ts";

/** The relay and `status()` use up to this many connections. */
const OTHER_CONNECTIONS = 2;

/** The calls of the outbox, which take the transaction first. */
interface Calls {
  send(tx: object, ...rest: Parameters<OutboxCall["send"]>): Promise<string>;
  schedule(tx: object, ...rest: Parameters<OutboxCall["schedule"]>): Promise<string>;
  cancel(tx: object, name: string): Promise<boolean>;
}

/** Starts the workers of an outbox, and runs its transactions. */
export class OutboxWorkers {
  readonly #outbox: Calls;
  readonly #settings: OutboxSettings;
  readonly #context: WorkerContext;
  #firstRows: Promise<GroupRows> | undefined;
  #hasWorker = false;
  #hasWarnedOfNesting = false;

  constructor(
    outbox: Calls,
    settings: OutboxSettings,
    parts: { readonly kafka: Kafka; readonly database: Database; readonly relay: SharedRelay },
  ) {
    this.#outbox = outbox;
    this.#settings = settings;
    const connections = new Slots(parts.kafka.cluster.platform.clock, settings.connections);
    this.#context = {
      ...parts,
      permissions: relayPermissions(settings),
      keepIdsMs: settings.keepIdsMs,
      async hold(signal, work) {
        if (!(await connections.take(signal))) throw signal.reason;
        return await Promise.try(work).finally(() => connections.release());
      },
      transact: (work) => OpenTransaction.run(parts.database, this.#option("worker"), work),
      firstRows: () =>
        (this.#firstRows ??= GroupRows.read(parts.database).catch((thrown: unknown) => {
          this.#firstRows = undefined;
          throw thrown;
        })),
    };
  }

  start(topics: TopicsToRead, given: OutboxWorkerOptions, work: unknown): Worker {
    const { kafka } = this.#context;
    this.#option("worker");
    outboxWorkerOptions.check(given);
    checkArgument(storedName, given.group, "group");
    checkWorkerFunction(work);
    // Without defaults, because it matters whether the program has chosen `from`.
    const names = Object.keys(outboxWorkerOptions.fields);
    const options = { ...given };
    for (const name of names) Reflect.set(options, name, Reflect.get(given, name));
    const extension = new DatabaseWorker(
      this.#context,
      new TopicSelection(topics),
      options,
      (open, run) => enclose(this.#settings.name, open, async () => await run(this.#callsOf(open))),
    );
    const { id: _id, idsOf: _idsOf, ...others } = options;
    const worker = kafka.extendedWorker(topics, others, work, extension);
    if (!this.#hasWorker) this.#warnOfSmallPool();
    this.#hasWorker = true;
    return worker;
  }

  async transaction<T>(
    work: (call: OutboxCall) => T,
    options?: OutboxTransactionOptions,
  ): Promise<Awaited<T>> {
    const { database, kafka } = this.#context;
    const transaction = this.#option("transaction");
    checkWorkerFunction(work);
    const { name } = this.#settings;
    if (!outboxTransactionOptions.read(options).separate) this.#refuseIfEnclosed();
    const complete = async (call: OutboxCall): Promise<Awaited<T>> => {
      const result = await work(call);
      await settleList(result);
      return result;
    };
    return await OpenTransaction.run(database, transaction, (open) => {
      open.onLateCall = (error) =>
        kafka.cluster.logger.error("a call has missed its transaction", { error });
      return open.complete(() => enclose(name, open, () => complete(this.#callsOf(open))));
    });
  }

  /** After the function, the handle may belong to another transaction, so `open` itself refuses the call. */
  #callsOf(open: OpenTransaction): OutboxCall {
    const { tx } = open;
    const outbox = this.#outbox;
    const inTime = <T>(call: () => Promise<T>): Promise<T> =>
      open.isRunning ? call() : open.track(call);
    return {
      tx,
      send: (topic, record) => inTime(() => outbox.send(tx, topic, record)),
      schedule: (topic, record, due) => inTime(() => outbox.schedule(tx, topic, record, due)),
      cancel: (name) => inTime(() => outbox.cancel(tx, name)),
    };
  }

  /** The first refusal is also logged, because a listener that catches its errors would drop its work without a trace. */
  #refuseIfEnclosed(): void {
    const refusal = refusalIfEnclosed(this.#settings.name);
    if (refusal === undefined) return;
    if (!this.#hasWarnedOfNesting)
      this.#context.kafka.cluster.logger.warn(refusal.message, { remedy: refusal.remedy });
    this.#hasWarnedOfNesting = true;
    throw refusal;
  }

  #option(method: string): OutboxTransaction<unknown> {
    if (this.#settings.transaction !== undefined) return this.#settings.transaction;
    throw invalidOption(
      `outbox.${method} needs the outbox's option transaction`,
      "Create the outbox with an adapter, as in postgresOutbox(kafka, { name, ...fromPg(pool) }).",
    );
  }

  #warnOfSmallPool(): void {
    const { poolSize = Infinity, connections } = this.#settings;
    if (poolSize >= connections + OTHER_CONNECTIONS) return;
    this.#context.kafka.cluster.logger.warn(
      "the workers can fill the pool, so that the relay and other statements must wait",
      {
        poolSize,
        connections,
        remedy: `Give the pool at least ${connections + OTHER_CONNECTIONS} connections, or lower the outbox's option connections.`,
      },
    );
  }
}
