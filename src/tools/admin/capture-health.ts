/** What the console and the commands say about a capture of `moldau/postgres`. Its group has no members, and stores only its note. */
import { durationText } from "../../common/core/quantity-text.ts";
import {
  isHealthy,
  reportIn,
  type CaptureReport,
} from "../../libraries/postgres/capture/capture-report.ts";

const GROUP_SUFFIX = ".capture";
/** The active instance reports every ten seconds, and the console may read a report ten seconds late. */
const SILENT_MS = 30_000;

/** The last report of a capture. */
export interface NamedCaptureReport extends CaptureReport {
  readonly name: string;
}

export interface CaptureHealth extends Omit<NamedCaptureReport, "state"> {
  /** An unhealthy capture is `silent`, `failing` or `stalled`. */
  readonly state: CaptureReport["state"] | "silent" | "failing" | "stalled";
  readonly isHealthy: boolean;
  /** Why it is not healthy. */
  readonly reason?: string;
  readonly remedy?: string;
}

export function mayBeCapture(group: string): boolean {
  return group.endsWith(GROUP_SUFFIX);
}

/** The report in the offsets of a group, if it is the group of a capture. */
export function captureReportOf(
  group: string,
  offsets: readonly { readonly topic: string; readonly metadata?: string }[],
): NamedCaptureReport | undefined {
  if (!mayBeCapture(group)) return undefined;
  const report = reportIn(offsets.find(({ topic }) => topic === group)?.metadata ?? "");
  if (!report || !isWellFormed(report)) return undefined;
  return { ...report, name: group.slice(0, -GROUP_SUFFIX.length) };
}

/** Any client can commit metadata, and the console's page must not fail at it. */
function isWellFormed({
  timeMs,
  progressMs,
  state,
  retainedBytes = 0,
  copy,
  error = "",
}: CaptureReport): boolean {
  const [numbers, texts] = [
    [timeMs, progressMs, retainedBytes],
    [state, error],
  ];
  if (copy !== undefined) {
    numbers.push(copy?.rows, copy?.estimatedRows, copy?.tablesLeft);
    texts.push(copy?.topic);
  }
  return numbers.every(Number.isFinite) && texts.every((text) => typeof text === "string");
}

export function captureHealthOf(report: NamedCaptureReport, nowMs: number): CaptureHealth {
  if (isHealthy(report, nowMs)) return { ...report, isHealthy: true };
  return { ...report, isHealthy: false, ...problemOf(report, nowMs) };
}

function problemOf(
  { timeMs, progressMs, state, error }: CaptureReport,
  nowMs: number,
): Required<Pick<CaptureHealth, "state" | "reason" | "remedy">> {
  if (state === "stopped") {
    const reason = "It has stopped because of an error. The database retains its log meanwhile.";
    return { state: "failing", reason, remedy: "Fix the cause, and start the program again." };
  }
  if (nowMs - timeMs > SILENT_MS) {
    return {
      state: "silent",
      reason: `No instance has reported for ${durationText(nowMs - timeMs)}. The database retains its log meanwhile.`,
      remedy:
        "Start the program, or read its log if it runs. To remove the capture, drop its publication and its replication slot, and delete its group.",
    };
  }
  if (error !== undefined) {
    const reason = "It cannot continue because of an error.";
    return {
      state: "failing",
      reason,
      remedy: "Fix the cause. The capture then continues by itself.",
    };
  }
  const since = progressMs === 0 ? "since its start" : `for ${durationText(nowMs - progressMs)}`;
  const remedy = "Read the log of the program.";
  return { state: "stalled", reason: `It has made no progress ${since}.`, remedy };
}
