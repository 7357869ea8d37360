/** The options of the CSV library, and its rows. */

import type { Options } from "csv-parse";

export interface CsvRow {
  /** The line on which the row begins. */
  readonly line: number;
  readonly cells: readonly string[];
}

export interface CsvDialect {
  readonly separator: string;
  /** A blank after the separator is not part of the next cell. */
  readonly isPadded: boolean;
}

export function parserOptions({ separator, isPadded }: CsvDialect): Options {
  return {
    delimiter: isPadded ? [`${separator} `, separator] : [separator],
    record_delimiter: ["\r\n", "\n", "\r"],
    relax_column_count: true,
  };
}

/** Gives rows their line numbers. The library counts a quoted CRLF as two lines. */
export class RowCollector {
  /** The line on which the next row begins. */
  line: number;
  #rows: CsvRow[] = [];

  constructor(firstLine: number) {
    this.line = firstLine;
  }

  /** For the library's `on_record`. Rows with only blank cells are left out. */
  readonly add = (cells: string[]): null => {
    if (cells.some(isFilled)) this.#rows.push({ line: this.line, cells });
    this.line++;
    for (const cell of cells) this.line += cell.match(/\r\n?|\n/g)?.length ?? 0;
    return null;
  };

  take(): CsvRow[] {
    return this.#rows.splice(0);
  }
}

export function isFilled(cell: string): boolean {
  return /[^ \t]/.test(cell);
}
