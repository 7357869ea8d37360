/** Keeps the medians of each run, so that a saved table can give the range of separate runs. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { valueText, type Table } from "../report.ts";
import type { Metric } from "./load.ts";

/** The medians of one row in one run. */
export interface StoredRow {
  /** The hash of the build of Moldau that was measured. */
  readonly build: string;
  readonly name: string;
  readonly kafka: number | null;
  readonly moldau: number;
  /** Apache Kafka was still compiling at the end of the warm-up. */
  readonly isCompiling: boolean;
}

export function storeRows(file: string, rows: readonly StoredRow[]): void {
  appendFileSync(file, rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
}

export function storedRows(file: string): StoredRow[] {
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line): StoredRow => JSON.parse(line));
}

function rangeText(values: readonly number[], textOf: (value: number) => string): string {
  const [lowest, highest] = [textOf(Math.min(...values)), textOf(Math.max(...values))];
  return lowest === highest ? lowest : `${lowest}–${highest}`;
}

/** The ranges over the last runs of a build in which Apache Kafka was warm. `missing` names the rows that have had too few runs. */
export function rangeTable(
  metrics: readonly Metric[],
  stored: readonly StoredRow[],
  { build, runs }: { readonly build: string; readonly runs: number },
): { readonly table: Table; readonly missing: readonly string[] } {
  const table = [["figure", "unit", "Kafka", "Moldau", "ratio"]];
  const missing: string[] = [];
  for (const { name, unit } of metrics) {
    const last = stored
      .filter((row) => row.build === build && row.name === name && !row.isCompiling)
      .slice(-runs);
    if (last.length < runs) {
      missing.push(name);
      continue;
    }
    const kafka = last.map((row) => row.kafka ?? NaN);
    const moldau = last.map((row) => row.moldau);
    const ratios = moldau.map((value, run) => value / kafka[run]!);
    table.push([
      name,
      unit,
      rangeText(kafka, valueText),
      rangeText(moldau, valueText),
      ratios.some(Number.isNaN) ? "–" : `${rangeText(ratios, (ratio) => ratio.toPrecision(2))}×`,
    ]);
  }
  return { table, missing };
}
