import { isKafkaError } from "../../client/errors.ts";
import { errorMessageOf } from "../../client/failures/cause.ts";
import { RetryLater, Unprocessable } from "../../client/failures/handler-errors.ts";
import { loggable } from "../../client/failures/record-retries.ts";
import type { Kafka } from "../../client/kafka.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import type { TopicSelection } from "../../client/reading/topic-selection.ts";
import type { Given } from "../../client/worker/guarded-work.ts";
import type { ExtendedCall, WorkerExtension } from "../../client/worker/worker-extension.ts";
import { sleep } from "../../platform/waiting.ts";
import { OutboxError } from "../outbox-error.ts";
import type { Database } from "../tables/database.ts";
import { ASSIGNED_ID, type OpenTransaction } from "../writing/open-transaction.ts";
import { claim } from "./claim.ts";
import type { ConnectionLimit } from "./connection-limit.ts";
import { GroupStart } from "./group-start.ts";
import { recordIdOf, type RecordId } from "./record-id.ts";
import type { SharedRelay } from "./shared-relay.ts";
import { reportable, verdictOn, type FailedCall, type Verdict } from "./verdict.ts";
import { outboxWorkerOptions, type OutboxWorkerOptions } from "./worker-options.ts";

const START_RETRY_MS = 2_000;
/** A worker that cannot start repeats the reason after this many tries. */
const LOG_EVERY = 30;
const CHOICES =
  'If the group was renamed, set idsOf: "FORMER_GROUP", which skips what that group has processed. ' +
  'Otherwise set from: "earliest" to process all records, or from: "latest" to process only later ones.';

/** What the workers of an outbox share. */
export interface WorkerContext {
  readonly kafka: Kafka;
  readonly database: Database;
  readonly keepIdsMs: number;
  readonly connections: ConnectionLimit;
  readonly relay: SharedRelay;
  readonly transact: (work: (open: OpenTransaction) => Promise<void>) => Promise<void>;
  /** Whether the table `processed` had rows before the first worker of this outbox started. */
  readonly hadRows: () => Promise<boolean>;
}

/** Calls the program's function with the calls of a transaction. */
type Work = (given: Given, open: OpenTransaction, signal: AbortSignal) => unknown;

/** Runs each call of a worker in a transaction of the database, which first claims the ids of the call's records. */
export class DatabaseWorker implements WorkerExtension {
  isAttached = false;
  readonly #context: WorkerContext;
  readonly #options: OutboxWorkerOptions;
  readonly #timeoutMs: number;
  readonly #topics: readonly string[];
  readonly #start: GroupStart;
  readonly #work: Work;
  #fail: (error: unknown) => void = () => undefined;
  #hasWarnedOfIdsOf = false;

  constructor(
    context: WorkerContext,
    selection: TopicSelection,
    options: OutboxWorkerOptions,
    work: Work,
  ) {
    this.#context = context;
    this.#options = options;
    this.#timeoutMs = outboxWorkerOptions.read(options).timeoutMs;
    this.#topics = selection.names ?? [];
    this.#start = new GroupStart(context.kafka, context.database, selection, options);
    this.#work = work;
  }

  attach(fail: (error: unknown) => void): void {
    this.isAttached = true;
    this.#fail = fail;
  }

  async prepare(signal: AbortSignal): Promise<void> {
    const { relay, kafka } = this.#context;
    const { logger, platform } = kafka.cluster;
    const { group } = this.#options;
    relay.listeners.add(this.#fail);
    signal.addEventListener("abort", () => relay.listeners.delete(this.#fail));
    relay.start();
    for (let waits = 0, failures = 0; !signal.aborted;) {
      try {
        const topics = await this.#tryToStart(signal);
        if (topics.length === 0) return;
        if (waits++ % LOG_EVERY === 0) {
          const message = "a new group waits, because it could repeat the work of another group";
          logger.error(message, { group, topics: topics.join(), remedy: CHOICES });
        }
      } catch (thrown) {
        if (thrown instanceof OutboxError || isKafkaError(thrown)) throw thrown;
        if (!signal.aborted && failures++ % LOG_EVERY === 0)
          logger.warn("a worker waits for its database", {
            group,
            error: loggable(reportable(thrown)),
          });
      }
      await sleep(platform.clock, START_RETRY_MS, signal);
    }
  }

  /** The function of the client's worker. */
  async run(given: Given, call: ExtendedCall): Promise<void> {
    const ids = [given].flat().map((record) => recordIdOf(record, this.#options.id));
    call.pauseTimeout();
    await this.#context.connections.hold(call.signal, () => {
      call.restartTimeout();
      return this.#transact(given, ids, call);
    });
  }

  /** Returns the topics for which the program must choose. */
  async #tryToStart(signal: AbortSignal): Promise<string[]> {
    const { connections, hadRows, transact, kafka } = this.#context;
    const { group, idsOf } = this.#options;
    const { isFirst, hasIds } = await connections.hold(signal, async () => ({
      isFirst: !(await hadRows()),
      ...(await this.#start.read()),
    }));
    if (!isFirst && idsOf !== undefined && !hasIds && !this.#hasWarnedOfIdsOf) {
      this.#hasWarnedOfIdsOf = true;
      const remedy = "Check its spelling. After a second rename, it still names the first group.";
      kafka.cluster.logger.warn("idsOf names a group without ids", { group, idsOf, remedy });
    }
    const undecided = isFirst ? [] : await this.#start.undecidedTopics(hasIds, signal);
    if (undecided.length > 0) return undecided;
    await connections.hold(signal, async () => {
      // Outside a real transaction, a claim would commit without the record's rows.
      await transact(async (open) => void (await open.complete(() => open.id())));
      for (const topic of this.#topics) await this.#start.sinceMs(topic);
    });
    return [];
  }

  async #transact(given: Given, ids: readonly RecordId[], call: ExtendedCall): Promise<void> {
    const { signal } = call;
    const records = [given].flat();
    let stage: FailedCall["stage"] = "before";
    let verdict: Verdict | undefined;
    try {
      const sinceMs = await this.#start.sinceMs(records[0]!.topic);
      await this.#context.transact(async (open) => {
        [stage, verdict] = ["before", undefined];
        const fresh = await this.#claimFresh(open, records, ids, sinceMs);
        if (fresh.length === 0) return;
        signal.throwIfAborted();
        call.restartTimeout();
        open.onLateCall = this.#onLateCall(fresh[0]!);
        try {
          const passed = Array.isArray(given) ? fresh : given;
          await open.complete(() => this.#work(passed, open, signal), signal);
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

  /** Of the records that share an id, only the first is new. */
  async #claimFresh(
    open: OpenTransaction,
    records: readonly ConsumerRecord[],
    ids: readonly RecordId[],
    sinceMs: number,
  ): Promise<ConsumerRecord[]> {
    const limits = { group: this.#start.idGroup, timeoutMs: this.#timeoutMs };
    const claimed = await claim(open, ids, limits);
    const fresh = records.filter((_, index) => claimed.ids.delete(ids[index]!.id));
    const forgottenMs = claimed.nowMs - this.#context.keepIdsMs;
    const isOld = ({ timestamp, isRerun }: ConsumerRecord): boolean =>
      timestamp >= 0 && timestamp < forgottenMs && !isRerun;
    if (sinceMs >= forgottenMs || !fresh.some(isOld)) return fresh;
    throw new Unprocessable(
      "the record is older than keepIdsMs, so it may have been processed although its id is gone; if it was not, run it again",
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
