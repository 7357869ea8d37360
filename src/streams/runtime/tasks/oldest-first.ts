import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import type { Reader } from "../reading/reader.ts";

/**
 * Merges the partitions of a global table by timestamp. A key moves to another partition when its
 * encoding changes, and its old records must not replace the newer ones.
 */
export class OldestFirst {
  readonly #reader: Reader;
  readonly #heads = new Map<number, ConsumerRecord>();

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  /** The offset of a record that was taken from the reader and still waits here. */
  waitingOffset(partition: number): number | undefined {
    return this.#heads.get(partition)?.offset;
  }

  /** Returns `undefined` while a partition without a buffered record still has records to fetch. */
  next(
    partitions: readonly AssignedPartition[],
    ends: readonly number[],
  ): ConsumerRecord | undefined {
    let oldest: ConsumerRecord | undefined;
    for (const fetched of partitions) {
      const head = this.#heads.get(fetched.partition) ?? this.#reader.next(fetched);
      if (head !== undefined) {
        this.#heads.set(fetched.partition, head);
        if (oldest === undefined || head.timestamp < oldest.timestamp) oldest = head;
      } else if (
        Math.max(0, fetched.position) <
        Math.max(fetched.lastStableOffset, ends[fetched.partition] ?? 0)
      ) {
        return undefined;
      }
    }
    if (oldest !== undefined) this.#heads.delete(oldest.partition);
    return oldest;
  }

  clear(): void {
    this.#heads.clear();
  }
}
