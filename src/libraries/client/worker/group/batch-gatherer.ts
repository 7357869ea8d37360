import type { batchesOptions } from "../../reading/consumer-arguments.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { GroupDelivery } from "./group-delivery.ts";
import type { PartitionWork } from "./partition-work.ts";

export type BatchLimits = ReturnType<typeof batchesOptions.read>;

interface Batch {
  readonly delivery: GroupDelivery;
  sizeBytes: number;
}

/** Collects the next batch of each partition. */
export class BatchGatherer {
  readonly #limits: BatchLimits;
  readonly #batches = new Map<PartitionWork<GroupDelivery>, Batch>();

  constructor(limits: BatchLimits) {
    this.#limits = limits;
  }

  get deliveries(): GroupDelivery[] {
    return Array.from(this.#batches.values(), ({ delivery }) => delivery);
  }

  /** Returns whether the record's batch is full. */
  add(work: PartitionWork<GroupDelivery>, record: ConsumerRecord): boolean {
    const { max, maxBytes = Infinity } = this.#limits;
    const { delivery, sizeBytes } = this.#add(work, record);
    return delivery.records.length >= max || sizeBytes >= maxBytes;
  }

  #add(work: PartitionWork<GroupDelivery>, record: ConsumerRecord): Batch {
    const known = this.#batches.get(work);
    const kept = known?.delivery.isStale === false ? known.delivery.records : [];
    if (known !== undefined && (kept.at(-1)?.offset ?? Infinity) < record.offset) {
      kept.push(record);
      known.sizeBytes += record.sizeBytes;
      return known;
    }
    // After a truncation, only the records that the log still has are wanted.
    const records = [...kept.filter(({ offset }) => offset < record.offset), record];
    work.partition.progress.unfinished = records[0]!.offset;
    const sizeBytes = records.reduce((sum, one) => sum + one.sizeBytes, 0);
    const batch = { delivery: new GroupDelivery(work, records), sizeBytes };
    this.#batches.set(work, batch);
    return batch;
  }
}
