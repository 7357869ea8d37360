import { resolveOptions } from "../../../client/consumer/consumer-options.ts";
import { ConsumerCore } from "../../../client/consumer/core/consumer-core.ts";
import { isLagKnown } from "../../../client/consumer/core/known-lag.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { kafkaError, type KafkaError } from "../../../client/errors/errors.ts";
import { KIB, MIB } from "../../../client/options/kinds.ts";
import { READ_LARGE_BATCHES } from "../../../client/options/topic-limits.ts";
import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import { TopicSelection } from "../../../client/reading/topic-selection.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { RuntimeContext } from "../context.ts";

/**
 * The prefetch budget, which is divided among the partitions. Each partition buffers at most two of its
 * shares.
 */
const FETCH_BYTES = 16 * MIB;
const PARTITION_BYTES_MIN = 64 * KIB;
/** The wait is short, because a new partition must wait until the current Fetch returns. */
const FETCH_WAIT_MS = 200;
/** The client finds elections itself. This refresh finds the other changes of a topic, such as a new id. */
const METADATA_EVERY_MS = 10_000;

/** Fetches committed records of any partitions. The caller chooses the partition of the next record. */
export class Reader extends ConsumerCore {
  readonly #wake: () => void;

  /** `expected` are the partitions that the reader may have to read. */
  constructor({ cluster, wake }: RuntimeContext, expected: readonly TopicPartition[]) {
    const shareBytes = Math.min(
      MIB,
      Math.max(PARTITION_BYTES_MIN, Math.floor(FETCH_BYTES / expected.length)),
    );
    const options = {
      ...READ_LARGE_BATCHES,
      onOutOfRange: "fail",
      fetchWaitMs: FETCH_WAIT_MS,
      fetchPartitionMaxBytes: shareBytes,
      prefetchPartitionBytes: shareBytes,
      // With a shared limit, full partitions could take the space of the partition that their task waits for.
      prefetchMaxBytes: Infinity,
    } as const;
    const topics = [...new Set(expected.map(({ topic }) => topic))];
    const selection = new TopicSelection(topics.length > 0 ? topics : /^$/);
    super(
      cluster,
      selection,
      resolveOptions(options, cluster.rack),
      cluster.metrics.addConsumer(undefined, undefined),
    );
    this.#wake = wake;
    if (topics.length > 0) this.tracker.follow(topics, METADATA_EVERY_MS);
  }

  override wakeLoop(): void {
    this.#wake();
  }

  /** Reads from an offset, or from the start of the log. */
  open(where: TopicPartition, offset: number | undefined, leaderEpoch = -1): AssignedPartition {
    this.add([where], offset === undefined ? "earliest" : { offset });
    const partition = this.assigned(where);
    if (offset !== undefined) {
      partition.moveTo(offset, leaderEpoch);
      partition.wanted = undefined;
      this.requestRecords();
    }
    return partition;
  }

  /**
   * Returns the next record. After the last one it throws the partition's error, unless {@link isOutOfRange}.
   */
  next(partition: AssignedPartition): ConsumerRecord | undefined {
    const record = this.buffer.takeFrom(partition, true);
    if (record !== undefined) return record;
    if (partition.failure !== undefined && !isOutOfRange(partition))
      throw withRemedy(partition.failure);
    // The buffer wakes the loop only for partitions that are not in its queue.
    this.buffer.dequeue(partition);
    return undefined;
  }

  /** The unread offsets for a status, or `undefined` unless the brokers have recently answered. */
  currentLag(partitions: readonly AssignedPartition[]): number | undefined {
    return partitions.every((one) => isLagKnown(this, one)) ? fetchLag(partitions) : undefined;
  }

  override remove(partitions: readonly AssignedPartition[]): void {
    for (const partition of partitions) this.buffer.dequeue(partition);
    super.remove(partitions);
  }

  override close(): Promise<void> {
    this.cluster.metrics.remove(this.metrics);
    return super.close();
  }
}

function withRemedy(failure: KafkaError): KafkaError {
  const { code, errorCode, context, retriable, message } = failure;
  if (code !== "INCONSISTENT_TOPIC_ID") return failure;
  const remedy =
    "Start the program again. If it cannot continue without the former records, its start says what to do.";
  return kafkaError(message, { code, errorCode, context, retriable, remedy });
}

/** Whether the leader's log lacks the position. */
export function isOutOfRange({ failure }: AssignedPartition): boolean {
  return failure?.code === "OFFSET_OUT_OF_RANGE" || failure?.code === "LOG_TRUNCATED";
}

/** The number of unread offsets as of the last responses, or `undefined` before the first response. */
export function fetchLag(partitions: readonly AssignedPartition[]): number | undefined {
  if (partitions.some(({ highWatermark }) => highWatermark < 0)) return undefined;
  return partitions.reduce(
    (sum, partition) => sum + Math.max(0, partition.highWatermark - partition.position),
    0,
  );
}
