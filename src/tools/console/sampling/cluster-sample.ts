import type { RecordCounts } from "../../../common/core/counts/record-counts.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { GroupFailure, GroupRow } from "../shared/group-api.ts";
import type { StreamHealth } from "../../../libraries/client/admin/stream-programs/program-types.ts";
import type { NamedCaptureReport } from "../../admin/capture-health.ts";
import type { ClientAddress } from "./broker-insight.ts";

/** State of a partition at the time of a sample. */
export interface PartitionSample {
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly startOffset: number;
  readonly endOffset: number;
  readonly counts?: RecordCounts;
  /** No leader has told the offsets yet, and both are 0. */
  readonly isUnknown?: true;
  /** The leader has not answered, so the offsets are those of an earlier sample. */
  readonly isStale?: true;
}

export interface TopicSample {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  /** The number of replicas after the running moves. */
  readonly replicationFactor?: number;
  /** The number of partitions with a replica out of sync that no move is adding. */
  readonly underReplicated?: number;
  readonly partitions: readonly PartitionSample[];
}

export interface GroupSample {
  readonly name: string;
  readonly type: GroupRow["type"];
  readonly state: string;
  readonly members: number;
  /** The client of each member. Missing until the group was described. */
  readonly clients?: readonly ClientAddress[];
  /** How often members were seen to join it while it was empty. */
  readonly starts: number;
  /** Partitions assigned to its members, by topic. The group may not have committed an offset there yet. */
  readonly reads: ReadonlyMap<string, readonly number[]>;
  /** Hash of the assignment: changes if a partition moves to another member. Empty until the group was described. */
  readonly assignmentHash: string;
  /** Committed offsets: topic → partition → offset. For a share group its start offsets. */
  readonly committed: ReadonlyMap<string, ReadonlyMap<number, number>>;
  /** For a share group: the records that are not acknowledged, as the broker counts them (KIP-1226). */
  readonly shareLags?: ReadonlyMap<string, ReadonlyMap<number, number>>;
  /** For a share group: its partitions without a known position. */
  readonly unstarted?: readonly TopicPartition[];
  /** The group's dead letter topics. It skips most of their records, so they add nothing to its lag. */
  readonly deadLetterTopics?: readonly string[];
  /** Set if the reruns of a share group cannot be read, so that its lag is unknown. */
  readonly lacksReruns?: true;
  readonly failure?: GroupFailure;
  readonly capture?: NamedCaptureReport;
  /** For a worker with `order: "key"`: how many keys wait, and the sum of the offsets that the other keys have reached. */
  readonly waiting?: { readonly keys: number; readonly doneSum: number };
  /** Why the offsets are missing: the coordinator has not told them yet, or not for this user. */
  readonly missing?: "unknown" | "not allowed";
}

/** State of the whole cluster at one time. */
export interface ClusterSample {
  readonly atMs: number;
  /** It is the first sample, or the first one after an outage or a suspension of this process. */
  readonly isAfterGap?: true;
  readonly topics: readonly TopicSample[];
  readonly groups: readonly GroupSample[];
  /** The stream programs by name, including those whose group has expired. */
  readonly programs?: ReadonlyMap<string, StreamHealth>;
}

/** How long a topic keeps its records; -1 means no limit. */
export interface TopicRetention {
  readonly ms: number;
  readonly bytes: number;
  readonly cleanupPolicy: string;
  readonly isTiered: boolean;
}

/** The retention of each topic whose settings were fetched. */
export type Retentions = ReadonlyMap<string, TopicRetention | "not allowed">;
