import { type Disk, syncFile } from "../../../common/platform/disk.ts";
import { isTemporaryDiskError } from "../../../common/platform/disk-problem.ts";
import { GroupCommit } from "./group-commit.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogDirectory } from "../directories/log-directory.ts";
import type { LogSpace } from "../disk-space/log-space.ts";
import type { LogEnvironment } from "../log-environment.ts";
import type { LogSegment } from "../segments/log-segment.ts";
import type { LogSegments } from "../segments/log-segments.ts";
import type { LogProducers } from "../producers/log-producers.ts";
import { PARTITION_METADATA_FILE } from "../partition-metadata.ts";
import { FlushRefusedError, OfflineDirectoryError } from "../storage-error.ts";

/** A flush of so many bytes can keep a thread for seconds. */
const LARGE_FLUSH_BYTES = 16 * 1024 * 1024;

/** The parts of a log that a flush writes. */
export interface FlushedParts {
  readonly folder: string;
  readonly segments: LogSegments;
  readonly epochs: LeaderEpochCache;
  readonly producers: LogProducers;
  readonly space: LogSpace;
}

/** A flush under way, and the offset up to which the log is on the disk when it ends. */
interface Flush {
  toOffset: number;
  /** The same for indexes and producer state. */
  completeTo: number;
}

/**
 * Flushes a log and knows its recovery point. Calls made during a sync share the next one. A failed
 * sync is not repeated, because the kernel may have dropped the pages and would report success. The
 * directory goes offline instead.
 */
export class LogFlusher {
  readonly #disk: Disk;
  readonly #directory: LogDirectory;
  readonly #syncDirectory: LogEnvironment["syncDirectory"];
  readonly #largeFlushes: LogEnvironment["largeFlushes"];
  readonly #parts: FlushedParts;
  readonly #logEndOffset: () => number;
  readonly #commit: GroupCommit;
  /** The active segment, and others that may not be completely on the disk. */
  readonly #unsynced: Set<LogSegment>;
  #recoveryPoint: number;
  /** Up to here indexes and producer state are on the disk too. */
  #completeTo: number;
  /** What the next sync has to include. */
  #areRecordsWanted = false;
  #isCompleteWanted = false;
  #requestedTo: number;
  #unflushedBytes = 0;
  #current: Flush | undefined;
  /** Files were created, renamed or deleted since the last sync of the folder. */
  #folderChanged: boolean;
  #namesUnsynced: boolean;
  #truncations = 0;
  /** Counts the removals of segments and records, and those of them that are on the disk. */
  #removals = 0;
  #syncedRemovals = 0;
  /** The least base offset of segments that were removed and never synced. */
  #removedBase = Infinity;
  #isAbandoned = false;
  /** The log was never truncated, never lost a segment, and expects no records. */
  #isUnused = true;

  constructor(
    environment: LogEnvironment,
    directory: LogDirectory,
    parts: FlushedParts,
    options: {
      readonly recoveryPoint: number;
      readonly namesUnsynced: boolean;
      readonly isFolderSynced?: boolean;
      readonly unsynced: readonly LogSegment[];
      readonly logEndOffset: () => number;
    },
  ) {
    this.#disk = environment.disk;
    this.#directory = directory;
    this.#syncDirectory = environment.syncDirectory;
    this.#largeFlushes = environment.largeFlushes;
    this.#parts = parts;
    this.#logEndOffset = options.logEndOffset;
    this.#commit = new GroupCommit(environment.clock, () => this.#sync(), environment.flushes);
    this.#recoveryPoint = options.recoveryPoint;
    this.#completeTo = options.recoveryPoint;
    this.#requestedTo = options.recoveryPoint;
    this.#unsynced = new Set([...options.unsynced, parts.segments.active]);
    // A clean stop does not sync a log without records.
    const namesUnsynced = options.namesUnsynced || options.logEndOffset() === 0;
    this.#folderChanged = namesUnsynced;
    const isFolderSynced = options.isFolderSynced === true && options.logEndOffset() > 0;
    this.#namesUnsynced = namesUnsynced && !isFolderSynced;
  }

  /** The first offset that may not be on the disk. */
  get recoveryPoint(): number {
    return this.#recoveryPoint;
  }

  /**
   * The recovery point for the checkpoint. Indexes and producer state are on the disk below it too,
   * so that recovery can begin there.
   */
  get safeRecoveryPoint(): number {
    return Math.min(this.#completeTo, this.#removedBase);
  }

  /** Bytes that were written since the last sync began. */
  get unflushedBytes(): number {
    return this.#unflushedBytes;
  }

  /** The offset up to which flushes were requested. */
  get requestedTo(): number {
    return this.#requestedTo;
  }

  /**
   * Whether the log never had a record. Nothing of it needs to be on the disk: after a power
   * failure it is created again.
   */
  get isUnwritten(): boolean {
    return this.#logEndOffset() === 0 && this.#isUnused;
  }

  /** Whether names of files or leader epochs may not be on the disk. */
  get hasUnsyncedNames(): boolean {
    if (this.isUnwritten) return false;
    const areEpochsUnsynced = this.#parts.epochs.isDirtyBelow(this.#logEndOffset());
    return this.#folderChanged || this.#namesUnsynced || areEpochsUnsynced;
  }

  /** Whether the folder exists after a power loss, and no removed segment returns. */
  get areRemovalsSynced(): boolean {
    return !this.#namesUnsynced && this.#removals === this.#syncedRemovals;
  }

  /** The files will be deleted. From now on a failure does not take the directory offline. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  /** From now on flushes sync the folder, even if the log has no record yet. */
  expectRecords(): void {
    this.#isUnused = false;
  }

  appended(bytes: number): void {
    this.#unflushedBytes += bytes;
  }

  /** The log has a new segment. */
  added(segment: LogSegment): void {
    this.#unsynced.add(segment);
    this.#folderChanged = true;
  }

  /** The folder has new names. */
  folderChanged(): void {
    this.#folderChanged = true;
  }

  /** Segments were removed. Until the folder is synced, a power failure may restore them. */
  removed(segments: readonly LogSegment[]): void {
    this.#isUnused = false;
    this.#removals++;
    for (const segment of segments) {
      if (!this.#unsynced.delete(segment)) continue;
      this.#removedBase = Math.min(this.#removedBase, segment.baseOffset);
    }
    this.#folderChanged = true;
  }

  /** The log will be truncated to `offset`, and `segment` becomes the active one again. */
  truncated(offset: number, segment: LogSegment): void {
    this.#unsynced.add(segment);
    this.#truncations++;
    this.#lowerTo(offset);
  }

  /** The log was emptied and begins at `offset` now. */
  restarted(offset: number): void {
    this.#lowerTo(offset);
    this.#completeTo = offset;
    this.#recoveryPoint = offset;
    this.#requestedTo = offset;
  }

  /** Lowers {@link safeRecoveryPoint} ahead of a truncation. */
  recoverFrom(offset: number): void {
    this.#completeTo = Math.min(this.#completeTo, offset);
    if (this.#current !== undefined)
      this.#current.completeTo = Math.min(this.#current.completeTo, offset);
  }

  #lowerTo(offset: number): void {
    this.#isUnused = false;
    this.#removals++;
    this.#recoveryPoint = Math.min(this.#recoveryPoint, offset);
    this.#requestedTo = Math.min(this.#requestedTo, offset);
    this.recoverFrom(offset);
    if (this.#current !== undefined) {
      this.#current.toOffset = Math.min(this.#current.toOffset, offset);
    }
    this.#folderChanged = true;
  }

  /**
   * Resolves when everything that was appended before is on the disk. With `complete` that includes
   * indexes and producer state, which make recovery faster. Rejects with {@link
   * OfflineDirectoryError}, or with {@link FlushRefusedError} when the disk is full.
   */
  flush(options: { readonly complete?: boolean } = {}): Promise<void> {
    if (this.#directory.isOffline || this.#isAbandoned) return Promise.reject(this.#offline());
    const wantsComplete = options.complete === true && this.#completeTo < this.#logEndOffset();
    this.#requestedTo = this.#logEndOffset();
    const isDone = this.#recoveryPoint >= this.#logEndOffset() && !this.hasUnsyncedNames;
    // The sync of the folder may be under way.
    const awaitsRemovals = options.complete === true && this.#removals !== this.#syncedRemovals;
    if (isDone && !wantsComplete && !awaitsRemovals) return Promise.resolve();
    if (wantsComplete) this.#isCompleteWanted = true;
    this.#areRecordsWanted = true;
    return this.#commit.request();
  }

  /** Begins a flush that no caller waits for. The log directory handles a failure. */
  flushInBackground(): void {
    this.flush().catch(() => undefined);
  }

  /** The same after a roll. The partitions of a topic roll at about the same time, so large flushes take turns. */
  flushRolled(): void {
    if (this.#unflushedBytes < LARGE_FLUSH_BYTES) this.flushInBackground();
    else this.#largeFlushes.run(() => this.flush()).catch(() => undefined);
  }

  /** Flushes only the names of files and the leader epochs. */
  flushNames(): Promise<void> {
    if (this.#directory.isOffline || this.#isAbandoned) return Promise.reject(this.#offline());
    return this.hasUnsyncedNames ? this.#commit.request() : Promise.resolve();
  }

  async #sync(): Promise<void> {
    if (this.#directory.isOffline || this.#isAbandoned) throw this.#offline();
    try {
      if (this.#areRecordsWanted) await this.#syncRecords();
      await this.#persistEpochs();
      await this.#syncFolder();
    } catch (error) {
      // A failed sync is never temporary, but a failed write or open before it may be.
      const isRefused = isTemporaryDiskError(error) || this.#directory.checksFileOf(error);
      if (isRefused && error instanceof Error && !this.#isAbandoned) {
        this.#directory.survives(error);
        throw new FlushRefusedError(error);
      }
      if (!this.#isAbandoned) this.#directory.fail(error);
      throw this.#offline();
    }
  }

  async #syncRecords(): Promise<void> {
    const { segments, producers } = this.#parts;
    const toOffset = this.#logEndOffset();
    const isComplete = this.#isCompleteWanted;
    this.#areRecordsWanted = false;
    this.#isCompleteWanted = false;
    const flush: Flush = {
      toOffset,
      completeTo: isComplete ? toOffset : segments.active.baseOffset,
    };
    this.#current = flush;
    const unflushedBytes = this.#unflushedBytes;
    this.#unflushedBytes = 0;
    try {
      const obsolete = this.#writeAll(isComplete);
      await this.#syncSegments(isComplete);
      await producers.snapshots.sync();
      await this.#persistEpochs();
      await this.#syncFolder();
      if (obsolete !== undefined && !this.#isAbandoned) this.#removeSnapshot(obsolete);
    } catch (error) {
      this.#unflushedBytes += unflushedBytes;
      throw error;
    } finally {
      this.#current = undefined;
    }
    this.#recoveryPoint = Math.max(this.#recoveryPoint, flush.toOffset);
    this.#completeTo = Math.max(this.#completeTo, flush.completeTo);
  }

  /**
   * Writes indexes and producer state that are still in memory. Returns the offset of the snapshot
   * that the sync makes obsolete.
   */
  #writeAll(isComplete: boolean): number | undefined {
    const { segments, producers } = this.#parts;
    for (const segment of this.#unsynced) {
      if (segment !== segments.active) segment.trimIndexes();
      else if (isComplete) segment.writeIndexes();
    }
    if (!isComplete) return undefined;
    this.#folderChanged = true;
    return producers.takeIntermediateSnapshot(this.#logEndOffset());
  }

  /** A snapshot stays if a segment begins there, because the local part of a tiered log may start with it. */
  #removeSnapshot(offset: number): void {
    const { segments, producers } = this.#parts;
    if (segments.at(segments.floorIndex(offset))?.baseOffset !== offset)
      producers.snapshots.remove(offset, { freesLater: true });
  }

  /** An epoch without records need not be written. */
  async #persistEpochs(): Promise<void> {
    const { epochs, space } = this.#parts;
    if (!epochs.isDirtyBelow(this.#logEndOffset())) return;
    const reserveRest = space.borrow();
    const persisted = epochs.persist();
    reserveRest?.();
    await persisted;
  }

  async #syncSegments(isComplete: boolean): Promise<void> {
    const { segments } = this.#parts;
    const { active } = segments;
    for (const segment of this.#unsynced) {
      // A segment that became active meanwhile belongs to the next sync.
      if (segment === active || segment === segments.active) continue;
      const truncations = this.#truncations;
      await segment.datasyncAll();
      // After a truncation it may have been the active segment and appended to again.
      if (truncations === this.#truncations) this.#unsynced.delete(segment);
    }
    await (isComplete ? active.datasyncAll() : active.datasync());
  }

  /** Syncs the names of files and, for a new log, its folder and its metadata file. */
  async #syncFolder(): Promise<void> {
    if (!this.#folderChanged && !this.#namesUnsynced) return;
    const removedBase = this.#removedBase;
    const removals = this.#removals;
    this.#folderChanged = false;
    try {
      await this.#syncNames();
    } catch (error) {
      this.#folderChanged = true;
      throw error;
    }
    if (this.#removedBase === removedBase) this.#removedBase = Infinity;
    this.#syncedRemovals = removals;
    this.#namesUnsynced = false;
  }

  async #syncNames(): Promise<void> {
    const { folder } = this.#parts;
    const path = `${folder}/${PARTITION_METADATA_FILE}`;
    if (this.#namesUnsynced && this.#disk.status(path) !== undefined) {
      await syncFile(this.#disk, path);
    }
    await this.#disk.syncDirectoryAsync(folder);
    if (this.#namesUnsynced) await this.#syncDirectory(this.#directory);
  }

  #offline(): OfflineDirectoryError {
    return new OfflineDirectoryError(this.#directory.path, this.#directory.failureCause);
  }
}
