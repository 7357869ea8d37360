import type { LogConfig } from "../../config/log-config.ts";
import { smallest } from "../../core/lists.ts";

type LagConfig = Pick<
  LogConfig,
  "remoteCopyLagMs" | "remoteCopyLagBytes" | "localRetentionMs" | "localRetentionBytes"
>;

export interface ClosedSegment {
  /** Of its newest record. */
  readonly ageMs: () => number;
  /** Of the segments after it. */
  readonly laterBytes: number;
}

/**
 * Whether a closed segment has waited for `remote.copy.lag.ms` or `remote.copy.lag.bytes`. No segment waits beyond the local
 * retention, which could not delete it. Nor does one with timestamps in the future, which could hold up all others for years.
 */
export function isCopyDue(config: LagConfig, segment: ClosedSegment): boolean {
  const lagMs = leastLimit(config.remoteCopyLagMs, config.localRetentionMs);
  const lagBytes = leastLimit(config.remoteCopyLagBytes, config.localRetentionBytes);
  if (lagMs === 0 || segment.laterBytes >= lagBytes) return true;
  const ageMs = segment.ageMs();
  return ageMs < 0 || ageMs >= lagMs;
}

function leastLimit(...limits: number[]): number {
  return smallest(limits.filter((limit) => limit >= 0));
}
