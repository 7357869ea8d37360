import { median, summary, valueText, type Table } from "../../report.ts";
import { goal } from "../table.ts";
import type { Figures } from "./contestants.ts";

/** The rounds of each load and contestant, under names such as "empty moldau". */
export type Measured = ReadonlyMap<string, readonly Figures[]>;

type Row = readonly [
  load: string,
  title: string,
  figure: keyof Figures,
  beside?: string,
  goal?: number,
];

const ROWS: readonly Row[] = [
  ["empty", "empty folder, µs of CPU per row", "rowMicroseconds", "empty kafka", 1.5],
  ["empty", "empty folder, peak resident MB", "peakMegabytes"],
  ["empty", "empty folder, longest turn of the event loop, ms", "longestTurnMs"],
  ["empty", "empty folder, µs of CPU for the first query of a row", "readMicroseconds"],
  ["versions", "three versions of each key, µs of CPU per row", "rowMicroseconds"],
  ["tenfold", "ten times the keys, µs of CPU per row", "rowMicroseconds", "empty moldau", 1.5],
  ["tenfold", "ten times the keys, peak resident MB", "peakMegabytes", "empty moldau"],
  ["tenfold", "ten times the keys, longest turn of the event loop, ms", "longestTurnMs"],
  ["memory", "no folder, µs of CPU per row", "rowMicroseconds"],
  ["cached", "state that fits the cache, µs of CPU per row", "rowMicroseconds"],
  [
    "cached",
    "state that fits the cache, µs of CPU for the first query of a row",
    "readMicroseconds",
  ],
];
const BESIDE: Readonly<Record<string, string>> = {
  "empty kafka": "Kafka Streams",
  "empty moldau": "as much",
};

/** The manual has this many of the columns. */
export const SAVED_COLUMNS = 4;

export function tableOf(measured: Measured): Table {
  const rows = ROWS.filter(([load]) => measured.has(`${load} moldau`)).map(
    ([load, title, figure, beside = "", most]) => {
      const of = (name: string): number[] =>
        measured.get(name)?.flatMap((round) => round[figure] ?? []) ?? [];
      const ratio = (name: string): number => median(of(`${load} moldau`)) / median(of(name));
      return [
        title,
        summary(of(`${load} kafka`)),
        summary(of(`${load} moldau`)),
        measured.has(beside) ? `${valueText(ratio(beside))} × ${BESIDE[beside]}` : "–",
        summary(of(`${load} baseline`)),
        valueText(ratio(`${load} baseline`)),
        most === undefined ? "" : goal(ratio(beside), most, "×"),
      ];
    },
  );
  return [
    ["restore", "Kafka Streams", "Moldau", "comparison", "baseline", "× baseline", "goal"],
    ...rows,
  ];
}
