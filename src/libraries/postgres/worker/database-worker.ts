import { handlerErrorIn, Unprocessable } from "../../client/failures/handler-errors.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import type { TopicSelection } from "../../client/reading/topic-selection.ts";
import type { Around, Call, Given, Work } from "../../client/worker/engine/call.ts";
import type { WorkerExtension } from "../../client/worker/worker-extension.ts";
import { OutboxError } from "../outbox-error.ts";
import { errorsIn, reportable } from "../tables/database.ts";
import { SchemaWatch } from "../tables/schema-watch.ts";
import { anySession, watchCall, type CallWatch } from "../tables/sessions.ts";
import type { OpenTransaction } from "../writing/open-transaction.ts";
import { claim, type Claim } from "./claim.ts";
import { GroupStart, type IdPlace } from "./group-start.ts";
import { recordIdOf, type RecordId } from "./record-id.ts";
import { later, verdictOn, type Evidence, type History } from "./verdict.ts";
import type { WorkerContext } from "./worker-context.ts";
import {
  outboxWorkerOptions,
  type OutboxCall,
  type OutboxWorkerOptions,
} from "./worker-options.ts";
import { named, type Permission } from "../../client/errors/permissions.ts";

/** A worker that has skipped this many records, and processed none, says why. */
const SKIPS_TO_WARN = 10;

/** Gives `run` the calls of a transaction. */
type Within = (open: OpenTransaction, run: (calls: OutboxCall) => unknown) => unknown;

/** Runs each call of a worker in a transaction of the database, which first claims the ids of the call's records. */
export class DatabaseWorker implements WorkerExtension {
  readonly readingRules: GroupStart;
  readonly permissions: readonly Permission[];
  readonly #context: WorkerContext;
  readonly #options: OutboxWorkerOptions;
  readonly #timeoutMs: number;
  readonly #within: Within;
  readonly #schema: SchemaWatch;
  /** For the first record of each delivery. */
  readonly #histories = new WeakMap<object, History>();
  /** The skipped records since the start, or infinity after a new record or the warning. */
  #skipCount = 0;
  #fail: (error: unknown) => void = () => undefined;

  constructor(
    context: WorkerContext,
    selection: TopicSelection,
    options: OutboxWorkerOptions,
    within: Within,
  ) {
    this.#context = context;
    this.#options = options;
    this.#timeoutMs = outboxWorkerOptions.read(options).timeoutMs;
    this.readingRules = new GroupStart(context, selection, options);
    const former = options.idsOf === undefined ? [] : named("group", options.idsOf);
    this.permissions = [...context.permissions, ["describe", former]];
    this.#within = within;
    this.#schema = new SchemaWatch(context.database);
  }

  get isStandingBy(): boolean {
    return this.readingRules.isStandingBy;
  }

  async prepare(signal: AbortSignal, fail: (error: unknown) => void): Promise<void> {
    const { hold, relay } = this.#context;
    this.#fail = fail;
    relay.listeners.add(fail);
    signal.addEventListener("abort", () => relay.listeners.delete(fail));
    relay.start();
    await this.readingRules.wait(signal);
    await hold(signal, () => this.#schema.accept()).catch(() => undefined);
  }

  readonly around: Around = async (given, call, next) => {
    const ids = [given].flat().map((record) => recordIdOf(record, this.#options.id));
    call.pauseTimeout();
    await this.#context.hold(call.signal, () => {
      call.restartTimeout();
      return this.#transact(given, ids, call, next);
    });
  };

  async #transact(given: Given, ids: readonly RecordId[], call: Call, next: Work): Promise<void> {
    const { signal, delivery } = call;
    const { database, kafka, transact } = this.#context;
    const { clock } = kafka.cluster.platform;
    const records = [given].flat();
    const known = this.#histories.get(delivery);
    const { offset } = delivery;
    const history = known?.offset === offset ? known : { offset, wasLost: false, freeRetries: 0 };
    let evidence: Evidence | undefined;
    let watch: CallWatch | undefined;
    try {
      const places = new Map<string, IdPlace>();
      for (const topic of new Set(records.map((record) => record.topic)))
        places.set(topic, await this.readingRules.placeOf(topic, signal));
      await transact(async (open) => {
        evidence = undefined;
        watch?.end();
        const { fresh, transactionId, pid } = await this.#claimFresh(open, records, ids, places);
        if (fresh.length === 0) return this.#countSkips(records.length);
        this.#skipCount = Infinity;
        call.cancelIfLost();
        signal.throwIfAborted();
        call.restartTimeout();
        watch = watchCall(database, clock, { pid, timeoutMs: this.#timeoutMs });
        open.onLateCall = this.#onLateCall(fresh[0]!);
        const witness = history.wasLost ? anySession(database) : undefined;
        evidence = { transactionId, witness, isBatch: records.length > 1, state: "committing" };
        const passed = Array.isArray(given) ? fresh : given;
        try {
          const run = (calls: OutboxCall): unknown => next(passed, { ...calls, signal });
          await open.complete(() => this.#within(open, run), signal);
        } catch (thrown) {
          evidence.isBlocked = watch.isBlocked();
          evidence.timeout = signal.reason;
          evidence.state = await open.askState();
          throw thrown;
        }
      }).finally(() => watch?.end());
    } catch (thrown) {
      const cause = reportable(thrown);
      const isFatal = errorsIn(thrown).some((error) => error instanceof OutboxError);
      if (isFatal) this.#fail(cause);
      else if (handlerErrorIn(thrown) !== undefined) throw cause;
      if (isFatal || evidence === undefined || call.isCancelled)
        throw later("the transaction has failed", cause);
      this.#histories.set(delivery, history);
      throw await verdictOn(this.#context, cause, evidence, history, this.#schema).catch(() =>
        later("the database is unavailable", cause),
      );
    }
  }

  /** If several records share an id, only the first is new. */
  async #claimFresh(
    open: OpenTransaction,
    records: readonly ConsumerRecord[],
    scoped: readonly RecordId[],
    places: ReadonlyMap<string, IdPlace>,
  ): Promise<Claim & { readonly fresh: ConsumerRecord[] }> {
    const ids = scoped.map((one, index) =>
      this.#options.id !== undefined && places.get(records[index]!.topic)!.isPlain
        ? { id: one.former! }
        : one,
    );
    const groupAt = (index: number): string => places.get(records[index]!.topic)!.group;
    const claims = new Map<string, Claim>();
    for (const [group, some] of Map.groupBy(ids, (_, index) => groupAt(index)))
      claims.set(group, await claim(open, some, { group, timeoutMs: this.#timeoutMs }));
    const fresh = records.filter((_, index) =>
      claims.get(groupAt(index))!.ids.delete(ids[index]!.id),
    );
    const first = claims.get(groupAt(0))!;
    const forgottenMs = first.nowMs - this.#context.keepIdsMs;
    const isOld = ({ topic, timestamp, isRerun }: ConsumerRecord): boolean =>
      timestamp >= 0 && Math.max(timestamp, places.get(topic)!.sinceMs) < forgottenMs && !isRerun;
    if (!fresh.some(isOld)) return { ...first, fresh };
    throw new Unprocessable(
      "the record is older than keepIdsMs, so it may have been processed although its id is gone; if it was not, run it again",
    );
  }

  #countSkips(count: number): void {
    if (this.#skipCount === Infinity || (this.#skipCount += count) < SKIPS_TO_WARN) return;
    this.#skipCount = Infinity;
    this.#context.kafka.cluster.logger.warn(
      "a worker skips records that its group has already processed",
      {
        group: this.#options.group,
        remedy:
          'This is normal after a crash or a rename. The ids outlast a reset or deletion of the group, so to fill a table again, use a new group with from: "earliest" and without idsOf.',
      },
    );
  }

  /** **An event that has missed its transaction ends the worker**, because the same mistake would lose the events of later records. */
  #onLateCall({ topic, partition, offset }: ConsumerRecord): (error: Error) => void {
    return (error) => {
      const fields = { group: this.#options.group, topic, partition, offset, error };
      this.#context.kafka.cluster.logger.error("a worker stops after a late call", fields);
      this.#fail(error);
    };
  }
}
