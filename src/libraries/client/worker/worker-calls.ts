import { encodeHeaderList } from "../../../common/records/encoded-headers.ts";
import type { ConsumerCore } from "../consumer/core/consumer-core.ts";
import type { Handler, HandlerCalls } from "../consumer/loops/handler-calls.ts";
import { RetryLater } from "../failures/handler-errors.ts";
import { splitLetterHeaders } from "../failures/letter-headers.ts";
import { setAttempt, type ConsumerRecord } from "../reading/consumer-record.ts";
import { copyRecord } from "../reading/record-copy.ts";
import { abortIfSessionEnded } from "./ended-session.ts";
import type { Given, Work } from "./guarded-work.ts";
import type { ExtendedCall } from "./worker-extension.ts";
import type { WorkerSettings } from "./worker-options.ts";
import type { WorkerTransactions } from "./worker-transactions.ts";

/** Gives each call of a worker's function its signal and its transaction, and makes a rerun look like the first delivery. */
export class WorkerCalls {
  /** The calls of the running loop. */
  all: readonly HandlerCalls[] = [];
  /** Whether the function gets an `ExtendedCall`. */
  isExtended = false;
  readonly #core: ConsumerCore;
  readonly #settings: WorkerSettings;
  readonly #work: Work;
  readonly #transactions: WorkerTransactions | undefined;
  #count = 0;
  /** Whether a rerun, or a call from before a rebalance, may be running. Lanes keep all other calls apart. */
  #mayOverlap = false;

  constructor(
    core: ConsumerCore,
    settings: WorkerSettings,
    work: Work,
    transactions: WorkerTransactions | undefined,
  ) {
    this.#core = core;
    this.#settings = settings;
    this.#work = work;
    this.#transactions = transactions;
  }

  handlerFor(calls: HandlerCalls): Handler {
    const call = (given: Given): unknown => this.#begin(calls, given);
    return this.#settings.batches === undefined ? { each: call } : { batch: call };
  }

  onRebalance(): void {
    this.#mayOverlap = true;
  }

  #begin(calls: HandlerCalls, taken: Given): unknown {
    let given = taken;
    if (calls.partition.topic === this.#core.deadLetter) {
      // A batch of reruns has one record.
      const record = asFirstDelivered(Array.isArray(taken) ? taken[0]! : taken);
      given = Array.isArray(taken) ? [record] : record;
      this.#mayOverlap = true;
    }
    const controller = new AbortController();
    calls.supervised = {
      controller,
      number: this.#count++,
      record: Array.isArray(given) ? given[0]! : given,
      brokerWaits: 0,
    };
    if (this.#mayOverlap && this.#mustWait(calls))
      return this.#callInTurn(calls, given, controller.signal);
    return this.#call(calls, given, controller.signal);
  }

  #call(calls: HandlerCalls, given: Given, signal: AbortSignal): unknown {
    const { partition, supervised } = calls;
    const work = this.#work;
    if (this.isExtended) return work(given, this.#extended(calls, signal));
    if (this.#transactions === undefined) return work(given, { signal });
    return this.#transactions.run(partition, supervised!, (call) => work(given, call));
  }

  #extended(calls: HandlerCalls, signal: AbortSignal): ExtendedCall {
    const { clock } = this.#core.cluster.platform;
    const { controller } = calls.supervised!;
    return {
      signal,
      checkSession: () => abortIfSessionEnded(this.#core, controller),
      pauseTimeout: () => (calls.beganMs = Infinity),
      restartTimeout: () => (calls.beganMs = clock.monotonicMs()),
    };
  }

  /** **A worker never runs two calls of one key**, or of one partition if that is its order. */
  #mustWait(calls: HandlerCalls): boolean {
    const running = this.all.filter(({ offset }) => offset >= 0);
    const { deadLetter } = this.#core;
    this.#mayOverlap = running.some(
      ({ partition }) => partition.isGone || partition.topic === deadLetter,
    );
    const { number, record } = calls.supervised!;
    return running.some(
      ({ supervised: other }) =>
        other !== undefined && other.number < number && this.#areOrdered(other.record, record),
    );
  }

  #areOrdered(one: ConsumerRecord, other: ConsumerRecord): boolean {
    if (one.topic !== other.topic || one.partition !== other.partition) return false;
    const key = other.keyBytes;
    return (
      this.#settings.order === "partition" || (key !== null && one.keyBytes?.equals(key) === true)
    );
  }

  async #callInTurn(calls: HandlerCalls, given: Given, signal: AbortSignal): Promise<unknown> {
    const core = this.#core;
    const turn = Promise.withResolvers<void>();
    const check = (): void => {
      if (signal.aborted || !this.#mustWait(calls)) turn.resolve();
    };
    const stopWatching = core.onProgress(check);
    signal.addEventListener("abort", check);
    await turn.promise;
    stopWatching();
    abortIfSessionEnded(core, calls.supervised!.controller);
    if (signal.aborted)
      throw new RetryLater(`an earlier call of its ${this.#settings.order} has not returned`);
    calls.beganMs = core.cluster.platform.clock.monotonicMs();
    return await this.#call(calls, given, signal);
  }
}

/** The record of a request in the dead letter topic, with its first position and without the headers of its letter. */
export function asFirstDelivered(request: ConsumerRecord): ConsumerRecord {
  const headerBytes = encodeHeaderList(splitLetterHeaders(request.headers).own);
  const record = copyRecord(request, { position: request.origin, headerBytes });
  record.decoded(request.key, request.value, request.header);
  setAttempt(record, request.attempt);
  return record;
}
