import { addDecimals, ZERO, type Decimal } from "./decimal.ts";

export const BUCKETS_MAX = 120;
const MINUTE_MS = 60_000;
/** Each length is a multiple of the one before, so that buckets merge exactly. After the last they double. */
const STEPS_MS = [
  ...[1, 5, 10, 30].map((seconds) => seconds * 1000),
  ...[1, 5, 10, 30, 60, 180, 360, 720, 1440].map((minutes) => minutes * MINUTE_MS),
];

/** Adds up amounts of several series over time, in buckets that grow with the range of the timestamps. */
export class TimeSeries<Name> {
  #stepMs = STEPS_MS[0]!;
  #firstMs = Infinity;
  #lastMs = -Infinity;
  /** For each series, the amounts by the start of their bucket. */
  readonly #series = new Map<Name, Map<number, Decimal>>();

  /** The start of the first bucket, the length of each, and their number. Buckets begin at whole times of UTC. */
  get axis(): { readonly fromMs: number; readonly stepMs: number; readonly buckets: number } {
    const stepMs = this.#stepMs;
    if (this.#firstMs === Infinity) return { fromMs: 0, stepMs, buckets: 0 };
    const fromMs = this.#startOf(this.#firstMs);
    return { fromMs, stepMs, buckets: Math.floor((this.#lastMs - fromMs) / stepMs) + 1 };
  }

  /** Extends the axis to a time. */
  cover(timeMs: number): void {
    if (timeMs >= this.#firstMs && timeMs <= this.#lastMs) return;
    this.#firstMs = Math.min(this.#firstMs, timeMs);
    this.#lastMs = Math.max(this.#lastMs, timeMs);
    const before = this.#stepMs;
    while (this.axis.buckets > BUCKETS_MAX)
      this.#stepMs = STEPS_MS.find((stepMs) => stepMs > this.#stepMs) ?? this.#stepMs * 2;
    if (this.#stepMs !== before) this.#refill((name) => name);
  }

  add(name: Name, timeMs: number, amount: Decimal): void {
    this.cover(timeMs);
    this.#put(name, timeMs, amount);
  }

  /** Adds all series to one, and forgets the others. */
  mergeInto(name: Name): void {
    this.#refill(() => name);
  }

  /** The amount of each bucket of the axis. */
  amountsOf(name: Name): Decimal[] {
    const { fromMs, stepMs, buckets } = this.axis;
    const amounts = this.#series.get(name);
    return Array.from(
      { length: buckets },
      (_, index) => amounts?.get(fromMs + index * stepMs) ?? ZERO,
    );
  }

  #refill(rename: (name: Name) => Name): void {
    const old = [...this.#series];
    this.#series.clear();
    for (const [name, amounts] of old)
      for (const [startMs, amount] of amounts) this.#put(rename(name), startMs, amount);
  }

  #put(name: Name, timeMs: number, amount: Decimal): void {
    const amounts = this.#series.getOrInsertComputed(name, () => new Map());
    const startMs = this.#startOf(timeMs);
    amounts.set(startMs, addDecimals(amounts.get(startMs) ?? ZERO, amount));
  }

  #startOf(timeMs: number): number {
    return Math.floor(timeMs / this.#stepMs) * this.#stepMs;
  }
}
