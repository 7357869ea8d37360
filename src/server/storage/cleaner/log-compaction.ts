import {
  baseOffsetAt,
  batchSizeAt,
  isControlAt,
  lastOffsetAt,
  magicAt,
  RecordBatchView,
  verifyChecksumAt,
} from "../../../common/records/record-batch.ts";
import type { Log } from "../log.ts";
import { SEGMENT_OFFSETS_MAX, type LogSegment } from "../segments/log-segment.ts";
import type { SnapshotEntry } from "../producers/producer-entry.ts";
import { DamagedFileError } from "../storage-error.ts";
import {
  cleanRecords,
  emptyBatch,
  markerWithHorizon,
  modernBatch,
  type CleaningRules,
} from "./batch-cleaner.ts";
import { BatchReader } from "./batch-reader.ts";
import { batchWindows } from "./batch-windows.ts";
import type { CleanableRange } from "./cleanable-range.ts";
import { CleanedTransactions } from "./cleaned-transactions.ts";
import { CleaningStoppedError, type CleanerPace } from "./cleaner-pace.ts";
import { basisAt } from "./compaction-basis.ts";
import { KeyScanner } from "./key-scanner.ts";
import { OffsetMap } from "./offset-map.ts";
import type { ScannedKeys } from "./scanned-keys.ts";
import { hasUsableOffsets } from "../segments/batch-scan.ts";
import { addHeader } from "../segments/header-digest.ts";
import { UNKNOWN } from "../segments/segment-summary.ts";

/** The most segments that are merged into one. Their files may have to be renamed in one turn. */
const SOURCES_MAX = 32;
/** Bytes of one write. Its buffers are reused, because V8 collects the whole heap after every few megabytes of new ones. */
const WRITE_BYTES = 256 * 1024;

export interface CompactionOptions {
  readonly pace: CleanerPace;
  readonly nowMs: number;
  readonly mapBytesMax: number;
  readonly mapLoadFactor: number;
  /** Random bytes for the hash of the keys. */
  readonly secret: Uint8Array;
}

/**
 * Compacts a log. It first finds the newest offset of each key, then rewrites the segments without
 * older records.
 */
export class LogCompaction {
  readonly #log: Log;
  readonly #range: CleanableRange;
  readonly #options: CompactionOptions;
  readonly #newest: OffsetMap;
  readonly #reader: BatchReader;
  readonly #scanner: KeyScanner;
  readonly #waiting = Buffer.allocUnsafeSlow(WRITE_BYTES);
  /** The last batch of each producer is kept, because it has the last sequence. */
  readonly #producers: ReadonlyMap<number, SnapshotEntry>;
  readonly #lastStableOffset: number;
  readonly #highWatermark: number;
  /**
   * No tombstone and no marker expires while a replica is out of sync. That replica may have the records that they end, and
   * would keep a deleted key or an open transaction for good.
   */
  readonly #expiredToMs: number;
  /** The sizes of the rewritten segments. The log's own size also changes with appends and retention. */
  readonly sizes = { beforeBytes: 0, afterBytes: 0 };

  constructor(log: Log, range: CleanableRange, options: CompactionOptions) {
    this.#log = log;
    this.#range = range;
    this.#options = options;
    const keys = range.endOffset - range.firstDirtyOffset;
    this.#newest = new OffsetMap(keys, options.mapBytesMax, options.mapLoadFactor);
    this.#reader = new BatchReader(() => options.pace.nextTurn());
    this.#scanner = new KeyScanner(options.secret);
    const entries = log.producerState
      .toSnapshot()
      .map((entry) => [entry.producerId, entry] as const);
    this.#producers = new Map(entries);
    this.#lastStableOffset = log.lastStableOffset;
    this.#highWatermark = log.highWatermark;
    this.#expiredToMs = log.areReplicasInSync ? options.nowMs : -Infinity;
  }

  /**
   * Compacts the range, or its beginning if there are too many keys for the memory. Returns the
   * offset it has reached. Rejects with {@link CleaningStoppedError} if the log changes or the node
   * stops; the log is intact then.
   */
  async run(): Promise<number> {
    const { pace } = this.#options;
    try {
      return await this.#compact();
    } finally {
      while (this.#newest.freePart())
        if (pace.isTurnOver) await pace.nextTurn().catch(() => undefined);
    }
  }

  async #compact(): Promise<number> {
    const dirty = await this.#transactionsFrom(this.#range.firstDirtyOffset);
    const mappedTo = await this.#collectKeys(dirty);
    // A marker after the range also decides which records stay, so it must be synced and belong to the basis.
    const basisEnd = dirty.needsLaterMarker ? this.#highWatermark : mappedTo;
    this.#options.pace.throwIfStopped();
    if (basisEnd > this.#log.recoveryPoint) await this.#log.flush();
    this.#options.pace.throwIfStopped();
    if (basisEnd > this.#log.recoveryPoint) throw new CleaningStoppedError();
    const { listing } = this.#log;
    if (basisEnd > listing.basis.endOffset)
      listing.basis = basisAt(this.#log, basisEnd, listing.basis.incompleteSince);
    const rules: CleaningRules = {
      newest: this.#newest,
      mappedTo,
      nowMs: this.#options.nowMs,
      expiredToMs: this.#expiredToMs,
      deleteRetentionMs: this.#log.config.deleteRetentionMs,
      pace: this.#options.pace,
      reader: this.#reader,
      scanner: this.#scanner,
      memory: Buffer.allocUnsafeSlow(WRITE_BYTES),
    };
    // Also those below the log start, which a crash can move back: without their index entries aborted records would be read.
    const transactions = await this.#transactionsFrom(this.#range.segments[0]!.baseOffset);
    const sources = this.#range.segments.filter((segment) => segment.baseOffset < mappedTo);
    const endOffset = this.#range.segments[sources.length]?.baseOffset ?? this.#range.endOffset;
    for (const group of groupsOf(sources, endOffset, this.#log.config.segmentBytes)) {
      await this.#cleanGroup(group, rules, transactions);
    }
    return mappedTo;
  }

  /** Finds the newest offset of each key. Returns the offset from which on keys are missing. */
  async #collectKeys(transactions: CleanedTransactions): Promise<number> {
    const { firstDirtyOffset, segments, endOffset } = this.#range;
    for (let i = 0; i < segments.length; i++) {
      const next = segments[i + 1]?.baseOffset ?? endOffset;
      if (next <= firstDirtyOffset) continue;
      for await (const [bytes, at] of this.#batchesOf(segments[i]!)) {
        if (lastOffsetAt(bytes, at) < firstDirtyOffset) continue;
        if (isControlAt(bytes, at)) {
          transactions.marker(bytes, at);
          continue;
        }
        if (transactions.isAborted(bytes, at)) continue;
        const fullAt = await this.#collectFrom(modernBatch(bytes, at));
        if (fullAt !== undefined) return fullAt;
      }
    }
    return endOffset;
  }

  /** Returns the first offset whose key did not fit. */
  async #collectFrom(batch: RecordBatchView): Promise<number | undefined> {
    const { pace } = this.#options;
    const scanner = this.#scanner;
    const opened = this.#reader.cursorOf(batch);
    const cursor = opened instanceof Promise ? await opened : opened;
    for (let keys = scanner.scan(cursor); keys !== undefined; keys = scanner.scan(cursor)) {
      const fullAt = this.#putKeys(keys, batch.baseOffset);
      if (fullAt !== undefined) return fullAt;
      if (pace.isTurnOverAfterRecords(keys.count)) await pace.nextTurn();
    }
    return undefined;
  }

  #putKeys(keys: ScannedKeys, baseOffset: number): number | undefined {
    const { firstDirtyOffset } = this.#range;
    this.#newest.prefetch(keys);
    for (let row = 0; row < keys.count; row++) {
      const offset = baseOffset + keys.offsetDelta(row);
      if (!keys.hasKey(row) || offset < firstDirtyOffset) continue;
      if (!this.#newest.put(keys, row, offset)) return offset;
    }
    return undefined;
  }

  async #cleanGroup(
    sources: readonly LogSegment[],
    rules: CleaningRules,
    transactions: CleanedTransactions,
  ): Promise<void> {
    const cleaned = this.#log.beginCleanedSegment(sources[0]!.baseOffset);
    let isPlaced = false;
    try {
      let waitingBytes = 0;
      const write = (batches: Buffer = this.#waiting.subarray(0, waitingBytes)): void => {
        if (batches.length === 0) return;
        const { throttle, topic } = this.#log;
        throttle.write(cleaned, batches);
        this.#options.pace.delay(throttle.admit(topic, batches.length));
        cleaned.appended(batches);
        this.#options.pace.moved(batches.length);
        waitingBytes = 0;
      };
      for (const source of sources) {
        for await (const [bytes, at] of this.#batchesOf(source)) {
          const batch = isControlAt(bytes, at)
            ? this.#cleanMarker(bytes, at, transactions, cleaned)
            : await this.#cleanData(bytes, at, transactions, rules);
          if (batch === undefined) continue;
          if (waitingBytes + batch.length > WRITE_BYTES) write();
          if (batch.length > WRITE_BYTES) write(batch);
          else waitingBytes += batch.copy(this.#waiting, waitingBytes);
        }
      }
      write();
      cleaned.trimFile();
      cleaned.finish();
      cleaned.transactionIndex.writePending();
      await cleaned.datasyncAll();
      this.#options.pace.throwIfStopped();
      this.#throwIfDeleted(sources[0]!);
      this.#log.listing.beginSwap(cleaned, sources);
      await this.#log.listing.save();
      this.#options.pace.throwIfStopped();
      for (const { sizeBytes } of sources) this.sizes.beforeBytes += sizeBytes;
      this.sizes.afterBytes += cleaned.sizeBytes;
      isPlaced = this.#log.replaceSegments(sources, cleaned);
    } finally {
      this.#log.listing.endSwap();
      if (!isPlaced) cleaned.remove();
    }
    if (!isPlaced) throw new CleaningStoppedError();
    await this.#log.renamed();
    this.#options.pace.throwIfStopped();
  }

  async #cleanData(
    bytes: Buffer,
    at: number,
    transactions: CleanedTransactions,
    rules: CleaningRules,
  ): Promise<Buffer | undefined> {
    const isAborted = transactions.isAborted(bytes, at);
    // From `mappedTo` on no record is known to be obsolete.
    if (magicAt(bytes, at) < 2 && lastOffsetAt(bytes, at) >= rules.mappedTo) {
      return bytes.subarray(at, at + batchSizeAt(bytes, at));
    }
    const batch = modernBatch(bytes, at);
    const cleaned = isAborted ? undefined : await cleanRecords(batch, rules);
    if (cleaned !== undefined) return cleaned;
    const last = this.#producers.get(batch.producerId)?.lastOffset;
    const isNeeded = last === batch.lastOffset || this.#isEnd(batch) || this.#beginsEpoch(batch);
    return isNeeded ? emptyBatch(batch) : undefined;
  }

  /**
   * A replica that is out of sync learns from this batch where its leader epoch begins. Without it, that replica would name
   * too late an end for the epoch before, and its own followers would keep records that the partition has dropped.
   */
  #beginsEpoch({ baseOffset, partitionLeaderEpoch }: RecordBatchView): boolean {
    if (this.#expiredToMs > -Infinity) return false;
    return (this.#log.epochOf(baseOffset - 1) ?? partitionLeaderEpoch) < partitionLeaderEpoch;
  }

  #cleanMarker(
    bytes: Buffer,
    at: number,
    transactions: CleanedTransactions,
    cleaned: LogSegment,
  ): Buffer | undefined {
    const batch = new RecordBatchView(bytes, at);
    if (batch.count === 0) return this.#remainsOfMarker(batch);
    const { isEmpty, aborted } = transactions.marker(bytes, at);
    if (aborted !== undefined) cleaned.transactionIndex.append(aborted);
    if (!isEmpty) return batch.slice();
    const { nowMs } = this.#options;
    const horizonMs = batch.deleteHorizonMs;
    if (horizonMs === undefined) {
      return markerWithHorizon(batch, nowMs + this.#log.config.deleteRetentionMs);
    }
    return this.#expiredToMs < horizonMs ? batch.slice() : this.#remainsOfMarker(batch);
  }

  /** The marker of a producer without batches stays as an empty batch, because its epoch fences older producers. */
  #remainsOfMarker(batch: RecordBatchView): Buffer | undefined {
    const producer = this.#producers.get(batch.producerId);
    const isLast = producer?.lastOffset === -1 && producer.epoch === batch.producerEpoch;
    return isLast || this.#isEnd(batch) ? emptyBatch(batch) : undefined;
  }

  /** The last stable batch is kept, so that consumers reach the end, and the log does not end before its high watermark. */
  #isEnd(batch: RecordBatchView): boolean {
    return batch.nextOffset === this.#lastStableOffset;
  }

  async #transactionsFrom(offset: number): Promise<CleanedTransactions> {
    const aborted = await this.#log.abortedTransactions(offset, this.#range.endOffset);
    if (aborted === undefined) throw new CleaningStoppedError();
    this.#options.pace.throwIfStopped();
    return new CleanedTransactions(aborted);
  }

  /** The batches of a segment with verified checksums. Other events are handled in between. */
  async *#batchesOf(
    segment: LogSegment,
  ): AsyncGenerator<readonly [Buffer, number], void, undefined> {
    const { pace } = this.#options;
    this.#throwIfDeleted(segment);
    // The new segment would make a wrong base offset or leader epoch look right.
    const isKnown = segment.digest.sum !== UNKNOWN;
    if (!isKnown && !(await this.#log.checks.scrub(segment))) throw new CleaningStoppedError();
    let sum = 0;
    let nextOffset = segment.baseOffset;
    for await (const window of batchWindows(segment)) {
      pace.moved(window.length);
      for (let at = 0; at < window.length; at += batchSizeAt(window, at)) {
        const isSound =
          verifyChecksumAt(window, at) &&
          hasUsableOffsets(window, at) &&
          baseOffsetAt(window, at) >= nextOffset &&
          lastOffsetAt(window, at) < segment.digest.endOffset;
        if (!isSound) throw new DamagedFileError(segment.file.path, "a batch is not valid");
        sum = addHeader(sum, window, at);
        nextOffset = lastOffsetAt(window, at) + 1;
        yield [window, at];
        if (pace.isTurnOver) await pace.nextTurn();
      }
      this.#throwIfDeleted(segment);
    }
    if (sum !== segment.digest.sum)
      throw new DamagedFileError(
        segment.file.path,
        "the batch headers do not match their checksum",
      );
  }

  /** Retention may delete a segment between two reads. Its missing file would look like damage. */
  #throwIfDeleted(segment: LogSegment): void {
    if (!this.#log.segments.includes(segment)) throw new CleaningStoppedError();
  }
}

/** Groups of successive segments that fit into one. `endOffset` is the offset after the last segment. */
function groupsOf(
  segments: readonly LogSegment[],
  endOffset: number,
  segmentBytes: number,
): LogSegment[][] {
  const groups: LogSegment[][] = [];
  let group: LogSegment[] = [];
  let bytes = 0;
  for (const [i, segment] of segments.entries()) {
    const lastOffset = (segments[i + 1]?.baseOffset ?? endOffset) - 1;
    const fits =
      group.length > 0 &&
      group.length < SOURCES_MAX &&
      bytes + segment.sizeBytes <= segmentBytes &&
      // Recovery takes an offset that does not fit into the index for damage, and cuts the log there.
      lastOffset - group[0]!.baseOffset <= SEGMENT_OFFSETS_MAX;
    if (!fits) {
      group = [];
      groups.push(group);
      bytes = 0;
    }
    group.push(segment);
    bytes += segment.sizeBytes;
  }
  return groups;
}
