import type { LogConfig } from "../config/log-config.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Uuid } from "../core/uuid.ts";
import type { LeaderEpochCache } from "./leader-epoch-cache.ts";
import type { LogDirectory } from "./directories/log-directory.ts";
import type { LogProducers } from "./producers/log-producers.ts";
import type { SentRegions } from "./regions/sent-regions.ts";
import type { LogSegment, SegmentPlace } from "./segments/log-segment.ts";
import type { LogSegments } from "./segments/log-segments.ts";
import type { DamageMarker } from "./damage/damage-marker.ts";

/** The parts of a log that was loaded or created. */
export interface LogParts {
  readonly topicPartition: TopicPartition;
  readonly topicId: Uuid | undefined;
  readonly directory: LogDirectory;
  readonly folder: string;
  readonly config: LogConfig;
  readonly place: SegmentPlace;
  readonly segments: LogSegments;
  readonly epochs: LeaderEpochCache;
  readonly producers: LogProducers;
  readonly sent: SentRegions;
  readonly marker: DamageMarker | undefined;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly recoveryPoint: number;
  /** Its folder, the names in it and its metadata file may not be on the disk. */
  readonly namesUnsynced: boolean;
  /** A clean stop has synced the folder itself and its metadata file, although the log is recovered. */
  readonly isFolderSynced?: boolean;
  /** Bytes that recovery found and that may not be on the disk. */
  readonly unflushedBytes: number;
  /** The segments with these bytes. */
  readonly unsynced: readonly LogSegment[];
}
