import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { durationText } from "./duration.ts";
import { parseInstant } from "../../changes/input/position.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const LOCAL_TIME = /^\d{4}-\d\d-\d\d(?:[T ](\d\d:\d\d)[\d:.]*)?$/;
const ADD_ZONE = 'add Z for UTC, as "moldau backup list" prints it, or an offset such as +02:00';

interface PastTime {
  readonly timeMs: number;
  /** A line that tells the user how the time was understood. */
  readonly note: string;
}

/** Reads a time, and prints how it was understood. */
export function readPastTime({ platform, stderr }: Terminal, text: string, flag: string): number {
  const { timeMs, note } = parsePastTime(text, platform.clock.nowMs(), flag);
  stderr.write(note);
  return timeMs;
}

/** Reads a time in the history of the backup. It must be in the past, and have only one meaning. */
export function parsePastTime(text: string, nowMs: number, flag: string): PastTime {
  const timeMs = parseInstant(text, nowMs, flag);
  const time = new Date(timeMs);
  if (timeMs < 0 || Number.isNaN(time.getTime()))
    throw usageProblem(`--${flag}: ${text} is out of range`);
  const [local, clockTime] = LOCAL_TIME.exec(text) ?? [];
  const zone =
    local === undefined
      ? ""
      : ` in the time zone ${Intl.DateTimeFormat().resolvedOptions().timeZone}`;
  if (timeMs > nowMs)
    throw usageProblem(
      `--${flag} ${text} is in the future${zone}: it means ${time.toISOString()}, and now is ${new Date(nowMs).toISOString()}`,
      local === undefined ? `for the present, use --${flag} 0s` : ADD_ZONE,
    );
  if (clockTime !== undefined && isInClockChange(time, clockTime))
    throw usageProblem(
      `--${flag} ${text} was skipped or repeated when the clocks changed${zone}`,
      ADD_ZONE,
    );
  const age = durationText(nowMs - timeMs);
  return { timeMs, note: `--${flag} ${text}${zone} means ${time.toISOString()}, ${age} ago.\n` };
}

/** JavaScript moves a skipped time forward, and takes the first of two equal times. */
function isInClockChange(time: Date, clockTime: string): boolean {
  const offsetAfter = (ms: number): number =>
    new Date(time.getTime() + ms).getTimezoneOffset() * MINUTE_MS;
  const repeatedMs = offsetAfter(DAY_MS) - offsetAfter(0);
  const isRepeated = repeatedMs > 0 && offsetAfter(repeatedMs) !== offsetAfter(0);
  return isRepeated || !time.toTimeString().startsWith(clockTime.replace(/^24/, "00"));
}
