/**
 * Counts the records between two offsets of a partition. Subtracting the offsets would also count transaction markers and
 * aborted records.
 */

/** Beyond this, the older half is forgotten. Each transaction makes one run. */
const RUNS_MAX = 200_000;

export class RecordCounts {
  /** The first offset of each run of consecutive records, and the number of records before it. */
  readonly #starts: number[] = [];
  readonly #before: number[] = [];
  #count = 0;
  #next = -1;

  /** Adds a record. Offsets must ascend. */
  add(offset: number): void {
    if (offset !== this.#next) {
      if (this.#starts.length === RUNS_MAX)
        for (const list of [this.#starts, this.#before]) list.splice(0, RUNS_MAX / 2);
      this.#starts.push(offset);
      this.#before.push(this.#count);
    }
    this.#next = offset + 1;
    this.#count++;
  }

  /** The number of records before an offset; NaN if that part of the partition is forgotten. */
  before(offset: number): number {
    const run = this.#lastRunBefore(offset);
    if (run < 0) return (this.#before[0] ?? 0) === 0 ? 0 : NaN;
    const atMost = (this.#before[run] ?? 0) + offset - (this.#starts[run] ?? 0);
    return Math.min(atMost, this.#before[run + 1] ?? this.#count);
  }

  #lastRunBefore(offset: number): number {
    let [low, high] = [0, this.#starts.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#starts[middle] ?? 0) <= offset) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}
