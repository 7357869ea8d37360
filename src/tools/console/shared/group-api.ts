/** Types of the console's API for groups, their members and their offsets. */

import type { FailureNote } from "../../../libraries/client/failures/commit-note.ts";
import type { MessageRow } from "./message-api.ts";
import type { Counted } from "./upper-bounds.ts";
import type { StreamHealth } from "../../../libraries/client/admin/stream-programs/program-types.ts";
import type { CaptureHealth } from "../../admin/capture-health.ts";

export interface GroupRow extends Counted {
  readonly name: string;
  readonly type: "classic" | "consumer" | "share" | "streams" | "unknown";
  readonly state: string;
  readonly members?: number;
  readonly topics: readonly string[];
  /** Records after the committed offsets; for a share group those that are not acknowledged. */
  readonly lag?: number;
  /** This user may list the group, but not describe it. */
  readonly isNotAllowed?: true;
  /** Change of the lag per second over the last ten seconds. */
  readonly lagTrend?: number;
  /** The lag has grown for a minute. */
  readonly isFallingBehind?: true;
  readonly isStuck: boolean;
  /** In an assigned partition, the same record has been the next one for 30 seconds. */
  readonly isStalled?: true;
  /** Whether the group is stuck and its members restart repeatedly. It may have no members most of the time. */
  readonly isRestarting: boolean;
  /**
   * When the oldest record was written that the group has not read, to a few percent of its age. Missing without lag, and
   * until it is known. A record of the last minute may be younger than this says.
   */
  readonly oldestMs?: number;
  /** That record is older than the limit for the group. */
  readonly isLate: boolean;
  /** The record that has been failing longest, as the group's commits report it. Only Moldau's client reports one. */
  readonly failure?: GroupFailure;
  /** The keys that wait in a worker with `order: "key"`. The lag counts from the oldest, while the other keys continue. */
  readonly waitingKeys?: number;
  /** Present if this is the group of a program of `moldau/streams`. */
  readonly program?: StreamHealth;
  /** Present if this is the group of a capture of `moldau/postgres`, which has neither members nor lag. */
  readonly capture?: CaptureHealth;
}
export interface GroupFailure extends FailureNote {
  readonly topic: string;
  readonly partition: number;
  /** The number of the group's partitions that have a failing record. */
  readonly partitions: number;
}
export interface GroupRows {
  readonly atMs: number;
  readonly changed: readonly GroupRow[];
  readonly removed: readonly string[];
}

/** `GET /api/groups/:name`. `DELETE /api/groups/:name`. */
export interface GroupDetail extends GroupRow {
  readonly protocol: string;
  readonly assignor: string;
  readonly coordinator: number;
  readonly memberRows: readonly MemberRow[];
  readonly partitionRows: readonly GroupPartition[];
  /** Only of share groups with a dead letter topic. It changes when their letters may have changed. */
  readonly lettersVersion?: string;
  /** Only of streams groups. */
  readonly subtopologies?: readonly Subtopology[];
}
/** A connected part of the topology of a streams group, with the number of its tasks that members have. */
export interface Subtopology {
  readonly subtopologyId: string;
  readonly sources: readonly string[];
  readonly sinks: readonly string[];
  readonly changelogs: readonly string[];
  readonly active: number;
  readonly standby: number;
  /** Empty if no member has described the topology (KIP-1331). */
  readonly nodes: readonly TopologyNode[];
}
export interface TopologyNode {
  readonly name: string;
  /** That a source reads, or that a sink writes. */
  readonly topics: readonly string[];
  readonly stores: readonly string[];
  /** Names of the next nodes. */
  readonly successors: readonly string[];
}
export interface MemberRow {
  readonly memberId: string;
  readonly instanceId?: string;
  readonly clientId: string;
  readonly host: string;
  readonly software?: string;
  readonly assignment: readonly { readonly topic: string; readonly partition: number }[];
}
export interface GroupPartition extends Counted {
  readonly topic: string;
  readonly partition: number;
  /** For a share group its start offset: the first record that is not acknowledged. */
  readonly committed?: number;
  readonly startOffset?: number;
  readonly endOffset?: number;
  readonly lag?: number;
  /** For a share group: how many members read the partition. `memberId` and `clientId` are those of one. */
  readonly readers?: number;
  readonly memberId?: string;
  readonly clientId?: string;
  /** Offset of the member's last fetch. Known only for Moldau. */
  readonly fetchOffset?: number;
  readonly lastFetchMs?: number;
  readonly lastCommitMs?: number;
  /** When the next record was written, as in {@link GroupRow.oldestMs}. */
  readonly nextRecordMs?: number;
  /** Set in the group's dead letter topic, whose lag is not part of the group's. */
  readonly isDeadLetterTopic?: true;
  /** Set in the dead letter topic of a share group. The offsets are those of its rerun group. */
  readonly hasReruns?: true;
  readonly verdict: Verdict;
}
/** Why a group makes progress in a partition, or why not. */
export interface Verdict {
  readonly kind:
    | "well"
    | "catching-up"
    | "no-member"
    | "never-fetches"
    | "never-commits"
    | "never-acknowledges"
    | "same-offset"
    | "failing"
    | "rebalancing"
    | "open-transaction"
    | "out-of-range"
    | "unknown";
  /** One sentence, shown on the page. */
  readonly text: string;
  /** For a failure that the group reports: how to get past the record. */
  readonly remedy?: string;
  /** For `same-offset`: the offset that the member fetches again and again, and the record there. Likewise for `never-acknowledges` and `failing`. */
  readonly offset?: number;
  readonly record?: MessageRow;
  /** For `rebalancing`: the members that have not rejoined yet. Known only for Moldau. */
  readonly waitingFor?: readonly string[];
}
/** `GET /api/groups/:name/history`: lag and events of the last hour, as far as they were recorded. */
export interface GroupHistory {
  readonly samples: readonly {
    readonly atMs: number;
    readonly lag: number;
    readonly committed: number;
    /** The lag between the sample before and this one is unknown. */
    readonly isAfterGap?: true;
  }[];
  readonly events: readonly {
    readonly atMs: number;
    readonly kind: "joined" | "left" | "rebalance" | "reset" | "state";
    readonly text: string;
  }[];
}
