import { assert } from "../../../common/core/assert.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import { isTemporaryDiskError } from "../../../common/platform/disk-problem.ts";
import type { Random } from "../../../common/platform/random.ts";
import { batchSizeAt, lastOffsetAt } from "../../../common/records/record-batch.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { BatchScan, greatestTimestampAt, HEADER_WINDOW_BYTES } from "./batch-scan.ts";
import { DELETED_SUFFIX, SegmentSuffix, segmentFileName } from "../file-names.ts";
import { LogFile } from "./log-file.ts";
import type { OpenFiles } from "./open-files.ts";
import { OffsetIndex, type OffsetPosition } from "../indexes/offset-index.ts";
import { DamagedFileError, indicatesDamage, noValidBatch } from "../storage-error.ts";
import { TimeIndex, type TimestampOffset } from "../indexes/time-index.ts";
import { TransactionIndex } from "../indexes/transaction-index.ts";
import type { KeptCopy } from "../regions/kept-copy.ts";
import { readNow, type FileReads } from "../reading/file-reads.ts";
import { HeaderDigest } from "./header-digest.ts";
import { bareSummary, UNKNOWN, type SegmentSummary } from "./segment-summary.ts";
import { VerifiedRanges } from "./verified-ranges.ts";

/**
 * The greatest offset in a segment relative to its base offset. Index entries have 31 bits for it.
 */
export const SEGMENT_OFFSETS_MAX = 2 ** 31 - 1;

/** The settings of a topic that concern its segments. */
export interface SegmentConfig {
  readonly segmentBytes: number;
  readonly segmentMs: number;
  readonly segmentJitterMs: number;
  readonly segmentIndexBytes: number;
  readonly indexIntervalBytes: number;
  readonly preallocate: boolean;
}

/** The folder and the settings that all segments of a log share. */
export interface SegmentPlace {
  readonly disk: Disk;
  readonly openFiles: OpenFiles;
  readonly logger: Logger;
  /** The folder of the partition. */
  readonly folder: string;
  /** Changes while the log is in use. */
  config: SegmentConfig;
}

/** The offsets, size and greatest timestamp of batches that are appended in one write. */
export interface AppendFacts {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** −1 when no batch has a timestamp. */
  readonly maxTimestamp: number;
  readonly sizeBytes: number;
  /** Set if a leader appends them. */
  isNew?: true;
}

/** The result of a search for a batch. */
export interface FoundBatch {
  readonly position: number;
  readonly baseOffset: number;
  readonly sizeBytes: number;
}

/** What is known of a segment whose file has holes. */
export interface SegmentLoss {
  /** The segment before the damage. */
  readonly expected: SegmentSummary;
  readonly reason: string;
  /** A transaction index was rebuilt without the markers in the holes. */
  areAbortsUnknown: boolean;
}

/** A segment of a log: the records from {@link baseOffset} on in one file, and their indexes. */
export class LogSegment {
  readonly baseOffset: number;
  readonly file: LogFile;
  readonly offsetIndex: OffsetIndex;
  readonly timeIndex: TimeIndex;
  readonly transactionIndex: TransactionIndex;
  readonly verified = new VerifiedRanges();
  digest: HeaderDigest;
  /** The segment at its last sync. */
  synced: SegmentSummary | undefined;
  loss: SegmentLoss | undefined;
  /** If the records are sound nevertheless, the offset index is wrong. */
  hasSearchFailed = false;
  readonly #place: SegmentPlace;
  readonly #disk: Disk;
  readonly #rollJitterMs: number;
  #sizeBytes = 0;
  /** A flush that is under way must not sync the files any more: that would create them again, or keep them open. */
  #isDeleted = false;
  #bytesSinceIndexEntry = 0;
  #createdMs: number;
  /**
   * The greatest timestamp of the first batch, from which `segment.ms` counts. −1 without
   * timestamps.
   */
  #firstBatchTimestamp: number | undefined;
  #maxTimestamp: TimestampOffset | undefined;
  /** The file was preallocated and is longer than its records. */
  #isPreallocated = false;
  /** A failed write may have left bytes behind the records. They are cut before the next write. */
  #isCutDue = false;

  constructor(
    place: SegmentPlace,
    baseOffset: number,
    options: {
      readonly createdMs: number;
      readonly rollJitterMs: number;
      /** What the names of its files end in, as long as it is none of the log's. */
      readonly suffix?: string;
    },
  ) {
    const path = `${place.folder}/${segmentFileName(baseOffset, "")}`;
    const suffix = options.suffix ?? "";
    const { segmentIndexBytes } = place.config;
    this.baseOffset = baseOffset;
    this.digest = new HeaderDigest(bareSummary(baseOffset));
    this.#place = place;
    this.#disk = place.disk;
    this.file = new LogFile(place.disk, place.openFiles, path + SegmentSuffix.log + suffix);
    this.offsetIndex = new OffsetIndex(
      place.disk,
      path + SegmentSuffix.offsetIndex + suffix,
      baseOffset,
      segmentIndexBytes,
    );
    this.timeIndex = new TimeIndex(
      place.disk,
      path + SegmentSuffix.timeIndex + suffix,
      baseOffset,
      segmentIndexBytes,
    );
    this.transactionIndex = new TransactionIndex(
      place.disk,
      path + SegmentSuffix.transactionIndex + suffix,
    );
    this.#createdMs = options.createdMs;
    this.#rollJitterMs = options.rollJitterMs;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get createdMs(): number {
    return this.#createdMs;
  }

  /** Creates the files of an empty segment. `isFresh` promises that none of them exists. */
  create(isFresh = false): void {
    const { preallocate, segmentBytes } = this.#place.config;
    this.#sizeBytes = 0;
    this.#isPreallocated = preallocate;
    if (preallocate || !isFresh) this.file.createOpen();
    if (preallocate) this.file.truncate(segmentBytes);
    else if (isFresh) this.file.create();
    else this.file.truncate(0);
    this.offsetIndex.file.create(isFresh);
    this.timeIndex.file.create(isFresh);
    this.#maxTimestamp = { timestamp: -1, offset: this.baseOffset };
  }

  /** Loads a segment whose beginning, or all of which, `summary` describes. A shorter file has a hole at its end. */
  loadFile(sizeBytes: number, summary = bareSummary(this.baseOffset, sizeBytes)): void {
    const { maxTimestamp: timestamp, maxTimestampOffset: offset } = summary;
    this.#sizeBytes = Math.max(sizeBytes, summary.sizeBytes);
    this.digest = new HeaderDigest(summary);
    this.synced = summary;
    const isKnown = offset !== UNKNOWN && summary.sizeBytes === this.#sizeBytes;
    this.#maxTimestamp = isKnown ? { timestamp, offset } : undefined;
    this.#firstBatchTimestamp = undefined;
  }

  /**
   * Loads the indexes. False when their sizes or entries cannot be right, so that they must be rebuilt. After a crash the files
   * may have more than their synced entries.
   */
  loadIndexes({ mayHaveGrown } = { mayHaveGrown: false }): boolean {
    const { offsetIndex, timeIndex, transactionIndex, synced, baseOffset } = this;
    const hasOffsets = offsetIndex.load();
    const hasTimes = timeIndex.load();
    if (
      synced !== undefined &&
      (mayHaveGrown ? synced.indexedBytes !== UNKNOWN : synced.indexedBytes === this.#sizeBytes)
    ) {
      const areOffsetsSame = offsetIndex.file.expect(synced.offsetEntries, synced.offsetChecksum);
      const areTimesSame = timeIndex.file.expect(synced.timeEntries, synced.timeChecksum);
      const aborts = { count: synced.abortEntries, checksum: synced.abortChecksum, mayHaveGrown };
      const hasAborts = transactionIndex.load(baseOffset, aborts);
      const areSame = mayHaveGrown || this.#sizeBytes === 0 || (areOffsetsSame && areTimesSame);
      return hasOffsets && hasTimes && hasAborts && areSame;
    }
    const hasAborts = transactionIndex.load(baseOffset);
    // After a clean stop a power failure may restore indexes of the full size.
    if (this.#sizeBytes === 0 && offsetIndex.file.count > 0)
      this.resetIndexes({ keepsAborts: true });
    return hasOffsets && hasTimes && hasAborts;
  }

  /** Describes the segment as it is now, with the index entries that are written. */
  summary(): SegmentSummary {
    const { digest, offsetIndex, timeIndex, transactionIndex } = this;
    const greatest = digest.sizeBytes === this.#sizeBytes ? this.#maxTimestamp : undefined;
    return {
      baseOffset: this.baseOffset,
      sizeBytes: digest.sizeBytes,
      endOffset: digest.endOffset,
      headerSum: digest.sum,
      firstChecksum: digest.firstChecksum,
      isRegular: digest.regularBytes === Infinity,
      maxTimestamp: greatest?.timestamp ?? -1,
      maxTimestampOffset: greatest?.offset ?? UNKNOWN,
      indexedBytes: digest.sizeBytes,
      offsetEntries: offsetIndex.file.writtenCount,
      offsetChecksum: offsetIndex.file.checksum,
      timeEntries: timeIndex.file.writtenCount,
      timeChecksum: timeIndex.file.checksum,
      abortEntries: transactionIndex.writtenCount,
      abortChecksum: transactionIndex.checksum,
    };
  }

  /** A check has found out checksums, or has rebuilt indexes. If a crash undoes that, they are rebuilt again. */
  renewSynced(): void {
    const { synced, transactionIndex } = this;
    const isWritten = transactionIndex.count === transactionIndex.writtenCount;
    if (synced?.indexedBytes === this.#sizeBytes && isWritten) this.synced = this.summary();
  }

  /** Takes the digest that a check has made, and adds the batches that were appended during the check. */
  adoptDigest(digest: HeaderDigest): void {
    const { sizeBytes, sum, regularBytes } = this.digest;
    const isSame = sum !== UNKNOWN && regularBytes === Infinity && digest.regularBytes === Infinity;
    if (isSame && digest.sizeBytes < sizeBytes) return;
    const scan = new BatchScan(this.file, digest.sizeBytes, sizeBytes, "headers");
    while (scan.next()) digest.add(scan.bytes, scan.at, scan.position);
    if (scan.scanEnd === "whole") this.digest = digest;
  }

  /** Moves the file of the records into another folder, and leaves the segment empty. */
  moveRecordsTo(folder: string): void {
    const { path } = this.file;
    this.file.detach();
    if (this.#disk.status(path) !== undefined)
      this.#disk.rename(path, `${folder}/${segmentFileName(this.baseOffset, SegmentSuffix.log)}`);
    this.file.create();
    this.file.holes = [];
    this.loss = undefined;
    this.verified.clear();
    this.loadFile(0);
    this.resetIndexes();
  }

  /** Prepares a loaded segment for appends: continues counting from the last index entry. */
  resumeAppends(): void {
    const { position } = this.offsetIndex.lastEntry;
    this.#bytesSinceIndexEntry = this.#sizeBytes - position;
  }

  /** Bytes after the last index entry, which decide when the next one is due. */
  set bytesSinceIndexEntry(bytes: number) {
    this.#bytesSinceIndexEntry = bytes;
  }

  /**
   * Whether to roll the segment before batches are appended: it or an index is full, it is too old,
   * or the offsets are too far from its base.
   */
  shouldRoll(facts: AppendFacts, nowMs: number): boolean {
    const { config } = this.#place;
    return (
      this.#sizeBytes > config.segmentBytes - facts.sizeBytes ||
      (this.#sizeBytes > 0 && this.#waitedMs(facts.maxTimestamp, nowMs) > this.#ageMax(config)) ||
      this.offsetIndex.isFull ||
      this.timeIndex.isFull ||
      facts.lastOffset - this.baseOffset > SEGMENT_OFFSETS_MAX
    );
  }

  /** Reads what {@link appended} needs, so that it cannot fail after the records are written. */
  prepareAppend(): void {
    if (!this.offsetIndex.file.isVerified) readNow(this.offsetIndex.file.verify());
    // These getters read from the disk at their first use.
    void Array.of<unknown>(this.maxTimestamp, this.offsetIndex.lastEntry, this.timeIndex.lastEntry);
  }

  /**
   * Writes whole batches at the end, in one write; {@link appended} follows. After a failure the
   * segment is as before, and {@link cutToSize} removes what may be left of the batches.
   */
  write(batches: Buffer): void {
    if (this.#isCutDue) this.cutToSize();
    this.#isCutDue = true;
    this.file.write(batches, 0, batches.length, this.#sizeBytes);
    this.#isCutDue = false;
  }

  /** Updates timestamps and indexes after {@link write}. */
  appended(batches: Buffer): void {
    for (let at = 0; at < batches.length;) {
      const size = batchSizeAt(batches, at);
      this.indexBatch(batches, at, this.#sizeBytes);
      this.#sizeBytes += size;
      at += size;
    }
    if (this.offsetIndex.file.isWriteDue) this.#tryWriteIndexes();
  }

  /** Updates the timestamps for a batch at `position`, and adds index entries when they are due. */
  indexBatch(bytes: Buffer, at: number, position: number): void {
    const lastOffset = lastOffsetAt(bytes, at);
    const timestamp = greatestTimestampAt(bytes, at);
    this.digest.add(bytes, at, position);
    if (position === 0) this.#firstBatchTimestamp = timestamp;
    if (timestamp > this.maxTimestamp.timestamp) {
      this.#maxTimestamp = { timestamp, offset: lastOffset };
    }
    const { indexIntervalBytes } = this.#place.config;
    if (this.#bytesSinceIndexEntry > indexIntervalBytes && !this.offsetIndex.isFull) {
      this.offsetIndex.append(lastOffset, position);
      this.timeIndex.maybeAppend(this.maxTimestamp.timestamp, this.maxTimestamp.offset);
      this.#bytesSinceIndexEntry = 0;
    }
    this.#bytesSinceIndexEntry += batchSizeAt(bytes, at);
  }

  /** Cuts the bytes that a failed write may have left. */
  cutToSize(): void {
    const { preallocate, segmentBytes } = this.#place.config;
    this.file.truncate(this.#sizeBytes);
    if (preallocate) this.file.truncate(Math.max(this.#sizeBytes, segmentBytes));
    this.#isPreallocated = preallocate;
    this.#isCutDue = false;
  }

  /** Whether {@link maxTimestamp} is known without reading from disk. */
  get isMaxTimestampKnown(): boolean {
    return this.#maxTimestamp !== undefined;
  }

  /** The greatest timestamp of the records and its offset. −1 without timestamps. */
  get maxTimestamp(): TimestampOffset {
    this.#maxTimestamp ??= readNow(
      this.#readMaxTimestamp(this.timeIndex.lastEntry, this.offsetIndex.lastEntry),
    );
    return this.#maxTimestamp;
  }

  /** Makes {@link maxTimestamp} known. */
  *loadMaxTimestamp(): FileReads<void> {
    const lastTime = yield* this.timeIndex.lookup(Infinity);
    const greatest = yield* this.#readMaxTimestamp(
      lastTime,
      yield* this.offsetIndex.lookup(Infinity),
    );
    // An append during the reads has set a newer one.
    this.#maxTimestamp ??= greatest;
  }

  /** Like {@link maxTimestamp}, for the records before the batch that begins at this offset and position. */
  *maxTimestampBelow(end: OffsetPosition): FileReads<TimestampOffset> {
    const lastTime = yield* this.timeIndex.lastBelow(end.offset);
    const lastEntry = yield* this.offsetIndex.lookup(end.offset - 1);
    return yield* this.#readMaxTimestamp(lastTime, lastEntry, end.position);
  }

  /** The greatest timestamp of the records, else the time at which the file was last changed. */
  largestTimestampMs(): number {
    const timestamp = Math.max(this.maxTimestamp.timestamp, this.loss?.expected.maxTimestamp ?? -1);
    // The lost records may have been newer than the others.
    if (this.loss?.expected.maxTimestampOffset === UNKNOWN)
      return Math.max(timestamp, this.modifiedMs());
    return timestamp >= 0 ? timestamp : this.modifiedMs();
  }

  modifiedMs(): number {
    return Math.floor(this.#disk.status(this.file.path)?.modifiedMs ?? this.#createdMs);
  }

  /**
   * The greatest timestamp of the first batch, from which `segment.ms` counts. −1 without
   * timestamps.
   */
  firstTimestampMs(): number {
    this.#firstBatchTimestamp ??= this.#readFirst();
    return this.#firstBatchTimestamp >= 0 ? this.#firstBatchTimestamp : this.#createdMs;
  }

  /**
   * The position of the first batch that ends at `offset` or above; `undefined` if there is none.
   * Throws `DamagedFileError` if the index or the records are damaged.
   */
  findBatch(offset: number): FoundBatch | undefined {
    return readNow(this.searchBatch(offset));
  }

  /** Like {@link findBatch}, but yields its reads. A fetch gives `isRecent`; see {@link noticeEviction}. */
  *searchBatch(offset: number, isRecent?: boolean): FileReads<FoundBatch | undefined> {
    const entry = yield* this.offsetIndex.lookup(offset);
    const isWithin =
      entry.position === 0 || (entry.position > 0 && entry.position < this.#sizeBytes);
    try {
      if (!isWithin) throw noValidBatch(this.file.path, entry.position);
      if (isRecent !== undefined)
        this.noticeEviction(entry.position, HEADER_WINDOW_BYTES, isRecent);
      return yield* this.#findFrom(entry, offset);
    } catch (error) {
      this.hasSearchFailed ||= error instanceof DamagedFileError && entry.position !== 0;
      throw error;
    }
  }

  /**
   * Forgets which bytes are verified if these have left the page cache, because the device may return other ones. If the system
   * cannot tell, recent bytes count as cached. So do those of a segment that is too small for a region.
   */
  noticeEviction(position: number, length: number, isRecent: boolean): void {
    const bytes = Math.min(length, this.#sizeBytes - position);
    if (bytes <= 0) return;
    const { regions } = this.file;
    if (isRecent && this.#sizeBytes < (regions?.bytesMin ?? Infinity)) return;
    if (regions?.isCached(position, bytes) ?? isRecent)
      this.verified.beforeRead(position, position + bytes, this);
    else this.verified.beforeDiskRead(position, position + bytes, this);
  }

  /** Whether these bytes, as far as the segment has them, are known to be in the page cache. */
  isCached(position: number, length: number): boolean {
    const bytes = Math.min(length, this.#sizeBytes - position);
    return bytes <= 0 || this.file.regions?.isCached(position, bytes) === true;
  }

  /** The offset after the last batch that ends below `offset`. A log that ended in a gap would never fetch the records there. */
  endBelow(offset: number): number {
    const found = this.findBatch(offset);
    if (found !== undefined && found.position < this.digest.regularBytes) return found.baseOffset;
    const { position } = readNow(this.offsetIndex.lookup(offset - 1));
    const scan = new BatchScan(this.file, position, found?.position ?? this.#sizeBytes, "headers");
    let end = this.baseOffset;
    while (scan.next()) end = scan.lastOffset + 1;
    if (scan.scanEnd !== "whole") throw noValidBatch(this.file.path, scan.position);
    return end;
  }

  /** Rebuilds the offset and time index from the records. */
  rebuildIndexes(): void {
    this.resetIndexes({ keepsAborts: true });
    const scan = new BatchScan(this.file, 0, this.#sizeBytes, "whole");
    while (scan.next()) this.indexBatch(scan.bytes, scan.at, scan.position);
    if (scan.scanEnd !== "whole") throw noValidBatch(this.file.path, scan.position);
    const { maxTimestamp: timestamp = -1, maxTimestampOffset: offset = 0 } =
      this.loss?.expected ?? {};
    if (offset !== UNKNOWN && timestamp > this.maxTimestamp.timestamp)
      this.#maxTimestamp = { timestamp, offset };
  }

  /** Drops the batches from `offset` on, where a batch must begin. A `copy` of the other batches replaces the file. */
  truncateTo(offset: number, nowMs: number, copy?: KeptCopy): void {
    const hole = this.file.holes.find(({ toOffset }) => toOffset > offset);
    const position = Math.min(
      this.findBatch(offset)?.position ?? this.#sizeBytes,
      hole?.position ?? Infinity,
    );
    this.#verifyIndexes();
    this.offsetIndex.truncateTo(offset);
    this.timeIndex.truncateTo(offset);
    this.transactionIndex.truncateTo(offset);
    this.truncateFile(position, copy);
    this.#forgetFrom({ offset, position });
    if (this.#sizeBytes === 0) {
      this.#createdMs = nowMs;
      this.#firstBatchTimestamp = undefined;
    }
    this.#maxTimestamp = undefined;
    this.offsetIndex.file.maxBytes = this.#place.config.segmentIndexBytes;
    this.timeIndex.file.maxBytes = this.#place.config.segmentIndexBytes;
    this.resumeAppends();
  }

  #forgetFrom({ offset, position }: OffsetPosition): void {
    const { digest, file, synced, loss } = this;
    digest.truncate(position, offset);
    this.verified.clear();
    const isRegular = digest.regularBytes === Infinity;
    const rest = { ...bareSummary(this.baseOffset, position), endOffset: offset, isRegular };
    if (synced !== undefined && synced.sizeBytes > position) this.synced = rest;
    if (loss === undefined) return;
    file.holes = file.holes.filter(({ toOffset }) => toOffset <= offset);
    digest.endOffset = Math.min(digest.endOffset, offset);
    if (file.holes.length === 0) this.loss = undefined;
    else if (loss.expected.endOffset > offset) this.loss = { ...loss, expected: rest };
  }

  #verifyIndexes(): void {
    for (const { file } of [this.offsetIndex, this.timeIndex])
      if (file.checksum !== UNKNOWN) readNow(file.verify());
  }

  /** Cuts the file, or replaces it by a `copy` of that size. */
  truncateFile(sizeBytes: number, copy?: KeptCopy): void {
    assert((copy?.sizeBytes ?? sizeBytes) === sizeBytes, "a copy must have exactly the kept bytes");
    if (copy === undefined) this.file.truncate(sizeBytes);
    else copy.install();
    this.#sizeBytes = sizeBytes;
  }

  /**
   * Finishes a segment after its last append: adds the last time entry and cuts the files to their
   * content.
   */
  finish(): void {
    const { timestamp, offset } = this.maxTimestamp;
    this.timeIndex.maybeAppend(timestamp, offset);
    this.trimIndexes();
  }

  /** Writes the indexes, and cuts their files to the size of a finished segment. */
  trimIndexes(): void {
    this.offsetIndex.file.trim();
    this.timeIndex.file.trim();
    this.transactionIndex.writePending();
  }

  /** Writes the index entries that are in memory. */
  writeIndexes(): void {
    this.offsetIndex.file.writePending();
    this.timeIndex.file.writePending();
    this.transactionIndex.writePending();
  }

  /** Cuts the file and its blocks to its records. */
  trimFile(): void {
    if (this.file.allocatedBytes > this.#sizeBytes) this.file.freeUnusedBlocks();
    if (!this.#isPreallocated && !this.#isCutDue) return;
    this.file.truncate(this.#sizeBytes);
    this.#isPreallocated = false;
    this.#isCutDue = false;
  }

  /**
   * After a crash, keeps the index entries for records below `offset`, which were on the disk
   * before. Returns the last of these entries, where recovery continues; `undefined` if the indexes
   * are unusable.
   */
  keepIndexesBelow(offset: number): OffsetPosition | undefined {
    this.#verifyIndexes();
    const isUsable =
      this.offsetIndex.keepBelow(offset) &&
      this.timeIndex.keepBelow(offset) &&
      this.offsetIndex.file.count > 0;
    const entry = this.offsetIndex.lastEntry;
    if (!isUsable || entry.position >= this.#sizeBytes) return undefined;
    this.transactionIndex.truncateTo(offset);
    this.#beginIndexing();
    this.#maxTimestamp = this.timeIndex.lastEntry;
    return entry;
  }

  /** Empties the indexes before they are rebuilt. */
  resetIndexes({ keepsAborts } = { keepsAborts: false }): void {
    this.offsetIndex.reset();
    this.timeIndex.reset();
    if (!keepsAborts) this.transactionIndex.reset();
    this.#beginIndexing();
  }

  /** Resolves when the records are on the disk. */
  async datasync(): Promise<void> {
    if (this.#isDeleted) return;
    const { truncations } = this.file;
    const {
      sizeBytes,
      endOffset,
      headerSum,
      firstChecksum,
      isRegular,
      maxTimestamp,
      maxTimestampOffset,
    } = this.summary();
    await this.file.datasync();
    const before = this.synced ?? bareSummary(this.baseOffset);
    if (truncations !== this.file.truncations || sizeBytes < before.sizeBytes) return;
    this.synced = {
      ...before,
      sizeBytes,
      endOffset,
      headerSum,
      firstChecksum,
      isRegular,
      maxTimestamp,
      maxTimestampOffset,
    };
  }

  /** Resolves when the records and the written index entries are on the disk. */
  async datasyncAll(): Promise<void> {
    const { truncations } = this.file;
    const summary = this.summary();
    for (const file of this.#files()) if (!this.#isDeleted) await file.datasync();
    if (truncations === this.file.truncations) this.synced = summary;
    else if (this.synced !== undefined) this.synced = { ...this.synced, indexedBytes: UNKNOWN };
  }

  close(): void {
    this.file.close();
  }

  /** Deletes the files of a segment that could not be created completely. */
  remove(): void {
    this.file.close();
    // An index without its records would look like a lost segment.
    for (const file of this.#files().toReversed()) this.#disk.remove(file.path);
  }

  /** Renames the files to `.deleted`. Returns the new names, for a later deletion. */
  renameToDeleted(): string[] {
    this.file.close();
    return this.#markDeleted(this.#files());
  }

  /** The same for an empty segment, whose file of records becomes that of a new segment. A crash leaves exactly one of them. */
  handOverTo(baseOffset: number): string[] {
    this.file.close();
    const indexes = this.#markDeleted(this.#files().slice(1));
    this.file.rename(`${this.#place.folder}/${segmentFileName(baseOffset, SegmentSuffix.log)}`);
    return indexes;
  }

  #markDeleted(files: readonly Pick<LogFile, "path" | "rename">[]): string[] {
    for (const file of files) file.rename(file.path + DELETED_SUFFIX);
    this.#isDeleted = true;
    return files.map((file) => file.path);
  }

  /** Replaces what the names of its files end in, in the order in which the next start looks at them. */
  renameSuffix(from: string, to: string): void {
    for (const file of this.#files()) file.rename(file.path.slice(0, -from.length) + to);
  }

  #files() {
    return [this.file, this.offsetIndex.file, this.timeIndex.file, this.transactionIndex] as const;
  }

  /** The indexes need not be on disk before the next flush, and the disk may have space by then. */
  #tryWriteIndexes(): void {
    try {
      this.writeIndexes();
    } catch (error) {
      if (!isTemporaryDiskError(error) && !indicatesDamage(error)) throw error;
    }
  }

  #beginIndexing(): void {
    this.hasSearchFailed = false;
    this.#bytesSinceIndexEntry = 0;
    this.#maxTimestamp = { timestamp: -1, offset: this.baseOffset };
    this.#firstBatchTimestamp = undefined;
  }

  *#findFrom(entry: OffsetPosition, offset: number): FileReads<FoundBatch | undefined> {
    const { position } = entry;
    const scan = new BatchScan(this.file, position, this.#sizeBytes, "headers");
    const { digest, file } = this;
    let next = position === 0 ? this.baseOffset : undefined;
    while (yield* scan.nextHeader()) {
      const { baseOffset, lastOffset, sizeBytes } = scan;
      const isRegular = scan.position < Math.min(digest.regularBytes, digest.sizeBytes);
      const isInOrder =
        next === undefined
          ? baseOffset >= this.baseOffset && lastOffset <= entry.offset
          : baseOffset === next || (baseOffset > next && !isRegular);
      if (!isInOrder) throw noValidBatch(file.path, scan.position);
      if (lastOffset >= offset) return { position: scan.position, baseOffset, sizeBytes };
      next = lastOffset + 1;
    }
    if (scan.scanEnd !== "whole") throw noValidBatch(file.path, scan.position);
    // The segment may have grown during a read.
    if (scan.position < this.#sizeBytes) return yield* this.#findFrom(entry, offset);
    if (Math.max(offset, this.baseOffset) < digest.endOffset && file.holes.length === 0)
      throw noValidBatch(file.path, scan.position);
    return undefined;
  }

  #ageMax(config: SegmentConfig): number {
    return config.segmentMs - Math.min(this.#rollJitterMs, config.segmentMs);
  }

  #waitedMs(timestamp: number, nowMs: number): number {
    this.#firstBatchTimestamp ??= this.#readFirst();
    return this.#firstBatchTimestamp >= 0
      ? timestamp - this.#firstBatchTimestamp
      : nowMs - this.#createdMs;
  }

  #readFirst(): number {
    const scan = new BatchScan(this.file, 0, this.#sizeBytes, "headers");
    return scan.next() ? scan.maxTimestamp : -1;
  }

  /** The last time entry covers all batches up to the last offset entry. The others are read. */
  *#readMaxTimestamp(
    lastTime: TimestampOffset,
    { position }: OffsetPosition,
    endPosition = this.#sizeBytes,
  ): FileReads<TimestampOffset> {
    let greatest = lastTime;
    const scan = new BatchScan(this.file, position, endPosition, "headers");
    while (yield* scan.nextHeader()) {
      const timestamp = scan.maxTimestamp;
      if (timestamp > greatest.timestamp) greatest = { timestamp, offset: scan.lastOffset };
    }
    return greatest;
  }
}

/** By how much a segment is rolled earlier than `segment.ms` says. */
export function rollJitter(random: Random, config: SegmentConfig): number {
  const bound = Math.min(config.segmentJitterMs, config.segmentMs);
  return bound <= 0 ? 0 : random.below(Math.min(bound, 2 ** 32));
}
