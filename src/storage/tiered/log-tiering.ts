import { assert } from "../../core/assert.ts";
import { DiskError } from "../../platform/disk.ts";
import type { LeaderEpochEntry } from "../leader-epoch-cache.ts";
import type { LogEnvironment } from "../log-environment.ts";
import type { LogProducers } from "../producers/log-producers.ts";
import type { SnapshotEntry } from "../producers/producer-entry.ts";
import { FlushRefusedError, OfflineDirectoryError } from "../storage-error.ts";
import { StartSnapshots } from "./start-snapshots.ts";
import type { TieredLog } from "./tiered-log.ts";

/** The state of a log whose records below `offset` are all in the object store. */
export interface TieredStart {
  readonly logStartOffset: number;
  /** The first offset on the disk. It is above the log start. */
  readonly offset: number;
  readonly leaderEpochs: readonly LeaderEpochEntry[];
  readonly producers: readonly SnapshotEntry[];
}

/** The private parts of a log that tiering needs. */
interface TieringParts {
  readonly producers: LogProducers;
  /** Does nothing if the disk refuses. */
  readonly tryRoll: () => void;
  /** Moves the end of an empty log up, in one rename. Its start stays. */
  readonly skipTo: (offset: number) => void;
  readonly setStart: (offset: number) => void;
}

/** What a log knows about its records in an object store (KIP-405). */
export class LogTiering {
  /** Called when a segment is closed. An append may be under way, so the listener only takes note. */
  onRoll: (() => void) | undefined;
  /** Local retention keeps the records from here on, because the object store may have lost them. */
  retainedFrom = Infinity;
  /** Local retention wants to delete the records below an offset. Returns the offset below which their copies were just seen. */
  confirmedBelow = (offset: number): number => offset;
  readonly #environment: LogEnvironment;
  readonly #log: TieredLog;
  readonly #parts: TieringParts;
  #startSnapshots: StartSnapshots | undefined;
  #highestOffset = -1;
  /** Its epochs and its snapshot are in the log, which has not moved there yet. */
  #staged: TieredStart | undefined;

  constructor(environment: LogEnvironment, log: TieredLog, parts: TieringParts) {
    this.#environment = environment;
    this.#log = log;
    this.#parts = parts;
  }

  /** All records of this log from its start up to this offset are in the object store. −1 if none are known to be. */
  get highestOffset(): number {
    return this.#highestOffset;
  }

  /** Local retention runs at once. */
  set highestOffset(offset: number) {
    const { config, logEndOffset, segments, name } = this.#log;
    // Records that this log gets later may be of another history.
    this.#highestOffset = config.tiered ? Math.min(offset, logEndOffset - 1) : -1;
    const firstEnd = segments[1]?.baseOffset ?? Infinity;
    if (firstEnd <= this.#highestOffset + 1) this.#environment.onRetentionDue(name);
  }

  /** Closes the active segment, so that it can be copied. False if it is empty, or the disk refuses. */
  roll(): boolean {
    const active = this.#log.segments.at(-1);
    if (active?.sizeBytes !== 0) this.#parts.tryRoll();
    return this.#log.segments.at(-1) !== active;
  }

  /**
   * Brings the log start to the disk, as the offset of the first leader epoch. If records below it were deleted earlier, a crash
   * could leave a log with a gap. On a full disk it uses the reserve. False if the disk refuses.
   */
  async saveLogStart(): Promise<boolean> {
    const { leaderEpochs, directory, listing } = this.#log;
    const { reserves } = this.#environment;
    listing.dropStart(0);
    const listed = listing.save();
    if (listed !== undefined && !(await this.#onDisk(() => listed.then(() => listing.saveNow()))))
      return false;
    if (await this.#onDisk(() => leaderEpochs.persist())) return true;
    return this.#onDisk(() => {
      const reserveRest = reserves.hasSpare(directory) ? reserves.release(directory) : undefined;
      // The call writes the bytes at once, and only their sync comes later.
      const saving = leaderEpochs.persist();
      reserveRest?.();
      return saving;
    });
  }

  /** Takes earlier records of the object store back into the log, which then starts with the first of these epochs. */
  lowerStart(epochs: readonly LeaderEpochEntry[]): void {
    const offset = epochs[0]?.startOffset ?? Infinity;
    assert(offset < this.#log.logStartOffset, "the epochs must begin below the log start", {
      offset,
    });
    this.#log.leaderEpochs.replaceAll(epochs);
    this.#parts.setStart(offset);
  }

  /** The segments that begin here or below have their producer snapshots on the disk, or need none. */
  get snapshotsSavedTo(): number {
    return this.#startSnapshots?.savedTo ?? this.#log.localStartOffset;
  }

  /** Raises {@link snapshotsSavedTo} to the base offset of a segment. False if it cannot. */
  async saveSnapshots(upToOffset: number): Promise<boolean> {
    const snapshots = (this.#startSnapshots ??= new StartSnapshots(
      this.#environment,
      this.#log,
      this.#parts.producers,
    ));
    return (
      (await this.#onDisk(() => snapshots.saveUpTo(upToOffset))) && snapshots.savedTo >= upToOffset
    );
  }

  /**
   * Drops all local records, and continues behind records of the object store. It stops once `isWanted` is false.
   *
   * The log is first emptied at its start, where recovery ignores later epochs and snapshots. When those are on the disk, one
   * rename moves it to `start.offset`. So no crash leaves a log that lacks its epochs or open transactions.
   * @returns whether the log ends at `start.offset`, durably
   */
  startAt(start: TieredStart, isWanted: () => boolean): Promise<boolean> {
    const log = this.#log;
    const { logStartOffset, offset } = start;
    assert(
      logStartOffset < offset,
      "the tiered records must begin below the local log's new start",
      { logStartOffset, offset },
    );
    const goesOn = (): boolean => !log.isOffline && log.config.tiered && isWanted();
    return log.truncation.alone(async () => {
      log.listing.dropAll();
      await log.truncation.lowerCheckpoints(logStartOffset);
      if (!goesOn()) return false;
      log.truncateFullyAndStartAt(logStartOffset);
      if (!(await this.#onDisk(() => log.flush())) || !goesOn()) return false;
      const isStaged = await this.#onDisk(() => this.#stage(start));
      if (!isStaged || this.#staged !== start || !goesOn()) {
        this.abortStart();
        return false;
      }
      this.#staged = undefined;
      this.#parts.skipTo(offset);
      this.#parts.producers.restore(start.producers, offset);
      this.#highestOffset = offset - 1;
      return this.#onDisk(() => log.flush());
    });
  }

  async #stage(start: TieredStart): Promise<void> {
    const { leaderEpochs } = this.#log;
    const { snapshots } = this.#parts.producers;
    this.#staged = start;
    leaderEpochs.replaceAll(start.leaderEpochs);
    leaderEpochs.truncateFromEnd(start.offset);
    leaderEpochs.truncateFromStart(start.logStartOffset);
    snapshots.write(start.offset, start.producers);
    await snapshots.syncOne(start.offset);
    // The folder of a deleted log may belong to a new one by now.
    if (!this.#log.isOffline) await leaderEpochs.persist();
  }

  /** Undoes an unfinished {@link startAt}, because its epochs and producers are not those of the records that come instead. */
  abortStart(): void {
    const staged = this.#staged;
    this.#staged = undefined;
    if (staged === undefined || this.#log.isOffline) return;
    this.#log.leaderEpochs.clear();
    try {
      this.#parts.producers.snapshots.remove(staged.offset);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#log.directory.fail(error);
    }
  }

  /** The records from `offset` on are dropped. Those that get their offsets are not in the object store. */
  truncated(offset: number): void {
    this.#highestOffset = Math.min(this.#highestOffset, offset - 1);
    this.#startSnapshots?.truncated(offset);
  }

  /** `remote.storage.enable` has changed. Without it the log has only its local records (KIP-950). */
  switched(): void {
    const log = this.#log;
    this.#highestOffset = -1;
    if (log.config.tiered) log.leaderEpochs.markUnsynced();
    else log.advanceLogStartOffset(log.localStartOffset);
  }

  async #onDisk(work: () => Promise<void>): Promise<boolean> {
    const log = this.#log;
    try {
      if (!log.isOffline) await work();
      return !log.isOffline;
    } catch (error) {
      if (error instanceof FlushRefusedError || error instanceof OfflineDirectoryError)
        return false;
      if (!(error instanceof DiskError)) throw error;
      if (!log.isOffline) log.directory.survives(error);
      return false;
    }
  }
}
