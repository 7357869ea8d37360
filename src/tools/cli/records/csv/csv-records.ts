/** Turns CSV with a header into records. This folder and its library load only for CSV. */

import { messageOf } from "../../../../common/core/errors.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { isChosenLine } from "../line-ranges.ts";
import { RecordMaker, type InputOptions, type MadeRecord } from "../record-maker.ts";
import { csvRows, type CsvRun } from "./csv-rows.ts";
import { isFilled } from "./csv-syntax.ts";
import { findKeyColumn, keyEncoder, valueEncoder, type Column } from "./row-encoders.ts";

type RowReader = (cells: readonly string[]) => MadeRecord;

const TITLE_REMEDY = "if the file begins with a title, name the header with --header-line";

/** Yields the records of each chunk, and keeps `position` at the line of the current row. */
export async function* csvRecordRuns(
  chunks: AsyncIterable<Buffer>,
  name: string,
  options: InputOptions,
  position: { line: number; readonly fileNumber?: number },
): AsyncGenerator<Iterable<MadeRecord>> {
  const { fromLine = 1, csv = {} } = options;
  let readRow: RowReader | undefined;
  function* records({ rows, separator }: CsvRun): Generator<MadeRecord> {
    for (const { line, cells } of rows) {
      position.line = Math.max(line, fromLine);
      try {
        if (readRow === undefined) readRow = rowReader(cells, separator, options);
        else if (line >= fromLine && isChosenLine(options.lines, line, position.fileNumber))
          yield readRow(cells);
      } catch (thrown) {
        const remedy = thrown instanceof Problem ? thrown.remedy : undefined;
        throw usageProblem(`line ${line} of ${name}: ${messageOf(thrown)}`, remedy);
      }
    }
  }
  position.line = fromLine;
  for await (const run of csvRows(chunks, name, csv)) yield records(run);
}

function rowReader(header: readonly string[], separator: string, options: InputOptions): RowReader {
  const { csv = {}, fixed, nullMarker, emptyIsNull } = options;
  const names = header.map((name) => name.trim());
  const columns = namedColumns(names);
  // Spreadsheets use another separator in the countries that write 1.234 for 1234.
  const mark = csv.decimal ?? (separator === "," ? "point" : "unknown");
  const keyColumn = csv.keyColumn === undefined ? undefined : findKeyColumn(columns, csv.keyColumn);
  const encodeKey = keyColumn && keyEncoder(keyColumn, options.encodeKey, mark);
  const encodeValue = valueEncoder(columns, keyColumn, options.encodeValue, mark);
  const maker = new RecordMaker(options);
  return (row) => {
    checkRow(row, names, columns);
    const cells = row.map((cell) =>
      cell === nullMarker || (emptyIsNull && cell === "") ? null : cell,
    );
    const hasKey = keyColumn !== undefined && (cells[keyColumn.index] ?? "") !== "";
    const key = hasKey ? encodeKey?.(cells) : fixed.key;
    return maker.record(key ?? null, encodeValue(cells), []);
  };
}

/** Spreadsheets also save empty columns, which have no name. */
function namedColumns(names: readonly string[]): Column[] {
  const columns = new Map<string, Column>();
  for (const [index, name] of names.entries()) {
    if (columns.has(name))
      throw usageProblem(`two columns have the name "${name}"`, "rename one of them");
    if (name !== "") columns.set(name, { name, index });
  }
  return [...columns.values()];
}

function checkRow(
  cells: readonly string[],
  names: readonly string[],
  columns: readonly Column[],
): void {
  const unnamed = cells.findIndex((cell, index) => (names[index] ?? "") === "" && isFilled(cell));
  // An extra cell is refused even if it is empty: an unquoted separator may have shifted the others.
  if (cells.length > names.length || cells.length <= (columns.at(-1)?.index ?? 0)) {
    throw usageProblem(
      `the row has ${countText(cells.length, "cell")}, but the header has ${names.length}`,
      `give the row one cell for each column, and quote cells that contain the separator; ${TITLE_REMEDY}`,
    );
  }
  if (unnamed >= 0) {
    throw usageProblem(
      `column ${unnamed + 1} has a value, but no name in the header`,
      `name the column or remove it; ${TITLE_REMEDY}`,
    );
  }
  if (columns.length > 1 && columns.every(({ name, index }) => cells[index]?.trim() === name)) {
    throw usageProblem(
      "the row repeats the header",
      "remove it, or give each file with its own -l",
    );
  }
}
