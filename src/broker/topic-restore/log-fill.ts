import { epochAt } from "../../backup/copying/log-cut.ts";
import { readCopy } from "../../backup/format/points.ts";
import type { PartitionBackup, RecordCopy } from "../../backup/format/schemas.ts";
import type { TransferContext } from "../../backup/topic-restore/segment-transfer.ts";
import type { StoredRecord } from "../../coordinator/runtime/coordinator-machine.ts";
import { endMarkerBatch } from "../../coordinator/runtime/end-marker.ts";
import { ErrorCode, errorName } from "../../protocol/error-code.ts";
import { buildBatch } from "../../records/build.ts";
import { batchSizeAt, lastOffsetAt, stampBatch } from "../../records/record-batch.ts";
import type { Log } from "../../storage/log.ts";
import { decodeProducerSnapshot } from "../../storage/producers/producer-snapshot.ts";
import type { ActiveProducer } from "../../storage/producers/producer-state.ts";
import { checkRunning } from "../../tiering/tasks/sleep.ts";
import { appendFetched } from "../replication/follower-log.ts";
import { restoreStalled } from "./restore-context.ts";
import type { OffsetRange } from "../../backup/copying/pinned-records.ts";

type FillContext = Pick<TransferContext, "store" | "clock" | "transferPool">;
type Producer = Pick<ActiveProducer, "producerId" | "producerEpoch" | "coordinatorEpoch">;

/** No controller hands out this producer id. */
const UNUSED_PRODUCER: Producer = { producerId: 2 ** 52, producerEpoch: 0, coordinatorEpoch: 0 };

/**
 * Writes the saved records of a partition into the log of a leader that serves nobody meanwhile.
 * Both steps can be repeated after a crash or on another replica.
 */
export class LogFill {
  readonly #context: FillContext;
  readonly #log: Log;
  readonly #saved: PartitionBackup;
  readonly #signal: AbortSignal;

  constructor(context: FillContext, log: Log, saved: PartitionBackup, signal: AbortSignal) {
    this.#context = context;
    this.#log = log;
    this.#saved = saved;
    this.#signal = signal;
  }

  /**
   * Downloads the records that are not tiered. A log that has other records stays as it is.
   * @param timeMs the timestamp of the markers in the gaps
   */
  async download(gaps: readonly OffsetRange[] = [], timeMs = 0): Promise<void> {
    const log = this.#log;
    const { copies, copyStartOffset } = this.#saved;
    checkRunning(this.#signal);
    if (this.hasOtherRecords) return;
    // A power failure may have left a gap in the last copy. The earlier copies were flushed.
    const first = Math.max(
      0,
      copies.findLastIndex(({ startOffset }) => startOffset < log.logEndOffset),
    );
    const resumeOffset = copies[first]?.startOffset ?? copyStartOffset;
    if (first > 0 && resumeOffset > copyStartOffset) log.truncateTo(resumeOffset);
    else await this.#startEmpty();
    for (const copy of copies.slice(first)) {
      for (const gap of gaps)
        if (this.#isAhead(gap) && gap.nextOffset <= copy.startOffset)
          await this.#markGap(gap, timeMs);
      await this.#context.transferPool.run(copy.sizeBytes, this.#signal, () =>
        this.#appendCopy(copy),
      );
    }
    for (const gap of gaps) if (this.#isAhead(gap)) await this.#markGap(gap, timeMs);
  }

  /** Aborts the open transactions, whose coordinators will send no markers, appends `added`, and flushes the log. */
  async finish(
    leaderEpoch: number,
    timeMs: number,
    added: readonly StoredRecord[] = [],
  ): Promise<void> {
    const log = this.#log;
    const { endOffset, logStartOffset } = this.#saved;
    const abort = (producer: Producer, offset: number): void =>
      this.#abort(producer, { offset, leaderEpoch, timeMs });
    checkRunning(this.#signal);
    if (log.logEndOffset < endOffset && this.hasOtherRecords) {
      throw restoreStalled(
        `${log.name} has records that are not from its recovery point`,
        "Delete the unfinished topic, and restore it again.",
      );
    }
    // If compaction has removed the last records, a marker keeps the end of the log.
    if (log.logEndOffset < endOffset) abort(UNUSED_PRODUCER, endOffset - 1);
    for (const producer of log.activeProducers())
      if (producer.currentTransactionStartOffset >= 0) abort(producer, log.logEndOffset);
    for (const record of added) {
      const place = { baseOffset: log.logEndOffset, partitionLeaderEpoch: leaderEpoch };
      this.#append(buildBatch([{ ...record, timestamp: timeMs }], place));
    }
    log.advanceHighWatermark(log.logEndOffset);
    log.advanceLogStartOffset(logStartOffset);
    await log.flush({ complete: true });
    await log.listing.record();
  }

  /** Whether the log ends with a record that was written after the saved ones. */
  get hasOtherRecords(): boolean {
    const log = this.#log;
    const { logStartOffset, endOffset, leaderEpochs } = this.#saved;
    const lastOffset = log.logEndOffset - 1;
    if (lastOffset < Math.max(logStartOffset, log.logStartOffset)) return false;
    // Records from before Kafka 0.11 have no epoch.
    return (
      lastOffset >= endOffset ||
      (log.epochOf(lastOffset) ?? -1) > epochAt(leaderEpochs, endOffset - 1)
    );
  }

  #isAhead({ startOffset }: OffsetRange): boolean {
    return startOffset >= this.#log.logEndOffset;
  }

  /**
   * Aborts the open transactions within a gap. It may have had their abort markers, and then the next commits of
   * their producers would expose aborted records. Each gap gets a marker, so that its offsets have a leader epoch.
   */
  async #markGap({ startOffset, nextOffset }: OffsetRange, timeMs: number): Promise<void> {
    const log = this.#log;
    const { leaderEpochs, endOffset } = this.#saved;
    checkRunning(this.#signal);
    const open = log
      .activeProducers()
      .filter((producer) => producer.currentTransactionStartOffset >= 0)
      .sort((a, b) => a.currentTransactionStartOffset - b.currentTransactionStartOffset);
    if (open.length > nextOffset - startOffset && nextOffset < endOffset)
      throw restoreStalled(
        `the gap at offset ${startOffset} of ${log.name} is too small to abort its open transactions`,
        "Delete the unfinished topic, and restore it again.",
      );
    let offset = startOffset;
    for (const producer of [...open, UNUSED_PRODUCER].slice(0, nextOffset - startOffset)) {
      this.#abort(producer, { offset, leaderEpoch: epochAt(leaderEpochs, offset), timeMs });
      offset++;
    }
    await log.flush();
  }

  #abort(
    producer: Producer,
    { offset, leaderEpoch, timeMs }: Record<"offset" | "leaderEpoch" | "timeMs", number>,
  ): void {
    // The producer may still be running, so the marker must not raise its epoch.
    const coordinatorEpoch = Math.max(0, producer.coordinatorEpoch);
    const batch = endMarkerBatch({ ...producer, coordinatorEpoch, commit: false }, timeMs);
    stampBatch(batch, 0, offset, leaderEpoch);
    this.#append(batch);
  }

  async #startEmpty(): Promise<void> {
    const log = this.#log;
    const { logStartOffset, copyStartOffset: offset, leaderEpochs, openTransactions } = this.#saved;
    if (offset === logStartOffset || !log.config.tiered) return log.truncateFullyAndStartAt(offset);
    const producers =
      openTransactions.length === 0 ? [] : decodeProducerSnapshot(openTransactions, log.name);
    const start = { logStartOffset, offset, leaderEpochs, producers };
    if (!(await log.tiering.startAt(start, () => !this.#signal.aborted)))
      this.#fail(ErrorCode.KAFKA_STORAGE_ERROR);
  }

  async #appendCopy(copy: RecordCopy): Promise<void> {
    const log = this.#log;
    const bytes = await readCopy(this.#context.store, copy, { signal: this.#signal });
    checkRunning(this.#signal);
    // The first copy may begin with records that DeleteRecords has removed.
    let at = 0;
    while (at < bytes.length && lastOffsetAt(bytes, at) < log.logEndOffset)
      at += batchSizeAt(bytes, at);
    this.#append(bytes.subarray(at));
    log.advanceHighWatermark(log.logEndOffset);
    await log.flush();
  }

  #append(batches: Buffer): void {
    const errorCode = appendFetched({ log: this.#log }, batches, this.#context.clock.nowMs());
    if (errorCode !== ErrorCode.NONE) this.#fail(errorCode);
  }

  #fail(errorCode: ErrorCode): never {
    throw restoreStalled(
      `${this.#log.folder} cannot be written: ${errorName(errorCode)}`,
      "Check the disk and its free space.",
    );
  }
}
