import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { keepOriginal, originalOf } from "../../reading/record-copy.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { Ticket } from "../state/unfinished-records.ts";

/** A batch, or a record that must wait: for its key, for a slot or for a retry. No commit passes its unfinished records. */
export class Job {
  readonly partition: AssignedPartition;
  /** Once the function has failed for a record, an untouched copy takes its place here. */
  readonly records: ConsumerRecord[];
  /** The index of the first record that is not done. */
  index = 0;
  /** The function has got the records before this index. */
  calledUntil = 0;
  /** The records before this index belong to a batch that has failed. */
  singlyUntil = 0;
  /** How often the first unfinished record has failed in this loop. */
  errors = 0;
  /** The next job of the lane. */
  next: Job | undefined;
  readonly #seeks: number;
  #ticket: Ticket;
  /** The offsets of the records in their first call, which may change any field. */
  #keptOffsets: number[] | undefined;

  /** `begun` describes a record whose first call has failed. */
  constructor(
    partition: AssignedPartition,
    first: ConsumerRecord,
    begun?: { readonly ticket: Ticket; readonly seeks: number },
  ) {
    this.partition = partition;
    this.records = [first];
    this.#seeks = begun?.seeks ?? partition.seeks;
    this.#ticket = begun?.ticket ?? partition.progress.began(first.offset);
    if (begun !== undefined) this.calledUntil = 1;
  }

  /** The offset of the first record that is not done. */
  get offset(): number {
    return this.#ticket.offset;
  }

  get isDone(): boolean {
    return this.index === this.records.length;
  }

  /** Whether the program has moved the position since the records were taken, or the partition is gone. */
  get isStale(): boolean {
    return this.partition.isGone || this.partition.seeks !== this.#seeks;
  }

  /** The function gets these next records for the first time. */
  keepOriginals(given: readonly ConsumerRecord[]): void {
    for (const record of given) keepOriginal(record);
    this.#keptOffsets = given.map(({ offset }) => offset);
  }

  /** That call has failed. */
  restoreOriginals(): void {
    const { records, index } = this;
    for (const [at, offset] of this.#keptOffsets?.entries() ?? [])
      records[index + at] = originalOf(records[index + at]!, offset);
  }

  /** The function has finished the next records. */
  succeeded(count: number): void {
    const { progress } = this.partition;
    // A batch that is postponed or stuck is reported by its first record.
    progress.failures?.forget(this.offset);
    progress.succeeded(this.records[this.index + count - 1]!.offset);
    this.#advance(count);
  }

  /** The dead letter of the next record is acknowledged. */
  gaveUp(): void {
    if (!this.isStale) this.partition.progress.passedOver(this.offset);
    this.#advance(1);
  }

  /** The remaining records stay unfinished. After a seek, only the position decides where the next commit and loop begin. */
  leave(): void {
    if (this.isStale) this.drop();
    else this.partition.progress.left(this.#ticket);
  }

  /** The remaining records are no longer wanted, or belong to another job. */
  drop(): void {
    this.partition.progress.ended(this.#ticket);
  }

  #advance(count: number): void {
    this.drop();
    this.index += count;
    this.errors = 0;
    this.#keptOffsets = undefined;
    if (this.isDone) return;
    this.#ticket = this.partition.progress.began(this.records[this.index]!.offset);
  }
}
