import { assert } from "../../core/assert.ts";
import type { Disk, DiskFile } from "../../platform/disk.ts";
import { LOG_FILES_MAX } from "../../platform/file-budget.ts";

/**
 * Limits the number of open segment files by the second-chance algorithm. Idle partitions have none
 * open.
 */
export class OpenFiles {
  readonly #max: number;
  readonly #open = new Set<LogFile>();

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

  opened(file: LogFile): void {
    if (this.#open.size >= this.#max) this.release(1);
    this.#open.add(file);
  }

  closed(file: LogFile): void {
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
    for (let tries = 2 * this.#open.size; tries > 0 && released < count; tries--) {
      const { value: file } = this.#open.values().next();
      if (file === undefined) break;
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

/**
 * The file with the records of a segment. It is opened when it is used, and closed when other files
 * are needed.
 */
export class LogFile {
  readonly #disk: Disk;
  readonly #openFiles: OpenFiles;
  #path: string;
  #file: DiskFile | undefined;
  #usedLately = false;
  #pins = 0;
  #closing = false;

  constructor(disk: Disk, openFiles: OpenFiles, path: string) {
    this.#disk = disk;
    this.#openFiles = openFiles;
    this.#path = path;
  }

  get path(): string {
    return this.#path;
  }

  read(target: Uint8Array, targetOffset: number, length: number, position: number): number {
    return this.#use().read(target, targetOffset, length, position);
  }

  /** Reads asynchronously. Returns the number of bytes read. */
  readAsync(target: Uint8Array, length: number, position: number): Promise<number> {
    return this.#pinned((file) => file.readAsync(target, 0, length, position));
  }

  write(bytes: Uint8Array, offset: number, length: number, position: number): void {
    this.#use().write(bytes, offset, length, position);
  }

  /** Creates the file if it does not exist, and closes it. */
  create(): void {
    this.#disk.open(this.#path, "write").close();
  }

  truncate(sizeBytes: number): void {
    this.#use().truncate(sizeBytes);
  }

  size(): number {
    return this.#use().size();
  }

  /** Resolves when everything that was written before is on the disk. */
  datasync(): Promise<void> {
    return this.#pinned((file) => file.datasync());
  }

  datasyncNow(): void {
    this.#use().datasyncNow();
  }

  rename(to: string): void {
    this.#disk.rename(this.#path, to);
    this.#path = to;
  }

  /** Closes the file after the operations under way. The next use opens it again. */
  close(): void {
    if (this.#pins > 0) this.#closing = true;
    else this.#closeNow();
  }

  /** Closes the file unless it is in use or was used lately. Called by {@link OpenFiles}. */
  releaseIfIdle(): boolean {
    if (this.#pins > 0) return false;
    if (this.#usedLately) {
      this.#usedLately = false;
      return false;
    }
    this.#closeNow();
    return true;
  }

  /** Runs an operation on the file, which stays open until it ends. */
  async #pinned<T>(run: (file: DiskFile) => Promise<T>): Promise<T> {
    const file = this.#use();
    this.#pins++;
    try {
      return await run(file);
    } finally {
      this.#pins--;
      if (this.#closing && this.#pins === 0) this.#closeNow();
    }
  }

  #use(): DiskFile {
    this.#usedLately = true;
    this.#closing = false;
    if (this.#file === undefined) {
      this.#file = this.#disk.open(this.#path, "write");
      this.#openFiles.opened(this);
    }
    return this.#file;
  }

  #closeNow(): void {
    this.#closing = false;
    const file = this.#file;
    if (file === undefined) return;
    this.#file = undefined;
    this.#openFiles.closed(this);
    file.close();
  }
}
