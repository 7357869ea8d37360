/** Decides where a tiered log starts by `retention.ms` and `retention.bytes`, which bound the bucket and the disk together. */
import type { Clock } from "../../../common/platform/clock.ts";
import { nextTurn } from "../../../common/platform/next-turn.ts";
import type { Log } from "../../storage/log.ts";
import { hasExpired } from "../../storage/retention.ts";
import type { LogHistory } from "../catalogue/log-history.ts";
import type { RemoteSegment } from "../catalogue/remote-segment.ts";
import type { SegmentCatalogue, TieredRange } from "../catalogue/segment-catalogue.ts";
import { totalBytes, untieredSegments, type LocalSegments } from "./untiered-segments.ts";

const RANGES_PER_TURN = 1000;

export type RetainedLog = Pick<Log, "config" | "logStartOffset" | "highWatermark"> &
  LogHistory &
  LocalSegments;

export interface LogStart {
  readonly offset: number;
  readonly reason: string;
}

/** The new log start, or `undefined` if it does not move. */
export async function retainedStart(
  log: RetainedLog,
  catalogue: SegmentCatalogue,
  clock: Clock,
): Promise<LogStart | undefined> {
  const { config, logStartOffset } = log;
  let excess = await excessBytes(log, catalogue, clock);
  if (log.config !== config || log.logStartOffset !== logStartOffset) return undefined;
  let start = startAfterDeleted(log, catalogue);
  let count = 0;
  for (const range of catalogue.ranges(log, logStartOffset)) {
    // Stop at earlier records that are only on disk, because their retention has not been checked.
    const skipsLocal = range.startOffset > Math.max(start?.offset ?? 0, log.localStartOffset);
    if (skipsLocal || range.endOffset >= log.highWatermark || ++count > RANGES_PER_TURN) break;
    excess -= estimateBytes(range);
    if (excess < 0 && !isTooOld(range.segment, log, clock.nowMs())) break;
    const setting =
      excess >= 0
        ? `retention.bytes=${config.retentionBytes}`
        : `retention.ms=${config.retentionMs}`;
    start = { offset: range.endOffset + 1, reason: `earlier records are beyond ${setting}` };
  }
  return start;
}

export function isTooOld(segment: RemoteSegment, { config }: RetainedLog, nowMs: number): boolean {
  const newestMs = segment.maxTimestampMs >= 0 ? segment.maxTimestampMs : segment.eventTimestampMs;
  if (!config.delete || config.retentionMs < 0) return false;
  return hasExpired(config, nowMs, newestMs, () => segment.eventTimestampMs);
}

/**
 * A former leader may have deleted segments before this replica learnt of its log start. Kafka starts at the first segment
 * that it knows. Here the catalogue must show the deletion, so a catalogue that is behind or lost drops no records.
 */
function startAfterDeleted(log: RetainedLog, catalogue: SegmentCatalogue): LogStart | undefined {
  const [first] = catalogue.ranges(log, log.logStartOffset);
  const offset = Math.min(
    first?.startOffset ?? Infinity,
    log.localStartOffset,
    catalogue.expiredOffset + 1,
  );
  if (offset <= log.logStartOffset) return undefined;
  return { offset, reason: "a former leader has deleted the earlier records" };
}

/**
 * The bytes above `retention.bytes`. Records count once, even if they are on disk and in several segments.
 * The ranges are summed only if the first one might expire.
 */
async function excessBytes(
  log: RetainedLog,
  catalogue: SegmentCatalogue,
  clock: Clock,
): Promise<number> {
  const { config, logStartOffset, localStartOffset, segments } = log;
  const [first] = catalogue.ranges(log, logStartOffset);
  if (!config.delete || config.retentionBytes < 0 || first === undefined) return -Infinity;
  const bytesMax = catalogue.sizeBytes + totalBytes(untieredSegments(log));
  if (bytesMax - config.retentionBytes < estimateBytes(first)) return -Infinity;
  let bytes = 0;
  for (const [index, { baseOffset, sizeBytes }] of segments.entries()) {
    const endOffset = (segments[index + 1]?.baseOffset ?? log.logEndOffset) - 1;
    const segment = { startOffset: baseOffset, endOffset, sizeBytes };
    bytes += estimateBytes({
      segment,
      startOffset: Math.max(baseOffset, localStartOffset),
      endOffset,
    });
  }
  let count = 0;
  for (const range of catalogue.ranges(log, logStartOffset)) {
    if (range.startOffset >= localStartOffset) break;
    bytes += estimateBytes({
      ...range,
      endOffset: Math.min(range.endOffset, localStartOffset - 1),
    });
    if (++count % RANGES_PER_TURN === 0) await nextTurn(clock);
  }
  return bytes - config.retentionBytes;
}

interface SegmentPart extends Omit<TieredRange, "segment"> {
  readonly segment: Pick<RemoteSegment, "startOffset" | "endOffset" | "sizeBytes">;
}

/** The size of a part of a segment is estimated by its share of the offsets. */
function estimateBytes({ segment, startOffset, endOffset }: SegmentPart): number {
  if (endOffset < startOffset) return 0;
  const share = (endOffset - startOffset + 1) / (segment.endOffset - segment.startOffset + 1);
  return Math.round(segment.sizeBytes * share);
}
