import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { BatchLoop } from "../../reading/batch-loop.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

/** Loops over batches. The next loop begins at the batch where this one was left. */
export class BatchIterator extends BatchLoop<AssignedPartition, ConsumerRecord> {
  #batch: ConsumerRecord[] = [];
  /** The first offset of each partition in the batch. */
  readonly #undone = new Map<AssignedPartition, number>();
  /** `seeks` of these partitions when their first record was taken. */
  readonly #seeks = new Map<AssignedPartition, number>();
  /** The partitions of the batch that {@link byPartition} has not handed out. */
  readonly #withheld = new Set<AssignedPartition>();
  readonly #byName = new Map<string, AssignedPartition>();
  /** Where the last record came from: consecutive records mostly come from the same partition. */
  #last: AssignedPartition | undefined;
  #lastSeeks = -1;
  #lastOffset = -1;

  get isAtWork(): boolean {
    return this.isOpen && this.#undone.size > 0;
  }

  firstUndone(partition: AssignedPartition): number | undefined {
    return this.#undone.get(partition) ?? this.taker.firstUndone(partition);
  }

  override firstExcluded(partition: AssignedPartition): number | undefined {
    return this.#withheld.has(partition)
      ? this.#undone.get(partition)
      : super.firstExcluded(partition);
  }

  /** Hands out the present batch in lists of one partition. Each counts as processed when the next is asked for. */
  *byPartition(batch: readonly ConsumerRecord[]): Generator<ConsumerRecord[]> {
    const { core } = this.owner;
    const lists = Map.groupBy(batch, (one) => topicPartitionName(one.topic, one.partition));
    for (const partition of this.#undone.keys()) this.#withheld.add(partition);
    for (const partition of this.#withheld) {
      this.#withheld.delete(partition);
      core.confirmSession?.();
      const seeks = this.#seeks.get(partition)!;
      if (core.isStopping) core.leaveAt(partition, this.#undone.get(partition)!, seeks);
      else if (!partition.isGone && partition.seeks === seeks)
        yield lists.get(partition.name) ?? [];
      this.#undone.delete(partition);
      if (core.watchesProgress) core.progressed();
    }
  }

  protected add(record: ConsumerRecord): void {
    const partition = this.owner.core.buffer.takenFrom;
    const isSame = partition === this.#last && partition?.seeks === this.#lastSeeks;
    const { offset } = record;
    if (partition !== undefined && (!isSame || offset <= this.#lastOffset))
      this.#begin(partition, offset);
    this.#lastOffset = offset;
    this.#batch.push(record);
  }

  /** The partition is new in the batch, or the program has moved it since its last record. */
  #begin(partition: AssignedPartition, offset: number): void {
    const { seeks } = partition;
    this.#last = partition;
    this.#lastSeeks = seeks;
    if (this.#seeks.get(partition) === seeks) {
      // After a truncation, the batch continues at a lower offset.
      this.#undone.set(partition, Math.min(offset, this.#undone.get(partition) ?? offset));
      return;
    }
    this.#forgetFormer(partition);
    if (this.#undone.has(partition)) this.#leaveOut(partition);
    this.#undone.set(partition, offset);
    this.#seeks.set(partition, seeks);
  }

  protected gathered(): ConsumerRecord[] {
    this.owner.core.confirmSession?.();
    for (const [partition, seeks] of this.#seeks) {
      if (!partition.isGone && partition.seeks === seeks) continue;
      this.#undone.delete(partition);
      this.#leaveOut(partition);
    }
    const batch = this.#batch;
    this.#batch = [];
    this.#last = undefined;
    if (batch.length === 0) this.#seeks.clear();
    return batch;
  }

  /** The partition may have been revoked and assigned again. Later, its former records could not be told from the new ones. */
  #forgetFormer(partition: AssignedPartition): void {
    const former = this.#byName.get(partition.name);
    this.#byName.set(partition.name, partition);
    if (former === undefined || former === partition || !this.#seeks.delete(former)) return;
    this.#undone.delete(former);
    this.#leaveOut(former);
  }

  #leaveOut({ topic, partition }: AssignedPartition): void {
    this.#batch = this.#batch.filter(
      (record) => record.topic !== topic || record.partition !== partition,
    );
  }

  protected finishBatch(): void {
    this.#undone.clear();
    this.#seeks.clear();
  }

  protected leave(): void {
    const { core } = this.owner;
    if (core.loop !== this || this.isGathering) return;
    for (const [partition, offset] of this.#undone) {
      core.leaveAt(partition, offset, this.#seeks.get(partition) ?? partition.seeks);
    }
    this.#undone.clear();
  }

  protected giveBack(): void {
    for (const [partition, offset] of this.#undone) {
      const isWhereItWas = this.#seeks.get(partition) === partition.seeks;
      if (isWhereItWas) this.owner.core.putBack(partition, offset);
    }
    this.#batch = [];
    this.#undone.clear();
  }
}
