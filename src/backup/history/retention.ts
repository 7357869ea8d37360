import type { EarlierPoint, RecoveryPoint } from "../format/schemas.ts";

/** A higher retention applies to all points at once, but a lower one only to later points. */
export function remainingMs(
  entry: EarlierPoint,
  newest: Pick<RecoveryPoint, "historyMs" | "retentionMs">,
): number {
  return Math.max(entry.retentionMs, newest.retentionMs) - (newest.historyMs - entry.replacedAtMs);
}
