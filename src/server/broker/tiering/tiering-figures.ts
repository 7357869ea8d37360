import type { MoldauError } from "../../../common/core/errors.ts";
import type { OffsetRange, TopicIdPartition } from "../../tiering/catalogue/remote-segment.ts";
import type { Loss } from "../../tiering/tasks/lost-records.ts";
import type { TieringCounts } from "../../tiering/tasks/task-context.ts";

/** Metrics of one replica of a tiered partition on this broker. */
export interface PartitionFigures extends TopicIdPartition {
  readonly isLeader: boolean;
  readonly logStartOffset: number;
  readonly localStartOffset: number;
  /** Metrics of the segments in the bucket, or `undefined` while the catalogue is loading. */
  readonly remote: RemoteFigures | undefined;
  /** How long the next segment has been due for its copy, or 0 if none is due. Only the leader sets it. */
  readonly copyWaitingMs: number;
  /** The records in the bucket that the log lacks. Only the leader sets it. */
  readonly loss: Loss | undefined;
  /** The first offsets of the log that are neither on disk nor in a listed segment. Only the leader sets it. */
  readonly missing: OffsetRange | undefined;
  /** The error of the last copy or deletion, until one succeeds. */
  readonly failure: MoldauError | undefined;
}

export interface RemoteFigures {
  /** Total size of all finished segments. Segments of different leaders may overlap. */
  readonly sizeBytes: number;
  readonly segments: number;
  /** The highest tiered offset, or −1 if nothing is tiered. */
  readonly highestOffset: number;
  /** The closed segments that are not in the bucket yet; 0 with `remote.log.copy.disable`. */
  readonly copyLagSegments: number;
  readonly copyLagBytes: number;
  /** The segments whose deletion has begun, including those that a backup still needs. */
  readonly deleteLagSegments: number;
  readonly deleteLagBytes: number;
}

export interface TaskFigures {
  /** Runs that have failed since the start. */
  readonly errors: number;
  /** Tasks whose last run failed, and the error of one of them. */
  readonly failing: number;
  readonly failure: MoldauError | undefined;
}

export interface TieringFigures extends Readonly<TieringCounts> {
  /** The total time that copies have waited for their quota. */
  readonly copyThrottledMs: number;
  readonly copy: TaskFigures;
  readonly deletion: TaskFigures;
  /** The tasks that create, read and repair `__remote_log_metadata`. */
  readonly metadata: TaskFigures;
}
