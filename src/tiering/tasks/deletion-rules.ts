/** The decisions to delete from the bucket. They change nothing. `total-retention.ts` decides where a log starts. */
import { isFromLaterLeader, sharedEndOffset } from "../catalogue/log-history.ts";
import { SegmentState, type RemoteSegment } from "../catalogue/remote-segment.ts";
import type { SegmentCatalogue } from "../catalogue/segment-catalogue.ts";
import { DELETION_BATCH_MAX } from "./segment-deletion.ts";
import { isTooOld, type RetainedLog } from "./total-retention.ts";
import { totalBytes, untieredSegments } from "./untiered-segments.ts";

export interface ExpiryFacts {
  readonly log: RetainedLog;
  readonly catalogue: SegmentCatalogue;
  readonly nowMs: number;
  /** This leader has itself seen why the records below this offset are deleted. */
  readonly confirmedOffset: number;
  /** The segment that this leader is copying. */
  readonly ownCopyId: string | undefined;
}

export interface Expiry {
  /** At most one batch. */
  readonly unused: readonly RemoteSegment[];
  /** These segments stay, because nothing but the log start says that they were deleted. */
  readonly unconfirmed: readonly RemoteSegment[];
}

/**
 * A log start that comes from a disk or from a former leader needs a second witness: retention, or
 * a deletion in the catalogue. A version without tiered storage starts at the first local segment.
 *
 * Kafka deletes the segments of another history as soon as their epochs precede those of the log.
 * Here they stay until the log start or `retention.ms` passes them, so that the unclean election
 * of an empty replica does not empty the bucket.
 */
export function decideExpiry(facts: ExpiryFacts): Expiry {
  const { log, catalogue, nowMs, confirmedOffset } = facts;
  const { config, logStartOffset } = log;
  const isSwitchedOff = !config.tiered && config.remoteLogDeleteOnDisable;
  const unused = [...catalogue.copying.values()].filter(
    (copy) => isSwitchedOff || isSuperseded(copy, facts),
  );
  const unconfirmed: RemoteSegment[] = [];
  const witnessedOffset = Math.max(confirmedOffset, catalogue.expiredOffset + 1);
  const bytesMax = config.delete && config.retentionBytes >= 0 ? config.retentionBytes : Infinity;
  let laterBytes = catalogue.sizeBytes + totalBytes(untieredSegments(log));
  for (const segment of catalogue.finished) {
    if (unused.length >= DELETION_BATCH_MAX) break;
    laterBytes -= segment.sizeBytes;
    const isRead = sharedEndOffset(segment, log) >= logStartOffset;
    if (isSwitchedOff || (!isRead && isTooOld(segment, log, nowMs))) unused.push(segment);
    else if (segment.endOffset < logStartOffset) {
      const hasWitness = segment.endOffset < witnessedOffset || laterBytes >= bytesMax;
      (hasWitness ? unused : unconfirmed).push(segment);
    } else if (segment.startOffset >= logStartOffset) break;
  }
  return { unused: unused.slice(0, DELETION_BATCH_MAX), unconfirmed };
}

/**
 * A former leader may finish its copy at any moment, and replicas would then delete their local
 * records. So an unfinished copy is deleted only when other segments have its records.
 */
function isSuperseded(segment: RemoteSegment, { log, catalogue, ownCopyId }: ExpiryFacts): boolean {
  if (segment.id === ownCopyId) return false;
  // The copy of a later leader looks like another history to a broker that does not know of that leader yet.
  if (isFromLaterLeader(segment, log)) return false;
  const endOffset = sharedEndOffset(segment, log);
  for (let next = Math.max(segment.startOffset, log.logStartOffset); next <= endOffset;) {
    const range = catalogue.find(log, next);
    if (range === undefined) return false;
    next = range.endOffset + 1;
  }
  return true;
}

/**
 * Whether a listed object may be deleted. That the catalogue does not know it is no reason: the
 * catalogue may be behind or lost, or the object may be another cluster's.
 */
export function isOrphan(state: SegmentState | undefined, topic: "exists" | "deleted"): boolean {
  return state === SegmentState.DELETE_FINISHED || (state === undefined && topic === "deleted");
}

export interface MissingTopic {
  readonly wasDeletionSeen: boolean;
  readonly hasRecords: boolean;
  /** Recovery points keep the segments for their retention. */
  readonly hasBackup: boolean;
  readonly hasGracePassed: boolean;
}

/** A topic is also missing if the quorum was recovered from older metadata, so no timer alone deletes its last copy. */
export function mayDeleteMissingTopic(topic: MissingTopic): boolean {
  return topic.wasDeletionSeen || !topic.hasRecords || (topic.hasBackup && topic.hasGracePassed);
}
