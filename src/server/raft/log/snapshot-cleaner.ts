import type { Clock, Timer } from "../../../common/platform/clock.ts";
import { isTemporaryDiskError } from "../../../common/platform/disk-problem.ts";
import type { Log } from "../../storage/log.ts";
import { isDamageError } from "../damage/folder-inspection.ts";
import type { Finding } from "../damage/loss.ts";
import type { OffsetAndEpoch } from "../epochs.ts";
import type { MetadataDirectory } from "./metadata-directory.ts";

/** How long snapshots and the log below them are kept (`metadata.max.retention.*`). */
export interface SnapshotRetention {
  /** The maximum size of the log and its snapshots together. A negative value sets no limit. */
  readonly bytes: number;
  /** Negative: no bound. */
  readonly ms: number;
}

const CLEAN_INTERVAL_MS = 60_000;

/**
 * Deletes old snapshots and the log below the oldest one that is left. The newest snapshot is never deleted.
 */
export class SnapshotCleaner {
  readonly #directory: MetadataDirectory;
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #retention: SnapshotRetention;
  readonly #mayClean: () => boolean;
  readonly #onDamage: ((finding: Finding) => void) | undefined;
  readonly #onStartMoved: (offset: number) => void;
  readonly #onFailure: (error: unknown) => void;
  readonly #timestamps = new Map<number, number>();
  #timer: Timer | undefined;

  constructor(
    directory: MetadataDirectory,
    log: Log,
    options: {
      readonly clock: Clock;
      readonly retention: SnapshotRetention;
      /** False while the newest snapshot or the log is known to be damaged. */
      readonly mayClean?: () => boolean;
      readonly onDamage?: (finding: Finding) => void;
      readonly onStartMoved: (offset: number) => void;
      readonly onFailure: (error: unknown) => void;
    },
  ) {
    this.#directory = directory;
    this.#log = log;
    this.#clock = options.clock;
    this.#retention = options.retention;
    this.#mayClean = options.mayClean ?? (() => true);
    this.#onDamage = options.onDamage;
    this.#onStartMoved = options.onStartMoved;
    this.#onFailure = options.onFailure;
  }

  start(): void {
    this.#timer = this.#clock.setTimer(CLEAN_INTERVAL_MS, () => {
      this.start();
      try {
        if (this.#mayClean()) this.clean();
      } catch (error) {
        // The disk is full or too many files are open: the next run tries again.
        if (!isTemporaryDiskError(error)) this.#onFailure(error);
      }
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  written(id: OffsetAndEpoch, timestampMs: number): void {
    this.#timestamps.set(id.offset, timestampMs);
  }

  /** Deletes the snapshots that exceed the retention. */
  clean(): void {
    const snapshots = this.#directory.snapshots();
    while (snapshots.length >= 2 && this.#mayGo(snapshots)) {
      const oldest = snapshots.shift()!;
      const next = snapshots[0]!;
      this.#timestamps.delete(oldest.offset);
      this.#log.advanceLogStartOffset(next.offset);
      this.#log.deleteOldSegments(this.#clock.nowMs());
      this.#directory.delete(oldest);
      this.#onStartMoved(this.#log.logStartOffset);
    }
  }

  #mayGo(snapshots: readonly OffsetAndEpoch[]): boolean {
    const { bytes, ms } = this.#retention;
    if (bytes >= 0) {
      let total = this.#log.sizeBytes;
      for (const id of snapshots) total += this.#directory.sizeOf(id);
      if (total > bytes) return true;
    }
    if (ms < 0) return false;
    const oldest = snapshots[0]!;
    try {
      return this.#clock.nowMs() - this.#timestampOf(oldest) > ms;
    } catch (error) {
      if (this.#onDamage === undefined || !isDamageError(error)) throw error;
      this.#onDamage({ path: this.#directory.pathOf(oldest), reason: "it cannot be read" });
      return false;
    }
  }

  #timestampOf(id: OffsetAndEpoch): number {
    const timestamp = this.#timestamps.getOrInsertComputed(
      id.offset,
      () => this.#directory.read(id).lastContainedLogTimestampMs,
    );
    return timestamp;
  }
}
