import { median, printTable, saveTable, summary, valueText } from "../report.ts";
import type { BenchClient } from "./clients.ts";
import type { Measure, Outcome, Row } from "./rows.ts";

/** Collects the figures and prints them with ratios and goals. */
export class ComparisonTable {
  readonly #clients: readonly BenchClient[];
  readonly #samples = new Map<string, number[]>();

  constructor(clients: readonly BenchClient[]) {
    this.#clients = clients;
  }

  note(client: BenchClient, row: Row, outcome: Outcome): void {
    for (const measure of row.measures) {
      const samples = this.#of(client, measure);
      samples.push(measure.read(outcome));
      this.#samples.set(keyOf(client, measure), samples);
    }
  }

  /** The newest values of a row. */
  last(client: BenchClient, row: Row): string {
    return row.measures
      .map(
        (measure) => `${valueText(this.#of(client, measure).at(-1) ?? Number.NaN)} ${measure.unit}`,
      )
      .join(", ");
  }

  /** Prints the table; `save` writes it into `docs/reference/performance.md` too, without the goals. */
  print(rows: readonly Row[], save: boolean): void {
    const names = this.#clients.map((client) => client.name);
    const titles = ["figure", "unit", ...names, "vs. best JS", "vs. librdkafka"];
    const measured = rows.flatMap((row) => row.measures).map((measure) => this.#line(measure));
    printTable([[...titles, "goal", ""], ...measured]);
    if (!save) return;
    for (const [name, some] of Map.groupBy(rows, (row) =>
      row.isBrokerBound === true ? `client-${row.load}` : "client",
    )) {
      const lines = some
        .flatMap((row) => row.measures)
        .map((measure) => this.#line(measure).slice(0, titles.length));
      saveTable(name, [titles, ...lines]);
    }
  }

  #line(measure: Measure): string[] {
    const ofJavaScript = this.#ratio(measure, "javascript");
    const ofNative = this.#ratio(measure, "native");
    const { goal } = measure;
    const checks: boolean[] = [];
    const goals: string[] = [];
    if (goal.ofJavaScript !== undefined) {
      goals.push(`≥ ${goal.ofJavaScript}× JS`);
      if (!Number.isNaN(ofJavaScript)) checks.push(ofJavaScript >= goal.ofJavaScript);
    }
    if (goal.ofNative !== undefined) {
      goals.push(`≥ ${goal.ofNative}× librdkafka`);
      if (!Number.isNaN(ofNative)) checks.push(ofNative >= goal.ofNative);
    }
    return [
      measure.name,
      measure.unit,
      ...this.#clients.map((client) => summary(this.#of(client, measure))),
      ratioText(ofJavaScript),
      ratioText(ofNative),
      goals.join(", "),
      checks.length === 0 ? "" : checks.every(Boolean) ? "reached" : "missed",
    ];
  }

  /** How many times better Moldau's client is than the best of a kind. */
  #ratio(measure: Measure, kind: BenchClient["kind"]): number {
    const own = this.#clients.filter((client) => client.kind === "own");
    const ours = this.#best(measure, own);
    const theirs = this.#best(
      measure,
      this.#clients.filter((client) => client.kind === kind),
    );
    return measure.better === "more" ? ours / theirs : theirs / ours;
  }

  #best(measure: Measure, clients: readonly BenchClient[]): number {
    const values = clients
      .map((client) => median(this.#of(client, measure)))
      .filter((value) => !Number.isNaN(value));
    if (values.length === 0) return Number.NaN;
    return measure.better === "more" ? Math.max(...values) : Math.min(...values);
  }

  #of(client: BenchClient, measure: Measure): number[] {
    return this.#samples.get(keyOf(client, measure)) ?? [];
  }
}

function keyOf(client: BenchClient, measure: Measure): string {
  return `${client.name} ${measure.name}`;
}

function ratioText(ratio: number): string {
  return Number.isNaN(ratio) ? "–" : `${ratio.toPrecision(2)}×`;
}
