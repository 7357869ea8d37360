/**
 * Tells a failed sync of a directory from a system that has no such sync, as when it passes the call on to Windows.
 * Such a system answers EPERM from the first call on. Every other error is a failure, and so is EPERM once a sync has
 * worked: ignoring it could lose a new segment with acknowledged records.
 */
export class DirectorySyncs {
  readonly #warn: (message: string) => void;
  #hasWorked = false;
  #hasWarned = false;

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  worked(): void {
    this.#hasWorked = true;
  }

  /** Whether the error with this code counts as a failure of the disk. Warns at the first that does not. */
  isFailure(path: string, code: string): boolean {
    if (code !== "EPERM" || this.#hasWorked) return true;
    if (!this.#hasWarned) {
      this.#warn(
        `this system does not permit syncing the directory ${path}, so a power failure can lose new files`,
      );
    }
    this.#hasWarned = true;
    return false;
  }
}
