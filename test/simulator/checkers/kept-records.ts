import type { Checker, Fail, HistoryEvent, PartitionHistory } from "../history/history.ts";

/** The records that a partition must keep. */
interface Promised {
  /** Records below were acknowledged or read: they survive a kill. */
  seenEnd: number;
  /** Records below were also synced: they survive a power loss. */
  syncedEnd: number;
}

/**
 * Records that were acknowledged or read survive a restart: all of them after a kill, the synced ones after a
 * power loss.
 */
export class KeptRecords implements Checker {
  readonly name = "kept-records";
  readonly #fail: Fail;
  readonly #promised = new Map<PartitionHistory, Promised>();
  /** What each partition had to keep at the last restart. */
  readonly #owed = new Map<PartitionHistory, Promised>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  on(event: HistoryEvent): void {
    switch (event.kind) {
      case "acknowledged": {
        const { batch, baseOffset, isBeforeFlush } = event;
        if (baseOffset >= 0)
          this.#see(batch.partition, baseOffset + batch.valueSizes.length, isBeforeFlush);
        return;
      }
      case "read": {
        const last = event.batches.at(-1);
        if (last !== undefined) this.#see(event.partition, last.nextOffset);
        return;
      }
      case "marks":
        if (event.highWatermark !== undefined) this.#see(event.partition, event.highWatermark);
        return;
      case "restarted":
        for (const partition of event.partitions) {
          this.#owed.set(partition, { ...this.#promisedBy(partition) });
        }
        return;
      case "found":
        this.#check(event.partition, event.how === "power loss", event.logEnd);
        return;
      case "cut": {
        const promised = this.#promisedBy(event.partition);
        promised.seenEnd = Math.min(promised.seenEnd, event.offset);
        promised.syncedEnd = Math.min(promised.syncedEnd, event.offset);
      }
    }
  }

  #promisedBy(partition: PartitionHistory): Promised {
    let promised = this.#promised.get(partition);
    if (promised === undefined) {
      promised = { seenEnd: 0, syncedEnd: 0 };
      this.#promised.set(partition, promised);
    }
    return promised;
  }

  #see(partition: PartitionHistory, end: number, isBeforeFlush = false): void {
    const promised = this.#promisedBy(partition);
    promised.seenEnd = Math.max(promised.seenEnd, end);
    if (partition.topic.isStrict && !isBeforeFlush)
      promised.syncedEnd = Math.max(promised.syncedEnd, end);
  }

  #check(partition: PartitionHistory, hasLostPower: boolean, logEnd: number): void {
    const { seenEnd, syncedEnd } = this.#owed.get(partition) ?? { seenEnd: 0, syncedEnd: 0 };
    const end = hasLostPower ? syncedEnd : seenEnd;
    if (logEnd >= end) return;
    const after = hasLostPower ? "a power loss" : "a restart";
    this.#fail(`${partition.name} ends at ${logEnd} after ${after} instead of ${end}`);
  }
}
