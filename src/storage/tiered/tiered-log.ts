import type { LogConfig } from "../../config/log-config.ts";
import type { LogDirectory } from "../directories/log-directory.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogTruncation } from "../log-truncation.ts";
import type { CachedLog } from "../page-cache.ts";
import type { SnapshotEntry } from "../producers/producer-entry.ts";
import type { LogSegment } from "../segments/log-segment.ts";
import type { LogListing } from "../inventory/log-listing.ts";

/** The members of a log that the files of this folder and retention use. */
export interface TieredLog extends CachedLog {
  readonly name: string;
  readonly folder: string;
  readonly directory: LogDirectory;
  readonly config: LogConfig;
  readonly isOffline: boolean;
  readonly segments: readonly LogSegment[];
  readonly leaderEpochs: LeaderEpochCache;
  readonly truncation: LogTruncation;
  readonly listing: LogListing;
  readonly pins: { producersAt(offset: number): Promise<readonly SnapshotEntry[] | undefined> };
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly recoveryPoint: number;
  readonly safeRecoveryPoint: number;
  flush(options?: { readonly complete?: boolean }): Promise<void>;
  advanceLogStartOffset(offset: number): void;
  truncateFullyAndStartAt(offset: number): void;
}
