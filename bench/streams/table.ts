import { DEFAULT_CACHE_BYTES } from "../../src/libraries/streams/state/instance-state.ts";
import { valueText, type Table } from "../report.ts";
import { SMALL_CACHE_BYTES, type Load } from "./job.ts";
import type { Figures } from "./measure.ts";

/** The runs of one load. The last two are Moldau with ten times the keys. */
export type Runs = Partial<Record<"kafka" | "moldau" | "tenfold" | "small-cache", Figures>>;

const TITLES: Record<Load, string> = {
  count: "windowed count",
  join: "stream-table join",
  sessions: "sessions",
  hopping: "hopping windows",
  "foreign-key": "foreign-key join",
};

/** The last column has the goals. */
export function tableOf(measured: ReadonlyMap<Load, Runs>): Table {
  const rows = [...measured].flatMap(([load, runs]) => rowsOf(TITLES[load], runs));
  return [
    ["load", "Kafka Streams", "Moldau", "comparison", "goal"],
    ...rows.filter((row) => row[1] !== "–" || row[2] !== "–"),
  ];
}

function rowsOf(title: string, runs: Runs): string[][] {
  const of = (run: keyof Runs, figure: keyof Figures): number => runs[run]?.[figure] ?? Number.NaN;
  const ratio = (figure: keyof Figures): number => of("moldau", figure) / of("kafka", figure);
  const beside = (name: string, figure: keyof Figures, verdict = ""): string[] => [
    `${title}, ${name}`,
    valueText(of("kafka", figure)),
    valueText(of("moldau", figure)),
    `${valueText(ratio(figure))} × Kafka Streams`,
    verdict,
  ];
  return [
    beside("µs of CPU per record", "cpuMicroseconds", goal(ratio("cpuMicroseconds"), 0.7, "×")),
    beside("records/s", "recordsPerSecond"),
    beside("resident MB", "residentMegabytes", goal(ratio("residentMegabytes"), 1 / 3, "×")),
    beside(
      "s to the first result",
      "firstResultSeconds",
      goal(of("moldau", "firstResultSeconds"), 2, "s"),
    ),
    ...grownRows(
      `${title}, ten times the keys`,
      { base: runs.moldau, grown: runs.tenfold },
      DEFAULT_CACHE_BYTES,
    ),
    ...grownRows(
      `${title}, ten times the keys, cache of ${SMALL_CACHE_BYTES / 1e6} MB`,
      { base: runs.moldau, grown: runs["small-cache"] },
      SMALL_CACHE_BYTES,
    ),
  ];
}

function grownRows(
  title: string,
  { base, grown }: Record<"base" | "grown", Figures | undefined>,
  cacheBytes: number,
): string[][] {
  if (grown === undefined) return [];
  const row = (name: string, figure: keyof Figures, ...rest: string[]): string[] => [
    `${title}, ${name}`,
    "–",
    valueText(grown[figure]),
    ...rest,
  ];
  const cost = grown.cpuMicroseconds / (base?.cpuMicroseconds ?? Number.NaN);
  const memory = (name: string, figure: keyof Figures): string[] => {
    const added = Math.round(grown[figure] - (base?.[figure] ?? Number.NaN));
    const change = Number.isNaN(added)
      ? "–"
      : `${Math.abs(added)} MB ${added < 0 ? "less" : "more"}`;
    return row(name, figure, change, goal(added, cacheBytes / 1e6, "MB more"));
  };
  return [
    row(
      "µs of CPU per record",
      "cpuMicroseconds",
      `${valueText(cost)} × as much`,
      goal(cost, 2, "×"),
    ),
    memory("live heap MB", "heapMegabytes"),
    memory("resident MB", "residentMegabytes"),
  ];
}

export function goal(value: number, most: number, unit: string): string {
  return Number.isNaN(value)
    ? ""
    : `at most ${valueText(most)} ${unit}: ${value <= most ? "reached" : "MISSED"}`;
}
