import type { RecordBatchView } from "../../records/record-batch.ts";

const COMMIT_MARKER = 1;

/** Whether a control batch commits its transaction. */
export function isCommit(batch: RecordBatchView): boolean {
  const [marker] = batch.records();
  return marker?.key?.readInt16BE(2) === COMMIT_MARKER;
}

interface Reading {
  nextOffset: number;
  /** The epochs of the open transactions, by producer id. */
  readonly open: Map<number, number>;
}

/**
 * Finds a recovery point that has only some commit markers of a transaction. The missing ones come with later points.
 * It sees only transactions of version 2, because each of those has a producer epoch of its own.
 */
export class PointCommits {
  readonly #readings = new Map<string, Reading>();
  /** For each transaction the offsets of its markers, by partition. */
  readonly #markers = new Map<string, Map<string, number>>();
  readonly #points = new Map<string, ReadonlyMap<string, number>>();

  /** The offset up to which the batches of a partition are known. */
  readTo(partition: string): number {
    return this.#readings.get(partition)?.nextOffset ?? 0;
  }

  addBatch(partition: string, batch: RecordBatchView): void {
    const reading: Reading = this.#readings.get(partition) ?? { nextOffset: 0, open: new Map() };
    this.#readings.set(partition, reading);
    if (batch.baseOffset < reading.nextOffset) return;
    reading.nextOffset = batch.nextOffset;
    if (!batch.isTransactional) return;
    const { producerId, producerEpoch } = batch;
    if (!batch.isControl) return void reading.open.set(producerId, producerEpoch);
    const epoch = reading.open.get(producerId);
    reading.open.delete(producerId);
    if (epoch !== producerEpoch - 1 || !isCommit(batch)) return;
    const name = `producer ${producerId} epoch ${epoch}`;
    const markers = this.#markers.get(name) ?? new Map<string, number>();
    this.#markers.set(name, markers.set(partition, batch.baseOffset));
  }

  /** Adds a point that says that its transactions are whole, with the end offsets of its partitions. */
  addPoint(name: string, ends: ReadonlyMap<string, number>): void {
    this.#points.set(name, ends);
  }

  findPartialCommit(): string | undefined {
    for (const [point, ends] of this.#points) {
      for (const [transaction, markers] of this.#markers) {
        const missing = [...markers].filter(
          ([partition, offset]) => offset >= (ends.get(partition) ?? 0),
        );
        if (missing.length > 0 && missing.length < markers.size)
          return `${point} has the commit of ${transaction}, but not in ${missing[0]![0]}`;
      }
    }
    return undefined;
  }
}
