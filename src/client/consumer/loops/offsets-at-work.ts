import { smallest } from "../../../core/lists.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

/** The records of one partition that the program has passed to `commit`. */
export interface NamedOffsets {
  /** The offsets of the records. */
  readonly offsets: readonly number[];
  /** The offset after the last of them. */
  readonly highest: OffsetToCommit;
}

interface Unprocessed {
  /** How often each offset is in process. After a seek back, an offset can be taken twice. */
  readonly counts: Map<number, number>;
  lastOffset: number;
  /** Whether the offsets were taken in ascending order, so that the first one is the lowest. */
  isAscending: boolean;
  /** The offsets in process that the program has passed to `commit`. */
  named: Set<number> | undefined;
}

/** Tracks the unprocessed offsets of each partition, so that a commit does not skip one. */
export class OffsetsAtWork {
  readonly #partitions = new WeakMap<AssignedPartition, Unprocessed>();

  begin(partition: AssignedPartition, offset: number): void {
    let unprocessed = this.#partitions.get(partition);
    if (unprocessed === undefined) {
      unprocessed = { counts: new Map(), lastOffset: offset, isAscending: true, named: undefined };
      this.#partitions.set(partition, unprocessed);
    }
    const { counts, lastOffset, isAscending } = unprocessed;
    unprocessed.isAscending = counts.size === 0 || (isAscending && offset > lastOffset);
    unprocessed.lastOffset = offset;
    counts.set(offset, (counts.get(offset) ?? 0) + 1);
  }

  /** Call this once for each call of {@link begin}. */
  end(partition: AssignedPartition, offset: number): void {
    const { counts, named } = this.#partitions.get(partition)!;
    named?.delete(offset);
    const count = counts.get(offset)!;
    if (count > 1) counts.set(offset, count - 1);
    else counts.delete(offset);
  }

  /** The record has failed, even if the program has passed it to `commit`. */
  reopen(partition: AssignedPartition, offset: number): void {
    this.#partitions.get(partition)?.named?.delete(offset);
  }

  /**
   * **`commit(record)` never passes an unfinished record.** The named records count as finished. The commit stops at the first other
   * record in process, and a later commit makes up for that. `nextOffset` is that of a record that was taken and has not begun.
   */
  limitCommit(
    partition: AssignedPartition,
    { offsets, highest }: NamedOffsets,
    nextOffset = Infinity,
  ): OffsetToCommit | undefined {
    if (partition.isOfOtherTopic(highest.topicId)) return highest;
    if (partition.wanted?.kind === "start") return undefined;
    const { position, committedOffset, mayCommitBack } = partition;
    if (highest.offset <= position)
      partition.askedEnd = Math.max(partition.askedEnd, highest.offset);
    const unfinished = Math.min(this.#firstUnnamed(partition, offsets), nextOffset, position);
    const offset = Math.min(Math.max(highest.offset, partition.askedEnd), unfinished);
    if (offset <= committedOffset && !mayCommitBack) return undefined;
    return offset === highest.offset ? highest : partition.offsetToCommit(offset);
  }

  #firstUnnamed(partition: AssignedPartition, offsets: readonly number[]): number {
    const unprocessed = this.#partitions.get(partition);
    if (unprocessed === undefined) return Infinity;
    const { counts, isAscending } = unprocessed;
    const named = (unprocessed.named ??= new Set());
    for (const offset of offsets) if (counts.has(offset)) named.add(offset);
    let first = Infinity;
    for (const [offset, count] of counts) {
      if (count === 1 && named.has(offset)) continue;
      if (isAscending) return offset;
      first = Math.min(first, offset);
    }
    return first;
  }

  /** The lowest offset that is not processed. */
  first(partition: AssignedPartition): number | undefined {
    const unprocessed = this.#partitions.get(partition);
    if (unprocessed === undefined || unprocessed.counts.size === 0) return undefined;
    const offsets = unprocessed.counts.keys();
    return unprocessed.isAscending ? offsets.next().value : smallest(offsets);
  }
}
