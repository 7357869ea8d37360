import { assert } from "../core/assert.ts";
import { messageOf } from "../core/errors.ts";
import { Semaphore } from "../core/semaphore.ts";
import { topicPartitionName, type TopicPartition } from "../core/topic-partition.ts";
import { fullDirectoryId, isReservedUuid, METADATA_TOPIC_ID, type Uuid } from "../core/uuid.ts";
import type { LogConfig } from "../config/log-config.ts";
import { DiskError, type Disk } from "../platform/disk.ts";
import { diskProblemOf, isDiskFull } from "../platform/disk-problem.ts";
import { fileBudget } from "../platform/file-budget.ts";
import type { Platform } from "../platform/platform.ts";
import type { Logger } from "../logging/logger.ts";
import { BackgroundFlush } from "./flushing/background-flush.ts";
import { LogCleaner } from "./cleaner/log-cleaner.ts";
import { DiskShortage } from "./disk-space/disk-shortage.ts";
import { FileRemover } from "./disk-space/file-remover.ts";
import {
  asideFolderName,
  DELETE_FOLDER_SUFFIX,
  FUTURE_FOLDER_SUFFIX,
  uniqueOf,
} from "./file-names.ts";
import { CHECKPOINTS, type CheckpointKind } from "./directories/checkpoint-kinds.ts";
import { LogCheckpoints } from "./directories/log-checkpoints.ts";
import { chooseLog, MOVED_FILE } from "./directories/duplicate-logs.ts";
import { GroupCommit } from "./flushing/group-commit.ts";
import { WriteThrottle } from "./flushing/write-throttle.ts";
import {
  openDirectories,
  type FormatOptions,
  type OpenedDirectories,
} from "./directories/log-directories.ts";
import type { LogDirectory } from "./directories/log-directory.ts";
import type { LogEnvironment, TruncatedLog } from "./log-environment.ts";
import { OpenFiles } from "./segments/open-files.ts";
import { createLog, loadLog } from "./log-loader.ts";
import {
  loadDirectory,
  METADATA_FOLDER,
  putAside,
  type ConfigLookup,
  type DirectoryLookup,
} from "./directories/log-folders.ts";
import type { Log } from "./log.ts";
import { PeriodicTask } from "./periodic-task.ts";
import { PrefetchedReads } from "./reading/prefetched-reads.ts";
import { COLD_READ_BYTES_MAX } from "./reading/file-reads.ts";
import { ReadBuffers } from "./reading/read-buffers.ts";
import { SparingDisk } from "./disk-space/sparing-disk.ts";
import { SpaceReserve } from "./disk-space/space-reserve.ts";
import { LogDirectoryError } from "./storage-error.ts";
import type { StorageSettings } from "./storage-settings.ts";
import { TailCache } from "./reading/tail-cache.ts";

export interface LogManagerOptions {
  readonly platform: Platform;
  readonly logger: Logger;
  readonly settings: StorageSettings;
  readonly nodeId: number;
  /** How to format empty directories. Without it they are refused. */
  readonly format?: FormatOptions | undefined;
  /** Called once for each directory that fails while it is in use. */
  readonly onDirectoryFailure?: (directory: LogDirectory, cause: unknown) => void;
  /** Lower bounds, for tests and tools. */
  readonly bounds?: {
    readonly openFiles?: number;
    readonly tailCacheBytes?: number;
    readonly pooledReadBytes?: number;
    readonly unflushedBytes?: number;
  };
  /** Overwrites released memory, so that tests notice who still reads it. */
  readonly poisonReleasedMemory?: boolean;
}

/** Logs that are closed at the same time when the node stops. */
const CLOSING_MAX = 16;
/** Logs that a periodic task handles before other events are handled. */
const LOGS_PER_TURN = 64;
/** Segments that retention deletes before other events are handled. */
const SEGMENTS_PER_TURN = 4;
/** Truncations that sync at the same time. */
const TRUNCATIONS_MAX = 2;

const METADATA_PARTITION: TopicPartition = { topic: "__cluster_metadata", partition: 0 };

/**
 * The logs of a node and their directories. They are opened in two steps, because the metadata log
 * tells which partitions the node has: first {@link LogManager.open} and {@link openMetadataLog},
 * then {@link loadLogs}.
 */
export class LogManager {
  readonly clusterId: string;
  /** Where the last process was moving logs to, by the names of the logs. */
  readonly unfinishedMoves = new Map<string, LogDirectory>();
  readonly #options: LogManagerOptions;
  readonly #directories: OpenedDirectories;
  readonly #environment: LogEnvironment;
  readonly #remover: FileRemover;
  readonly #shortage: DiskShortage;
  readonly #backgroundFlush: BackgroundFlush;
  readonly #checkpoints: LogCheckpoints;
  readonly #cleaner: LogCleaner;
  readonly #directorySyncs = new Map<LogDirectory, GroupCommit>();
  readonly #throttles = new Map<LogDirectory, WriteThrottle>();
  readonly #reserves = new Map<LogDirectory, SpaceReserve>();
  readonly #logs = new Map<string, Log>();
  /** Logs whose retention runs outside of the periodic check, and whether it has to run once more. */
  readonly #retentionDue = new Map<Log, boolean>();
  readonly #cleanShutdowns = new Map<LogDirectory, { wasClean: boolean; brokerEpoch: number }>();
  #metadataLog: Log | undefined;
  #tasks: PeriodicTask[] = [];
  #isClosing = false;
  #folderDeleteDelayMs: number;

  private constructor(options: LogManagerOptions) {
    const { platform, logger, settings, bounds = {} } = options;
    this.#options = options;
    this.#folderDeleteDelayMs = settings.folderDeleteDelayMs;
    const openFiles = new OpenFiles(
      bounds.openFiles ?? fileBudget(platform.disk.openFilesMax()).logFiles,
    );
    const disk = new SparingDisk(platform.disk, openFiles);
    this.#remover = new FileRemover(disk, platform.clock, logger);
    this.#shortage = new DiskShortage({
      clock: platform.clock,
      logger,
      disk,
      makeSpace: (directory) => this.#makeSpace(directory),
    });
    this.#backgroundFlush = new BackgroundFlush(bounds.unflushedBytes);
    this.#checkpoints = new LogCheckpoints(platform.clock, this.#logs);
    const poison = options.poisonReleasedMemory ?? false;
    const readBuffers = new ReadBuffers({ maxBytes: bounds.pooledReadBytes, poison });
    this.#environment = {
      disk,
      clock: platform.clock,
      random: platform.random,
      logger,
      openFiles,
      reserves: {
        hasSpare: (directory) => this.#hasSpareSpace(directory),
        release: (directory) => this.#releaseSpace(directory),
      },
      readBuffers,
      tailCache: new TailCache({ maxBytes: bounds.tailCacheBytes, poison }),
      coldReads: new Semaphore(COLD_READ_BYTES_MAX),
      prefetched: new PrefetchedReads(platform.clock, readBuffers),
      producerIdExpirationMs: settings.producerIdExpirationMs,
      unlinkLater: (directory, paths, delayMs) => this.#removeLater(directory, paths, delayMs),
      syncDirectory: (directory) => this.#syncDirectory(directory),
      throttleOf: (directory) => this.#throttles.get(directory)!,
      largeFlushes: new Semaphore(1),
      onUnflushed: (log, bytes) => this.#backgroundFlush.appended(log, bytes),
      truncations: new Semaphore(TRUNCATIONS_MAX),
      lowerCheckpoints: (log) => this.#checkpoints.lower(log),
      onRetentionDue: (name) => void this.#applyRetentionSoon(this.#logs.get(name)),
      onTruncated: (truncated) => {
        const log = this.#logs.get(truncated.name);
        this.#cleaner.onTruncated(truncated.directory, log === undefined ? [] : [log]);
        this.#checkpointNow(truncated);
      },
    };
    this.#cleaner = new LogCleaner(this.#environment, settings.cleaner, () => this.#logs.values());
    this.#directories = openDirectories({
      platform,
      logger,
      logDirs: settings.logDirs,
      metadataLogDir: settings.metadataLogDir,
      nodeId: options.nodeId,
      format: options.format,
      onFailure: (directory, cause) => options.onDirectoryFailure?.(directory, cause),
    });
    this.clusterId = this.#directories.clusterId;
    this.#prepareDirectories();
  }

  #prepareDirectories(): void {
    const { clock, logger, disk } = this.#environment;
    for (const directory of [this.#directories.metadata, ...this.#directories.logDirs]) {
      directory.onShortage = (error) => this.#shortage.note(directory, error);
      this.#throttles.set(directory, new WriteThrottle(clock, logger, directory.path));
      this.#reserves.set(directory, new SpaceReserve(disk, directory.path));
    }
    this.#forEachReserve((reserve) => reserve.release());
    for (const directory of this.#directories.logDirs) {
      this.#onDisk(directory, () => {
        this.#cleanShutdowns.set(directory, directory.takeCleanShutdown());
      });
    }
  }

  /**
   * Locks the directories, checks that they belong to the node, and how the last process ended.
   * Throws `LogDirectoryError` when one is in use, of another node, or not formatted.
   */
  static open(options: LogManagerOptions): LogManager {
    return new LogManager(options);
  }

  /** The disk for other files of the node: it closes unused segment files when no more can be opened. */
  get disk(): Disk {
    return this.#environment.disk;
  }

  get areWritesThrottled(): boolean {
    for (const throttle of this.#throttles.values()) if (throttle.isActive) return true;
    return false;
  }

  /** The directories of `log.dirs`. */
  directories(): readonly LogDirectory[] {
    return this.#directories.logDirs;
  }

  /**
   * On a full disk, frees a part of the reserved space for a write to the metadata directory.
   * Returns the function that reserves what the write has left, before producers use it up;
   * `undefined` when no space is reserved any more.
   */
  releaseMetadataSpace(): (() => void) | undefined {
    return this.#releaseSpace(this.metadataDirectory);
  }

  /** Whether the metadata log cannot grow: its disk is full, and nothing is reserved any more. */
  get isMetadataSpaceUsedUp(): boolean {
    const directory = this.metadataDirectory;
    return directory.isFull && this.#reserves.get(directory)?.isUsedUp === true;
  }

  /** Reserves the space for a full disk now, unless the start needs it. */
  reserveSpace(): void {
    this.#forEachReserve((reserve) => {
      if (!reserve.isNeeded) reserve.hold({ sync: true });
    });
  }

  #hasSpareSpace(directory: LogDirectory): boolean {
    let hasSpare = false;
    this.#onDisk(directory, () => {
      hasSpare = this.#reserves.get(directory)?.isMostlyLeft ?? false;
    });
    return hasSpare;
  }

  #releaseSpace(directory: LogDirectory): (() => void) | undefined {
    const reserve = this.#reserves.get(directory);
    let isFreed = false;
    this.#onDisk(directory, () => {
      isFreed = reserve?.releasePart() ?? false;
    });
    if (!isFreed) return undefined;
    return () => {
      if (!this.#isClosing) this.#onDisk(directory, () => reserve?.hold());
    };
  }

  /** The directory with the metadata log, its snapshots and `quorum-state`. */
  get metadataDirectory(): LogDirectory {
    return this.#directories.metadata;
  }

  /** The folder of the metadata log. */
  get metadataFolder(): string {
    return `${this.#directories.metadata.path}/${METADATA_FOLDER}`;
  }

  /**
   * The broker epoch of the last process, −1 unless it stopped cleanly in all directories. This is
   * `PreviousBrokerEpoch` in the registration of a broker. It becomes −1 if {@link loadLogs} finds
   * that a log has lost records since the stop.
   */
  get previousBrokerEpoch(): number {
    const epochs = new Set<number>();
    for (const directory of this.#directories.logDirs) {
      const shutdown = this.#cleanShutdowns.get(directory);
      epochs.add(shutdown?.wasClean === true ? shutdown.brokerEpoch : -1);
    }
    const [epoch] = epochs;
    return epochs.size === 1 && epoch !== undefined ? epoch : -1;
  }

  /**
   * Opens the metadata log, or creates it. It has no checkpoints: it is read completely, and ends
   * before the first damaged batch. `logStartOffset` is that of its earliest snapshot.
   */
  openMetadataLog(options: { readonly config: LogConfig; readonly logStartOffset?: number }): Log {
    assert(this.#metadataLog === undefined, "the metadata log must be opened only once");
    const log = {
      topicPartition: METADATA_PARTITION,
      topicId: METADATA_TOPIC_ID,
      directory: this.#directories.metadata,
      folder: this.metadataFolder,
      config: options.config,
    };
    const { disk } = this.#environment;
    const exists =
      disk.status(log.folder) !== undefined &&
      disk.list(log.folder).some((name) => name.endsWith(".log"));
    this.#metadataLog = exists
      ? loadLog(this.#environment, {
          ...log,
          wasClosed: false,
          recoveryPoint: undefined,
          logStartOffset: options.logStartOffset ?? 0,
          highWatermark: 0,
        })
      : createLog(this.#environment, log);
    return this.#metadataLog;
  }

  /**
   * Opens the logs of all partition folders. `lookup` returns the configuration of a partition that
   * the metadata assign to this node. Other folders are renamed and kept. Throws
   * `LogDirectoryError` for a folder that cannot be a partition.
   */
  async loadLogs(
    lookup: ConfigLookup,
    directoryOf: DirectoryLookup = () => undefined,
  ): Promise<void> {
    for (const directory of this.#directories.logDirs) {
      if (directory.isOffline) continue;
      const wasClean = this.#cleanShutdowns.get(directory)?.wasClean ?? false;
      try {
        await loadDirectory(this.#environment, directory, {
          lookup,
          wasClean,
          isMetadataDirectory: directory === this.#directories.metadata,
          folderDeleteDelayMs: this.#options.settings.folderDeleteDelayMs,
          add: (log) => this.#add(log, directoryOf),
          onLostRecords: () => this.#cleanShutdowns.delete(directory),
          onUnfinishedMove: (name) => this.unfinishedMoves.set(name, directory),
        });
        directory.createCheckpoints();
        this.#cleaner.load(directory);
        directory.isLoaded = true;
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        directory.fail(error);
      }
    }
    await this.#flushRecovered();
    // Before producers use up the remaining space.
    this.#forEachReserve((reserve) => {
      if (reserve.isNeeded) reserve.hold();
    });
    this.#startTasks();
  }

  /**
   * Recovery finds records that a killed process had not flushed. They must not be served before
   * they are on the disk if the topic promises that (`flush.messages`).
   */
  async #flushRecovered(): Promise<void> {
    const due = [...this.#logs.values()].filter((log) => log.isFlushDue);
    // The log directory handles a failure.
    await Promise.all(due.map((log) => log.flush().catch(() => undefined)));
  }

  /** The log of a partition, the metadata log not included. */
  logOf(topicPartition: TopicPartition): Log | undefined {
    return this.#logs.get(topicPartitionName(topicPartition.topic, topicPartition.partition));
  }

  /** Applies settings that change while the node runs. */
  update(settings: StorageSettings): void {
    this.#folderDeleteDelayMs = settings.folderDeleteDelayMs;
    this.#cleaner.settings = settings.cleaner;
    this.#environment.producerIdExpirationMs = settings.producerIdExpirationMs;
  }

  /** All logs, the metadata log not included. */
  logs(): IterableIterator<Log> {
    return this.#logs.values();
  }

  /**
   * Creates an empty log, in the directory with that id or else in the one with the fewest logs
   * that can take it. Throws `LogDirectoryError` when none can, or when the log may be in one that
   * is offline.
   */
  createLog(
    topicPartition: TopicPartition,
    options: {
      readonly topicId: Uuid;
      readonly config: LogConfig;
      readonly directoryId?: Uuid;
      /** Whether the partition had no log before. Default true. */
      readonly isNew?: boolean;
    },
  ): Log {
    const { topic, partition } = topicPartition;
    const name = topicPartitionName(topic, partition);
    assert(!this.#logs.has(name), "a new log must not exist yet", { name });
    let refusal: LogDirectoryError | undefined;
    for (const directory of this.#directoriesFor(options.directoryId, options.isNew ?? true)) {
      try {
        this.#checkpoints.forgetNow(directory, name);
        const log = createLog(this.#environment, {
          topicPartition: { topic, partition },
          topicId: options.topicId,
          directory,
          folder: `${directory.path}/${name}`,
          config: options.config,
        });
        this.#logs.set(name, log);
        return log;
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        const reason = `cannot take ${name}: ${messageOf(error)}`;
        refusal = new LogDirectoryError(directory.path, reason, {
          code: "LOG_DIRECTORY_UNUSABLE",
          retriable: directory.survives(error),
          cause: error,
          remedy: diskProblemOf(error)?.remedy ?? "",
        });
      }
    }
    if (refusal !== undefined) throw refusal;
    throw new LogDirectoryError(this.#directories.metadata.path, "no log directory is online", {
      code: "LOG_DIRECTORY_OFFLINE",
    });
  }

  /** If a deleted log of this name is still in a checkpoint, {@link createLog} blocks unless this has resolved. */
  forgetDeletedLog(name: string): Promise<unknown> | undefined {
    if (this.#logs.has(name)) return undefined;
    return this.#checkpoints.forget(this.#directories.logDirs, name);
  }

  /** Renames the folder of a partition. It is deleted after a delay. */
  deleteLog(topicPartition: TopicPartition): void {
    const log = this.logOf(topicPartition);
    if (log === undefined) return;
    this.#logs.delete(log.name);
    this.#release(log);
    this.#deleteFolder(log);
  }

  /**
   * Creates an empty log in another directory, into which the records of `log` are copied. It is none of {@link logs}.
   * Throws `DiskError`.
   */
  createFutureLog(log: Log, directory: LogDirectory): Log {
    const { topic, partition, topicId, config } = log;
    const unique = uniqueOf(this.#environment.random.bytes(16));
    const name = asideFolderName(topic, partition, unique, FUTURE_FOLDER_SUFFIX);
    const folder = `${directory.path}/${name}`;
    const topicPartition = { topic, partition };
    const future = createLog(this.#environment, {
      topicPartition,
      topicId,
      directory,
      folder,
      config,
    });
    const { disk } = this.#environment;
    disk.remove(`${log.folder}/${MOVED_FILE}`);
    disk.open(`${folder}/${MOVED_FILE}`, "create").close();
    return future;
  }

  deleteFutureLog(future: Log): void {
    this.#release(future);
    this.#removeLater(future.directory, [future.folder], 0);
  }

  /**
   * Puts a future log with the same records in the place of a log, and returns it, opened again. Call {@link deleteReplaced}
   * when it is on the disk. Throws `DiskError`; then the log is as before.
   */
  replaceLog(log: Log, future: Log): Log {
    const { disk } = this.#environment;
    const { directory, name } = future;
    const folder = `${directory.path}/${name}`;
    const recoveryPoint = future.safeRecoveryPoint;
    this.#release(future);
    this.#checkpoints.forgetNow(directory, name);
    disk.rename(future.folder, folder);
    let moved: Log;
    try {
      moved = loadLog(this.#environment, {
        topicPartition: { topic: log.topic, partition: log.partition },
        topicId: log.topicId,
        directory,
        folder,
        config: log.config,
        wasClosed: false,
        recoveryPoint,
        logStartOffset: log.logStartOffset,
        highWatermark: log.highWatermark,
      });
    } catch (error) {
      disk.rename(folder, future.folder);
      throw error;
    }
    this.#release(log);
    this.#logs.set(name, moved);
    moved.space.usesReserve = log.space.usesReserve;
    moved.tiering.onRoll = log.tiering.onRoll;
    moved.tiering.highestOffset = log.tiering.highestOffset;
    return moved;
  }

  /** Deletes the folder that a log had before {@link replaceLog}. */
  deleteReplaced(log: Log, moved: Log): void {
    this.#deleteFolder(log);
    this.#onDisk(moved.directory, () =>
      this.#environment.disk.remove(`${moved.folder}/${MOVED_FILE}`),
    );
  }

  /** Closes the files of a log that this object does not use any more. */
  #release(log: Log): void {
    this.#backgroundFlush.forget(log);
    this.#cleaner.forget(log);
    log.abandon();
  }

  #deleteFolder(log: Log): void {
    const { directory, topic, partition } = log;
    this.#onDisk(directory, () => {
      const { disk, random } = this.#environment;
      const unique = uniqueOf(random.bytes(16));
      const aside = asideFolderName(topic, partition, unique, DELETE_FOLDER_SUFFIX);
      disk.rename(log.folder, `${directory.path}/${aside}`);
      const delayMs = this.#folderDeleteDelayMs;
      this.#removeLater(directory, [`${directory.path}/${aside}`], delayMs);
    });
  }

  /** Applies retention to all logs now. Returns the number of deleted segments. */
  async deleteOldSegments(): Promise<number> {
    let count = 0;
    await this.#forEachLog(async (log) => {
      count += await this.#applyRetention(log);
      if (!this.#isClosing) log.rollIfExpired(this.#environment.clock.nowMs());
    });
    return count;
  }

  /** Compacts all logs that need it now. */
  compactLogs(): Promise<void> {
    return this.#cleaner.cleanAll();
  }

  async #applyRetentionSoon(log: Log | undefined): Promise<void> {
    if (log === undefined) return;
    const isRunning = this.#retentionDue.has(log);
    this.#retentionDue.set(log, true);
    if (isRunning) return;
    while (this.#retentionDue.get(log) === true && !this.#isClosing) {
      this.#retentionDue.set(log, false);
      await this.#applyRetention(log, log.directory.isFull);
    }
    this.#retentionDue.delete(log);
  }

  async #applyRetention(log: Log, isDiskFull = false): Promise<number> {
    const { clock, logger } = this.#environment;
    if (isDiskFull) log.expireUncopied(clock.nowMs());
    if (log.config.tiered) await log.retention.prepare();
    let count = 0;
    while (!this.#isClosing) {
      const deleted = log.deleteOldSegments(clock.nowMs(), SEGMENTS_PER_TURN, isDiskFull);
      const saving = log.retention.saveAwaitedSnapshots();
      const hasMore = saving !== undefined && (await saving);
      if (deleted === 0 && !hasMore) break;
      count += deleted;
      await new Promise<void>((go) => clock.defer(go));
    }
    if (count > 0) {
      const { name, logStartOffset, localStartOffset } = log;
      const local = log.config.tiered ? `, and on this disk at ${localStartOffset}` : "";
      logger.info(`deleted ${count} segments of ${name}; it starts at ${logStartOffset}${local}`);
    }
    return count;
  }

  /** Deletes everything that retention does not keep, because the disk of the directory is full. */
  async #makeSpace(directory: LogDirectory): Promise<void> {
    this.#remover.removeNow(directory);
    await this.#forEachLog(async (log) => {
      if (log.directory === directory) await this.#applyRetention(log, true);
    });
  }

  #syncDirectory(directory: LogDirectory): Promise<void> {
    const { clock, disk } = this.#environment;
    let syncs = this.#directorySyncs.get(directory);
    if (syncs === undefined) {
      syncs = new GroupCommit(clock, () => disk.syncDirectoryAsync(directory.path));
      this.#directorySyncs.set(directory, syncs);
    }
    return syncs.request();
  }

  /** Deletes files after a delay, or at once when the disk is full. */
  #removeLater(directory: LogDirectory, paths: readonly string[], delayMs: number): void {
    this.#remover.removeLater(directory, paths, this.#shortage.isShort(directory) ? 0 : delayMs);
  }

  /** Writes the checkpoint files. */
  async checkpoint(): Promise<void> {
    for (const directory of this.#directories.logDirs) {
      for (const kind of CHECKPOINTS) await this.#checkpoints.write(directory, kind);
    }
  }

  /**
   * Flushes and closes all logs, writes the checkpoints, then the mark of a clean stop with the
   * broker epoch, and unlocks the directories. With `clean: false` it only unlocks them.
   */
  async close(
    options: { readonly brokerEpoch?: number; readonly clean?: boolean } = {},
  ): Promise<void> {
    if (this.#isClosing) return;
    this.#isClosing = true;
    const clean = options.clean ?? true;
    await this.#shortage.stop();
    await this.#cleaner.stop();
    await this.#remover.stop();
    await Promise.all(this.#tasks.map((task) => task.stop()));
    await this.#backgroundFlush.stop();
    await this.#checkpoints.stop();
    if (clean) {
      this.#forEachReserve((reserve) => reserve.release());
      await this.#closeLogs();
      await this.#metadataLog?.close({ keepIndexSize: true });
      await this.checkpoint();
      for (const directory of this.#directories.logDirs) {
        if (!directory.isLoaded || directory.isOffline) continue;
        try {
          directory.writeCleanShutdown(options.brokerEpoch ?? -1);
        } catch (error) {
          // Without the mark of a clean stop the next start recovers the logs.
          directory.survives(error);
        }
      }
    } else {
      for (const log of this.#logs.values()) log.abandon();
      this.#metadataLog?.abandon();
    }
    this.#environment.openFiles.closeAll();
    for (const directory of new Set([...this.#directories.logDirs, this.#directories.metadata])) {
      directory.release(clean);
    }
  }

  #add(log: Log, directoryOf: DirectoryLookup): void {
    const other = this.#logs.get(log.name);
    if (other === undefined) {
      this.#logs.set(log.name, log);
      return;
    }
    const { disk } = this.#environment;
    const { kept, outdated, wasMoved } = chooseLog(disk, [log, other], directoryOf(log));
    this.#logs.set(log.name, kept);
    this.#release(outdated);
    if (wasMoved) {
      this.#deleteFolder(outdated);
      return;
    }
    const { directory, folder } = outdated;
    const why = `is the same partition as ${kept.folder}, which is used`;
    this.#onDisk(directory, () =>
      putAside(this.#environment, { directory, folder }, outdated, why),
    );
  }

  async #closeLogs(): Promise<void> {
    const { clock } = this.#environment;
    const waiting = this.#logs.values();
    const closeNext = async (): Promise<void> => {
      for (const log of waiting) {
        await log.close();
        await new Promise<void>((go) => clock.defer(go));
      }
    };
    await Promise.all(Array.from({ length: CLOSING_MAX }, closeNext));
  }

  /** The directories that may get a new log, in the order in which they are tried. */
  #directoriesFor(id: Uuid | undefined, isNew: boolean): LogDirectory[] {
    const { logDirs } = this.#directories;
    const online = logDirs.filter((directory) => !directory.isOffline);
    const counts = new Map(online.map((directory) => [directory, 0]));
    const ids: (Uuid | undefined)[] = id === undefined ? [id] : [id, fullDirectoryId(id)];
    const named = online.find((directory) => ids.includes(directory.id));
    if (named !== undefined) return [named];
    const wasElsewhere = !isNew || (id !== undefined && !isReservedUuid(id));
    const offline = logDirs.find((directory) => directory.isOffline);
    if (wasElsewhere && offline !== undefined) {
      throw new LogDirectoryError(offline.path, "is offline, and may have the log", {
        code: "LOG_DIRECTORY_OFFLINE",
      });
    }
    if (online.length > 1) {
      for (const { directory } of this.#logs.values()) {
        counts.set(directory, (counts.get(directory) ?? 0) + 1);
      }
    }
    return online.sort(
      (a, b) => Number(a.isFull) - Number(b.isFull) || (counts.get(a) ?? 0) - (counts.get(b) ?? 0),
    );
  }

  #startTasks(): void {
    if (this.#isClosing) return;
    const { clock } = this.#environment;
    const { settings } = this.#options;
    const delayMs = settings.initialTaskDelayMs;
    const start = (intervalMs: number, firstMs: number, run: () => Promise<void>): void => {
      this.#tasks.push(new PeriodicTask(clock, { delayMs: firstMs, intervalMs }, run));
    };
    start(settings.retentionCheckIntervalMs, delayMs, async () => {
      await this.deleteOldSegments();
    });
    this.#cleaner.start();
    start(settings.recoveryPointCheckpointIntervalMs, delayMs, () =>
      this.#checkpointAll("recoveryPoints"),
    );
    start(settings.logStartCheckpointIntervalMs, delayMs, () =>
      this.#checkpointAll("logStartOffsets"),
    );
    const highWatermarkMs = settings.highWatermarkCheckpointIntervalMs;
    start(highWatermarkMs, highWatermarkMs, async () => {
      await this.#checkpointAll("highWatermarks");
      // Flushes in the background move the recovery points. The newer the checkpoint, the less
      // recovery has to read.
      await this.#checkpointAll("recoveryPoints");
      await this.#syncNames();
      this.#forEachReserve((reserve) => reserve.hold());
    });
    const expiryMs = settings.producerIdExpirationCheckIntervalMs;
    start(expiryMs, expiryMs, () =>
      this.#forEachLog((log) => log.removeExpiredProducers(clock.nowMs())),
    );
  }

  /** Flushes new logs and leader epochs in the background. */
  async #syncNames(): Promise<void> {
    for (const log of this.#logs.values()) {
      if (this.#isClosing) return;
      if (!log.hasUnsyncedNames || log.isOffline) continue;
      // The log directory handles a failure.
      await log.flushNames().catch(() => undefined);
    }
  }

  async #checkpointAll(kind: CheckpointKind): Promise<void> {
    for (const directory of this.#directories.logDirs)
      await this.#checkpoints.write(directory, kind);
  }

  #checkpointNow(log: TruncatedLog): void {
    const { directory } = log;
    const write = (): void => this.#checkpoints.lowerNow(log);
    this.#onDisk(directory, () => {
      try {
        write();
      } catch (error) {
        const holdRest = isDiskFull(error) ? this.#releaseSpace(directory) : undefined;
        if (holdRest === undefined) throw error;
        write();
        holdRest();
      }
    });
  }

  /** Calls `run` for every log. Other events are handled in between. */
  async #forEachLog(run: (log: Log) => void | Promise<void>): Promise<void> {
    const { clock } = this.#environment;
    let count = 0;
    for (const log of this.#logs.values()) {
      if (this.#isClosing) return;
      await run(log);
      if (++count % LOGS_PER_TURN === 0) await new Promise<void>((go) => clock.defer(go));
    }
  }

  #forEachReserve(run: (reserve: SpaceReserve) => void): void {
    for (const [directory, reserve] of this.#reserves) {
      if (directory.isOffline) continue;
      try {
        run(reserve);
      } catch (error) {
        directory.survives(error);
      }
    }
  }

  #onDisk(directory: LogDirectory, run: () => void): void {
    if (directory.isOffline) return;
    try {
      run();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      directory.fail(error);
    }
  }
}
