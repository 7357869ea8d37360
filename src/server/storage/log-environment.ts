import type { Semaphore } from "../../common/core/semaphore.ts";
import type { Clock } from "../../common/platform/clock.ts";
import type { Disk } from "../../common/platform/disk.ts";
import type { Random } from "../../common/platform/random.ts";
import type { Logger } from "../../common/logging/logger.ts";
import type { BackgroundRenames } from "./cleaner/background-renames.ts";
import type { LogDirectory } from "./directories/log-directory.ts";
import type { Reserves } from "./disk-space/log-space.ts";
import type { WriteThrottle } from "./flushing/write-throttle.ts";
import type { OpenFiles } from "./segments/open-files.ts";
import type { PrefetchedReads } from "./reading/prefetched-reads.ts";
import type { ReadBuffers } from "./reading/read-buffers.ts";
import type { TailCache } from "./reading/tail-cache.ts";
import type { DamageCounts } from "./damage/damage-events.ts";
import type { Inventory } from "./inventory/inventory.ts";

/** A log with bytes that are not flushed. */
export interface UnflushedLog {
  readonly unflushedBytes: number;
  readonly isOffline: boolean;
  readonly throttle: WriteThrottle;
  flush(options: { readonly complete: boolean }): Promise<void>;
}

/** A log with its offsets after a truncation. */
export interface TruncatedLog {
  readonly name: string;
  readonly directory: LogDirectory;
  readonly logStartOffset: number;
  readonly safeRecoveryPoint: number;
}

/** What all logs of a node share. */
export interface LogEnvironment {
  readonly disk: Disk;
  readonly renames: BackgroundRenames;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly openFiles: OpenFiles;
  readonly reserves: Reserves;
  readonly readBuffers: ReadBuffers;
  readonly tailCache: TailCache;
  /** Has a permit for each byte of the reads that wait for the disk. */
  readonly coldReads: Semaphore;
  readonly prefetched: PrefetchedReads;
  /** `producer.id.expiration.ms`, which changes while the node runs. */
  producerIdExpirationMs: number;
  /** Deletes files, which have their `.deleted` names already, after a delay. */
  unlinkLater(directory: LogDirectory, paths: readonly string[], delayMs: number): void;
  /**
   * Resolves when the names in a log directory are on the disk. Calls made meanwhile share one
   * sync.
   */
  readonly syncDirectory: (directory: LogDirectory) => Promise<void>;
  throttleOf(directory: LogDirectory): WriteThrottle;
  /** Limits the logs that flush at the same time, because each keeps a file open meanwhile. */
  readonly flushes: Semaphore;
  /** Has one permit, so that the long flushes of rolled segments leave a thread to the syncs of the metadata log. */
  readonly largeFlushes: Semaphore;
  /** The log has `bytes` more that are not flushed. */
  onUnflushed(log: UnflushedLog, bytes: number): void;
  /** Limits the truncations that sync at the same time, so that other syncs do not queue behind thousands. */
  readonly truncations: Semaphore;
  /** Writes the checkpoints on other threads, if they are ahead of the log. */
  lowerCheckpoints(log: TruncatedLog): Promise<void>;
  readonly damageCounts: DamageCounts;
  /** The damage of the log with this name has changed. */
  onDamage(name: string): void;
  /** Retention may delete more of the log with this name now. */
  onRetentionDue(name: string): void;
  /** The log is being truncated, and its recovery point has moved back. */
  onTruncated(log: TruncatedLog): void;
  inventoryOf(directory: LogDirectory): Inventory;
  /** Resolves when the checkpoint has the present log starts. The directory handles a failure. */
  checkpointLogStarts(directory: LogDirectory): Promise<void>;
}
