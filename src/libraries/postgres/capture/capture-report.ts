/** The part of a capture's note that tools read. */
import { unlessThrown } from "../../../common/core/errors.ts";

export const NOTE_PREFIX = "moldau-capture 1 ";
/** An active instance commits every ten seconds, and a standby asks for the lock every second. */
const STALLED_MS = 60_000;

/** `waiting` is the start, and the time after an error. A `standby` takes over when the active instance ends. */
export type CaptureState = "waiting" | "standby" | "copying" | "streaming" | "stopped";

/** How far the first copy or the repair of a table has come. */
export interface CopyProgress {
  readonly topic: string;
  /** The rows of the table that have been compared with the topic. */
  readonly rows: number;
  /** The size of the table, by PostgreSQL's statistics. */
  readonly estimatedRows: number;
  /** The tables that are not yet equal to their topics, including this one. */
  readonly tablesLeft: number;
}

export interface CaptureReport {
  /** When the report was made. */
  readonly timeMs: number;
  /** When the capture last made progress. */
  readonly progressMs: number;
  readonly state: CaptureState;
  readonly retainedBytes?: number | undefined;
  readonly copy?: CopyProgress | undefined;
  readonly error?: string | undefined;
}

/** The report in the metadata of a committed offset, if that is the note of a capture. */
export function reportIn(metadata: string): CaptureReport | undefined {
  if (!metadata.startsWith(NOTE_PREFIX)) return undefined;
  return unlessThrown(() => JSON.parse(metadata.slice(NOTE_PREFIX.length)).report as CaptureReport);
}

export function isHealthy({ state, error, progressMs }: CaptureReport, nowMs: number): boolean {
  return state !== "stopped" && error === undefined && nowMs - progressMs < STALLED_MS;
}
