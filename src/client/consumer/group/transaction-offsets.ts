import type { OffsetToCommit } from "../../group/membership.ts";
import { failedTransactions, TransactionReads } from "../../reading/transaction-reads.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { CommitQueue } from "./commit-queue.ts";

/** Gives a consumer's positions to transactions, and keeps the consumer from delivering records that a transaction has committed. */
export class TransactionOffsets {
  readonly #core: ConsumerCore;
  readonly #queue: CommitQueue;
  /** The partition of each offset, and its `seeks` when the transaction got it. */
  readonly #offered = new WeakMap<
    OffsetToCommit,
    { partition: AssignedPartition; seeks: number }
  >();
  /** The client's number of failed transactions when a transaction last committed the partition. */
  readonly #failuresAtCommit = new WeakMap<AssignedPartition, number>();
  readonly #failuresAtStart: number;
  #hasWarned = false;

  constructor(core: ConsumerCore, queue: CommitQueue) {
    this.#core = core;
    this.#queue = queue;
    this.#failuresAtStart = this.#failures;
  }

  offer(positions: readonly OffsetToCommit[]): OffsetToCommit[] {
    const offsets = this.#queue.bind(positions);
    for (const offset of offsets) {
      const partition = this.#core.assigned(offset);
      this.#offered.set(offset, { partition, seeks: partition.seeks });
      this.#warnIfBehind(partition, offset.offset);
      this.#warnIfSkipping(partition);
    }
    return offsets;
  }

  committed(offsets: readonly OffsetToCommit[]): void {
    this.#queue.storedByTransaction(offsets);
    for (const stored of offsets) {
      const { partition, seeks } = this.#offered.get(stored) ?? {};
      if (partition !== undefined) this.#failuresAtCommit.set(partition, this.#failures);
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

  get #failures(): number {
    return failedTransactions.get(this.#core.cluster) ?? 0;
  }

  /** Only the program knows whether it has dealt with such records. Delivering them again could repeat a bad one for ever. */
  #warnIfSkipping(partition: AssignedPartition): void {
    if (this.#failures === (this.#failuresAtCommit.get(partition) ?? this.#failuresAtStart)) return;
    const { uncommittedFrom: fromOffset, name } = partition;
    const toOffset =
      TransactionReads.current?.firstOf(partition) ?? this.#core.doneOffset(partition);
    if (fromOffset < 0 || fromOffset >= toOffset) return;
    this.#core.cluster.logger.warn(
      "a transaction has failed, and the next one commits earlier records too; if their results were in the failed one, they are lost",
      {
        group: this.#core.options.group,
        partition: name,
        fromOffset,
        toOffset,
        remedy: "Let the error of a transaction end the loop, or seek back to its records.",
      },
    );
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
