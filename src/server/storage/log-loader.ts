import { basename, dirname } from "node:path";
import { UnsafeIntegerError } from "../../common/core/bytes.ts";
import { pushAll } from "../../common/core/lists.ts";
import { METADATA_TOPIC_ID } from "../../common/core/uuid.ts";
import { isTemporaryDiskError } from "../../common/platform/disk-problem.ts";
import { leaderEpochAt, magicAt } from "../../common/records/record-batch.ts";
import { CorruptRecordsError } from "../../common/records/errors.ts";
import { BatchScan } from "./segments/batch-scan.ts";
import { rewriteRange } from "./segments/file-copy.ts";
import { LeaderEpochCache } from "./leader-epoch-cache.ts";
import type { LogEnvironment } from "./log-environment.ts";
import { LogProducers, type SegmentList } from "./producers/log-producers.ts";
import {
  LogSegment,
  rollJitter,
  SEGMENT_OFFSETS_MAX,
  type SegmentPlace,
} from "./segments/log-segment.ts";
import { LogSegments } from "./segments/log-segments.ts";
import type { LogParts, LogToLoad } from "./log-parts.ts";
import { Log } from "./log.ts";
import { writePartitionMetadata } from "./partition-metadata.ts";
import { ProducerSnapshots } from "./producers/producer-snapshot.ts";
import { KeptCopy } from "./regions/kept-copy.ts";
import { SentRegions } from "./regions/sent-regions.ts";
import { indicatesDamage, LogDirectoryError } from "./storage-error.ts";
import { settleTemporaryFiles } from "./temporary-files.ts";
import { replaceLostStartSnapshot } from "./tiered/lost-start-snapshot.ts";
import { addEarlierEpochs, refuseLostEpochs } from "./tiered/tiered-epochs.ts";
import { LoadAudit } from "./damage/load-audit.ts";
import { setOutdatedAside } from "./damage/outdated-segments.ts";
import { bareSummary, UNKNOWN } from "./segments/segment-summary.ts";

/** Creates the folder and the files of an empty log. A failure leaves no folder: the next attempt may be in another directory. */
export function createLog(
  environment: LogEnvironment,
  log: Omit<LogToLoad, "wasClosed" | "recoveryPoint" | "logStartOffset" | "highWatermark">,
): Log {
  const { disk } = environment;
  const isFresh = disk.status(log.folder) === undefined;
  if (!isFresh) refuseOtherLetterCase(environment, log.folder);
  disk.makeDirectory(log.folder);
  const loading = new Loading(environment, { ...log, ...NEW_LOG });
  const segment = loading.segmentAt(0, environment.clock.nowMs());
  try {
    loading.epochs.create();
    segment.create(isFresh);
    if (log.topicId !== undefined) writePartitionMetadata(disk, log.folder, log.topicId);
  } catch (error) {
    segment.close();
    if (isFresh) disk.removeTree(log.folder);
    throw error;
  }
  return loading.finish([segment], 0, { namesUnsynced: true, unflushedBytes: 0, unsynced: [] });
}

/**
 * The usual file systems of Windows and macOS take `Orders-0` for `orders-0`. The new log would empty the first segment
 * of the other topic.
 */
function refuseOtherLetterCase({ disk }: LogEnvironment, folder: string): void {
  if (disk.list(dirname(folder)).includes(basename(folder))) return;
  const reason = "is the folder of another topic, because this file system ignores letter case";
  throw new LogDirectoryError(folder, reason, {
    code: "LOG_FOLDER_COLLISION",
    remedy: "Delete the new topic, and choose a name that differs in more than letter case.",
  });
}

const NEW_LOG = {
  wasClosed: true,
  recoveryPoint: 0,
  logStartOffset: 0,
  highWatermark: 0,
} as const;

/**
 * Opens the log in a folder. After a crash it reads every segment from the one with the recovery
 * point on, and rebuilds indexes, leader epochs and producer state. The log then ends before the
 * first invalid batch that is not known to have been synced. After a clean stop it reads only the
 * newest batches. Synced records that are invalid or missing become holes in their segments.
 */
export function loadLog(environment: LogEnvironment, log: LogToLoad): Log {
  return new Loading(environment, log).load();
}

/** The last process may have failed to sync the records from this offset on. Those of another program are trusted. */
function firstDoubtfulOffset(log: LogToLoad): number {
  if (log.syncedTo !== undefined) return log.syncedTo;
  if (log.wasClosed || log.isContinued !== true) return Infinity;
  return log.entry?.endOffset ?? log.recoveryPoint ?? 0;
}

class Loading {
  readonly #environment: LogEnvironment;
  readonly #log: LogToLoad;
  readonly #place: SegmentPlace;
  readonly #producers: LogProducers;
  readonly #sent: SentRegions;
  readonly epochs: LeaderEpochCache;
  readonly #segments: LogSegment[] = [];
  readonly #audit: LoadAudit;
  readonly #recovered: LogSegment[] = [];
  #recoveredBytes = 0;
  #recoveredEpoch = 0;
  #logStartOffset = 0;

  constructor(environment: LogEnvironment, log: LogToLoad) {
    const { disk, openFiles, logger, clock } = environment;
    this.#environment = environment;
    this.#log = log;
    this.#place = { disk, openFiles, logger, folder: log.folder, config: log.config };
    this.#sent = new SentRegions(this.#place);
    this.epochs = new LeaderEpochCache(disk, log.folder);
    const snapshots = new ProducerSnapshots(disk, log.folder, (checksum) =>
      environment.inventoryOf(log.directory).allowSnapshot(basename(log.folder), checksum),
    );
    this.#producers = new LogProducers(snapshots, {
      logger,
      now: () => clock.nowMs(),
      expirationMs: () => environment.producerIdExpirationMs,
    });
    const { directory } = log;
    const segments = { all: this.#segments };
    this.#audit = new LoadAudit(
      {
        environment,
        directory,
        segments,
        mayLackEpochs: !log.wasClosed,
        epochs: this.epochs,
        producers: this.#producers,
      },
      log,
    );
  }

  load(): Log {
    const { disk, openFiles, logger } = this.#environment;
    const settled = settleTemporaryFiles(disk, openFiles, this.#log.folder);
    const names = setOutdatedAside(this.#environment, this.#log, settled);
    const hasEpochs = this.epochs.load(logger);
    this.#producers.snapshots.load(names, this.#log.entry?.snapshots);
    if (this.#log.config.tiered && !this.#log.wasClosed) {
      const segmentAt = (base: number): LogSegment =>
        new LogSegment(this.#place, base, { createdMs: 0, rollJitterMs: 0 });
      const log = { ...this.#log, names, snapshots: this.#producers.snapshots, segmentAt };
      this.#writeIfPossible(() => replaceLostStartSnapshot(this.#environment, log));
    }
    this.#audit.openSegments(names, (base, createdMs) => this.segmentAt(base, createdMs));
    if (this.#log.config.tiered && !hasEpochs && this.#log.entry === undefined)
      refuseLostEpochs(this.#log, this.#segments[0]?.baseOffset ?? 0);
    this.#removeStraySnapshots();
    this.#rewriteTopicId();
    return this.#complete(this.#recover());
  }

  /** After a failed sync the topic id is only in the page cache. The inventory lists a log once its id is on the disk. */
  #rewriteTopicId(): void {
    const { folder, topicId, wasClosed, entry } = this.#log;
    if (wasClosed || entry !== undefined || topicId === undefined) return;
    // No inventory lists the metadata log, and its id is a constant.
    if (topicId === METADATA_TOPIC_ID) return;
    this.#writeIfPossible(() => writePartitionMetadata(this.#environment.disk, folder, topicId));
  }

  segmentAt(baseOffset: number, createdMs: number): LogSegment {
    return new LogSegment(this.#place, baseOffset, {
      createdMs,
      rollJitterMs: rollJitter(this.#environment.random, this.#log.config),
    });
  }

  finish(
    segments: readonly LogSegment[],
    logEndOffset: number,
    options: Pick<LogParts, "namesUnsynced" | "unflushedBytes" | "unsynced">,
  ): Log {
    const { recoveryPoint, wasClosed } = this.#log;
    const loaded = new LogSegments(segments);
    const logStartOffset = this.#logStartOffset;
    const highWatermark = Math.min(this.#log.highWatermark, logEndOffset);
    const untouched = wasClosed && options.unflushedBytes === 0;
    const log = new Log(this.#environment, {
      ...this.#log,
      place: this.#place,
      segments: loaded,
      epochs: this.epochs,
      producers: this.#producers,
      sent: this.#sent,
      marker: this.#audit.marker,
      logStartOffset,
      logEndOffset,
      highWatermark: Math.max(highWatermark, logStartOffset, loaded.first.baseOffset),
      recoveryPoint: untouched ? logEndOffset : Math.min(recoveryPoint ?? 0, logEndOffset),
      ...options,
    });
    this.#producers.state.onHighWatermark(log.highWatermark);
    return log;
  }

  /** Recovers the segments that need it. Returns the log end offset. */
  #recover(): number {
    for (let i = this.#audit.recoveryIndex; i < this.#segments.length; i++) {
      const isWhole = this.#audit.retrying(() => this.#recoverSegment(i));
      if (!isWhole) this.#putAside(i + 1);
      if (i === this.#segments.length - 1) return this.#producers.state.endOffset;
    }
    return this.#findEnd();
  }

  /**
   * Reads the part of a segment that may not have been on the disk: rebuilds indexes, epochs and
   * producer state, and truncates the segment after the last valid batch. False if the log must end there.
   */
  #recoverSegment(index: number): boolean {
    const segment = this.#segments[index]!;
    const { sizeBytes } = segment;
    const start = this.#resume(index) ?? this.#startOver(index);
    const scan = new BatchScan(segment.file, start.position, sizeBytes, "whole");
    const { sizeBytes: syncedBytes, endOffset: syncedTo } = segment.digest;
    let nextOffset = segment.baseOffset;
    const doubtfulFrom = firstDoubtfulOffset(this.#log);
    let doubtfulAt: number | undefined;
    while (scan.next()) {
      const isFirst = scan.position === start.position && start.position > 0;
      if (!this.#audit.fits(segment, scan, isFirst ? scan.baseOffset : nextOffset)) break;
      if (!this.#takeIn(segment, scan, nextOffset, start.offset)) break;
      nextOffset = scan.lastOffset + 1;
      if (nextOffset > doubtfulFrom) doubtfulAt ??= scan.position;
    }
    const validBytes = scan.position;
    nextOffset = Math.max(nextOffset, syncedTo);
    const verdict = this.#audit.judgeRecovered(segment, scan, { nextOffset, syncedBytes });
    if (verdict === "damaged") return this.#recoverSegment(index);
    if (segment.loss !== undefined && segment.file.holes.at(-1)!.toOffset > start.offset)
      segment.loss.areAbortsUnknown = true;
    this.#recoveredBytes += validBytes - start.position;
    this.#recovered.push(segment);
    if (validBytes !== sizeBytes) this.#truncate(index, { validBytes, nextOffset });
    if (nextOffset < start.offset) {
      // The producer state still contains the records that were truncated.
      this.#producers.rebuild(this.#upTo(index), this.#log.logStartOffset, nextOffset);
    }
    // After a failed sync the page cache has records that the disk lacks, and no later sync writes them.
    this.#writeIfPossible(() => rewriteRange(segment.file, doubtfulAt ?? validBytes, validBytes));
    this.#writeIfPossible(() => segment.file.freeUnusedBlocks());
    this.#writeIfPossible(() => segment.finish());
    this.#writeIfPossible(() => this.#producers.takeSnapshotAt(nextOffset));
    return verdict === "keep";
  }

  /** A node must start on a full disk too. Indexes and snapshots are then written later, with a flush. */
  #writeIfPossible(write: () => void): void {
    try {
      write();
    } catch (error) {
      if (!isTemporaryDiskError(error)) throw error;
      this.#log.directory.survives(error);
    }
  }

  /**
   * Finds where to continue in a segment whose beginning was on the disk with its indexes.
   * `undefined` unless the indexes are valid and their last entry points to its batch.
   */
  #resume(index: number): { readonly position: number; readonly offset: number } | undefined {
    const segment = this.#segments[index]!;
    const { recoveryPoint, logStartOffset } = this.#log;
    if (recoveryPoint === undefined || this.#audit.hasBadIndexes(segment)) return undefined;
    if (recoveryPoint <= segment.baseOffset) return undefined;
    try {
      const entry = segment.keepIndexesBelow(recoveryPoint);
      if (entry === undefined) return undefined;
      const scan = new BatchScan(segment.file, entry.position, segment.sizeBytes, "whole");
      if (!scan.next() || scan.lastOffset !== entry.offset) return undefined;
      this.#producers.rebuild(this.#upTo(index), logStartOffset, recoveryPoint);
      return { position: entry.position, offset: recoveryPoint };
    } catch (error) {
      if (indicatesDamage(error) || error instanceof UnsafeIntegerError) return undefined;
      throw error;
    }
  }

  /** Resets the indexes to read a segment from its start. */
  #startOver(index: number): { readonly position: number; readonly offset: number } {
    const segment = this.#segments[index]!;
    const { baseOffset, transactionIndex, synced, digest } = segment;
    const { recoveryPoint = 0, logStartOffset } = this.#log;
    // The synced aborts and the snapshot also know the records that are lost or only in the bucket.
    const keepsAborts =
      transactionIndex.isUsable &&
      synced?.indexedBytes !== UNKNOWN &&
      recoveryPoint > baseOffset &&
      recoveryPoint <= digest.endOffset;
    const offset = keepsAborts ? recoveryPoint : baseOffset;
    segment.resetIndexes({ keepsAborts });
    transactionIndex.truncateTo(offset);
    if (this.#producers.state.endOffset !== offset || offset === 0) {
      this.#producers.rebuild(this.#upTo(index), logStartOffset, offset);
    }
    return { position: 0, offset };
  }

  #upTo(index: number): SegmentList {
    return { all: this.#segments.slice(0, index + 1) };
  }

  /**
   * Applies the current batch of the scan. The producer state has the batches below `fromOffset`
   * already. Returns false for a batch that does not belong there.
   */
  #takeIn(segment: LogSegment, scan: BatchScan, nextOffset: number, fromOffset: number): boolean {
    const { bytes, at, lastOffset, baseOffset } = scan;
    if (baseOffset < nextOffset || lastOffset - segment.baseOffset > SEGMENT_OFFSETS_MAX) {
      return false;
    }
    try {
      if (baseOffset >= fromOffset) this.#producers.apply(bytes, at, segment);
    } catch (error) {
      if (error instanceof CorruptRecordsError) return false;
      throw error;
    }
    const isListed = lastOffset < (this.#log.entry?.endOffset ?? 0);
    segment.indexBatch(bytes, at, scan.position);
    if (magicAt(bytes, at) >= 2 && !isListed) this.#recoverEpoch(leaderEpochAt(bytes, at), scan);
    return true;
  }

  /** Batches above the recovery point overrule the epoch file, which may predate a truncation. */
  #recoverEpoch(epoch: number, { baseOffset, lastOffset }: BatchScan): void {
    // No checksum covers the epoch of a batch, so one that falls is not trusted.
    if (epoch < this.#recoveredEpoch) return;
    this.#recoveredEpoch = epoch;
    const { wasClosed, recoveryPoint = 0 } = this.#log;
    if (!wasClosed && lastOffset >= recoveryPoint) this.epochs.dropContradicted(epoch, lastOffset);
    if (epoch > (this.epochs.latestEpoch ?? -1)) this.epochs.assign(epoch, baseOffset);
  }

  #truncate(
    index: number,
    { validBytes, nextOffset }: { validBytes: number; nextOffset: number },
  ): void {
    const segment = this.#segments[index]!;
    this.#environment.logger.warn(
      `removed ${segment.sizeBytes - validBytes} bytes of ${segment.file.path} after byte ` +
        `${validBytes}: they are not valid batches, so the log is truncated to offset ${nextOffset}`,
    );
    // In this order, so that a crash in between leaves no gap.
    this.#putAside(index + 1);
    if (this.#sent.mayBeSent(segment, { offset: nextOffset, position: validBytes })) {
      this.#truncateByCopy(segment, validBytes);
    } else {
      segment.truncateFile(validBytes);
    }
  }

  /** Damage has hit records that the last process sent, and its sockets may still refer to them. */
  #truncateByCopy(segment: LogSegment, validBytes: number): void {
    const { disk } = this.#environment;
    const copy = new KeptCopy(disk, segment.file, validBytes);
    copy.writeNow();
    segment.truncateFile(validBytes, copy);
    disk.syncDirectory(this.#log.folder);
  }

  /** Puts the segments from `index` on aside, because they follow a gap. */
  #putAside(index: number): void {
    const { logger, disk } = this.#environment;
    const later = this.#segments.splice(index).reverse();
    if (later.length === 0) return;
    const paths: string[] = [];
    for (const segment of later) {
      logger.warn(
        `set aside segment ${segment.baseOffset} of ${this.#log.folder}: it follows lost records`,
      );
      pushAll(paths, segment.renameToDeleted());
      const snapshot = this.#producers.snapshots.renameToDeleted(segment.baseOffset);
      if (snapshot !== undefined) paths.push(snapshot);
    }
    disk.syncDirectory(this.#log.folder);
    const { fileDeleteDelayMs } = this.#log.config;
    this.#environment.unlinkLater(this.#log.directory, paths, fileDeleteDelayMs);
  }

  /** Finds the end of a log that was closed. Truncates invalid bytes behind its synced records. */
  #findEnd(): number {
    const last = this.#segments.at(-1);
    if (last === undefined) return this.#log.logStartOffset;
    const end = this.#audit.endOfClosed(last);
    if (end !== undefined) return end;
    this.#environment.logger.warn(`recovering ${last.file.path}: its end is damaged`);
    last.loadFile(last.sizeBytes, bareSummary(last.baseOffset));
    this.#recoverSegment(this.#segments.length - 1);
    return this.#producers.state.endOffset;
  }

  #complete(foundEnd: number): Log {
    const { clock, logger, producerIdExpirationMs } = this.#environment;
    const { logStartOffset, wasClosed, directory } = this.#log;
    let logEndOffset = foundEnd;
    if (this.#segments.length > 0 && logEndOffset < logStartOffset) {
      logger.warn(
        `${this.#log.folder} ends at ${logEndOffset}, below its start ${logStartOffset}: emptied`,
      );
      const paths = this.#segments.flatMap((segment) => segment.renameToDeleted());
      this.#environment.unlinkLater(directory, paths, this.#log.config.fileDeleteDelayMs);
      this.#segments.length = 0;
    }
    if (this.#segments.length === 0) {
      logEndOffset = Math.max(logStartOffset, this.#log.entry?.endOffset ?? 0);
      const segment = this.segmentAt(logEndOffset, clock.nowMs());
      segment.create();
      this.#recovered.push(segment);
      this.#segments.push(segment);
      this.#producers.restartAt(logEndOffset);
    }
    // A log whose records were all deleted keeps its epoch, by which an unclean recovery ranks it.
    const firstOffset = this.#log.config.tiered ? 0 : this.#segments[0]!.baseOffset;
    const isEmptied = logEndOffset > 0 && logEndOffset === Math.max(logStartOffset, firstOffset);
    this.epochs.forgetUnwritten(isEmptied ? logEndOffset + 1 : logEndOffset);
    this.#findStart();
    const { state } = this.#producers;
    const isReplayed = this.#recoveredBytes > 0 && state.endOffset === logEndOffset;
    if (isReplayed) state.removeExpired(clock.nowMs(), producerIdExpirationMs);
    else {
      const trustAbsence = wasClosed && this.#log.entry === undefined;
      this.#audit.retrying(() =>
        this.#producers.rebuild({ all: this.#segments }, logStartOffset, logEndOffset, {
          trustAbsence,
        }),
      );
    }
    if (this.#log.isUnlisted === true || this.#log.mayLackAborts === true)
      this.#audit.addMissingAborts();
    this.#segments.at(-1)!.resumeAppends();
    return this.finish(this.#segments, logEndOffset, {
      // The names of files may not be on the disk after a process was killed.
      namesUnsynced: !wasClosed,
      unflushedBytes: this.#recoveredBytes,
      unsynced: this.#recovered,
    });
  }

  /** A tiered log starts where its leader epochs do, unless the checkpoint is newer. */
  #findStart(): void {
    const { logStartOffset, config, wasClosed } = this.#log;
    const epochsFrom = config.tiered ? this.epochs.entries[0]?.startOffset : undefined;
    const first = Math.min(this.#segments[0]!.baseOffset, epochsFrom ?? Infinity);
    this.#logStartOffset = Math.max(logStartOffset, first);
    // A crash may undo a rise of the log start that the epoch file already has.
    if (config.tiered || !wasClosed)
      addEarlierEpochs(this.epochs, this.#segments, this.#logStartOffset);
    if (config.tiered && !wasClosed) this.epochs.markUnsynced();
    this.epochs.truncateFromStart(this.#logStartOffset);
  }

  /** Keeps the snapshots at the base offsets of segments, and the newest one if it is above them. */
  #removeStraySnapshots(): void {
    const { snapshots } = this.#producers;
    const bases = new Set(this.#segments.map((segment) => segment.baseOffset));
    const lastBase = this.#segments.at(-1)?.baseOffset ?? -1;
    const newest = snapshots.offsets.filter((offset) => !bases.has(offset)).at(-1);
    snapshots.removeWhere(
      (offset) => !bases.has(offset) && !(offset === newest && offset >= lastBase),
    );
  }
}
