import { smallest } from "../../../core/lists.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

interface Unprocessed {
  /** How often each offset is in process. After a seek back, an offset can be taken twice. */
  readonly counts: Map<number, number>;
  lastOffset: number;
  /** Whether the offsets were taken in ascending order, so that the first one is the lowest. */
  isAscending: boolean;
}

/** Tracks the unprocessed offsets of each partition, so that a commit does not skip one. */
export class OffsetsAtWork {
  readonly #partitions = new WeakMap<AssignedPartition, Unprocessed>();

  begin(partition: AssignedPartition, offset: number): void {
    let unprocessed = this.#partitions.get(partition);
    if (unprocessed === undefined) {
      unprocessed = { counts: new Map(), lastOffset: offset, isAscending: true };
      this.#partitions.set(partition, unprocessed);
    }
    const { counts, lastOffset, isAscending } = unprocessed;
    unprocessed.isAscending = counts.size === 0 || (isAscending && offset > lastOffset);
    unprocessed.lastOffset = offset;
    counts.set(offset, (counts.get(offset) ?? 0) + 1);
  }

  /** Call this once for each call of {@link begin}. */
  end(partition: AssignedPartition, offset: number): void {
    const { counts } = this.#partitions.get(partition)!;
    const count = counts.get(offset)!;
    if (count > 1) counts.set(offset, count - 1);
    else counts.delete(offset);
  }

  /** The lowest offset that is not processed. */
  first(partition: AssignedPartition): number | undefined {
    const unprocessed = this.#partitions.get(partition);
    if (unprocessed === undefined || unprocessed.counts.size === 0) return undefined;
    const offsets = unprocessed.counts.keys();
    return unprocessed.isAscending ? offsets.next().value : smallest(offsets);
  }
}
