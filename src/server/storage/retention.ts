import type { AppendFacts, LogSegment } from "./segments/log-segment.ts";
import type { LogSegments } from "./segments/log-segments.ts";

/** The settings of a topic that concern retention. */
export interface RetentionConfig {
  readonly delete: boolean;
  /** −1 = unlimited. */
  readonly retentionMs: number;
  /** −1 = unlimited. */
  readonly retentionBytes: number;
  readonly keepsOldRecords?: boolean;
  /** The records stay in the bucket, so a timestamp in the future need not keep them on the disk. */
  readonly isLocal?: boolean;
}

export interface RetentionState {
  readonly nowMs: number;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  /** The greatest result. */
  readonly segmentsMax?: number;
}

/**
 * The number of segments that retention deletes, from the oldest on: because of their age, the size
 * of the log, or its start. Only segments below the high watermark count, and never an empty active
 * one.
 */
export function expiredSegments(
  segments: LogSegments,
  config: RetentionConfig,
  state: RetentionState,
): number {
  const { all } = segments;
  let excessBytes =
    config.delete && config.retentionBytes >= 0
      ? segments.sizeBytes - config.retentionBytes
      : -Infinity;
  const countMax = Math.min(all.length, state.segmentsMax ?? Infinity);
  let count = 0;
  while (count < countMax) {
    const segment = all[count]!;
    const next = all[count + 1];
    if (next === undefined && segment.sizeBytes === 0) break;
    if ((next?.baseOffset ?? state.logEndOffset) > state.highWatermark) break;
    const byStart = next !== undefined && next.baseOffset <= state.logStartOffset;
    const bySize = excessBytes >= segment.sizeBytes;
    if (!byStart && !bySize && !isTooOld(segment, config, state.nowMs)) break;
    excessBytes -= segment.sizeBytes;
    count++;
  }
  return count;
}

function isTooOld(segment: LogSegment, config: RetentionConfig, nowMs: number): boolean {
  if (!config.delete || config.retentionMs < 0) return false;
  const timestampMs = segment.largestTimestampMs();
  const usesFileTime = config.isLocal === true && timestampMs > nowMs;
  const newestMs = usesFileTime ? segment.modifiedMs() : timestampMs;
  return hasExpired(config, nowMs, newestMs, () => segment.modifiedMs());
}

/**
 * Whether a segment is past `retention.ms`. By default a segment that had expired before its last write counts from that
 * write, so that an import is not deleted at once. Other segments count from their records, also on a replica that has moved.
 */
export function hasExpired(
  { retentionMs, keepsOldRecords }: RetentionConfig,
  nowMs: number,
  newestMs: number,
  writtenMs: () => number,
): boolean {
  if (nowMs - newestMs <= retentionMs) return false;
  const atMs = keepsOldRecords === true ? writtenMs() : newestMs;
  return atMs - newestMs <= retentionMs || nowMs - atMs > retentionMs;
}

/** Whether a leader rolls before the first unexpired batch of an import, which would take the expired ones with it when it expires. */
export function endsImport(
  { retentionMs, keepsOldRecords }: RetentionConfig,
  active: LogSegment,
  { isNew, maxTimestamp }: AppendFacts,
  nowMs: number,
): boolean {
  if (!isNew || !keepsOldRecords || nowMs - maxTimestamp > retentionMs) return false;
  const { timestamp } = active.maxTimestamp;
  return timestamp >= 0 && nowMs - timestamp > retentionMs;
}
