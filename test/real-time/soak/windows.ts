const WINDOW_MS_MAX = 600_000;
const QUANTILES = [0.5, 0.99, 1];

/** Keeps the measurements of the first and the last ten minutes, or of the halves of a shorter run. */
export class Windows {
  readonly #startMs = performance.now();
  readonly #durationMs: number;
  readonly #windowMs: number;
  readonly #values = new Map<string, [first: number[], last: number[]]>();

  constructor(durationMs: number) {
    this.#durationMs = durationMs;
    this.#windowMs = Math.min(WINDOW_MS_MAX, durationMs / 2);
  }

  get elapsedMs(): number {
    return performance.now() - this.#startMs;
  }

  get isOver(): boolean {
    return this.elapsedMs >= this.#durationMs;
  }

  add(name: string, value: number): void {
    const values = this.#values.get(name) ?? [[], []];
    this.#values.set(name, values);
    if (this.elapsedMs < this.#windowMs) values[0].push(value);
    else if (this.elapsedMs >= this.#durationMs - this.#windowMs) values[1].push(value);
  }

  table(): string {
    const minutes = `${this.#windowMs / 60_000} min`;
    const rows = Array.from(
      this.#values,
      ([name, both]) => `| ${name} | ${both.map(summaryOf).join(" | ")} |`,
    );
    return [
      `| median / p99 / maximum | first ${minutes} | last ${minutes} |`,
      "|---|---|---|",
      ...rows.sort(),
    ].join("\n");
  }
}

function summaryOf(values: readonly number[]): string {
  const sorted = Float64Array.from(values).sort();
  return QUANTILES.map(
    (share) => sorted[Math.ceil(share * sorted.length) - 1]?.toFixed(1) ?? "unknown",
  ).join(" / ");
}
