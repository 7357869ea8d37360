import { assert } from "../../common/core/assert.ts";
import { messageOf } from "../../common/core/errors.ts";
import { Semaphore } from "../../common/core/semaphore.ts";
import { topicPartitionName, type TopicPartition } from "../../common/core/topic-partition.ts";
import { METADATA_TOPIC_ID, type Uuid } from "../../common/core/uuid.ts";
import type { LogConfig } from "../config/log-config.ts";
import { DiskError, type Disk } from "../../common/platform/disk.ts";
import { diskProblemOf, isDiskFull } from "../../common/platform/disk-problem.ts";
import { fileBudget } from "../../common/platform/file-budget.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { Logger } from "../../common/logging/logger.ts";
import { yieldToEventLoop } from "../../common/platform/waiting.ts";
import { BackgroundFlush } from "./flushing/background-flush.ts";
import { LogCleaner } from "./cleaner/log-cleaner.ts";
import { DiskShortage } from "./disk-space/disk-shortage.ts";
import { DirectoryReserves } from "./disk-space/directory-reserves.ts";
import { FileRemover } from "./disk-space/file-remover.ts";
import {
  asideFolderName,
  DELETE_FOLDER_SUFFIX,
  FUTURE_FOLDER_SUFFIX,
  uniqueOf,
  METADATA_FOLDER,
} from "./file-names.ts";
import { CHECKPOINTS } from "./directories/checkpoint-kinds.ts";
import { LogCheckpoints } from "./directories/log-checkpoints.ts";
import { chooseLog, isSoundCopy, MOVED_FILE } from "./directories/duplicate-logs.ts";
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
  LogFolders,
  putAside,
  type ConfigLookup,
  type DirectoryLookup,
} from "./directories/log-folders.ts";
import { cordonOnly, directoriesFor, isDirectoryGone } from "./directories/log-placement.ts";
import { createPlaceholder, isGivenUp, noteContinued } from "./directories/lost-log.ts";
import { onDisk } from "./log-failures.ts";
import { LogMaintenance } from "./log-maintenance.ts";
import type { Log } from "./log.ts";
import { PrefetchedReads } from "./reading/prefetched-reads.ts";
import { COLD_READ_BYTES_MAX } from "./reading/file-reads.ts";
import { ReadBuffers } from "./reading/read-buffers.ts";
import { BackgroundRenames } from "./cleaner/background-renames.ts";
import { SparingDisk } from "./disk-space/sparing-disk.ts";
import { indicatesDamage, LogDirectoryError } from "./storage-error.ts";
import type { StorageSettings } from "./storage-settings.ts";
import { Scrubber } from "./scrubbing/scrubber.ts";
import { TailCache } from "./reading/tail-cache.ts";
import { Inventories } from "./inventory/inventories.ts";
import type { BackgroundWork } from "../../common/logging/background-work.ts";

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
    readonly unflushedBytes?: number;
  };
  /** Overwrites released memory, so that tests notice who still reads it. */
  readonly poisonReleasedMemory?: boolean;
}

/** Logs that are closed at the same time when the node stops. */
const CLOSING_MAX = 16;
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
  /** The listeners are called whenever the damage of a log changes, possibly in the middle of a read. */
  readonly damageEvents = { listeners: new Set<(log: Log) => void>(), found: 0, rebuiltFiles: 0 };
  readonly scrubber: Scrubber;
  readonly #inventories: Inventories;
  readonly #options: LogManagerOptions;
  readonly #directories: OpenedDirectories;
  readonly #environment: LogEnvironment;
  readonly #remover: FileRemover;
  readonly #shortage: DiskShortage;
  readonly #backgroundFlush: BackgroundFlush;
  readonly #checkpoints: LogCheckpoints;
  readonly #cleaner: LogCleaner;
  readonly #maintenance: LogMaintenance;
  readonly #directorySyncs = new Map<LogDirectory, GroupCommit>();
  readonly #throttles = new Map<LogDirectory, WriteThrottle>();
  readonly #reserves = new DirectoryReserves();
  readonly #logs = new Map<string, Log>();
  readonly #cleanShutdowns = new Map<LogDirectory, { wasClean: boolean; brokerEpoch: number }>();
  #metadataLog: Log | undefined;
  #isClosing = false;
  #folderDeleteDelayMs: number;

  private constructor(options: LogManagerOptions) {
    const { platform, logger, settings, bounds = {} } = options;
    this.#options = options;
    this.#folderDeleteDelayMs = settings.folderDeleteDelayMs;
    const openFiles = new OpenFiles(
      bounds.openFiles ?? fileBudget(platform.disk.openFilesMax()).logFiles,
    );
    const renames = new BackgroundRenames(platform.disk);
    const disk = new SparingDisk(platform.disk, openFiles, renames);
    this.#remover = new FileRemover(disk, platform.clock, logger, renames);
    this.#shortage = new DiskShortage({
      clock: platform.clock,
      logger,
      disk,
      makeSpace: (directory) => this.#makeSpace(directory),
    });
    this.#backgroundFlush = new BackgroundFlush(bounds.unflushedBytes);
    this.#checkpoints = new LogCheckpoints(platform.clock, this.#logs);
    this.#environment = this.#makeEnvironment(disk, openFiles, renames);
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
    cordonOnly(this.directories(), settings.cordonedLogDirs);
    this.clusterId = this.#directories.clusterId;
    this.#inventories = new Inventories(this.#environment, this.#logs, this.metadataFolder);
    this.#maintenance = new LogMaintenance(this.#environment, {
      logs: this.#logs,
      logDirs: this.#directories.logDirs,
      checkpoints: this.#checkpoints,
      cleaner: this.#cleaner,
      saveInventories: () => this.#inventories.save(),
      reserves: this.#reserves,
    });
    this.scrubber = new Scrubber({
      ...this.#environment,
      disk: platform.disk,
      logs: this.#logs,
      directory: this.#directories.metadata,
      intervalMs: settings.scrubIntervalMs ?? Infinity,
      checkpoint: () => this.checkpoint(),
      isDiskBusy: () =>
        this.areWritesThrottled || !this.#environment.coldReads.hasRoomFor(COLD_READ_BYTES_MAX),
    });
    this.#prepareDirectories();
  }

  #makeEnvironment(disk: Disk, openFiles: OpenFiles, renames: BackgroundRenames): LogEnvironment {
    const { platform, logger, settings, bounds = {} } = this.#options;
    const poison = this.#options.poisonReleasedMemory ?? false;
    const readBuffers = new ReadBuffers({ poison });
    return {
      disk,
      renames,
      clock: platform.clock,
      random: platform.random,
      logger,
      openFiles,
      reserves: this.#reserves,
      readBuffers,
      tailCache: new TailCache({ maxBytes: bounds.tailCacheBytes, poison }),
      coldReads: new Semaphore(COLD_READ_BYTES_MAX),
      prefetched: new PrefetchedReads(platform.clock, readBuffers),
      producerIdExpirationMs: settings.producerIdExpirationMs,
      unlinkLater: (directory, paths, delayMs) => this.#removeLater(directory, paths, delayMs),
      syncDirectory: (directory) => this.#syncDirectory(directory),
      throttleOf: (directory) => this.#throttles.get(directory)!,
      flushes: new Semaphore(fileBudget(platform.disk.openFilesMax()).flushes),
      largeFlushes: new Semaphore(1),
      onUnflushed: (log, bytes) => this.#backgroundFlush.appended(log, bytes),
      truncations: new Semaphore(TRUNCATIONS_MAX),
      lowerCheckpoints: (log) => this.#checkpoints.lower(log),
      onRetentionDue: (name) => void this.#maintenance.applyRetentionSoon(this.#logs.get(name)),
      damageCounts: this.damageEvents,
      onDamage: (name) => {
        const log = this.#logs.get(name);
        if (log === undefined) return;
        const { metadata } = this.#directories;
        onDisk(metadata, () => noteContinued(disk, metadata.path, log));
        for (const listener of this.damageEvents.listeners) listener(log);
      },
      checkpointLogStarts: (directory) => this.#checkpoints.writeLogStarts(directory),
      inventoryOf: (directory) => this.#inventories.of(directory),
      onTruncated: (truncated) => {
        const log = this.#logs.get(truncated.name);
        this.#cleaner.onTruncated(truncated.directory, log === undefined ? [] : [log]);
        this.#checkpointNow(truncated);
      },
    };
  }

  #prepareDirectories(): void {
    const { clock, logger, disk } = this.#environment;
    for (const directory of [this.#directories.metadata, ...this.#directories.logDirs]) {
      directory.onShortage = (error) => this.#shortage.note(directory, error);
      directory.checksFileOf = (error) => {
        if (!indicatesDamage(error)) return false;
        const [name = ""] = error.path.slice(directory.path.length + 1).split("/");
        return this.#logs.get(name)?.checks.suspect(error) !== undefined;
      };
      this.#throttles.set(directory, new WriteThrottle(clock, logger, directory.path));
      this.#reserves.add(disk, directory);
    }
    this.#reserves.forEach((reserve) => reserve.release());
    for (const directory of this.#directories.logDirs) {
      onDisk(directory, () => {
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

  /** Changes when Apache Kafka or an earlier Moldau has used the directories, so that notes on their files are outdated. */
  get inventoryId(): string {
    return this.#inventories.id;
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
    return this.#reserves.release(this.metadataDirectory);
  }

  /** Whether the metadata log cannot grow: its disk is full, and nothing is reserved any more. */
  get isMetadataSpaceUsedUp(): boolean {
    const directory = this.metadataDirectory;
    return directory.isFull && this.#reserves.isUsedUp(directory);
  }

  /** Reserves the space for a full disk now, unless the start needs it. */
  reserveSpace(): void {
    this.#reserves.forEach((reserve) => {
      if (!reserve.isNeeded) reserve.hold({ sync: true });
    });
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
  openMetadataLog(options: {
    readonly config: LogConfig;
    readonly logStartOffset?: number;
    readonly syncedTo?: number;
  }): Log {
    assert(this.#metadataLog === undefined, "the metadata log must be opened only once");
    const log = {
      topicPartition: METADATA_PARTITION,
      topicId: METADATA_TOPIC_ID,
      directory: this.#directories.metadata,
      folder: this.metadataFolder,
      config: options.config,
    };
    // Its flushes must not wait behind those of thousands of partitions.
    const environment = { ...this.#environment, flushes: new Semaphore(1) };
    const { disk } = environment;
    const exists =
      disk.status(log.folder) !== undefined &&
      disk.list(log.folder).some((name) => name.endsWith(".log"));
    this.#metadataLog = exists
      ? loadLog(environment, {
          ...log,
          wasClosed: false,
          recoveryPoint: undefined,
          logStartOffset: options.logStartOffset ?? 0,
          highWatermark: 0,
          truncatesAtDamage: true,
          syncedTo: this.#inventories.isContinued ? options.syncedTo : undefined,
          isFolderSynced:
            this.#inventories.isContinued &&
            this.#cleanShutdowns.get(log.directory)?.wasClean === true,
        })
      : createLog(environment, log);
    this.#inventories.writeId();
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
    topicIdOf: (topic: string) => Uuid | undefined = () => undefined,
    isOnlyReplica: (partition: TopicPartition) => boolean = () => false,
  ): Promise<void> {
    const found = new Map<LogDirectory, LogFolders>();
    for (const directory of this.#directories.logDirs) {
      if (directory.isOffline) continue;
      const wasClean = this.#cleanShutdowns.get(directory)?.wasClean ?? false;
      try {
        const folders = new LogFolders(this.#environment, directory, {
          lookup,
          topicIdOf,
          isOnlyReplica,
          isContinued: this.#inventories.isContinued,
          inventory: this.#inventories.of(directory),
          wasClean,
          wasUsed: this.#directories.generations.wasUsed(directory),
          hasLostDirectory: (place) => isDirectoryGone(this.directories(), directoryOf(place)),
          folderDeleteDelayMs: this.#options.settings.folderDeleteDelayMs,
          add: (log) => this.#add(log, directoryOf),
          onLostRecords: () => this.#cleanShutdowns.delete(directory),
          onUnfinishedMove: (name) => this.unfinishedMoves.set(name, directory),
        });
        found.set(directory, folders);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        directory.fail(error);
      }
    }
    const loaded = new Map<LogDirectory, LogFolders>();
    for (const [directory, folders] of found) {
      try {
        await folders.loadExisting([...found.values()]);
        loaded.set(directory, folders);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        directory.fail(error);
      }
    }
    for (const [directory, folders] of loaded) {
      onDisk(directory, () => {
        // An operator may have moved a folder to another directory.
        folders.loadMissing((name) => this.#logs.has(name));
        directory.createCheckpoints();
        this.#cleaner.load(directory, this.#inventories.of(directory));
        directory.isLoaded = true;
      });
    }
    this.#inventories.adoptLoaded();
    this.#directories.generations.advance(this.logs());
    for (const log of this.#logs.values()) if (log.damage.isDamaged) log.damage.update();
    await this.#flushRecovered();
    // Before producers use up the remaining space.
    this.#reserves.forEach((reserve) => {
      if (reserve.isNeeded) reserve.hold();
    });
    this.#maintenance.start(this.#options.settings);
    if (!this.#isClosing) this.scrubber.start();
  }

  /**
   * Recovery finds records that a killed process had not flushed. They must not be served before
   * they are on the disk if the topic promises that, with `flush.messages` or as an only replica.
   */
  async #flushRecovered(): Promise<void> {
    const due = [...this.#logs.values()].filter(
      (log) =>
        log.isFlushDue || (log.config.flushesOnlyReplica && log.recoveryPoint < log.logEndOffset),
    );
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
    cordonOnly(this.directories(), settings.cordonedLogDirs);
    this.scrubber.setInterval(settings.scrubIntervalMs ?? Infinity);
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
      /** Its former records are lost, so it begins as a damaged log. */
      readonly isLost?: boolean;
    },
  ): Log {
    const { topic, partition } = topicPartition;
    const name = topicPartitionName(topic, partition);
    assert(!this.#logs.has(name), "a new log must not exist yet", { name });
    let refusal: LogDirectoryError | undefined;
    const wanted = { id: options.directoryId, isNew: options.isNew ?? true };
    for (const directory of directoriesFor(
      this.#directories.logDirs,
      this.#logs.values(),
      wanted,
    )) {
      try {
        this.#checkpoints.forgetNow(directory, name);
        this.#inventories.forgetNow(directory, name);
        const created = {
          topicPartition: { topic, partition },
          topicId: options.topicId,
          directory,
          folder: `${directory.path}/${name}`,
          config: options.config,
        };
        const log =
          options.isLost === true
            ? createPlaceholder(this.#environment, created, this.metadataDirectory.path)
            : createLog(this.#environment, created);
        this.#logs.set(name, log);
        this.#inventories.adopt(log);
        if (log.damage.isDamaged) log.damage.update();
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
    const writes = [
      this.#checkpoints.forget(this.#directories.logDirs, name),
      this.#inventories.forget(name),
    ].filter((write) => write !== undefined);
    return writes.length === 0 ? undefined : Promise.all(writes);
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
    this.#inventories.forgetNow(directory, name);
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
        entry: future.listing.describe(),
      });
    } catch (error) {
      disk.rename(folder, future.folder);
      throw error;
    }
    this.#release(log);
    this.#logs.set(name, moved);
    this.#inventories.adopt(moved);
    if (moved.damage.isDamaged) moved.damage.update();
    moved.listing.basis = log.listing.basis;
    moved.space.usesReserve = log.space.usesReserve;
    moved.onRoll = log.onRoll;
    moved.tiering.confirmedBelow = log.tiering.confirmedBelow;
    moved.tiering.highestOffset = log.tiering.highestOffset;
    return moved;
  }

  /** Deletes the folder that a log had before {@link replaceLog}. */
  deleteReplaced(log: Log, moved: Log): void {
    this.#deleteFolder(log);
    onDisk(moved.directory, () => this.#environment.disk.remove(`${moved.folder}/${MOVED_FILE}`));
  }

  /** Closes the files of a log that this object does not use any more. */
  #release(log: Log): void {
    this.#backgroundFlush.forget(log);
    this.#cleaner.forget(log);
    log.listing.dropAll();
    log.listing.inventory = undefined;
    log.abandon();
  }

  #deleteFolder(log: Log): void {
    const { directory, topic, partition } = log;
    onDisk(directory, () => {
      const { disk, random } = this.#environment;
      const unique = uniqueOf(random.bytes(16));
      const aside = asideFolderName(topic, partition, unique, DELETE_FOLDER_SUFFIX);
      if (disk.status(log.folder) === undefined) return;
      disk.rename(log.folder, `${directory.path}/${aside}`);
      const remove = (): void =>
        this.#removeLater(directory, [`${directory.path}/${aside}`], this.#folderDeleteDelayMs);
      // Until the inventory has forgotten the log, the renamed folder shows that it is not lost.
      const forgetting = this.#inventories.forget(log.name);
      if (forgetting === undefined) remove();
      else void forgetting.then(remove);
    });
  }

  /** Applies retention to all logs now. Returns the number of deleted segments. */
  deleteOldSegments(): Promise<number> {
    return this.#maintenance.deleteOldSegments();
  }

  /** Compacts all logs that need it now. */
  compactLogs(): Promise<void> {
    return this.#cleaner.cleanAll();
  }

  /** Makes the next compaction of a log begin at `offset` or earlier, durably. */
  compactAgain(log: Log, offset: number): Promise<void> {
    return this.#cleaner.cleanAgain(log, offset);
  }

  get random(): Platform["random"] {
    return this.#environment.random;
  }

  get compaction(): BackgroundWork & Pick<LogCleaner, "metrics"> {
    return this.#cleaner;
  }

  get retention(): BackgroundWork {
    return this.#maintenance;
  }

  /** The logs with records that compaction cannot read, although they are not damaged. */
  uncleanableLogs(): Log[] {
    return [...this.#logs.values()].filter((log) => this.#cleaner.isUncleanable(log));
  }

  /** Deletes everything that retention does not keep, because the disk of the directory is full. */
  #makeSpace(directory: LogDirectory): Promise<void> {
    this.#remover.removeNow(directory);
    return this.#maintenance.makeSpace(directory);
  }

  #syncDirectory(directory: LogDirectory): Promise<void> {
    const { clock, disk } = this.#environment;
    const syncs = this.#directorySyncs.getOrInsertComputed(
      directory,
      () => new GroupCommit(clock, () => disk.syncDirectoryAsync(directory.path)),
    );
    return syncs.request();
  }

  /** Deletes files after a delay, or at once when the disk is full. */
  #removeLater(directory: LogDirectory, paths: readonly string[], delayMs: number): void {
    this.#remover.removeLater(directory, paths, this.#shortage.isShort(directory) ? 0 : delayMs);
  }

  /** Writes the inventories and the checkpoint files. */
  async checkpoint(): Promise<void> {
    await this.#inventories.save();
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
    this.#maintenance.interrupt();
    this.#reserves.stop();
    const clean = options.clean ?? true;
    await this.scrubber.stop({ clean });
    await this.#shortage.stop();
    await this.#cleaner.stop();
    await this.#remover.stop();
    await this.#maintenance.stop();
    await this.#backgroundFlush.stop();
    await this.#checkpoints.stop();
    await this.#inventories.stop();
    if (clean) {
      this.#reserves.forEach((reserve) => reserve.release());
      await this.#closeLogs();
      await this.#metadataLog?.close({ keepIndexSize: true });
      await this.checkpoint();
      if (this.directories().some(({ isLoaded }) => isLoaded))
        this.#directories.generations.advance(this.logs());
      for (const directory of this.#directories.logDirs) {
        if (!directory.isLoaded || directory.isOffline) continue;
        try {
          this.#inventories.of(directory).rewrite();
          this.#inventories.of(directory).saveNow();
          const isDamaged = (log: Log): boolean =>
            log.directory === directory && log.damage.isDamaged;
          if (![...this.#logs.values()].some(isDamaged))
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
    const { disk } = this.#environment;
    const isMisplaced = isDirectoryGone(this.directories(), directoryOf(log));
    if (isMisplaced && isGivenUp(disk, this.metadataDirectory.path, log)) {
      this.#release(log);
      this.#inventories.of(log.directory).lower(log.name, undefined);
      this.#inventories.forgetNow(log.directory, log.name);
      return putAside(this.#environment, log, log, "is from before an accepted loss");
    }
    const other = this.#logs.get(log.name);
    if (other === undefined) {
      this.#logs.set(log.name, log);
      return;
    }
    const { kept, outdated, wasMoved } = chooseLog(disk, [log, other], directoryOf(log));
    this.#logs.set(log.name, kept);
    this.#release(outdated);
    // The new directory may not have had the log start yet.
    if (wasMoved || isSoundCopy(kept, outdated))
      kept.advanceLogStartOffset(Math.min(outdated.logStartOffset, kept.logEndOffset));
    if (wasMoved) {
      this.#deleteFolder(outdated);
      return;
    }
    const { directory, folder } = outdated;
    const why = `is the same partition as ${kept.folder}, which is used`;
    onDisk(directory, () => putAside(this.#environment, { directory, folder }, outdated, why));
  }

  async #closeLogs(): Promise<void> {
    const { clock } = this.#environment;
    const waiting = this.#logs.values();
    const closeNext = async (): Promise<void> => {
      for (const log of waiting) {
        await log.close();
        await yieldToEventLoop(clock);
      }
    };
    await Promise.all(Array.from({ length: CLOSING_MAX }, closeNext));
  }

  #checkpointNow(log: TruncatedLog): void {
    const { directory } = log;
    const write = (): void => this.#checkpoints.lowerNow(log);
    onDisk(directory, () => {
      try {
        write();
      } catch (error) {
        const holdRest = isDiskFull(error) ? this.#reserves.release(directory) : undefined;
        if (holdRest === undefined) throw error;
        write();
        holdRest();
      }
    });
  }
}
