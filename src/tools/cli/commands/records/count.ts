import { largest } from "../../../../common/core/lists.ts";
import { countText, durationText } from "../../../../common/core/quantity-text.ts";
import { countRecords, type CountRequest } from "../../../selection/count-records.ts";
import { parseField } from "../../../selection/field.ts";
import type { RecordCount } from "../../../selection/record-count.ts";
import { alias } from "../../command-line/command.ts";
import type { OutputOptions } from "../../command-line/common-options.ts";
import { flag, selector, text } from "../../command-line/option.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, optional, shape, type ItemOf } from "../../output/shape.ts";
import { renderTable, type Column } from "../../output/table.ts";
import { parsePosition } from "../../../changes/input/position.ts";
import { parseNumbers } from "../../../changes/input/partitions.ts";
import { conditionOptions, conditionsOf, recordDecoderOf } from "../../records/conditions.ts";
import { timeText } from "../../records/record-printer.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { answerQuestion } from "./question.ts";
import {
  currentOption,
  POSITIONS_HELP,
  readingOptions,
  ONLY_COMMITTED,
} from "./reading-options.ts";

const CHART_WIDTH_MAX = 40;
/** Enough for the exact totals of a million UUIDs. */
const MEMORY_BYTES = 256 * 1024 * 1024;
const BARS = "▁▂▃▄▅▆▇█";

const countShape = shape("RecordCount", "the records that have one value in the field of --by", {
  value: nullable(field.text("the value; null for records that lack it, and without --by")),
  count: field.integer("number of records"),
  sum: nullable(field.text("exact sum of the field of --sum, as a decimal number")),
  isPartial: optional(field.boolean("the row may lack records; a warning says how many")),
  series: field.list(
    field.number(""),
    "the sum, or else the count, in each step of time; empty with more than 1000 values",
  ),
  seriesFromMs: nullable(field.integer("start of the first step, in milliseconds since 1970")),
  seriesStepMs: field.integer("length of a step"),
});

type Row = ItemOf<typeof countShape>;

export const count = queryCommand({
  name: "count",
  about: "Count records by a field, or add up a field",
  details:
    "It reads committed records. With --sum, it reads only the current rows of a compacted topic. A time in --from or --until refers to the timestamp of each record.",
  args: [{ name: "<topic...>", about: "topics to read", completes: "topics" }],
  options: {
    by: selector({ takes: "field", about: "count each value of a field, such as value.region" }),
    sum: selector({ takes: "field", about: "add up a field, such as value.total" }),
    current: currentOption,
    "all-records": flag({ about: "add up the replaced records of a compacted topic too" }),
    from: text({ takes: "position", about: `${POSITIONS_HELP} (default: earliest)` }),
    until: readingOptions.until,
    partition: readingOptions.partition,
    ...conditionOptions,
  },
  examples: [
    ["moldau count orders --from 1h --by value.region", "the last hour's orders of each region"],
    ["moldau count orders --sum value.total --where 'value.total > 100'", "add up large orders"],
    ["moldau count customers --current", "the rows of a compacted topic"],
  ],
  shape: countShape,
  rules: [refuseWith("--all-records", "--current"), ONLY_COMMITTED],
  async run({ terminal, args: topics, options, connect }): Promise<ExitCode> {
    const { by, sum, partition, from = "earliest", until = "latest" } = options;
    const nowMs = terminal.platform.clock.nowMs();
    const request: CountRequest = {
      topics,
      partitions: partition === undefined ? undefined : parseNumbers(partition),
      from: parsePosition(from, nowMs, "from"),
      until: parsePosition(until, nowMs, "until"),
      by: by === undefined ? undefined : parseField(by),
      sum: sum === undefined ? undefined : parseField(sum),
      rows: options.current ? "current" : options["all-records"] ? "all" : undefined,
      memoryBytes: MEMORY_BYTES,
      ...conditionsOf(options),
    };
    const cluster = await connect();
    const decoder = await recordDecoderOf(terminal, options);
    return answerQuestion(
      terminal,
      (asking) => countRecords(cluster, request, { ...asking, decoder, mustBeComplete: true }),
      (answer) => printCount(terminal, options, request, answer),
    );
  },
});

export const recordCount = alias("record count", count);

function printCount(
  terminal: Terminal,
  options: OutputOptions,
  { by, sum }: CountRequest,
  answer: RecordCount,
): Promise<void> {
  const total = { value: null, count: answer.count, sum: answer.sum, series: [] };
  // Without --by there is always one row, so that a script reads 0 if nothing matches.
  const items = (by === undefined && answer.count === 0 ? [total] : answer.rows).map((row) => ({
    ...row,
    sum: row.sum ?? null,
    seriesFromMs: row.series.length === 0 ? null : answer.fromMs,
    seriesStepMs: answer.stepMs,
  }));
  const stepsPerBar = Math.ceil((items[0]?.series.length ?? 0) / CHART_WIDTH_MAX);
  const highest = largest(
    items.flatMap(({ series }) => barsOf(series, stepsPerBar)),
    0,
  );
  const chartOf = ({ series }: Row): string =>
    barsOf(series, stepsPerBar)
      .map((amount) => barText(amount, highest))
      .join("");
  const columns: Column<Row>[] = [
    { field: "value", title: by?.text ?? "", text: valueLabel, shrinks: true, programsOnly: !by },
    { field: "count", right: true },
    { title: "sum", of: sumCell, right: true, programsOnly: !sum },
    answer.series === undefined
      ? { title: "over time", of: chartOf, peopleOnly: true, color: () => "cyan" }
      : {
          title: "exact",
          of: ({ isPartial }) => (isPartial ? "partial" : "yes"),
          peopleOnly: true,
        },
    { field: "seriesFromMs", programsOnly: true },
    { field: "seriesStepMs", programsOnly: true },
    { title: "series", of: ({ series }) => series.join(" "), programsOnly: true },
  ];
  const id = (row: Row): string => (by ? (row.value ?? "") : (row.sum ?? String(row.count)));
  const listing = { items, columns, id, empty: "No record matches." };
  const inWords = (wide: boolean): string => {
    const start = timeText(answer.fromMs, wide, terminal.platform.clock.nowMs());
    const all = `In all ${countText(answer.count, answer.isCurrent ? "current row" : "record")}${sum ? ` with a sum of ${answer.sum}` : ""}.\n`;
    const axis = `The chart begins at ${start}, and each bar is ${durationText(answer.stepMs * stepsPerBar)}.\n`;
    return `${renderTable(terminal, listing, wide)}\n${by ? all : ""}${stepsPerBar > 0 ? axis : ""}`;
  };
  return printItems<Row>(terminal, options, listing, answer.count > 0 ? inWords : undefined);
}

function valueLabel({ value }: Row): string {
  return value === "" ? '""' : (value ?? "(none)");
}

/** A spreadsheet gets a negative sum as a number, unless a number would round it. */
function sumCell({ sum }: Row): string | number | null {
  return String(Number(sum)) === sum ? Number(sum) : sum;
}

function barsOf(series: readonly number[], stepsPerBar: number): number[] {
  return Array.from({ length: Math.ceil(series.length / stepsPerBar) }, (_, bar) =>
    series.slice(bar * stepsPerBar, (bar + 1) * stepsPerBar).reduce((all, one) => all + one),
  );
}

/** All rows have the same scale. */
function barText(amount: number, highest: number): string {
  if (amount <= 0) return amount === 0 ? "·" : "-";
  return BARS.charAt(Math.ceil((amount / highest) * BARS.length) - 1);
}
