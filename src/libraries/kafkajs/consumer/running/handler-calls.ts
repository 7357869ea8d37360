import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { yieldToEventLoop } from "../../../../common/platform/waiting.ts";
import { KafkaJSError } from "../../errors/errors.ts";
import { protocolError } from "../../errors/translate.ts";
import { readOffset, readPosition } from "../arguments.ts";
import { events } from "../events.ts";
import type { Batch, EachBatchHandler, EachMessageHandler } from "../types.ts";
import { CallRetries } from "./call-retries.ts";
import { FetchedBatch, messageAgain, type TakenRecord } from "./fetched-batch.ts";
import type { HandlerTurn } from "./handler-turn.ts";
import type { OffsetLedger, LedgerEntry } from "./offset-ledger.ts";
import { ResolvedRecords } from "./resolved-records.ts";
import type { RunContext } from "./run-context.ts";

/** How long handlers that never wait may run before the event loop gets a turn, which heartbeats need. */
const TURN_MS = 10;

/** Gives one batch to the program's handler, and resolves and commits its offsets. */
export class HandlerCall {
  readonly #run: RunContext;
  readonly #ledger: OffsetLedger;
  readonly #partition: AssignedPartition;
  readonly #batch: FetchedBatch;
  readonly #entry: LedgerEntry;
  /** Set with the option `failures`. */
  readonly #retries: CallRetries | undefined;
  /** Whether a helper has advised the handler to end. It may then return before the end of its batch. */
  #wasInterrupted = false;
  /** Whether the handler has returned. The program may have saved its functions. */
  #hasEnded = false;
  /** Whether the handler has got a record. A batch may have only markers and aborted records. */
  #hasRecords = false;
  #turnBeganMs: number;

  constructor(
    run: RunContext,
    ledger: OffsetLedger,
    partition: AssignedPartition,
    turn?: HandlerTurn,
  ) {
    this.#run = run;
    this.#ledger = ledger;
    this.#partition = partition;
    this.#batch = new FetchedBatch(run.core, partition);
    this.#entry = ledger.begin(partition, this.#batch.from);
    this.#turnBeganMs = this.#nowMs();
    const { retries } = run;
    const failures = partition.progress.failures;
    if (turn === undefined || retries === undefined || failures === undefined) return;
    const callWith = (taken: TakenRecord): Promise<void> => this.#callWith(taken);
    const entry = this.#entry;
    this.#retries = new CallRetries({ run, ledger, entry, turn, retries, failures, callWith });
    partition.progress.forgetOffer();
  }

  /** Rejects with the error of the handler or of the commit. Records that were not resolved are fetched again. */
  async process(): Promise<void> {
    const { core } = this.#run;
    const partition = this.#partition;
    const { generation } = partition;
    try {
      await this.#handle();
    } finally {
      this.#hasEnded = true;
      try {
        await this.#ledger.autoCommit(this.#hasRecords ? partition : undefined);
      } finally {
        const { resolved } = this.#entry;
        // A new leader may have truncated the log meanwhile, and the client has moved the position back for that.
        const limit = partition.generation === generation ? Infinity : partition.position;
        const next = Math.min(resolved, limit);
        if (!partition.isGone && next !== partition.position) core.seek(partition, next);
      }
    }
  }

  async #handle(): Promise<void> {
    const { owner, settings, core } = this.#run;
    if (this.#retries !== undefined && this.#partition.topic === core.deadLetter)
      return await this.#runRequests(this.#retries);
    const { eachMessage, eachBatch } = settings;
    const batch = this.#batch;
    const beganMs = this.#nowMs();
    const { instrumentation } = owner;
    const isWatched =
      instrumentation.has(events.START_BATCH_PROCESS) ||
      instrumentation.has(events.END_BATCH_PROCESS);
    const isWhole = isWatched || eachMessage === undefined;
    const isEmpty = isWhole && batch.takeAll().length === 0;
    // Nothing could be read, and the client fetches the damaged bytes again.
    if (isEmpty && batch.end === batch.from) return;
    if (isWatched) instrumentation.emit(events.START_BATCH_PROCESS, batch.summary());
    if (isEmpty) this.#ledger.resolve(this.#entry, batch.end);
    else if (eachMessage) await this.#eachMessage(eachMessage);
    else if (eachBatch && core.confirmSession()) await this.#eachBatch(eachBatch);
    const duration = Math.round(this.#nowMs() - beganMs);
    if (isWatched) instrumentation.emit(events.END_BATCH_PROCESS, { ...batch.summary(), duration });
  }

  async #eachMessage(handler: EachMessageHandler): Promise<void> {
    const { core, controls, settings } = this.#run;
    const assigned = this.#partition;
    const { topic, partition, name } = assigned;
    const batch = this.#batch;
    const ledger = this.#ledger;
    const heartbeat = this.#heartbeat;
    const pause = this.#pause;
    for (let message = batch.next(); message !== undefined; message = batch.next()) {
      if (!core.confirmSession() || !controls.isRunning || assigned.isRevoked || assigned.isGone)
        return;
      if (controls.seeks.has(name) || controls.pauses.has(assigned)) return;
      this.#hasRecords = true;
      // The handler may change the message.
      const offset = Number(message.offset);
      try {
        await handler({ topic, partition, message, heartbeat, pause });
        if (this.#retries !== undefined) this.#succeeded(offset);
      } catch (thrown) {
        this.#logFailure("eachMessage", offset, thrown);
        if (this.#retries === undefined) throw thrown;
        if (!(await this.#retries.afterRecord(batch.current, thrown))) return;
      }
      ledger.resolve(this.#entry, offset + 1);
      const nowMs = this.#nowMs();
      if (settings.autoCommit && ledger.isDue(nowMs)) await ledger.autoCommit(assigned);
      if (nowMs - this.#turnBeganMs >= TURN_MS) await this.#endTurn();
    }
    ledger.resolve(this.#entry, batch.end);
  }

  async #eachBatch(handler: EachBatchHandler): Promise<void> {
    const batch = this.#batch;
    const entry = this.#entry;
    const records = batch.kept ?? [];
    const partition = this.#partition;
    const { handledEnd, committed } = partition.progress;
    const resolve = this.#resolver();
    const resolved = new ResolvedRecords(records);
    let isOpen = true;
    try {
      await this.#callBatch(handler, batch.forProgram(), (offset) => {
        resolve(offset);
        if (this.#retries === undefined || !isOpen) return;
        resolved.add(readOffset(offset));
        entry.gap = resolved.gap;
      });
    } catch (thrown) {
      if (this.#retries === undefined) throw thrown;
      // Going back behind a committed transaction would repeat its results.
      const hasTransaction =
        partition.progress.lastOffer !== undefined &&
        partition.progress.committed.offset !== committed.offset;
      const kept = hasTransaction ? partition.progress.committed.offset : -1;
      this.#ledger.takeBack(entry, Math.max(resolved.firstOpen, kept));
      partition.progress.takeBackHandled(
        Math.max(handledEnd, (resolved.lastDone ?? -Infinity) + 1),
      );
      if (await this.#retries.afterBatch(records, thrown)) this.#ledger.resolve(entry, batch.end);
      return;
    }
    isOpen = false;
    entry.gap = Infinity;
    if (this.#resolvesBatch) this.#ledger.resolve(entry, batch.end);
    const last = records.findLast(({ record }) => record.offset < entry.resolved);
    if (last !== undefined) this.#succeeded(last.record.offset);
    if (entry.heldBack !== undefined) await this.#ledger.commitHeldBack(partition);
  }

  /** A handler that was advised to end may have left records out, and resolving them would lose them. */
  get #resolvesBatch(): boolean {
    return this.#run.settings.autoResolve && !this.#wasInterrupted;
  }

  async #callBatch(
    handler: EachBatchHandler,
    batch: Batch,
    resolveOffset: (offset: unknown) => void,
  ): Promise<void> {
    const { controls } = this.#run;
    const partition = this.#partition;
    const ledger = this.#ledger;
    const source = { topic: batch.topic, partition: batch.partition };
    const firstOffset = Number(batch.firstOffset());
    // Work that outlives a failed call must not pass the record that waits for its retry.
    let isAbandoned = false;
    this.#hasRecords = true;
    try {
      await handler({
        batch,
        heartbeat: this.#heartbeat,
        pause: () => this.#pauseAt(source),
        resolveOffset: (offset) => {
          if (!isAbandoned) resolveOffset(offset);
        },
        commitOffsetsIfNecessary: async (offsets) => {
          if (isAbandoned) return;
          const given = offsets?.topics?.flatMap(({ topic, partitions }) =>
            partitions.map((one) => readPosition({ ...one, topic })),
          );
          if (offsets || ledger.isDue(this.#nowMs())) await ledger.commit(ledger.holdBack(given));
        },
        uncommittedOffsets: () => ({ topics: ledger.uncommitted() }),
        isRunning: () => !this.#interruptIf(!controls.isRunning),
        isStale: () =>
          this.#interruptIf(
            (partition.isGone && !this.#hasEnded) || controls.seeks.has(partition.name),
          ),
      });
    } catch (thrown) {
      isAbandoned = this.#retries !== undefined;
      this.#logFailure("eachBatch", firstOffset, thrown, source);
      throw thrown;
    }
  }

  /** Reads the entries of the dead letter topic. They cause no events of batches, because the program does not know that topic. */
  async #runRequests(retries: CallRetries): Promise<void> {
    const { controls } = this.#run;
    const partition = this.#partition;
    const batch = this.#batch;
    while (batch.next() !== undefined) {
      if (!controls.isRunning || partition.isRevoked || partition.isGone) return;
      if (!(await retries.runEntry(batch.current))) return;
      if (this.#nowMs() - this.#turnBeganMs >= TURN_MS) await this.#endTurn();
    }
    this.#ledger.resolve(this.#entry, batch.end);
  }

  /** Gives the handler one record: again after a failure, or as a rerun at its first position. */
  async #callWith(taken: TakenRecord): Promise<void> {
    const { eachMessage, eachBatch } = this.#run.settings;
    const { record } = taken;
    const { origin, offset } = record;
    const isRerun = origin.topic !== record.topic;
    if (this.#nowMs() - this.#turnBeganMs >= TURN_MS) await this.#endTurn();
    if (isRerun) this.#ledger.reruns.begin(this.#partition, record);
    this.#partition.progress.forgetOffer();
    this.#hasRecords = true;
    if (eachMessage) await this.#callMessage(eachMessage, taken);
    else if (eachBatch) {
      const resolve = this.#resolver();
      await this.#callBatch(eachBatch, this.#batch.forProgramWith(taken), (given) => {
        if (!isRerun) resolve(given);
        else if (readOffset(given) >= origin.offset && this.#entry.resolved <= offset)
          resolve(offset);
      });
    }
    if (!eachMessage && !(eachBatch && this.#resolvesBatch)) return;
    this.#ledger.resolve(this.#entry, offset + 1);
    this.#succeeded(offset);
  }

  async #callMessage(handler: EachMessageHandler, taken: TakenRecord): Promise<void> {
    const { origin } = taken.record;
    const { topic, partition } = origin;
    const pause = (): (() => void) => this.#pauseAt(origin);
    const message = messageAgain(taken);
    try {
      await handler({ topic, partition, message, heartbeat: this.#heartbeat, pause });
    } catch (thrown) {
      this.#logFailure("eachMessage", origin.offset, thrown, origin);
      throw thrown;
    }
  }

  /** Under the option `failures`, the handler has finished the records up to this one. */
  #succeeded(offset: number): void {
    const { progress } = this.#partition;
    progress.forgetOffer();
    progress.failures?.forgetBefore(offset);
    progress.succeeded(offset);
  }

  /** Creates `resolveOffset`, once all records of the batch are taken. */
  #resolver(): (offset: unknown) => void {
    const { core } = this.#run;
    const batch = this.#batch;
    const { name, topicId, positionEpoch } = this.#partition;
    const { seeks } = this.#entry;
    return (offset) => {
      const given = readOffset(offset);
      const next = Math.max(0, batch.offsetAfter(given));
      const partition = core.partitions.get(name);
      if (partition === undefined || partition.isOfOtherTopic(topicId)) return;
      // After a rebalance, a seek or a truncation, the offsets of this batch are delivered again.
      const isStale =
        partition !== this.#partition ||
        this.#entry.seeks !== seeks ||
        partition.epochAt(next) > positionEpoch;
      if (isStale && next > batch.from && next <= batch.end) return;
      this.#ledger.resolve(this.#ledger.entryOf(partition, partition.position), next);
      partition.progress.handled(given);
      // The call comes after the end of the handler.
      if (!partition.isHeld) core.seek(partition, next);
    };
  }

  #interruptIf(mustEnd: boolean): boolean {
    this.#wasInterrupted ||= mustEnd;
    return mustEnd;
  }

  readonly #heartbeat = async (): Promise<void> => {
    if (this.#nowMs() - this.#turnBeganMs >= TURN_MS) await this.#endTurn();
    const { isRevoked, isGone } = this.#partition;
    if (this.#hasEnded || !this.#interruptIf(isRevoked || isGone)) return;
    throw protocolError(ErrorCode.REBALANCE_IN_PROGRESS);
  };

  readonly #pause = (): (() => void) => this.#pauseAt(this.#partition);

  #pauseAt({ topic, partition }: TopicPartition): () => void {
    const { controls } = this.#run;
    const choices = [{ topic, partitions: [partition] }];
    controls.pause(choices);
    return () => controls.resume(choices);
  }

  async #endTurn(): Promise<void> {
    await yieldToEventLoop(this.#run.core.cluster.platform.clock);
    this.#turnBeganMs = this.#nowMs();
  }

  #logFailure(
    handler: string,
    offset: number,
    error: unknown,
    { topic, partition }: TopicPartition = this.#partition,
  ): void {
    if (error instanceof KafkaJSError) return;
    const stack = error instanceof Error ? error.stack : undefined;
    const details = { topic, partition, offset: String(offset), stack, error };
    this.#run.logger.error(`The handler ${handler} threw an error`, details);
  }

  #nowMs(): number {
    return this.#run.core.cluster.platform.clock.monotonicMs();
  }
}
