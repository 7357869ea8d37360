/** The note of a capture says how far its topics go. Its text is a stored format. */
import { commandFor } from "../../../common/core/shell-word.ts";
import type { NoteReader } from "../notes/noted-producer.ts";
import { CaptureError } from "./capture-error.ts";
import type { CaptureSettings } from "./capture-options.ts";
import { NOTE_PREFIX, type CaptureReport } from "./capture-report.ts";

/** The default of `offset.metadata.max.bytes`. */
const NOTE_BYTES_MAX = 4_096;
const ERROR_LENGTH_MAX = 500;

/** The last transaction that has published something. */
export interface LastTransaction {
  readonly lsn: bigint;
  /** The time of its commit, in microseconds since 2000. */
  readonly time: number;
  /** How many of its changes are published. */
  changes: number;
}

/** A table with neither flag needs a repair. */
export interface TableState {
  readonly done?: true;
  /** The topic has no outdated row, but lacks some. */
  readonly first?: true;
  /** The key behind which a first copy continues. */
  readonly after?: readonly string[] | undefined;
}

/** While a new slot is made, the note has only `database` and no tables. */
export interface CaptureNote {
  readonly database: string;
  /** The id of the publication. */
  readonly publication?: string | undefined;
  /** All transactions before this position are published. */
  readonly lsn?: bigint | undefined;
  readonly last?: LastTransaction | undefined;
  /** The states by fingerprint. */
  readonly tables: Readonly<Record<string, TableState>>;
  /** Only a note that was read has this. */
  readonly report?: CaptureReport | undefined;
}

export function parseLsn(text: string): bigint {
  return text.split("/").reduce((lsn, half) => (lsn << 32n) | BigInt(`0x${half}`), 0n);
}

function formatLsn(lsn: bigint | undefined): string | undefined {
  if (lsn === undefined) return undefined;
  return `${(lsn >> 32n).toString(16)}/${(lsn & 0xffff_ffffn).toString(16)}`.toUpperCase();
}

/** If the note is too long, it loses the keys at which copies continue, and then the details of its report. */
export function noteText(note: CaptureNote, report: CaptureReport): string {
  const { database, publication, last } = note;
  const place = {
    database,
    publication,
    lsn: formatLsn(note.lsn),
    last: last && { ...last, lsn: formatLsn(last.lsn) },
  };
  const shortReport = { ...report, error: report.error?.slice(0, ERROR_LENGTH_MAX).toWellFormed() };
  const textOf = (tables: object, shown: CaptureReport): string =>
    NOTE_PREFIX + JSON.stringify({ ...place, tables, report: shown });
  const fits = (text: string): boolean => Buffer.byteLength(text) <= NOTE_BYTES_MAX;
  const whole = textOf(note.tables, shortReport);
  if (fits(whole)) return whole;
  const states = Object.entries(note.tables);
  const tables = Object.fromEntries(states.map(([id, one]) => [id, { ...one, after: undefined }]));
  const shorter = textOf(tables, shortReport);
  const error = report.error?.slice(0, 80).toWellFormed();
  return fits(shorter) ? shorter : textOf(tables, { ...report, copy: undefined, error });
}

/** The reader refuses a note that is not of this database. */
export function noteReader(
  { name, group }: CaptureSettings,
  database: string,
): NoteReader<CaptureNote> {
  return (text, committedOffset) => {
    if (text === "" && committedOffset <= 0) return undefined;
    if (!text.startsWith(NOTE_PREFIX))
      throw new CaptureError(`the group ${group} belongs to another program or a newer version`, {
        remedy: "Give the capture another name, or upgrade Moldau.",
      });
    const note = JSON.parse(text.slice(NOTE_PREFIX.length), (member, value: unknown) =>
      member === "lsn" ? parseLsn(String(value)) : value,
    ) as CaptureNote;
    if (note.database === database) return note;
    throw new CaptureError(`the capture ${name} belongs to another database, ${note.database}`, {
      remedy: `Give each database its own capture and topics. If ${database} replaces that one, run:\n${commandFor("group delete", group, [])}`,
    });
  };
}
