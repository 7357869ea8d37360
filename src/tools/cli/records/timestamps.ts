import { parseTime } from "../../changes/input/position.ts";
import { usageProblem } from "../terminal/problem.ts";

/** Numbers in this range are days in early 1970 as milliseconds, but the years 2001 to 2286 as seconds. */
const [SECONDS_MIN, SECONDS_MAX] = [1e9, 1e10];

/** Refuses a timestamp that is in seconds: retention would delete the record at once. */
export function checkMilliseconds(timestamp: number, where: string): void {
  if (timestamp < SECONDS_MIN || timestamp >= SECONDS_MAX) return;
  throw usageProblem(
    `${where}: the timestamp ${timestamp} is in seconds`,
    `use milliseconds since 1970: ${timestamp * 1000}`,
  );
}

/** Parses `--timestamp`: milliseconds since 1970, or a date. */
export function timestampOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const timestamp = /^\d+$/.test(text) ? Number(text) : parseTime(text);
  if (timestamp === undefined) {
    throw usageProblem(
      `--timestamp does not understand "${text}"`,
      "use milliseconds since 1970, or a date such as 2026-01-31T12:00",
    );
  }
  checkMilliseconds(timestamp, "--timestamp");
  return timestamp;
}
