import { messageOf } from "../../../../common/core/errors.ts";
import { CompressionError } from "../../../../common/records/errors.ts";
import type { Logger } from "../../../../common/logging/logger.ts";
import type { Platform } from "../../../../common/platform/platform.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../../common/wire/backoff.ts";
import type { ConsumerMetrics } from "../../diagnostics/client-metrics.ts";
import type { KafkaError } from "../../errors/errors.ts";
import type { AssignedPartition, DamagedBatch } from "./assigned-partition.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { FetchedChunk } from "./fetched-chunk.ts";
import { isTooLarge, unreadableRecords } from "../../reading/unreadable-records.ts";

/** Damaged bytes are fetched at least this often, because the network may have damaged them. */
export const DAMAGED_FETCHES_MIN = 3;
/** How long they are fetched again. A repeated fetch makes the broker verify its file, and give way to a sound replica. */
export const REPAIR_WAIT_MS = 30_000;
const REPAIR_REMEDY =
  "Run `moldau cluster scrub`, so that the brokers repair their files, and follow the advice of `moldau cluster health`.";

interface BufferEnvironment {
  readonly platform: Pick<Platform, "clock" | "random">;
  readonly logger: Pick<Logger, "warn">;
}

export interface BufferListener {
  /** There may be a record or an error to take. */
  onFilled(): void;
  /** There is space for more records. */
  onDrained(): void;
}

/**
 * Records that were fetched and not taken yet. Partitions with records are in a queue. After one chunk the first
 * partition goes to the end of the queue, so that all get their turn.
 */
export class RecordBuffer {
  /** Bytes buffered for all partitions. */
  bytes = 0;
  /** The partition of the last record that {@link take} returned. */
  takenFrom: AssignedPartition | undefined;
  readonly #listener: BufferListener;
  readonly #metrics: ConsumerMetrics;
  readonly #environment: BufferEnvironment;
  readonly #row: AssignedPartition[] = [];
  #current: AssignedPartition | undefined;

  constructor(listener: BufferListener, metrics: ConsumerMetrics, environment: BufferEnvironment) {
    this.#listener = listener;
    this.#metrics = metrics;
    this.#environment = environment;
  }

  add(partition: AssignedPartition, chunk: FetchedChunk): void {
    partition.chunks.push(chunk);
    partition.bufferedBytes += chunk.sizeBytes;
    this.bytes += chunk.sizeBytes;
    this.enqueue(partition);
  }

  /** Sets an error that {@link take} throws after the partition's buffered records. */
  fail(partition: AssignedPartition, failure: KafkaError): void {
    partition.failure = failure;
    this.enqueue(partition);
  }

  /** The batch at the fetch offset is corrupt. It is fetched again for {@link REPAIR_WAIT_MS}, and is then an error. */
  awaitRepair(partition: AssignedPartition, cause: unknown): void {
    const { platform, logger } = this.#environment;
    const { offset, fetches, sinceMs } = this.#countDamage(partition);
    const nowMs = platform.clock.monotonicMs();
    if (fetches >= DAMAGED_FETCHES_MIN && nowMs - sinceMs >= REPAIR_WAIT_MS) {
      const skip = `If the records cannot be repaired, give them up with \`moldau topic accept-loss\`, or skip them with seek to ${offset + 1} or later.`;
      this.#giveUp(partition, cause, `${REPAIR_REMEDY} ${skip}`);
      return;
    }
    if (fetches > 1)
      partition.retryAtMs = nowMs + backoffMs(platform.random, fetches - 1, RETRY_BACKOFF);
    else
      logger.warn("a batch is corrupt, and is fetched again", {
        topic: partition.topic,
        partition: partition.partition,
        offset,
        reason: messageOf(cause),
      });
  }

  /** Adds a partition to the queue if it has records or an error. */
  enqueue(partition: AssignedPartition): void {
    const hasSome = partition.chunks.length > 0 || partition.failure !== undefined;
    if (!hasSome || partition.isQueued || partition === this.#current) return;
    if (!partition.isReadable) return;
    partition.isQueued = true;
    this.#row.push(partition);
    this.#listener.onFilled();
  }

  /** Removes a partition from the queue, for readers that only use {@link takeFrom}. */
  dequeue(partition: AssignedPartition): void {
    if (!partition.isQueued) return;
    partition.isQueued = false;
    this.#row.splice(this.#row.indexOf(partition), 1);
  }

  /** Takes no more records of a partition until {@link enqueue}. They stay in the buffer. */
  setAside(partition: AssignedPartition): void {
    if (this.#current === partition) this.#current = undefined;
  }

  /** Removes all records of a partition. */
  drop(partition: AssignedPartition): void {
    this.setAside(partition);
    if (partition.bufferedBytes === 0) return;
    this.bytes -= partition.bufferedBytes;
    partition.bufferedBytes = 0;
    partition.chunks.length = 0;
    this.#listener.onDrained();
  }

  /** Like {@link drop}, but first passes the markers behind the last record that was taken, so that the last commit can pass them too. */
  release(partition: AssignedPartition): void {
    try {
      partition.chunks.some((chunk) => chunk.skipToRecord());
    } catch {
      // The position stays before a damaged batch, and the next owner reports it.
    }
    this.drop(partition);
  }

  /** The next record of any partition, or `undefined`. Throws the error of a partition. */
  take(): ConsumerRecord | undefined {
    for (;;) {
      const partition = (this.#current ??= this.nextPartition());
      if (partition === undefined) return undefined;
      const record = this.takeFrom(partition, false);
      if (record !== undefined) {
        this.takenFrom = partition;
        return record;
      }
      if (this.#current === partition) this.#current = undefined;
      this.enqueue(partition);
    }
  }

  /** The next record of a partition that the caller may hold. At the end of a chunk it returns none, so that others get their turn. */
  takeNext(partition: AssignedPartition): ConsumerRecord | undefined {
    const record = this.takeFrom(partition, false);
    if (record !== undefined) return record;
    this.setAside(partition);
    this.enqueue(partition);
    return undefined;
  }

  /** Removes the first partition with records from the queue. Throws if it has an error instead. */
  nextPartition(): AssignedPartition | undefined {
    for (;;) {
      const partition = this.#row.shift();
      if (partition === undefined) return undefined;
      partition.isQueued = false;
      if (!partition.isReadable) continue;
      if (partition.chunks.length > 0) return partition;
      // The error stays, so that the next loop gets it as well.
      if (partition.failure !== undefined) throw partition.failure;
    }
  }

  /** Queues partitions with errors again, so that the next loop gets them. */
  requeueFailures(partitions: Iterable<AssignedPartition>): void {
    for (const partition of partitions)
      if (partition.failure !== undefined) this.enqueue(partition);
  }

  /**
   * The next record of one partition; `undefined` at the end of a chunk, or with `across` at the end of the last one.
   */
  takeFrom(partition: AssignedPartition, across: boolean): ConsumerRecord | undefined {
    const { chunks } = partition;
    for (;;) {
      const chunk = chunks[0];
      if (chunk === undefined) return undefined;
      try {
        const record = chunk.next();
        if (record !== undefined) {
          partition.progress.taken(record.offset);
          return record;
        }
      } catch (thrown) {
        this.#damaged(partition, chunk, thrown);
        return undefined;
      }
      this.#finish(partition, chunk);
      if (!across) return undefined;
    }
  }

  #finish(partition: AssignedPartition, chunk: FetchedChunk): void {
    partition.chunks.shift();
    partition.bufferedBytes -= chunk.sizeBytes;
    this.bytes -= chunk.sizeBytes;
    this.#metrics.recordsConsumed += chunk.recordsRead;
    this.#metrics.bytesConsumed += chunk.bytesRead;
    if (partition.position > (partition.damage?.offset ?? Infinity)) partition.damage = undefined;
    if (partition.isFinished) this.drop(partition);
    this.#listener.onDrained();
  }

  #damaged(partition: AssignedPartition, chunk: FetchedChunk, thrown: unknown): void {
    this.drop(partition);
    partition.moveTo(partition.position, partition.positionEpoch);
    const isWhole = isTooLarge(thrown);
    if (!(thrown instanceof CompressionError)) this.awaitRepair(partition, thrown);
    else if (isWhole || this.#countDamage(partition).fetches >= DAMAGED_FETCHES_MIN) {
      // The checksum was right, so no repair helps, and the header has the offset of the next batch.
      const next = Math.max(partition.position + 1, chunk.passOver() ?? 0);
      this.#giveUp(
        partition,
        thrown,
        `Skip them with seek to ${next}${isWhole ? "" : " or later"}.`,
      );
    }
    this.#listener.onDrained();
  }

  #countDamage(partition: AssignedPartition): DamagedBatch {
    const offset = partition.fetchOffset;
    if (partition.damage?.offset !== offset)
      partition.damage = {
        offset,
        sinceMs: this.#environment.platform.clock.monotonicMs(),
        fetches: 0,
      };
    partition.damage.fetches++;
    return partition.damage;
  }

  #giveUp(partition: AssignedPartition, cause: unknown, remedy: string): void {
    partition.damage = undefined;
    this.fail(partition, unreadableRecords(partition, partition.fetchOffset, cause, remedy));
  }
}
