import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import type { TimeMetadata } from "../offsets/offset-metadata.ts";
import { PartitionClock } from "../time/partition-clock.ts";
import type { Reader } from "./reader.ts";

/** A partition that is fetched from a broker, and merged with others by its clock. */
export class FetchedInput {
  readonly fetched: AssignedPartition;
  readonly clock: PartitionClock;
  /** The end offset as it was last listed. */
  listedEnd = 0;
  readonly #reader: Reader;

  constructor(reader: Reader, fetched: AssignedPartition, committed?: TimeMetadata) {
    this.#reader = reader;
    this.fetched = fetched;
    this.clock = new PartitionClock(this, committed);
  }

  /** All records before this offset were given to the processor. */
  get position(): number {
    return this.clock.head?.offset ?? this.fetched.position;
  }

  /** Whether more records are known to exist. */
  get isBehind(): boolean {
    return Math.max(0, this.position) < Math.max(this.listedEnd, this.fetched.lastStableOffset);
  }

  get isFetching(): boolean {
    return this.fetched.position < this.fetched.lastStableOffset;
  }

  read(): ConsumerRecord | undefined {
    return this.#reader.next(this.fetched);
  }

  close(): void {
    this.#reader.remove([this.fetched]);
  }
}
