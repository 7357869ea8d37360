import type { Cluster } from "../../cluster/cluster.ts";
import type { ConsumerMetrics } from "../../diagnostics/client-metrics.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { ResolvedOptions } from "../consumer-options.ts";
import type { KeyProgress } from "./partition-progress.ts";
import type { ReadHistory } from "./read-history.ts";
import type { RecordBuffer } from "./record-buffer.ts";

/** How a library above the client changes the way in which its consumer reads. */
export interface ReadingRules {
  /** Where a topic is read from without a committed offset, and after an offset that is not in the log. */
  startOf?(topic: string): "earliest" | "latest";
  /** Where a partition is read from without a committed offset, in place of the option `from`. */
  offsetWithoutCommit?(topic: string, partition: number): number | undefined;
  /**
   * Whether a broker gets its next Fetch only when the records of the last one are processed, and their partitions are
   * no longer held. Then no waiting Fetch delays records that have to be read again. The first Fetch of a partition
   * does not wait for this.
   */
  readonly fetchesInRounds?: boolean;
  /** As in Kafka's other clients, a group begins at the end each time until the program has made its first commit. */
  readonly mayNeverCommit?: boolean;
  /** How long `until: "end"` waits for an open transaction. With 0, the end is the last stable offset. */
  readonly transactionWaitMs?: number | undefined;
  /** What earlier runs of the same consumer have read. */
  readonly history?: ReadHistory;
  /** The position was moved because the log does not have it: it was out of range, truncated, or of a deleted topic. */
  onReset?(partition: AssignedPartition): void;
  /** For a worker with `order: "key"`: keeps the unfinished records of a partition that was just assigned. */
  keysOf?(partition: AssignedPartition): KeyProgress;
  /** A Fetch begins. The result is called when it has ended, with the error if it failed. */
  onFetch?(nodeId: number): (error?: unknown) => void;
}

/** The state that the parts of one consumer share. */
export interface ReadingContext {
  readonly cluster: Cluster;
  /** A Fetch holds up later requests, so consumers have their own connections. */
  readonly channel: string;
  readonly options: ResolvedOptions;
  readonly rules?: ReadingRules;
  /** The dead letter topic, which the group reads from its beginning whatever the options say. */
  readonly deadLetter?: string | undefined;
  readonly metrics: ConsumerMetrics;
  /** The partitions that this consumer reads, by `topic-partition`. */
  readonly partitions: ReadonlyMap<string, AssignedPartition>;
  readonly buffer: RecordBuffer;
  readonly history: ReadHistory;
  /** Called when partitions without a committed offset have got a `start`. */
  readonly onStartToSave?: (() => void) | undefined;
  /** Aborted when the consumer is closed. */
  readonly closing: AbortSignal;
  /** Whether an error waits for the program. Nothing is retried until the program asks for records again. */
  readonly isFailing: boolean;
  /** Whether a loop waits for records. */
  readonly isWaitedFor?: boolean;
  /** Ends the loop with an error. */
  fail(error: unknown): void;
  /** Requests metadata of the topic. */
  lookUpLeaders(topic: string): void;
  /** Finds positions for partitions that need one. */
  lookUpOffsets(): void;
  /** Whether the client's metadata has a newer topic under the name that this partition was read from. */
  isReplaced?(partition: AssignedPartition): boolean;
  /** Fetches partitions that could not be fetched before. */
  requestRecords(): void;
}
