import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type { ReadingCore } from "./reading-core.ts";
import type { SourceBatch } from "./source-batch.ts";

/** Processed batches are dropped when the list has doubled and grown by this much. */
const SLACK_BYTES = 1024 * 1024;
/** A small batch counts as this much, because it keeps its whole response in memory. */
const BATCH_BYTES_MIN = 64 * 1024;

/** A partition, or a chunk of a share group. */
interface BatchOwner {
  readonly decoder: SourceBatch["decoder"];
  readonly isGone: boolean;
  readonly heldCount?: number;
}

interface BatchKeeper {
  around(offset: number): SourceBatch[];
}

type Loop = WeakRef<BatchKeeper>;

/** The loops of all clients, because a program may read with one client and write with another. */
const loops = sharedByCopies("batches-in-process", new Set<Loop>());
const collected = new FinalizationRegistry<Loop>((loop) => loops.delete(loop));

/** Lets {@link batchesInProcess} ask this object for as long as it lives. */
export function addBatchKeeper(keeper: BatchKeeper): void {
  const loop = new WeakRef(keeper);
  loops.add(loop);
  collected.register(keeper, loop);
}

/** The batches, of any topic and partition, in which a record with this offset may be in process. */
export function batchesInProcess(offset: number): SourceBatch[] {
  return [...loops].flatMap((loop) => loop.deref()?.around(offset) ?? []);
}

/** The batches whose records one loop has given to the program, until they are processed. */
export class BatchesInProcess<P extends BatchOwner> {
  readonly #core: ReadingCore<P>;
  /** Each list is ordered by offset. */
  readonly #batches = new Map<P, SourceBatch[]>();
  #last: SourceBatch | undefined;
  #bytesUntilSweep = SLACK_BYTES;

  constructor(core: ReadingCore<P>) {
    this.#core = core;
    addBatchKeeper(this);
  }

  /** Called for each record that the loop takes. */
  note(from: P, batch: SourceBatch): void {
    if (batch !== this.#last) this.#add(from, batch);
  }

  around(offset: number): SourceBatch[] {
    const found: SourceBatch[] = [];
    if (this.#core.closing.aborted) return found;
    for (const [from, batches] of this.#batches) {
      const batch = offset >= this.#firstUndone(from) && batches[indexAround(batches, offset)];
      if (batch) found.push(batch);
    }
    return found;
  }

  #add(from: P, batch: SourceBatch): void {
    this.#last = batch;
    batch.decoder = from.decoder;
    if (this.#bytesUntilSweep <= 0) this.#sweep();
    let batches = this.#batches.get(from);
    if (batches === undefined) this.#batches.set(from, (batches = []));
    if (batches.at(-1) === batch) return;
    // After a seek, the same offsets come again.
    while ((batches.at(-1)?.firstOffset ?? -1) >= batch.firstOffset) batches.pop();
    batches.push(batch);
    this.#bytesUntilSweep -= weightOf(batch);
  }

  #sweep(): void {
    this.#bytesUntilSweep = SLACK_BYTES;
    for (const [from, batches] of this.#batches) {
      const first = this.#firstUndone(from);
      if (first === Infinity) this.#batches.delete(from);
      else {
        batches.splice(0, indexAround(batches, first));
        for (const batch of batches) this.#bytesUntilSweep += weightOf(batch);
      }
    }
  }

  #firstUndone(from: P): number {
    const { loop } = this.#core;
    // A record that waited for a retry stays unfinished if the group takes its partition away.
    if (from.isGone && loop?.isAtWorkOn?.(from) === false) return Infinity;
    if (from.heldCount === undefined) return loop?.firstUndone(from) ?? Infinity;
    return from.heldCount > 0 && !from.isGone ? 0 : Infinity;
  }
}

function weightOf(batch: SourceBatch): number {
  return Math.max(batch.sizeBytes, BATCH_BYTES_MIN);
}

/** The index of the last batch that begins at or before the offset, or -1. */
function indexAround(batches: readonly SourceBatch[], offset: number): number {
  let [low, high] = [0, batches.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (batches[middle]!.firstOffset <= offset) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
