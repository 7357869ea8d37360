import { AsyncLocalStorage } from "node:async_hooks";
import type { Clock } from "../../../../common/platform/clock.ts";
import { activeTracing } from "../../diagnostics/open-telemetry.ts";
import { isKafkaError } from "../../errors/errors.ts";
import { retryLaterIn } from "../../failures/handler-errors.ts";
import { loggable, type FailedRecord, type RecordRetries } from "../../retries/record-retries.ts";
import { asFirstDelivered } from "../../retries/rerun-decoder.ts";
import { setAttempt, type ConsumerRecord } from "../../reading/consumer-record.ts";
import { callInSpan, isThenable } from "../../reading/record-work.ts";
import { settleList } from "../guarded-work.ts";
import { CallWatch, type WatchPlan } from "./call-watch.ts";
import { Call, type Around, type Given, type Work } from "./call.ts";
import { OverlappingCalls } from "./overlapping-calls.ts";
import { Slots } from "./slots.ts";
import type { Source } from "./source.ts";
import { Turn, type TurnContext } from "./turn.ts";

/** After these errors, a retry would fence the process that has taken over. */
const FENCED: ReadonlySet<string> = new Set(["PRODUCER_FENCED", "FENCED_INSTANCE_ID"]);

/** The engine whose call has led to the running code. A context for each call would cost a third of its time. */
const caller = new AsyncLocalStorage<Running>();

export interface Plan extends WatchPlan {
  readonly concurrency: number;
  /** Whether the function gets lists. */
  readonly isBatched: boolean;
  /** Whether `afterMs` holds up all lanes even without `pauseAll`. */
  readonly pausesAll: boolean;
  readonly retries: RecordRetries;
  readonly around?: Around | undefined;
  /** Gets the error that ends the run at once, because `done` waits for calls that may hang. */
  readonly onError: (thrown: unknown) => void;
}

export interface Running {
  /** Settles after the last call has ended, and the source is closed. */
  readonly done: Promise<void>;
  /** Whether a call is running, or a letter is being written. */
  readonly isAtWork: boolean;
  /** Whether the code that asks comes from the function, while a call is running. */
  readonly isWithinCall: boolean;
  /** The age of the oldest call that was reported as stuck, or -1. */
  readonly stuckAgeMs: number;
  /** Waits this long for the calls and letters, and aborts the rest. No record is done after that. */
  stop(drainMs: number): Promise<void>;
}

/**
 * Calls `work` for the records of a source. **Every record runs until it has a success or an acknowledged letter**, or until its source
 * takes it back.
 */
export function runCalls(source: Source, plan: Plan, work: Work): Running {
  return new Engine(source, plan, work);
}

class Engine implements Running, TurnContext {
  readonly done: Promise<void>;
  readonly slots: Slots;
  readonly retrySlots: Slots;
  readonly #source: Source;
  readonly #plan: Plan;
  readonly #work: Work;
  readonly #clock: Clock;
  readonly #tracing: Parameters<typeof callInSpan>[0];
  readonly #watch: CallWatch;
  readonly #overlaps: OverlappingCalls;
  #onIdle: (() => void) | undefined;
  #onDrained: (() => void) | undefined;
  #lanes = 0;
  #atWork = 0;
  /** While it is `over`, no outcome counts. */
  #state: "running" | "ending" | "over" = "running";
  #failure: { readonly thrown: unknown } | undefined;

  constructor(source: Source, plan: Plan, work: Work) {
    const { cluster, group, concurrency } = plan;
    this.#source = source;
    this.#plan = plan;
    this.#work = work;
    this.#clock = cluster.platform.clock;
    this.#tracing = { cluster, options: { group } };
    this.slots = new Slots(this.#clock, concurrency);
    this.retrySlots = new Slots(this.#clock, Math.ceil(concurrency / 2));
    this.#watch = new CallWatch(plan, this.slots, () => source.keepAlive());
    this.#overlaps = new OverlappingCalls(this.#watch.calls);
    this.done = caller.run(this, () => this.#run());
  }

  get isAtWork(): boolean {
    return this.#atWork > 0;
  }

  get isWithinCall(): boolean {
    return this.isAtWork && caller.getStore() === this;
  }

  get stuckAgeMs(): number {
    return this.#watch.stuckAgeMs;
  }

  onAtWork(isAtWork: boolean): void {
    this.#atWork += isAtWork ? 1 : -1;
    if (this.#atWork === 0) this.#onDrained?.();
  }

  // Stopping

  async stop(drainMs: number): Promise<void> {
    this.#end();
    if (this.isAtWork && drainMs > 0) {
      const drained = Promise.withResolvers<void>();
      const timer = this.#clock.setTimer(drainMs, (this.#onDrained = drained.resolve));
      await drained.promise;
      timer.cancel();
    }
    this.#state = "over";
    this.#watch.stop();
    for (const call of this.#watch.calls) call.cancel("the worker has stopped");
  }

  #end(): void {
    if (this.#state === "running") this.#state = "ending";
    this.#source.end();
    this.slots.resume();
  }

  #fail(thrown: unknown): void {
    this.#end();
    if (this.#failure !== undefined) return;
    this.#failure = { thrown };
    this.#plan.onError(thrown);
  }

  // Running

  async #run(): Promise<void> {
    await this.#takeAll().catch((thrown: unknown) => this.#fail(thrown));
    this.#end();
    if (this.#lanes > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
    this.#watch.stop();
    await this.#source.close(this.#failure === undefined);
    if (this.#failure !== undefined) throw this.#failure.thrown;
  }

  /** No record is taken before a slot is free, but no slot is kept during the wait for a record. */
  async #takeAll(): Promise<void> {
    const { slots } = this;
    for (;;) {
      if (!slots.tryTake()) await slots.take();
      let taken: ReturnType<Source["take"]>;
      try {
        if (slots.isPaused) continue;
        taken = this.#source.take();
      } finally {
        if (taken === undefined || taken instanceof Promise) slots.release();
      }
      const delivery = taken instanceof Promise ? await taken : taken;
      if (delivery === undefined) return;
      void this.#runLane(new Turn(this, delivery, delivery === taken || slots.tryTake()));
    }
  }

  /** Never rejects. A healthy record costs no promise but that of its function. */
  async #runLane(turn: Turn): Promise<void> {
    this.#lanes++;
    do {
      const { delivery } = turn;
      while (delivery.records.length > 0) {
        if (!turn.isReady && !(await turn.takeSlot())) break;
        const { undecodable, callLength: count } = turn;
        if (undecodable !== undefined) {
          if (await this.#reject(turn, undecodable)) continue;
          break;
        }
        let call: Call | undefined;
        try {
          let records = delivery.handOut(count);
          if (!Array.isArray(records)) records = await records;
          const nowMs = this.#clock.monotonicMs();
          if (this.#state === "over" || delivery.isLost(nowMs) || !delivery.isWanted(nowMs)) break;
          call = this.#begin(turn, records, nowMs);
          if (turn.mayHang && !delivery.failures.isOfJob) call.cancelWith(delivery.waits);
          const working = this.#call(call, records);
          const rest = settleList(isThenable(working) ? await working : working);
          if (rest !== undefined) await rest;
          if (this.#plan.around === undefined) call.checkReturn();
        } catch (thrown) {
          if (call !== undefined) this.#ended(call);
          if (await this.#recover(turn, count, thrown, call)) continue;
          break;
        }
        this.#ended(call);
        turn.done(count, "success");
      }
    } while (turn.next());
    turn.freeSlot();
    if (--this.#lanes === 0) this.#onIdle?.();
  }

  #begin(turn: Turn, records: ConsumerRecord[], nowMs: number): Call {
    const { delivery } = turn;
    const { failures } = delivery;
    turn.successesBefore = failures.successes;
    if (!failures.isClean) setAttempt(records[0]!, failures.attemptsOf(delivery.offset) + 1);
    const first = records[0]!.isRerun ? asFirstDelivered(records[0]!) : records[0]!;
    const call = new Call(this.#plan.cluster, delivery, first, records.length, nowMs);
    this.#watch.calls.push(call);
    this.#watch.wake();
    return call;
  }

  #call(call: Call, records: ConsumerRecord[]): unknown {
    const { cluster, isBatched } = this.#plan;
    if (isBatched) records[0] = call.record;
    const given = isBatched ? records : call.record;
    const waiting = this.#overlaps.admit(call);
    if (waiting === undefined && activeTracing(cluster) === undefined)
      return this.#callNow(call, given);
    return this.#callInSpan(call, given, waiting);
  }

  #callInSpan(call: Call, given: Given, waiting: Promise<void> | undefined): unknown {
    const run = async (): Promise<void> => {
      if (waiting !== undefined) await waiting;
      await settleList(await this.#callNow(call, given));
    };
    return callInSpan(this.#tracing, run, given);
  }

  #callNow(call: Call, given: Given): unknown {
    const { around } = this.#plan;
    const work = this.#work;
    if (around === undefined) return work(given, { signal: call.signal });
    return around(given, call, this.#workInTransaction);
  }

  /** A pause begins when the function throws, or other calls would begin while its transaction is aborted. */
  readonly #workInTransaction: Work = async (given, call) => {
    const work = this.#work;
    try {
      return await settleList(await work(given, call));
    } catch (thrown) {
      this.#pauseIfAsked(retryLaterIn(thrown));
      throw thrown;
    }
  };

  #ended(call: Call): void {
    call.onEnded?.();
    this.#watch.remove(call);
    this.#overlaps.onCallEnded();
  }

  // Failures. Each method resolves with whether the delivery continues.

  /** Ends the run, halves a batch, waits for a retry, or writes a letter. */
  async #recover(turn: Turn, count: number, thrown: unknown, call?: Call): Promise<boolean> {
    const { delivery } = turn;
    turn.lastCallMs = call === undefined ? 0 : this.#clock.monotonicMs() - call.beganMs;
    turn.mayHang = call?.isTooSlow === true && count === 1;
    if (isKafkaError(thrown) && FENCED.has(thrown.code)) this.#fail(thrown);
    // The error may come from the abort of the call, so it uses up no attempt.
    if (this.#state === "over" || this.#failure !== undefined) return false;
    const later = retryLaterIn(thrown);
    // A rate limit also holds for the other records if this one is lost.
    this.#pauseIfAsked(later);
    if (delivery.signal.aborted || call?.isCancelled === true) return false;
    delivery.failed();
    delivery.threw?.(thrown);
    turn.freeSlot();
    if (turn.undecodable !== undefined) return true;
    // A function may wrap the abort of its signal in `RetryLater`, although only the batch is too long.
    if (count > 1 && (later === undefined || call?.isTooSlow === true))
      return this.#halve(turn, count, thrown);
    const recovery = await this.#plan.retries.recover(this.#failed(turn), thrown, ++turn.errors);
    return recovery === "dead" ? this.#gaveUp(turn) : recovery === "retry";
  }

  /** Writes the letter of a record that the function cannot get. */
  async #reject(turn: Turn, error: Error): Promise<boolean> {
    if (!turn.delivery.isWanted(this.#clock.monotonicMs())) return false;
    turn.delivery.failed();
    turn.freeSlot();
    const recovery = await this.#plan.retries.reject(this.#failed(turn), error);
    return recovery === "dead" && this.#gaveUp(turn);
  }

  #gaveUp(turn: Turn): boolean {
    if (this.#state === "over") return false;
    turn.done(1, "letter");
    return true;
  }

  #halve(turn: Turn, records: number, thrown: unknown): true {
    const { cluster, group } = this.#plan;
    const { offset, partition: place } = turn.delivery;
    const fields = { group, topic: place.topic, partition: place.partition, offset, records };
    cluster.logger.warn("a batch failed, so it is halved", { ...fields, error: loggable(thrown) });
    turn.halve(records);
    return true;
  }

  #pauseIfAsked(later: ReturnType<typeof retryLaterIn>): void {
    if (later?.afterMs === undefined || this.#state !== "running") return;
    if (!this.#plan.pausesAll && !later.pauseAll) return;
    this.slots.pause(later.afterMs);
    this.#watch.wake();
  }

  #failed(turn: Turn): FailedRecord {
    const { delivery, successesBefore } = turn;
    return {
      record: delivery.records[0]!,
      failures: delivery.failures,
      signal: delivery.waits,
      successesBefore,
      onWait: (delayMs) => delivery.waitsFor?.(delayMs),
      onWriting: (isWriting) => {
        if (isWriting) turn.setAtWork(true, delivery);
        // The result is known a few promises later. A revocation or a stop that continued now would commit without it.
        else this.#clock.defer(() => turn.setAtWork(false, delivery));
      },
    };
  }
}
