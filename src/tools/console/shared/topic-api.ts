/** Types of the console's API for topics and their partitions. */

import type { GroupRow } from "./group-api.ts";
import type { NoteRevision } from "./topic-note.ts";
import type { Counted } from "./upper-bounds.ts";

export interface TopicRow extends NoteRevision, Counted {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  /** The stream program that owns this internal topic. */
  readonly program?: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly records?: number;
  readonly sizeBytes?: number;
  /** Rates are per second. They are missing until two samples in a row have the offsets. */
  readonly inRecords?: number;
  readonly inBytes?: number;
  /** -1 for no limit. */
  readonly retentionMs?: number;
  readonly retentionBytes?: number;
  readonly cleanupPolicy?: string;
  /** Figures that are missing because this user may not see them. */
  readonly notAllowed: readonly ("size" | "settings")[];
  readonly groups: number;
  /** The lag of the groups that the user sees. It is missing if one group's lag is unknown, or if all groups may be hidden. */
  readonly lag?: number;
  readonly underReplicated: number;
  /** The number of partitions without a leader, which nobody can read or write. */
  readonly leaderless: number;
  /** The number of partitions with a damaged replica. It is missing if it is unknown. */
  readonly damaged?: number;
  readonly labels: readonly string[];
}
export interface TopicRows {
  readonly atMs: number;
  readonly changed: readonly TopicRow[];
  readonly removed: readonly string[];
}

/** `GET /api/topics/:name`. */
export interface TopicDetail extends TopicRow {
  /** The cause and the remedy for the first damaged replica on each broker. */
  readonly damage?: readonly {
    readonly title: string;
    readonly why: string;
    readonly remedy: string;
  }[];
  readonly partitionRows: readonly PartitionRow[];
  readonly groupRows: readonly Pick<GroupRow, "name" | "state" | "lag" | "upperBounds">[];
}
export interface PartitionRow extends Counted {
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** The brokers whose replica is known to be damaged, if there are any. */
  readonly damagedReplicas?: readonly number[];
  readonly startOffset?: number;
  readonly endOffset?: number;
  readonly records?: number;
  readonly sizeBytes?: number;
  readonly inRecords?: number;
  /** Time of the newest record. */
  readonly lastRecordMs?: number;
  /** Only in a tiered topic. */
  readonly tiering?: TieringRow;
}
/** Where the records of a partition are. A record can be both local and in the bucket. */
export interface TieringRow {
  readonly localStartOffset?: number;
  readonly lastTieredOffset?: number;
  readonly localRecords?: number;
  readonly tieredRecords?: number;
  /** Not uploaded yet, including those of the active segment. */
  readonly pendingRecords?: number;
}
