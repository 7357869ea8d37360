import type { LocalLog } from "../local-log.ts";

const MIB = 1024 * 1024;
/** A log with fewer unflushed bytes has short flushes. */
const AHEAD_BYTES_MIN = MIB;
const AHEAD_BYTES_MAX = 64 * MIB;
/** With less, one log could take the space that another one needs. */
export const FREE_BYTES_MIN = 1024 * MIB;

/**
 * Gives a busy log its next blocks. Otherwise ext4 allocates them during a flush, and holds a lock
 * meanwhile for which appends wait. A log gets as much as it has unflushed, so all logs together take little at a time.
 */
export function allocateAhead(log: LocalLog): void {
  const { unflushedBytes } = log.flusher;
  if (unflushedBytes < AHEAD_BYTES_MIN) return;
  const { file, sizeBytes } = log.segments.active;
  const aheadBytes = Math.min(unflushedBytes, AHEAD_BYTES_MAX);
  // A full segment then has nothing to give back, which can wait for the device.
  const limit = log.config.segmentBytes - AHEAD_BYTES_MIN;
  const start = Math.max(sizeBytes, file.allocatedBytes);
  // Half of the blocks remain for the time of a flush.
  const isDue = start < Math.min(sizeBytes + aheadBytes / 2, limit);
  if (!isDue || log.config.preallocate || !file.canAllocate) return;
  if (log.directory.space().freeBytes >= FREE_BYTES_MIN)
    file.allocate(start, Math.min(sizeBytes + aheadBytes, limit));
}
