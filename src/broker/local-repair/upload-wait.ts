import type { Disk } from "../../platform/disk.ts";
import type { Partition } from "../partition/partition.ts";

/** In this time the segment is read again several times, so a transient error ends by itself. */
const DAMAGED_FILE_WAIT_MS = 15 * 60_000;
/** A missing file may only have been moved, so its operator gets the time to put it back. */
const MISSING_FILE_WAIT_MS = 24 * 3_600_000;

/** How long uploads wait for records that the bucket lacks, before they continue without them. */
export function uploadWaitMs({ log, state }: Partition, disk: Disk): number {
  const uploads = log.config.tiered && !log.config.remoteLogCopyDisable;
  // Another replica may have the records, and a full disk has no space for a new segment.
  if (!uploads || state.replicas.length > 1 || log.directory.isFull) return Infinity;
  const isMissing = log.damage.holes.some(({ path }) => (disk.status(path)?.sizeBytes ?? 0) === 0);
  return isMissing ? MISSING_FILE_WAIT_MS : DAMAGED_FILE_WAIT_MS;
}
