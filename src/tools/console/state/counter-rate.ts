import { ONLY_RECORDS, type Count } from "../../../common/core/counts/record-counts.ts";

interface Mark {
  readonly atMs: number;
  readonly value: number;
}

/** Recent values of a counter, for its rate. */
export class CounterRate {
  #marks: Mark[] = [];
  readonly #windowMs: number;

  constructor(windowMs: number) {
    this.#windowMs = windowMs;
  }

  /**
   * Adds a value. `beforeMs` is the time of the previous sample: if that sample added nothing, the last value was still
   * valid then.
   */
  add(atMs: number, value: number, beforeMs = -Infinity): void {
    const marks = this.#marks;
    const last = marks.at(-1);
    if (last !== undefined && last.atMs < beforeMs) {
      this.#marks = [
        { atMs: Math.max(last.atMs, Math.min(beforeMs, atMs - this.#windowMs)), value: last.value },
        { atMs: beforeMs, value: last.value },
        { atMs, value },
      ];
      return;
    }
    marks.push({ atMs, value });
    while (marks.length > 2 && atMs - marks[1]!.atMs >= this.#windowMs) marks.shift();
  }

  /** Change per second. It is unknown until there are values of two times. */
  get perSecond(): number | undefined {
    const first = this.#marks[0];
    const last = this.#marks.at(-1);
    if (first === undefined || last === undefined || last.atMs <= first.atMs) return undefined;
    return ((last.value - first.value) * 1000) / (last.atMs - first.atMs);
  }

  /** Records per second, if the values are offsets of a partition with these counts. */
  recordRate(counts = ONLY_RECORDS): Count | undefined {
    const { perSecond } = this;
    if (perSecond === undefined) return undefined;
    const from = this.#marks[0]?.value ?? 0;
    const to = this.#marks.at(-1)?.value ?? 0;
    if (to <= from) return { records: 0, isUpperBound: false };
    const records = perSecond * (counts.between(from, to) / (to - from));
    return { records, isUpperBound: records > 0 && !counts.isExact(from, to) };
  }

  /** The value did not change within the window. */
  get isStill(): boolean {
    const value = this.#marks[0]?.value;
    return this.#marks.length > 1 && this.#marks.every((mark) => mark.value === value);
  }
}
