import { assert } from "../../../common/core/assert.ts";
import { LOG_FILES_MAX } from "../../../common/platform/file-budget.ts";

/** An open file that counts towards the limit. */
export interface CountedFile {
  /** Closes the file after the operations under way. */
  close(): void;
  /** Closes the file unless it is in use or was used lately. */
  releaseIfIdle(): boolean;
}

/**
 * Limits the number of open segment files by the second-chance algorithm. Idle partitions have none
 * open.
 */
export class OpenFiles {
  readonly #max: number;
  readonly #open = new Set<CountedFile>();
  /** The files that regions keep open. */
  readonly sending = new Set<CountedFile>();

  /**
   * @param max segment files that stay open. Beyond it those that were not used lately are closed.
   */
  constructor(max: number = LOG_FILES_MAX) {
    assert(max > 0, "the limit of open files must be positive", { max });
    this.#max = max;
  }

  get count(): number {
    return this.#open.size;
  }

  /** Regions get half of the limit, so that stalled readers never take the files that appends need. */
  get mayOpenRegions(): boolean {
    return this.sending.size < Math.floor(this.#max / 2);
  }

  opened(file: CountedFile): void {
    if (this.#open.size >= this.#max) this.release(1);
    this.#open.add(file);
  }

  closed(file: CountedFile): void {
    this.#open.delete(file);
  }

  /** Closes all files, such as those of a log that failed to load. */
  closeAll(): void {
    for (const file of this.#open) file.close();
  }

  /** Closes up to `count` files that are not in use. Returns how many were closed. */
  release(count: number): number {
    let released = 0;
    // The first round removes the marks of recent use, so that the second finds files to close.
    let tries = 2 * this.#open.size;
    for (const file of this.#open) {
      if (tries-- === 0 || released === count) break;
      if (file.releaseIfIdle()) {
        released++;
        continue;
      }
      this.#open.delete(file);
      this.#open.add(file);
    }
    return released;
  }
}
