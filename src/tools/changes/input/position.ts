/** Reads positions in a log, and times. */
import type { LogPosition } from "../../../common/core/topic-partition.ts";
import { parseDuration } from "../../../common/core/duration.ts";
import { BadRequest, text } from "./checks.ts";

/** A position as the user wrote it. Only {@link resolveAge} needs a clock. */
export type Position = LogPosition | { readonly kind: "age"; readonly ageMs: number };

const TIMES = "15m (ago), 2026-01-31T12:00, or s@milliseconds";
const DATE_LENGTH = "2026-01-31".length;

/** `beginning`, `end` and `s@MILLISECONDS` are kcat's words. */
export function position(value: unknown, what: string): Position {
  const given = text(value, what);
  if (given === "earliest" || given === "beginning") return { kind: "earliest" };
  if (given === "latest" || given === "end") return { kind: "latest" };
  if (/^-\d+$/.test(given)) return { kind: "last", count: Number(given.slice(1)) };
  if (!/^\d+$/.test(given))
    return timeOrAge(given, what, `earliest, latest, an offset, -10 (the last ten), ${TIMES}`);
  const offset = Number(given);
  if (Number.isSafeInteger(offset)) return { kind: "offset", offset };
  throw new BadRequest(`${what}: ${given} is too large for an offset`);
}

export function resolveAge(at: Position, nowMs: number): LogPosition {
  return at.kind === "age" ? { kind: "time", timeMs: Math.round(nowMs - at.ageMs) } : at;
}

/** Reads the position that a command has for a flag. */
export function parsePosition(given: string, nowMs: number, flag: string): LogPosition {
  return resolveAge(position(given, `--${flag}`), nowMs);
}

/** Reads the time that a command has for a flag. */
export function parseInstant(given: string, nowMs: number, flag: string): number {
  const at = timeOrAge(given, `--${flag}`, TIMES);
  return at.kind === "age" ? Math.round(nowMs - at.ageMs) : at.timeMs;
}

function timeOrAge(
  given: string,
  what: string,
  forms: string,
): Extract<Position, { kind: "time" | "age" }> {
  const ageMs = /[a-z]$/.test(given) ? parseDuration(given) : undefined;
  if (ageMs !== undefined) return { kind: "age", ageMs };
  const timeMs = /^[se]@\d+$/.test(given) ? Number(given.slice(2)) : parseTime(given);
  if (timeMs !== undefined) return { kind: "time", timeMs };
  throw new BadRequest(`${what} does not understand "${given}"`, `Use ${forms}.`);
}

/** Reads `2026-01-31` or `2026-01-31T12:00`, with or without a time zone; local time without one. */
export function parseTime(given: string): number | undefined {
  if (!/^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?)?$/.test(given)) {
    return undefined;
  }
  // JavaScript takes February 31 for a day in March.
  const date = given.slice(0, DATE_LENGTH);
  if (new Date(date).getUTCDate() !== Number(date.slice(-2))) return undefined;
  // JavaScript takes a date alone as UTC, but a date with a time as local time.
  const timeMs = Date.parse(
    given.length === DATE_LENGTH ? `${given}T00:00` : given.replace(" ", "T"),
  );
  return Number.isNaN(timeMs) ? undefined : timeMs;
}
