/** How the limit of open files is divided. */
export interface FileBudget {
  /** Number of segment files that stay open. */
  readonly logFiles: number;
  /** Number of logs that flush at the same time. Their files are among those of the logs. */
  readonly flushes: number;
  /** Number of connections. */
  readonly connections: number;
}

/** More open segment files do not make anything faster. */
export const LOG_FILES_MAX = 2048;
const LOG_FILES_MIN = 16;
/** Share of the logs if the limit is low. */
const LOG_FILES_PART = 4;
/** Share of the segment files that flushes may use. */
const FLUSHES_PART = 4;
/** Reserve for files that are open briefly: indexes, checkpoints, directories, modules. */
const OTHER_FILES = 100;

/**
 * Divides the limit of open files (`Disk.openFilesMax`), so that connections never use up those that logs
 * need.
 */
export function fileBudget(openFilesMax: number): FileBudget {
  const part = Math.floor(openFilesMax / LOG_FILES_PART);
  const logFiles = Math.min(LOG_FILES_MAX, Math.max(LOG_FILES_MIN, part));
  const flushes = Math.floor(logFiles / FLUSHES_PART);
  return { logFiles, flushes, connections: Math.max(1, openFilesMax - logFiles - OTHER_FILES) };
}
