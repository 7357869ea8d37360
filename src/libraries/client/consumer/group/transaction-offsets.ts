import { backoffMs, RETRY_BACKOFF } from "../../../../common/wire/backoff.ts";
import { smallest } from "../../../../common/core/lists.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { clientError, type KafkaError } from "../../errors/errors.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { AnyRecord } from "../../reading/topic-decoder.ts";
import { TransactionReads } from "../../reading/transaction-reads.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { CommitQueue } from "./commit-queue.ts";
import { offsetsToCommit } from "./offsets-to-commit.ts";

const NAME_THEM =
  "Name all records since the last commit, also those that you have skipped: commitOffsets(consumer, { records }) with records = [...skipped, ...processed]. Repeat a transaction that has failed.";

/** Gives a consumer's offsets to transactions, and keeps the consumer from delivering records that a transaction has committed. */
export class TransactionOffsets {
  readonly #core: ConsumerCore;
  readonly #queue: CommitQueue;
  /** The partition of each offset, and its `seeks` when the transaction got it. */
  readonly #offered = new WeakMap<
    OffsetToCommit,
    { partition: AssignedPartition; seeks: number }
  >();

  constructor(core: ConsumerCore, queue: CommitQueue) {
    this.#core = core;
    this.#queue = queue;
  }

  /**
   * **A transaction commits only the records that it names.** Without `records`, it names those that its function has read, or else the
   * loop's single current record.
   */
  offsetsOf(records: readonly AnyRecord[] | undefined): OffsetToCommit[] {
    if (this.#core.options.commit !== "manual") {
      throw clientError(
        "INVALID_ARGUMENT",
        "offsets of a transaction must not be committed outside of it as well",
        { remedy: 'Consume with { commit: "manual" }.' },
      );
    }
    const lost = [...this.#core.lost.values()];
    this.#core.lost.clear();
    if (lost.length > 0) {
      const reads = TransactionReads.current;
      const isReadAgain = lost.every((partition) => reads?.has(partition) === true);
      throw takenAway(lost.map(({ name }) => name).join(", "), isReadAgain);
    }
    return this.offer(records === undefined ? this.#afterReads() : this.#after(records));
  }

  #afterReads(): OffsetToCommit[] {
    const core = this.#core;
    const reads = TransactionReads.current;
    if (reads?.hasLeftLoop === true) {
      const message =
        "a loop was left before commitOffsets, so it is unknown whether its last record was processed";
      throw clientError("INVALID_ARGUMENT", message, { remedy: NAME_THEM });
    }
    const offsets = core.handedOutOffsets();
    for (const position of offsets) {
      const partition = core.assigned(position);
      const first = reads?.firstOf(partition) ?? core.loop?.currentOffset?.(partition);
      checkNamed(partition, Math.min(first ?? Infinity, position.offset));
    }
    return offsets;
  }

  #after(records: readonly AnyRecord[]): OffsetToCommit[] {
    const offsets = offsetsToCommit(records, (all) => this.#queue.identify(all));
    const byName = Map.groupBy(records, (one) => topicPartitionName(one.topic, one.partition));
    for (const { topic, partition: index, offset: end } of offsets) {
      const name = topicPartitionName(topic, index);
      const partition = this.#core.partitions.get(name);
      if (partition === undefined || partition.wanted?.kind === "start")
        throw takenAway(name, false);
      const named = new Set(byName.get(name)?.map(({ offset }) => offset));
      const first = smallest([...named], Infinity);
      if (!partition.progress.allowsCommit(first + 1)) {
        const message = `${name}@${first} is already committed, so the transaction would repeat its results`;
        throw clientError("INVALID_ARGUMENT", message, {
          remedy: "Name each record in one transaction.",
        });
      }
      checkNamed(partition, end, named);
    }
    return offsets;
  }

  offer(positions: readonly OffsetToCommit[]): OffsetToCommit[] {
    const offsets = this.#queue.bind(positions);
    for (const offset of offsets) {
      const partition = this.#core.assigned(offset);
      this.#offered.set(offset, { partition, seeks: partition.seeks });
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

  /**
   * A function can throw after its commit, or without knowing the
   * outcome. Then the group's stable offset decides. Resolves with the offset that a transaction of the last call has committed, with
   * -1 if there is none, and with `undefined` if the signal is aborted before that is known.
   */
  async committedByLastCall(
    partition: AssignedPartition,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const offer = partition.progress.lastOffer;
    if (offer === undefined) return -1;
    const { offset } = offer.offset;
    if (offer.isCommitted) return offset;
    // After a seek back, the stable offset is the same for both outcomes. Repeating the record loses nothing.
    if (offer.beforeOffset === offset) return -1;
    const { cluster } = this.#core;
    for (let failures = 1; !signal.aborted; failures++) {
      const deadline = cluster.deadline({ timeoutMs: Infinity, signal });
      const stable = await this.#core.membership
        ?.fetchCommitted([partition], deadline)
        .catch(() => undefined);
      if (stable !== undefined) {
        if (stable[0]?.offset !== offset) return -1;
        this.#queue.storedByTransaction([offer.offset]);
        partition.progress.offerCommitted(offer);
        return offset;
      }
      await deadline.wait(backoffMs(cluster.platform.random, failures, RETRY_BACKOFF));
    }
    return undefined;
  }
}

/** Throws if a commit of `end` would pass a delivered record that is not named. */
function checkNamed(partition: AssignedPartition, end: number, named?: ReadonlySet<number>): void {
  const omitted = partition.progress.delivered?.firstOmitted(end, named);
  if (omitted === undefined) return;
  const message = `the transaction would also commit ${partition.name}@${omitted}, which it does not name`;
  throw clientError("INVALID_ARGUMENT", message, { remedy: NAME_THEM });
}

/** The next owner reads uncommitted records again, so their results must not be committed here. */
function takenAway(names: string, retriable: boolean): KafkaError {
  const message = `the group took ${names} away while records were processed; another member reads them again, unless their topic was deleted`;
  return clientError("TRANSACTION_ABORTED", message, { retriable });
}
