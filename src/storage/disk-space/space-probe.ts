import type { Disk } from "../../platform/disk.ts";
import { isDiskFull } from "../../platform/disk-problem.ts";
import { SPACE_RESERVE_BYTES } from "./space-reserve.ts";

const PROBE_FILE = ".space-probe";
/** A batch of the largest size that is allowed by default. */
const PROBE_BYTES = 1024 * 1024;
const NEEDED_BYTES_MAX = 64 * 1024 * 1024;
/** A small volume needs this part of its size. */
const NEEDED_PART = 20;

/** The free space with which a full volume of this size is used again. With less it would be full again at once. */
export function neededBytes(totalBytes: number): number {
  const wanted = Math.min(NEEDED_BYTES_MAX, totalBytes / NEEDED_PART);
  return Math.max(wanted, SPACE_RESERVE_BYTES + PROBE_BYTES);
}

/**
 * Whether a directory has {@link neededBytes} free, and takes a new file. The free bytes alone say nothing about quotas
 * and inodes.
 * @throws DiskError for any other cause than a full disk
 */
export function hasSpace(disk: Disk, directory: string): boolean {
  const { freeBytes, totalBytes } = disk.space(directory);
  if (freeBytes < neededBytes(totalBytes)) return false;
  const path = `${directory}/${PROBE_FILE}`;
  try {
    const file = disk.open(path, "write");
    try {
      file.write(Buffer.alloc(PROBE_BYTES), 0, PROBE_BYTES, 0);
    } finally {
      file.close();
      disk.remove(path);
    }
    return true;
  } catch (error) {
    if (isDiskFull(error)) return false;
    throw error;
  }
}
