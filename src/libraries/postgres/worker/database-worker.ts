import { errorMessageOf } from "../../client/failures/cause.ts";
import { RetryLater, Unprocessable } from "../../client/failures/handler-errors.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import type { TopicSelection } from "../../client/reading/topic-selection.ts";
import type { Around, Call, Given, Work } from "../../client/worker/engine/call.ts";
import type { WorkerExtension } from "../../client/worker/worker-extension.ts";
import { reportable } from "../tables/database.ts";
import { ASSIGNED_ID, type OpenTransaction } from "../writing/open-transaction.ts";
import { claim, type Claim } from "./claim.ts";
import { GroupStart, type IdPlace } from "./group-start.ts";
import { recordIdOf, type RecordId } from "./record-id.ts";
import { verdictOn, type FailedCall, type Verdict } from "./verdict.ts";
import type { WorkerContext } from "./worker-context.ts";
import {
  outboxWorkerOptions,
  type OutboxCall,
  type OutboxWorkerOptions,
} from "./worker-options.ts";

/** A worker that has skipped this many records, and processed none, says why. */
const SKIPS_TO_WARN = 10;

/** Gives `run` the calls of a transaction. */
type Within = (open: OpenTransaction, run: (calls: OutboxCall) => unknown) => unknown;

/** Runs each call of a worker in a transaction of the database, which first claims the ids of the call's records. */
export class DatabaseWorker implements WorkerExtension {
  readonly #context: WorkerContext;
  readonly #options: OutboxWorkerOptions;
  readonly #timeoutMs: number;
  readonly #start: GroupStart;
  readonly #within: Within;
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
    this.#start = new GroupStart(context, selection, options);
    this.#within = within;
  }

  get isStandingBy(): boolean {
    return this.#start.isStandingBy;
  }

  get readingRules(): GroupStart {
    return this.#start;
  }

  prepare(signal: AbortSignal, fail: (error: unknown) => void): Promise<void> {
    const { relay } = this.#context;
    this.#fail = fail;
    relay.listeners.add(fail);
    signal.addEventListener("abort", () => relay.listeners.delete(fail));
    relay.start();
    return this.#start.wait(signal);
  }

  readonly around: Around = async (given, call, next) => {
    const ids = [given].flat().map((record) => recordIdOf(record, this.#options.id));
    call.pauseTimeout();
    await this.#context.connections.hold(call.signal, () => {
      call.restartTimeout();
      return this.#transact(given, ids, call, next);
    });
  };

  async #transact(given: Given, ids: readonly RecordId[], call: Call, next: Work): Promise<void> {
    const { signal } = call;
    const records = [given].flat();
    let stage: FailedCall["stage"] = "before";
    let verdict: Verdict | undefined;
    try {
      const places = new Map<string, IdPlace>();
      for (const topic of new Set(records.map((record) => record.topic)))
        places.set(topic, await this.#start.placeOf(topic, signal));
      await this.#context.transact(async (open) => {
        [stage, verdict] = ["before", undefined];
        const fresh = await this.#claimFresh(open, records, ids, places);
        if (fresh.length === 0) return this.#countSkips(records.length);
        this.#skipCount = Infinity;
        call.cancelIfLost();
        signal.throwIfAborted();
        call.restartTimeout();
        open.onLateCall = this.#onLateCall(fresh[0]!);
        try {
          const passed = Array.isArray(given) ? fresh : given;
          await open.complete(
            () => this.#within(open, (calls) => next(passed, { ...calls, signal })),
            signal,
          );
        } catch (thrown) {
          verdict = verdictOn({ thrown, stage: "function", isTimedOut: signal.aborted });
          if (verdict === "askTransaction") verdict = (await open.answers()) ? "attempt" : "later";
          throw thrown;
        }
        stage = "commit";
      });
    } catch (thrown) {
      verdict ??= verdictOn({ thrown, stage, isTimedOut: false });
      throw await this.#errorFor(verdict, reportable(thrown));
    }
  }

  /** If several records share an id, only the first is new. */
  async #claimFresh(
    open: OpenTransaction,
    records: readonly ConsumerRecord[],
    scoped: readonly RecordId[],
    places: ReadonlyMap<string, IdPlace>,
  ): Promise<ConsumerRecord[]> {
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
    const forgottenMs = claims.get(groupAt(0))!.nowMs - this.#context.keepIdsMs;
    const isOld = ({ topic, timestamp, isRerun }: ConsumerRecord): boolean =>
      timestamp >= 0 && Math.max(timestamp, places.get(topic)!.sinceMs) < forgottenMs && !isRerun;
    if (!fresh.some(isOld)) return fresh;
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

  async #errorFor(verdict: Verdict, cause: unknown): Promise<unknown> {
    const { database } = this.#context;
    if (verdict === "fatal") this.#fail(cause);
    if (verdict === "attempt") return cause;
    const answers = (): Promise<boolean> => database.run(ASSIGNED_ID).then(Boolean, () => false);
    if (verdict === "askPool" && (await answers())) return cause;
    return new RetryLater(`the transaction has failed: ${errorMessageOf(cause)}`, { cause });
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
