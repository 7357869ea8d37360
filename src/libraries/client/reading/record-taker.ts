import { yieldToEventLoop } from "../../../common/platform/waiting.ts";
import { clientError, type KafkaError } from "../errors/errors.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import type { RecordLoop, ReadingCore } from "./reading-core.ts";
import type { RecordDecoder } from "./topic-decoder.ts";
import { TransactionReads, type Rereader } from "./transaction-reads.ts";

/** How long the program may process buffered records before the event loop runs. */
const TURN_MS = 4;
/** Records between two checks of the clock, adapted to the time that the program takes for each. */
const TURN_RECORDS_MIN = 1;
const TURN_RECORDS_MAX = 1_024;
/** How often a member reports progress while a loop waits for records. */
export const POLLED_MS = 1_000;

/** The source of a record: a partition, or a chunk of a share group. */
export interface TakenFrom {
  /** `undefined` if programs get the bytes. */
  readonly decoder: RecordDecoder | undefined;
  /** How often the program has moved the position. Records that were taken before the last time are dropped. */
  readonly seeks: number;
  /** Whether the partition was revoked, or the session lost. */
  readonly isGone: boolean;
}

/** A consumer as its loops see it. */
export interface RecordSource<P, R> extends ReadingCore<P>, Partial<Rereader<P>> {
  readonly options: { readonly group: string | undefined };
  readonly buffer: {
    /** The source of the last record that {@link take} returned. */
    takenFrom: P | undefined;
    take(): R | undefined;
    takeNext?(from: P): R | undefined;
  };
  /** Whether all records were read, for a consumer that stops at the end. */
  readonly isFinished: boolean;
  /** Whether such a consumer has read its own partitions. It may still wait for its group. */
  readonly isAssignmentRead?: boolean;
  /** Asked before the program gets a record. False means that the member has just lost its partitions. */
  confirmSession?(): boolean;
  /** Puts a record back that has not reached the program. */
  putBack(from: P, offset: number): void;
  /** The program left the loop at this record. `seeks` is the value when the record was taken. */
  leaveAt(from: P, offset: number, seeks: number): void;
  /** Starts fetching again after an error. */
  retry(): void;
}

/** What a loop needs of its consumer besides the core. */
export interface LoopOwner<P, R> {
  readonly core: RecordSource<P, R>;
  readonly decoding: {
    readonly pendingCopies?: ReadonlyMap<ConsumerRecord, Promise<unknown>>;
    /** Whether the program gets the record. */
    decode(from: P, record: R): boolean | Promise<boolean>;
  };
  /** Joins the group or finds the partitions. Only the first call does something. */
  start(): Promise<void>;
  /** The loop has read all records. */
  finish(): Promise<void>;
  /** Called for each record that the program has processed. */
  readonly done?: (record: R) => void;
  /** Called for the record at which the program left the loop. */
  readonly left?: (record: R) => void;
  /** Called when a loop ends in any way. */
  readonly ended?: () => void;
}

/**
 * Takes decoded records out of the buffer for one loop. Buffered records are taken without promises, except that the
 * event loop has to run now and then.
 */
export class RecordTaker<P extends TakenFrom, R extends ConsumerRecord> {
  readonly #owner: LoopOwner<P, R>;
  readonly #core: RecordSource<P, R>;
  readonly #checksSession: boolean;
  readonly #decoding: LoopOwner<P, R>["decoding"];
  /** A record that an asynchronous codec decodes, or that is sent to a dead letter topic. Later records wait for it. */
  #late: { readonly record: R; readonly isWanted: Promise<boolean> } | undefined;
  /** The source of that record, and its `seeks` when the record was taken. */
  #latePartition: P | undefined;
  #lateSeeks = 0;
  /** The record that {@link take} has returned, until its caller calls {@link acknowledge}. */
  #given: P | undefined;
  #givenOffset = -1;
  #isInterrupted = false;
  #deferred: { readonly thrown: unknown } | undefined;
  /** Set if the loop runs in the function of a transaction. */
  #reads: TransactionReads | undefined;
  /** Whether another loop has taken over. */
  #isAbandoned = false;
  #turnLeft = 64;
  #turnRecords = 64;
  #turnBeganMs = 0;
  #handedOutMs = -1;

  /** `checksSession` is false if the caller checks it before each record. */
  constructor(owner: LoopOwner<P, R>, { checksSession = true } = {}) {
    this.#checksSession = checksSession;
    this.#owner = owner;
    this.#core = owner.core;
    this.#decoding = owner.decoding;
  }

  /**
   * Makes `loop` the running one. Records that an earlier loop has not processed count as processed.
   */
  async begin(loop: RecordLoop<P>): Promise<void> {
    const core = this.#core;
    this.joinTransaction();
    const before = core.loop;
    if (before !== loop) before?.abandon();
    core.loop = loop;
    this.#isAbandoned = false;
    await this.#owner.start();
    core.retry();
  }

  /** Adds the next records to the reads of the calling transaction. An iterator may outlive the transaction in which it began. */
  joinTransaction(): void {
    this.#reads = this.#core.readAgain === undefined ? undefined : TransactionReads.current;
  }

  /** Puts back records that have not reached the program. */
  abandon(): void {
    const core = this.#core;
    this.#isAbandoned = true;
    const late = this.#late;
    if (late !== undefined && this.#latePartition?.seeks === this.#lateSeeks) {
      core.putBack(this.#latePartition, late.record.offset);
    }
    this.#late = undefined;
    this.#latePartition = undefined;
    if (this.#given !== undefined) core.putBack(this.#given, this.#givenOffset);
    this.#given = undefined;
  }

  /** Throws `CLOSED` if another loop has taken over. */
  check(loop: RecordLoop<P>): void {
    if (this.#core.loop === loop) return;
    throw takenOverError();
  }

  /** The records that were given to an asynchronous codec, and have not reached the program. A promise may have settled. */
  get decodings(): ReadonlyMap<ConsumerRecord, Promise<unknown>> {
    const all = new Map(this.#decoding.pendingCopies);
    return this.#late === undefined ? all : all.set(this.#late.record, this.#late.isWanted);
  }

  /** The first offset of a partition that has not reached the program. */
  firstUndone(partition: P): number | undefined {
    if (this.#latePartition === partition) return this.#late?.record.offset;
    return this.#given === partition ? this.#givenOffset : undefined;
  }

  /** The next record of any partition or of this one, if it is buffered and the event loop need not run before. Throws the error of a partition. */
  takeNow(only?: P): R | undefined {
    const record = this.#turnLeft > 0 ? this.takeMore(only) : undefined;
    if (record === undefined || !this.#checksSession || this.#core.confirmSession?.() !== false)
      return record;
    this.#core.putBack(only ?? this.#core.buffer.takenFrom!, record.offset);
    return undefined;
  }

  /** The same, but without regard to the event loop: for more records of a batch. */
  takeMore(only?: P): R | undefined {
    if (this.#late !== undefined || this.#isAbandoned) return undefined;
    this.#turnLeft--;
    const core = this.#core;
    for (;;) {
      if (core.isStopping || core.isHeldUp) return undefined;
      const record = only === undefined ? core.buffer.take() : core.buffer.takeNext?.(only);
      if (record === undefined) return undefined;
      const partition = only ?? core.buffer.takenFrom!;
      this.#reads?.add(core as Rereader<P>, partition, record.offset);
      if (partition.decoder === undefined) return record;
      const outcome = this.#decoding.decode(partition, record);
      if (outcome === true) return record;
      if (outcome === false) continue;
      // The next `take` throws the error, which may come while the program still works on earlier records.
      outcome.catch(() => undefined);
      this.#late = { record, isWanted: outcome };
      this.#latePartition = partition;
      this.#lateSeeks = partition.seeks;
      if (only !== undefined) core.wakeLoop();
      return undefined;
    }
  }

  /**
   * Waits for the next record. Returns `undefined` after the time, or if there are no more records ({@link isOver}).
   * Throws the error that ends the loop. `fillsBatch`: the caller holds records, which must not wait for the end of other members.
   */
  async take(maxWaitMs = Infinity, fillsBatch = false): Promise<R | undefined> {
    const core = this.#core;
    const { clock } = core.cluster.platform;
    const untilMs = clock.monotonicMs() + maxWaitMs;
    this.#beginWaiting();
    await this.#endTurn();
    for (;;) {
      const late = await this.#takeLate();
      if (late !== undefined) return late;
      const record = this.takeNow();
      if (record !== undefined) return this.#give(record);
      if (this.#late !== undefined) continue;
      if (this.#isAbandoned) throw takenOverError();
      if (fillsBatch && core.isAssignmentRead === true) return undefined;
      if (this.isOver || this.#isInterrupted) return undefined;
      core.throwFailure();
      if (this.#turnLeft <= 0) {
        await this.#endTurn();
        continue;
      }
      const leftMs = untilMs - clock.monotonicMs();
      if (leftMs <= 0) return undefined;
      core.membership?.polled();
      await core.waitForChange(
        core.membership === undefined ? leftMs : Math.min(leftMs, POLLED_MS),
      );
    }
  }

  /** Call this when the caller of {@link take} tracks the record. Throws like {@link check}. */
  acknowledge(loop: RecordLoop<P>): void {
    this.check(loop);
    this.#given = undefined;
  }

  /** Keeps an error that comes after the records of a batch, until {@link throwDeferred}. */
  defer(thrown: unknown): void {
    this.#deferred = { thrown };
  }

  throwDeferred(): void {
    const deferred = this.#deferred;
    this.#deferred = undefined;
    if (deferred !== undefined) throw deferred.thrown;
  }

  /** Makes {@link take} return without a record until {@link endInterruption}. */
  interrupt(): void {
    this.#isInterrupted = true;
    this.#core.wakeLoop();
  }

  /** Ends the effect of {@link interrupt}. */
  endInterruption(): void {
    this.#isInterrupted = false;
  }

  /** Whether there will be no more records. */
  get isOver(): boolean {
    const core = this.#core;
    return core.isStopping || core.closing.aborted || core.isFinished;
  }

  async #takeLate(): Promise<R | undefined> {
    const late = this.#late;
    if (late === undefined) return undefined;
    try {
      const isWanted = await late.isWanted;
      this.#core.confirmSession?.();
      const { isGone = true, seeks } = this.#latePartition ?? {};
      // The program may have moved the position, or the group revoked the partition.
      const isStillThere = !isGone && seeks === this.#lateSeeks;
      if (!isWanted || !isStillThere) return undefined;
      this.#core.buffer.takenFrom = this.#latePartition;
      return this.#give(late.record);
    } finally {
      this.#late = undefined;
      this.#latePartition = undefined;
    }
  }

  /** Lets the event loop run if the program has worked long enough. */
  async #endTurn(): Promise<void> {
    if (this.#turnLeft > 0) return;
    const { clock } = this.#core.cluster.platform;
    const nowMs = clock.monotonicMs();
    const tookMs = nowMs - this.#turnBeganMs;
    const taken = this.#turnRecords - this.#turnLeft;
    const fitting = tookMs <= 0 ? TURN_RECORDS_MAX : (taken * TURN_MS) / tookMs;
    const most = Math.min(this.#turnRecords * 2, TURN_RECORDS_MAX);
    this.#turnRecords = Math.round(Math.min(Math.max(fitting, TURN_RECORDS_MIN), most));
    this.#turnLeft = this.#turnRecords;
    this.#core.membership?.polled();
    await yieldToEventLoop(clock);
    this.#turnBeganMs = clock.monotonicMs();
  }

  #beginWaiting(): void {
    const nowMs = this.#core.cluster.platform.clock.monotonicMs();
    if (this.#handedOutMs >= 0) this.#core.metrics.workedMs += nowMs - this.#handedOutMs;
    this.#handedOutMs = nowMs;
  }

  #give(record: R): R {
    this.#given = this.#core.buffer.takenFrom;
    this.#givenOffset = record.offset;
    const nowMs = this.#core.cluster.platform.clock.monotonicMs();
    this.#core.metrics.waitedMs += nowMs - this.#handedOutMs;
    this.#handedOutMs = nowMs;
    return record;
  }
}

function takenOverError(): KafkaError {
  return clientError("CLOSED", "another loop reads the records of this consumer now");
}
