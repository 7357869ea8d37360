import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { yieldToEventLoop } from "../../../platform/waiting.ts";
import { KafkaJSError } from "../../errors/errors.ts";
import { protocolError } from "../../errors/translate.ts";
import { readOffset, readPosition } from "../arguments.ts";
import { events } from "../events.ts";
import type { EachBatchHandler, EachMessageHandler } from "../types.ts";
import { FetchedBatch } from "./fetched-batch.ts";
import type { OffsetLedger, Progress } from "./offset-ledger.ts";
import type { RunContext } from "./run-context.ts";

/** How long handlers that never wait may run before the event loop gets a turn, which heartbeats need. */
const TURN_MS = 10;

/** Gives one batch to the program's handler, and resolves and commits its offsets. */
export class HandlerCall {
  readonly #run: RunContext;
  readonly #ledger: OffsetLedger;
  readonly #partition: AssignedPartition;
  readonly #batch: FetchedBatch;
  readonly #progress: Progress;
  /** Whether a helper has advised the handler to end. It may then return before the end of its batch. */
  #wasInterrupted = false;
  /** Whether the handler has returned. The program may have saved its functions. */
  #hasEnded = false;
  /** Whether the handler has got a record. A batch may have only markers and aborted records. */
  #hasRecords = false;
  #turnBeganMs: number;

  constructor(run: RunContext, ledger: OffsetLedger, partition: AssignedPartition) {
    this.#run = run;
    this.#ledger = ledger;
    this.#partition = partition;
    this.#batch = new FetchedBatch(run.core, partition);
    this.#progress = ledger.begin(partition, this.#batch.from);
    this.#turnBeganMs = this.#nowMs();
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
        const { resolved } = this.#progress;
        // A new leader may have truncated the log meanwhile, and the client has moved the position back for that.
        const limit = partition.generation === generation ? Infinity : partition.position;
        const next = Math.min(resolved, limit);
        if (!partition.isGone && next !== partition.position) core.seek(partition, next);
      }
    }
  }

  async #handle(): Promise<void> {
    const { owner, settings } = this.#run;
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
    if (isEmpty) this.#ledger.resolve(this.#progress, batch.end);
    else if (eachMessage) await this.#eachMessage(eachMessage);
    else if (eachBatch) await this.#eachBatch(eachBatch);
    const duration = Math.round(this.#nowMs() - beganMs);
    if (isWatched) instrumentation.emit(events.END_BATCH_PROCESS, { ...batch.summary(), duration });
  }

  async #eachMessage(handler: EachMessageHandler): Promise<void> {
    const { controls, settings } = this.#run;
    const assigned = this.#partition;
    const { topic, partition, name } = assigned;
    const batch = this.#batch;
    const ledger = this.#ledger;
    const heartbeat = this.#heartbeat;
    const pause = this.#pause;
    for (let message = batch.next(); message !== undefined; message = batch.next()) {
      if (!controls.isRunning || assigned.isRevoked || assigned.isGone) return;
      if (controls.seeks.has(name) || controls.pauses.has(assigned)) return;
      this.#hasRecords = true;
      // The handler may change the message.
      const offset = Number(message.offset);
      try {
        await handler({ topic, partition, message, heartbeat, pause });
      } catch (thrown) {
        this.#logFailure("eachMessage", offset, thrown);
        throw thrown;
      }
      ledger.resolve(this.#progress, offset + 1);
      const nowMs = this.#nowMs();
      if (settings.autoCommit && ledger.isDue(nowMs)) await ledger.autoCommit(assigned);
      if (nowMs - this.#turnBeganMs >= TURN_MS) await this.#endTurn();
    }
    ledger.resolve(this.#progress, batch.end);
  }

  async #eachBatch(handler: EachBatchHandler): Promise<void> {
    const { controls, settings } = this.#run;
    const partition = this.#partition;
    const batch = this.#batch;
    const ledger = this.#ledger;
    const progress = this.#progress;
    this.#hasRecords = true;
    try {
      await handler({
        batch: batch.forProgram(),
        heartbeat: this.#heartbeat,
        pause: this.#pause,
        resolveOffset: this.#resolver(),
        commitOffsetsIfNecessary: async (offsets) => {
          const given = offsets?.topics?.flatMap(({ topic, partitions }) =>
            partitions.map((one) => readPosition({ ...one, topic })),
          );
          if (offsets || ledger.isDue(this.#nowMs())) await ledger.commit(given);
        },
        uncommittedOffsets: () => ({ topics: ledger.uncommitted() }),
        isRunning: () => !this.#interruptIf(!controls.isRunning),
        isStale: () =>
          this.#interruptIf(
            (partition.isGone && !this.#hasEnded) || controls.seeks.has(partition.name),
          ),
      });
    } catch (thrown) {
      this.#logFailure("eachBatch", Number(batch.summary().firstOffset), thrown);
      throw thrown;
    }
    // A handler that was advised to end may have left records out, and resolving them would lose them.
    if (settings.autoResolve && !this.#wasInterrupted) ledger.resolve(progress, batch.end);
  }

  /** Creates `resolveOffset`, once all records of the batch are taken. */
  #resolver(): (offset: unknown) => void {
    const { core } = this.#run;
    const batch = this.#batch;
    const { name, topicId, positionEpoch } = this.#partition;
    const { seeks } = this.#progress;
    return (offset) => {
      const next = Math.max(0, batch.offsetAfter(readOffset(offset)));
      const partition = core.partitions.get(name);
      if (partition === undefined || partition.isOfOtherTopic(topicId)) return;
      // After a rebalance, a seek or a truncation, the offsets of this batch are delivered again.
      const isStale =
        partition !== this.#partition ||
        this.#progress.seeks !== seeks ||
        partition.epochAt(next) > positionEpoch;
      if (isStale && next > batch.from && next <= batch.end) return;
      this.#ledger.resolve(this.#ledger.progressOf(partition, partition.position), next);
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

  readonly #pause = (): (() => void) => {
    const { controls } = this.#run;
    const { topic, partition } = this.#partition;
    const choices = [{ topic, partitions: [partition] }];
    controls.pause(choices);
    return () => controls.resume(choices);
  };

  async #endTurn(): Promise<void> {
    await yieldToEventLoop(this.#run.core.cluster.platform.clock);
    this.#turnBeganMs = this.#nowMs();
  }

  #logFailure(handler: string, offset: number, error: unknown): void {
    if (error instanceof KafkaJSError) return;
    const { topic, partition } = this.#partition;
    const stack = error instanceof Error ? error.stack : undefined;
    const details = { topic, partition, offset: String(offset), stack, error };
    this.#run.logger.error(`The handler ${handler} threw an error`, details);
  }

  #nowMs(): number {
    return this.#run.core.cluster.platform.clock.monotonicMs();
  }
}
