import type {
  Disk,
  DiskFile,
  DiskLock,
  FileStatus,
  OpenMode,
  RemoveOptions,
  RenameOptions,
} from "../../platform/disk.ts";
import { isOutOfFiles } from "../../platform/disk-problem.ts";
import type { OpenFiles } from "../segments/open-files.ts";

/** Segment files that are closed at once to open another file. */
const FILES_RELEASED = 8;

/**
 * A disk that closes unused segment files when no more files can be opened. They are opened again
 * when they are used.
 */
export class SparingDisk implements Disk {
  readonly #disk: Disk;
  readonly #openFiles: OpenFiles;

  constructor(disk: Disk, openFiles: OpenFiles) {
    this.#disk = disk;
    this.#openFiles = openFiles;
  }

  open(path: string, mode: OpenMode): DiskFile {
    return this.#sparing(() => this.#disk.open(path, mode));
  }

  readFile(path: string): Buffer {
    return this.#sparing(() => this.#disk.readFile(path));
  }

  list(path: string): string[] {
    return this.#sparing(() => this.#disk.list(path));
  }

  status(path: string): FileStatus | undefined {
    return this.#disk.status(path);
  }

  makeDirectory(path: string): void {
    this.#disk.makeDirectory(path);
  }

  rename(from: string, to: string, options?: RenameOptions): void {
    this.#disk.rename(from, to, options);
  }

  remove(path: string, options?: RemoveOptions): void {
    this.#disk.remove(path, options);
  }

  removeAsync(path: string): Promise<void> {
    return this.#disk.removeAsync(path);
  }

  removeTree(path: string): void {
    this.#sparing(() => this.#disk.removeTree(path));
  }

  syncDirectory(path: string): void {
    this.#sparing(() => this.#disk.syncDirectory(path));
  }

  async syncDirectoryAsync(path: string): Promise<void> {
    try {
      await this.#disk.syncDirectoryAsync(path);
    } catch (error) {
      if (!this.#makeWay(error)) throw error;
      await this.#disk.syncDirectoryAsync(path);
    }
  }

  setModified(path: string, modifiedMs: number): void {
    this.#disk.setModified(path, modifiedMs);
  }

  setPermissions(path: string, mode: number): void {
    this.#disk.setPermissions(path, mode);
  }

  lock(path: string): DiskLock | undefined {
    return this.#disk.lock(path);
  }

  space(path: string): { readonly freeBytes: number; readonly totalBytes: number } {
    return this.#disk.space(path);
  }

  openFilesMax(): number {
    return this.#disk.openFilesMax();
  }

  bootId(): string | undefined {
    return this.#disk.bootId?.();
  }

  #sparing<T>(run: () => T): T {
    try {
      return run();
    } catch (error) {
      if (!this.#makeWay(error)) throw error;
      return run();
    }
  }

  /** Closes files if there are too many. Returns whether to repeat the operation. */
  #makeWay(error: unknown): boolean {
    return isOutOfFiles(error) && this.#openFiles.release(FILES_RELEASED) > 0;
  }
}
