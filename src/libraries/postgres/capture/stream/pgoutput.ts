/** Reads the messages of `pgoutput`, version 1. */
import type { Form } from "../database/value-forms.ts";
import { NO_COLUMN, type Row } from "./row-format.ts";

/** A change has the kind, two positions and a time before its own message. */
const HEADER_BYTES = 25;
const [KEEPALIVE, NEW_ROW, NULL, TEXT] = Buffer.from("kNnt");
const DEFAULT_OR_FULL = Buffer.from("df");

/** A column of the log that is published: its place in a row, and its form. */
export type Field = { readonly place: number; readonly form: Form } | undefined;

/** How the log has the rows of a table. */
export interface Layout {
  readonly fields: readonly Field[];
  /** A row before its cells are read. */
  readonly blank: Row;
}

export function layoutOf(fields: readonly Field[], width: number): Layout {
  const blank: Row = Array.from({ length: width }, () => NO_COLUMN);
  for (const field of fields) if (field !== undefined) blank[field.place] = undefined;
  return { fields, blank };
}

export class LogMessage {
  /** `k` for a keepalive, and otherwise the letter of `pgoutput`. */
  readonly tag: string;
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytes: Buffer) {
    const tagAt = bytes[0] === KEEPALIVE ? 0 : HEADER_BYTES;
    this.tag = String.fromCharCode(bytes[tagAt]!);
    this.#bytes = bytes;
    this.#at = tagAt + 1;
  }

  /** The position up to which a keepalive or a commit has brought the stream. */
  reachedLsn(): bigint {
    return this.#bytes.readBigUInt64BE(this.tag === "k" ? 1 : this.#at + 9);
  }

  begin(): { lsn: bigint; time: number } {
    const lsn = this.#bytes.readBigUInt64BE(this.#at);
    return { lsn, time: Number(this.#bytes.readBigInt64BE(this.#at + 8)) };
  }

  /** The arguments of `pg_logical_emit_message`. */
  emitted(): { prefix: string; content: string } {
    this.#at += 9;
    return { prefix: this.#name(), content: this.#text() };
  }

  /** A relation and a change begin with this. */
  tableId(): number {
    return this.#int32();
  }

  /** The rest of a relation. */
  relation(): { logsKey: boolean; columns: { name: string; typeId: number }[] } {
    this.#name();
    this.#name();
    const logsKey = DEFAULT_OR_FULL.includes(this.#bytes[this.#at++]!);
    const columns = Array.from({ length: this.#int16() }, () => {
      this.#at++;
      const column = { name: this.#name(), typeId: this.#int32() };
      this.#at += 4;
      return column;
    });
    return { logsKey, columns };
  }

  /** The row before a change, if the log has it. Its nulls stand for values that were not logged. */
  oldRow(layout: Layout): Row | undefined {
    return this.#bytes[this.#at] === NEW_ROW ? undefined : this.#row(layout, undefined);
  }

  /** The row after a change. It follows the old one. */
  newRow(layout: Layout): Row | undefined {
    return this.tag === "D" ? undefined : this.#row(layout, "null");
  }

  #row({ fields, blank }: Layout, nullCell: string | undefined): Row {
    const row = blank.slice();
    this.#at++;
    for (let index = 0, count = this.#int16(); index < count; index++) {
      const field = fields[index];
      const kind = this.#bytes[this.#at++];
      if (kind === TEXT && field !== undefined) row[field.place] = field.form(this.#text());
      else if (kind === TEXT) this.#at += 4 + this.#bytes.readUInt32BE(this.#at);
      else if (kind === NULL && field !== undefined) row[field.place] = nullCell;
    }
    return row;
  }

  #int16(): number {
    return this.#bytes.readUInt16BE((this.#at += 2) - 2);
  }

  #int32(): number {
    return this.#bytes.readUInt32BE((this.#at += 4) - 4);
  }

  #name(): string {
    const start = this.#at;
    this.#at = this.#bytes.indexOf(0, start) + 1;
    return this.#bytes.toString("utf8", start, this.#at - 1);
  }

  #text(): string {
    const length = this.#int32();
    return this.#bytes.toString("utf8", this.#at, (this.#at += length));
  }
}
