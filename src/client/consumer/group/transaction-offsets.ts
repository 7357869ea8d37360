import type { OffsetToCommit } from "../../group/membership.ts";
import { TransactionReads } from "../../reading/transaction-reads.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { CommitQueue } from "./commit-queue.ts";
import { checkChosenOffset, warnIfSkipping } from "./skipped-records.ts";

/** Gives a consumer's positions to transactions, and keeps the consumer from delivering records that a transaction has committed. */
export class TransactionOffsets {
  readonly #core: ConsumerCore;
  readonly #queue: CommitQueue;
  /** The partition of each offset, and its `seeks` when the transaction got it. */
  readonly #offered = new WeakMap<
    OffsetToCommit,
    { partition: AssignedPartition; seeks: number }
  >();
  #hasWarned = false;

  constructor(core: ConsumerCore, queue: CommitQueue) {
    this.#core = core;
    this.#queue = queue;
  }

  offer(positions: readonly OffsetToCommit[]): OffsetToCommit[] {
    const offsets = this.#queue.bind(positions);
    for (const offset of offsets) {
      const partition = this.#core.assigned(offset);
      this.#offered.set(offset, { partition, seeks: partition.seeks });
      this.#warnIfBehind(partition, offset.offset);
      warnIfSkipping(this.#core, partition, this.#doneOffset(partition));
    }
    return offsets;
  }

  committed(offsets: readonly OffsetToCommit[]): void {
    this.#queue.storedByTransaction(offsets);
    for (const stored of offsets) {
      const { partition, seeks } = this.#offered.get(stored) ?? {};
      if (
        partition === undefined ||
        partition.seeks !== seeks ||
        partition.isGone ||
        partition.reads.isTruncated(stored)
      )
        continue;
      // A `break` before the end of the transaction has put the records back.
      if (partition.position < stored.offset) this.#core.seek(partition, stored.offset);
    }
  }

  /** Checks offsets that the program has chosen. Returns the function to call when they are committed. */
  watch(offsets: readonly OffsetToCommit[]): () => void {
    const core = this.#core;
    for (const chosen of offsets) {
      const partition = core.find(chosen.topic, chosen.partition);
      if (partition === undefined || this.#offered.has(chosen)) continue;
      checkChosenOffset(core, partition, {
        offset: chosen.offset,
        doneOffset: this.#doneOffset(partition),
      });
    }
    return () => {
      for (const { topic, partition, offset } of offsets)
        core.find(topic, partition)?.endPending(offset);
    };
  }

  /** Where the records of the calling transaction begin. */
  #doneOffset(partition: AssignedPartition): number {
    return TransactionReads.current?.firstOf(partition) ?? this.#core.doneOffset(partition);
  }

  #warnIfBehind(partition: AssignedPartition, offset: number): void {
    const { loop, cluster, options } = this.#core;
    const isInProcess = loop?.isConcurrent === true && offset < partition.position;
    const isPutBack = offset <= (TransactionReads.current?.firstOf(partition) ?? -1);
    if (this.#hasWarned || (!isInProcess && !isPutBack)) return;
    this.#hasWarned = true;
    cluster.logger.warn(
      "the offsets of a transaction leave out records that the program has got; if it has their results, these will be written twice",
      {
        group: options.group,
        remedy:
          "Process one record or batch of a partition at a time, and call commitOffsets before you leave the loop.",
      },
    );
  }
}
