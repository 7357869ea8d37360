/** How much a total grows in a second. */

const WINDOW_MS = 2000;
/** After a longer gap between readings, the rate is unknown. */
const GAP_MAX_MS = 5000;

export class Rate {
  #readings: { readonly atMs: number; readonly total: number }[] = [];

  add(atMs: number, total: number): void {
    if (atMs - (this.#readings.at(-1)?.atMs ?? 0) > GAP_MAX_MS) this.#readings = [];
    this.#readings.push({ atMs, total });
    while (atMs - (this.#readings[1]?.atMs ?? atMs) >= WINDOW_MS) this.#readings.shift();
  }

  /** Over the last two seconds, with one decimal; null before the second reading. */
  get perSecond(): number | null {
    const [first, last] = [this.#readings[0], this.#readings.at(-1)];
    if (first === undefined || last === undefined || first.atMs === last.atMs) return null;
    return Math.round(((last.total - first.total) * 10_000) / (last.atMs - first.atMs)) / 10;
  }
}
