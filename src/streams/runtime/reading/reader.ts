import { resolveOptions } from "../../../client/consumer/consumer-options.ts";
import { ConsumerCore } from "../../../client/consumer/core/consumer-core.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { kafkaError, type KafkaError } from "../../../client/errors.ts";
import { KIB, MIB } from "../../../client/options/kinds.ts";
import { READ_LARGE_BATCHES } from "../../../client/options/topic-limits.ts";
import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import { TopicSelection } from "../../../client/reading/topic-selection.ts";
import type { TopicPartition } from "../../../core/topic-partition.ts";
import type { RuntimeContext } from "../context.ts";

/** Divided among the partitions. Each holds at most two of its shares. */
const FETCH_BYTES = 16 * MIB;
const PARTITION_BYTES_MIN = 64 * KIB;
/** A new partition waits this long for the Fetch that is under way. */
const FETCH_WAIT_MS = 200;
/** A former leader that is cut off from the cluster answers without an error, so only metadata shows the new one. */
const METADATA_EVERY_MS = 10_000;

/** Fetches committed records of any partitions. The caller chooses the partition of the next record. */
export class Reader extends ConsumerCore {
  readonly #wake: () => void;

  /** `expected` are the partitions that it may get to read. */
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
      // With a common limit, full partitions could take the space of the one that their task waits for.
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

  /** Throws the error of the partition after its records, unless {@link isOutOfRange}. */
  next(partition: AssignedPartition): ConsumerRecord | undefined {
    const record = this.buffer.takeFrom(partition, true);
    if (record !== undefined) return record;
    if (partition.failure !== undefined && !isOutOfRange(partition))
      throw withRemedy(partition.failure);
    // The buffer wakes the loop only for partitions that are not in its queue.
    this.buffer.dequeue(partition);
    return undefined;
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
    "Start the program again. If it cannot go on without the former records, its start says what to do.";
  return kafkaError(message, { code, errorCode, context, retriable, remedy });
}

/** Whether the leader's log lacks the position. */
export function isOutOfRange({ failure }: AssignedPartition): boolean {
  return failure?.code === "OFFSET_OUT_OF_RANGE" || failure?.code === "LOG_TRUNCATED";
}

/** The offsets that were not taken, as of the last responses; `undefined` before the first. */
export function lagOf(partitions: readonly AssignedPartition[]): number | undefined {
  if (partitions.some(({ highWatermark }) => highWatermark < 0)) return undefined;
  return partitions.reduce((sum, one) => sum + Math.max(0, one.highWatermark - one.position), 0);
}
