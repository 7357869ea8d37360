import type { Product } from "../../test/interop/broker.ts";
import { median, printTable, saveTable, summary } from "../report.ts";
import { goalText, reached, type Metric } from "./load.ts";

const TITLES = ["figure", "unit", "Kafka", "Moldau", "ratio"];

/** The values of all rounds that count, and their table. */
export class Samples {
  readonly #values = new Map<Metric, Record<Product, number[]>>();
  readonly #unsteady: Record<Product, Set<Metric>> = { kafka: new Set(), moldau: new Set() };

  add(product: Product, metrics: readonly Metric[], values: readonly number[]): void {
    for (const [index, metric] of metrics.entries()) {
      const both = this.#values.get(metric) ?? { kafka: [], moldau: [] };
      const value = values[index] ?? NaN;
      if (!Number.isNaN(value)) both[product].push(value);
      this.#values.set(metric, both);
    }
  }

  /** The rounds of the warm-up never agreed in this metric. Its cell gets a star. */
  markUnsteady(product: Product, metric: Metric): void {
    this.#unsteady[product].add(metric);
  }

  medianOf(product: Product, metric: Metric): number {
    return median(this.#values.get(metric)?.[product] ?? []);
  }

  print(): void {
    const rows = [...this.#values.keys()].map((metric) => {
      const { goal = {}, unit } = metric;
      const isReached = reached(
        goal,
        this.medianOf("kafka", metric),
        this.medianOf("moldau", metric),
      );
      const verdict = isReached === undefined ? "" : isReached ? "reached" : "missed";
      return this.#row(metric).concat(goalText(goal, unit), verdict);
    });
    printTable([[...TITLES, "goal", ""], ...rows]);
  }

  save(section: string): void {
    const metrics = [...this.#values.keys()].filter(({ isDetail }) => isDetail !== true);
    saveTable(section, [TITLES, ...metrics.map((metric) => this.#row(metric))]);
  }

  #row(metric: Metric): string[] {
    const cell = (product: Product): string =>
      summary(this.#values.get(metric)![product]) +
      (this.#unsteady[product].has(metric) ? " *" : "");
    const ratio = this.medianOf("moldau", metric) / this.medianOf("kafka", metric);
    const ratioText = Number.isNaN(ratio) ? "–" : `${ratio.toPrecision(2)}×`;
    return [metric.name, metric.unit, cell("kafka"), cell("moldau"), ratioText];
  }
}
