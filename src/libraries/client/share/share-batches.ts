import { BatchLoop } from "../reading/batch-loop.ts";
import { AcknowledgeType } from "./acknowledgements.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import type { ShareRecord } from "./share-record.ts";

/** Loops over batches of a share group's records. */
export class ShareBatches extends BatchLoop<AcquiredChunk, ShareRecord> {
  #batch: ShareRecord[] = [];

  /** A batch that is being put together counts, because the program gets it even if the consumer is closing. */
  get isAtWork(): boolean {
    return this.isOpen && this.#batch.length > 0;
  }

  get room(): number {
    return this.max - this.#batch.length;
  }

  firstUndone(): undefined {
    return undefined;
  }

  protected add(record: ShareRecord): void {
    this.#batch.push(record);
  }

  protected gathered(): ShareRecord[] {
    return this.#batch;
  }

  protected finishBatch(): void {
    for (const record of this.#batch) this.owner.done?.(record);
    this.#batch = [];
  }

  protected leave(): void {
    for (const record of this.#batch) this.owner.left?.(record);
    this.#batch = [];
  }

  protected giveBack(): void {
    for (const record of this.#batch) record.settle(AcknowledgeType.RELEASE);
    this.#batch = [];
  }
}
