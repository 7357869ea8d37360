import { stringEnd } from "../../../../common/schemas/json-text.ts";

/** The JSON text of each published column. A cell is `undefined` if the log lacks it, as it does a large value that has not changed. */
export type Row = (string | undefined)[];

/** The cell of a column that the table did not have at the time of a change. */
export const NO_COLUMN = "";

/** The keys and values of a table's records, which are a stored format. */
export class RowFormat {
  readonly #labels: readonly string[];
  /** The places of the key's columns in a row. */
  readonly keyPlaces: readonly number[];

  constructor(columns: readonly string[], key: readonly string[]) {
    this.#labels = columns.map((name) => `${JSON.stringify(name)}:`);
    this.keyPlaces = key.map((name) => columns.indexOf(name));
  }

  /** A row of the time before the table got its present key may have none. */
  keyOf(row: Row): string | undefined {
    if (this.keyPlaces.length === 1) return keyText(row[this.keyPlaces[0]!]);
    const texts = this.keyPlaces.map((place) => keyText(row[place]));
    return texts.includes(undefined) ? undefined : JSON.stringify(texts);
  }

  valueOf(row: Row): string {
    let value = "";
    for (let place = 0; place < row.length; place++)
      if (row[place] !== NO_COLUMN)
        value += (value === "" ? "{" : ",") + this.#labels[place] + row[place];
    return `${value}}`;
  }

  /** The reverse of `valueOf`. It parses nothing, so each cell keeps its digits. */
  rowOf(value: string): Row {
    let at = 1;
    return this.#labels.map((label) => {
      if (!value.startsWith(label, at)) return undefined;
      const start = (at += label.length);
      for (let depth = 0; at < value.length - 1 && (depth > 0 || value[at] !== ",");) {
        if ("[{".includes(value[at]!)) depth++;
        else if ("]}".includes(value[at]!)) depth--;
        at = value[at] === '"' ? stringEnd(value, at) : at + 1;
      }
      return value.slice(start, at++);
    });
  }
}

function keyText(cell: string | undefined): string | undefined {
  if (cell === undefined || cell === NO_COLUMN) return undefined;
  if (!cell.startsWith('"')) return cell;
  return cell.includes("\\") ? (JSON.parse(cell) as string) : cell.slice(1, -1);
}
