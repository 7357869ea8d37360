import { yieldToEventLoop } from "../../common/platform/waiting.ts";
import type { LogCleaner } from "./cleaner/log-cleaner.ts";
import type { CheckpointKind } from "./directories/checkpoint-kinds.ts";
import type { LogCheckpoints } from "./directories/log-checkpoints.ts";
import type { LogDirectory } from "./directories/log-directory.ts";
import type { LogEnvironment } from "./log-environment.ts";
import type { Log } from "./log.ts";
import { PeriodicTask } from "./periodic-task.ts";
import type { StorageSettings } from "./storage-settings.ts";
import type { DirectoryReserves } from "./disk-space/directory-reserves.ts";
import type { BackgroundWork, HeldWork } from "../../common/logging/background-work.ts";
import { holdsOfLogs } from "./log-holds.ts";

/** Logs that a periodic task handles before other events are handled. */
const LOGS_PER_TURN = 64;
/** Segments that retention deletes before other events are handled. */
const SEGMENTS_PER_TURN = 4;

/** Segments that leave the inventory with one write. */
const UNLISTED_SEGMENTS_MAX = 64;

interface MaintainedParts {
  readonly logs: ReadonlyMap<string, Log>;
  readonly logDirs: readonly LogDirectory[];
  readonly checkpoints: LogCheckpoints;
  readonly cleaner: LogCleaner;
  readonly saveInventories: () => Promise<void>;
  readonly reserves: DirectoryReserves;
}

/** The background work on all logs of a node: retention, checkpoints, syncs of new names, and the expiry of producers. */
export class LogMaintenance implements BackgroundWork {
  /** The end of the last pass of retention over all logs. */
  lastSuccessMs: number | undefined;
  readonly #environment: LogEnvironment;
  readonly #parts: MaintainedParts;
  /** Logs whose retention runs outside of the periodic check, and whether it has to run once more. */
  readonly #retentionDue = new Map<Log, boolean>();
  /** The end offsets at the last periodic check of retention. */
  readonly #checkedEnds = new WeakMap<Log, number>();
  readonly #tasks: PeriodicTask[] = [];
  #isClosing = false;

  constructor(environment: LogEnvironment, parts: MaintainedParts) {
    this.#environment = environment;
    this.#parts = parts;
  }

  start(settings: StorageSettings): void {
    if (this.#isClosing) return;
    const { clock } = this.#environment;
    const delayMs = settings.initialTaskDelayMs;
    const start = (intervalMs: number, firstMs: number, run: () => Promise<void>): void => {
      this.#tasks.push(new PeriodicTask(clock, { delayMs: firstMs, intervalMs }, run));
    };
    start(settings.retentionCheckIntervalMs, delayMs, async () => {
      await this.deleteOldSegments();
      await this.#forEachLog((log) =>
        log.checks.checkFiles([log.segments[0]!, log.segments.at(-1)!]),
      );
    });
    this.#parts.cleaner.start();
    start(settings.recoveryPointCheckpointIntervalMs, delayMs, () =>
      this.#checkpointAll("recoveryPoints"),
    );
    start(settings.logStartCheckpointIntervalMs, delayMs, async () => {
      await this.#parts.saveInventories();
      await this.#checkpointAll("logStartOffsets");
    });
    const highWatermarkMs = settings.highWatermarkCheckpointIntervalMs;
    start(highWatermarkMs, highWatermarkMs, async () => {
      await this.#checkpointAll("highWatermarks");
      // Flushes in the background move the recovery points. The newer the checkpoint, the less
      // recovery has to read.
      await this.#checkpointAll("recoveryPoints");
      await this.#syncNames();
      await this.#forEachLog((log) => log.checks.checkAppends());
      await this.#parts.saveInventories();
      this.#parts.reserves.forEach((reserve) => reserve.hold());
    });
    const expiryMs = settings.producerIdExpirationCheckIntervalMs;
    start(expiryMs, expiryMs, () =>
      this.#forEachLog((log) => log.removeExpiredProducers(clock.nowMs())),
    );
  }

  /** Long work ends at its next step from now on. */
  interrupt(): void {
    this.#isClosing = true;
  }

  /** Resolves when no periodic task runs any more. */
  async stop(): Promise<void> {
    await Promise.all(this.#tasks.map((task) => task.stop()));
  }

  async deleteOldSegments(): Promise<number> {
    let count = 0;
    // So all logs share one write of the inventory.
    await this.#forEachLog((log) =>
      log.retention.unlistOldSegments(this.#environment.clock.nowMs(), UNLISTED_SEGMENTS_MAX),
    );
    await this.#forEachLog(async (log) => {
      const isQuiet = this.#checkedEnds.get(log) === log.logEndOffset;
      if (isQuiet) log.freeUnusedBlocks();
      this.#checkedEnds.set(log, log.logEndOffset);
      count += await this.#applyRetention(log);
      if (!this.#isClosing) log.retention.rollIfExpired(this.#environment.clock.nowMs());
    });
    this.lastSuccessMs = this.#environment.clock.monotonicMs();
    return count;
  }

  holds(): Iterable<HeldWork | undefined> {
    const { clock } = this.#environment;
    return holdsOfLogs(this.#parts.logs.values(), (log) => log.retention.hold(clock.nowMs()));
  }

  /** Frees unused blocks and all that retention does not keep, because the disk of the directory is full. */
  async makeSpace(directory: LogDirectory): Promise<void> {
    await this.#forEachLog(async (log) => {
      if (log.directory !== directory) return;
      log.freeUnusedBlocks();
      await this.#applyRetention(log, true);
    });
  }

  /** Applies retention to a log before the next periodic check. */
  async applyRetentionSoon(log: Log | undefined): Promise<void> {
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
    if (isDiskFull) log.retention.expireUncopied(clock.nowMs());
    if (log.config.tiered) await log.retention.prepare();
    let count = 0;
    while (!this.#isClosing) {
      if (log.listing.unlistedCount === 0)
        log.retention.unlistOldSegments(clock.nowMs(), UNLISTED_SEGMENTS_MAX, isDiskFull);
      const unlisting = isDiskFull ? undefined : log.listing.save();
      if (unlisting !== undefined) await unlisting;
      const deleted = log.deleteOldSegments(
        clock.nowMs(),
        Math.min(SEGMENTS_PER_TURN, Math.max(1, log.listing.unlistedCount)),
        isDiskFull,
      );
      const saving = log.retention.saveAwaitedSnapshots();
      const hasMore = saving !== undefined && (await saving);
      if (deleted === 0 && !hasMore) break;
      count += deleted;
      await yieldToEventLoop(clock);
    }
    log.listing.keepFrom(0);
    if (count > 0) {
      const { name, logStartOffset, localStartOffset } = log;
      const local = log.config.tiered ? `, and on this disk at ${localStartOffset}` : "";
      logger.info(`deleted ${count} segments of ${name}; it starts at ${logStartOffset}${local}`);
    }
    return count;
  }

  /** Flushes new logs and leader epochs in the background. */
  async #syncNames(): Promise<void> {
    for (const log of this.#parts.logs.values()) {
      if (this.#isClosing) return;
      if (!log.hasUnsyncedNames || log.isOffline) continue;
      // The log directory handles a failure.
      await log.flushNames().catch(() => undefined);
    }
  }

  async #checkpointAll(kind: CheckpointKind): Promise<void> {
    for (const directory of this.#parts.logDirs)
      await this.#parts.checkpoints.write(directory, kind);
  }

  /** Calls `run` for every log. Other events are handled in between. */
  async #forEachLog(run: (log: Log) => void | Promise<void>): Promise<void> {
    const { clock } = this.#environment;
    let count = 0;
    for (const log of this.#parts.logs.values()) {
      if (this.#isClosing) return;
      await run(log);
      if (++count % LOGS_PER_TURN === 0) await yieldToEventLoop(clock);
    }
  }
}
