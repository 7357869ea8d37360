import type { GroupDelivery } from "./group-delivery.ts";
import type { Lanes } from "./partition-work.ts";

/** The only lane of a partition whose records run one after another. Its later records stay in the buffer. */
export class PartitionLane implements Lanes<GroupDelivery> {
  isFull = false;
  readonly #takeNext: (ended: GroupDelivery) => GroupDelivery | undefined;

  /** `takeNext` takes the partition's next record out of the buffer, which saves a lane for each. */
  constructor(takeNext: (ended: GroupDelivery) => GroupDelivery | undefined) {
    this.#takeNext = takeNext;
  }

  add({ partition, offset }: GroupDelivery): boolean {
    partition.progress.unfinished = offset;
    this.isFull = true;
    return true;
  }

  next(ended: GroupDelivery): GroupDelivery | undefined {
    const { progress } = ended.partition;
    const isDone = ended.records.length === 0;
    // After a seek, only the position decides where the next commit begins.
    if (!isDone && !ended.isStale) progress.left(ended.offset);
    const next = isDone ? this.#takeNext(ended) : undefined;
    progress.unfinished = next?.offset ?? Infinity;
    this.isFull = next !== undefined;
    return next;
  }
}
