import type { LocalLog } from "../local-log.ts";

const MIB = 1024 * 1024;
/** A log with fewer unflushed bytes has short flushes. */
const AHEAD_BYTES_MIN = MIB;
const AHEAD_BYTES_MAX = 16 * MIB;
/** With less, one log could take the space that another one needs. */
export const FREE_BYTES_MIN = 1024 * MIB;

/**
 * Gives a busy log its next blocks before it writes `bytes`. Otherwise ext4 allocates them during a flush, and holds a lock
 * meanwhile for which appends wait. A log gets as much as it has unflushed, so all logs together take little at a time.
 */
export function allocateAhead(log: LocalLog, bytes: number): void {
  const { unflushedBytes } = log.flusher;
  if (unflushedBytes < AHEAD_BYTES_MIN) return;
  const { file, sizeBytes } = log.segments.active;
  if (sizeBytes + bytes <= file.allocatedBytes || log.config.preallocate) return;
  // A full segment then has nothing to give back, which can wait for the device.
  const limit = log.config.segmentBytes - AHEAD_BYTES_MIN;
  const end = Math.min(sizeBytes + bytes + Math.min(unflushedBytes, AHEAD_BYTES_MAX), limit);
  if (end > sizeBytes + bytes && log.directory.space().freeBytes >= FREE_BYTES_MIN)
    file.allocate(sizeBytes, end);
}
