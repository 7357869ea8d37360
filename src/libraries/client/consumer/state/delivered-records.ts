/** Later records are not noted, and so not checked. This bounds the memory of a consumer that never commits. */
const RUNS_MAX = 10_000;

/** Consecutive offsets. `to` is exclusive. */
interface Run {
  from: number;
  to: number;
}

/** The offsets of the records that a program has got and not committed. Markers and compaction leave gaps between them. */
export class DeliveredRecords {
  /** In ascending order. */
  #runs: Run[] = [];

  add(offset: number): void {
    const last = this.#runs.at(-1);
    if (last?.to === offset) last.to++;
    else if (this.#runs.length < RUNS_MAX) this.#runs.push({ from: offset, to: offset + 1 });
  }

  dropBefore(offset: number): void {
    this.#runs = this.#runs.filter(({ to }) => to > offset);
    const [first] = this.#runs;
    if (first !== undefined) first.from = Math.max(first.from, offset);
  }

  dropFrom(offset: number): void {
    while ((this.#runs.at(-1)?.from ?? -Infinity) >= offset) this.#runs.pop();
    const last = this.#runs.at(-1);
    if (last !== undefined) last.to = Math.min(last.to, offset);
  }

  /** The first offset before `end` that is not among the named ones. */
  firstOmitted(end: number, named?: ReadonlySet<number>): number | undefined {
    for (const { from, to } of this.#runs) {
      for (let offset = from; offset < Math.min(to, end); offset++)
        if (named?.has(offset) !== true) return offset;
    }
    return undefined;
  }
}
