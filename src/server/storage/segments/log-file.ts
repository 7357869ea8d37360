import { assert } from "../../../common/core/assert.ts";
import { DiskError, type Disk, type DiskFile } from "../../../common/platform/disk.ts";
import type { FileRegion, FileRegions } from "../../../common/platform/file-region.ts";
import type { CountedFile, OpenFiles } from "./open-files.ts";
import type { Hole } from "./batch-scan.ts";

const NO_HOLES: readonly Hole[] = [];

/** A region whose file stays open until `release` is called. */
export interface PinnedRegion {
  readonly region: FileRegion;
  readonly release: () => void;
}

/** One descriptor of a {@link LogFile}. It outlives the file's name if an operation or a region still uses it. */
class Handle implements CountedFile {
  readonly file: DiskFile;
  readonly #openFiles: OpenFiles;
  isOpen = true;
  regions = 0;
  #usedLately = true;
  #pins = 0;
  #closing = false;

  constructor(file: DiskFile, openFiles: OpenFiles) {
    this.file = file;
    this.#openFiles = openFiles;
    openFiles.opened(this);
  }

  noteUse(): void {
    this.#usedLately = true;
    this.#closing = false;
  }

  pin(): void {
    this.#pins++;
  }

  unpin(): void {
    if (--this.#pins > 0 || !this.#closing) return;
    this.#forget();
    try {
      // The file may be deleted by now, and closing it then frees all its blocks.
      if (this.file.closeInBackground === undefined) this.file.close();
      else this.file.closeInBackground();
    } catch (error) {
      // A flush reports the loss of written data.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  close(): void {
    if (this.#pins > 0) {
      this.#closing = true;
    } else if (this.isOpen) {
      this.#forget();
      this.file.close();
    }
  }

  releaseIfIdle(): boolean {
    if (this.#pins > 0) return false;
    if (this.#usedLately) {
      this.#usedLately = false;
      return false;
    }
    this.close();
    return true;
  }

  #forget(): void {
    this.isOpen = false;
    this.#openFiles.closed(this);
  }
}

/**
 * The file with the records of a segment. It is opened when it is used, and closed when other files
 * are needed. Opening never creates it, because an empty file would hide its loss.
 */
export class LogFile {
  /** The damaged parts of the file, in ascending order. */
  holes = NO_HOLES;
  readonly #disk: Disk;
  readonly #openFiles: OpenFiles;
  #path: string;
  #handle: Handle | undefined;
  #sentBytes = 0;
  #isReplaced = false;
  #truncations = 0;
  #allocatedBytes = 0;

  constructor(disk: Disk, openFiles: OpenFiles, path: string) {
    this.#disk = disk;
    this.#openFiles = openFiles;
    this.#path = path;
  }

  get path(): string {
    return this.#path;
  }

  /** The end of the highest region that this process has made of the file. The bytes below it must never change. */
  get sentBytes(): number {
    return this.#sentBytes;
  }

  /** Whether this process has replaced the file by a copy, to which no socket of an earlier process can refer. */
  get isReplaced(): boolean {
    return this.#isReplaced;
  }

  /** Counts the truncations and replacements. */
  get truncations(): number {
    return this.#truncations;
  }

  /** The end of the blocks that {@link allocate} has asked for. */
  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  /** `undefined` if the disk has no regions. Use it at once, because the file may be closed later. */
  get regions(): FileRegions | undefined {
    return this.#use().file.regions;
  }

  read(target: Uint8Array, targetOffset: number, length: number, position: number): number {
    return this.#use().file.read(target, targetOffset, length, position);
  }

  /** Reads asynchronously. Returns the number of bytes read. */
  readAsync(target: Uint8Array, length: number, position: number): Promise<number> {
    return this.#pinned((file) => file.readAsync(target, 0, length, position));
  }

  /** Reads into the page cache. Returns the number of bytes read, which is too small after an error. */
  load(position: number, length: number): Promise<number> {
    return this.#pinned(async (file) => (await file.regions?.load(position, length)) ?? 0);
  }

  /** Returns `undefined` if the disk has no regions, or if regions keep too many files open. */
  pinRegion(position: number, length: number): PinnedRegion | undefined {
    const handle = this.#use();
    const { sending, mayOpenRegions } = this.#openFiles;
    if (handle.regions === 0 && !mayOpenRegions) return undefined;
    const region = handle.file.regions?.at(position, length);
    if (region === undefined) return undefined;
    this.#sentBytes = Math.max(this.#sentBytes, position + length);
    handle.pin();
    if (handle.regions++ === 0) sending.add(handle);
    let isPinned = true;
    const release = (): void => {
      if (!isPinned) return;
      isPinned = false;
      if (--handle.regions === 0) sending.delete(handle);
      handle.unpin();
    };
    return { region, release };
  }

  write(bytes: Uint8Array, offset: number, length: number, position: number): void {
    assert(position >= this.#sentBytes, "bytes that were sent as a region must not be overwritten");
    this.#use().file.write(bytes, offset, length, position);
  }

  get canAllocate(): boolean {
    return this.#use().file.canAllocate === true;
  }

  allocate(position: number, end: number): void {
    this.#use().file.allocate?.(position, end - position);
    this.#allocatedBytes = end;
  }

  freeUnusedBlocks(): void {
    this.#use().file.freeUnusedBlocks?.();
    this.#allocatedBytes = 0;
  }

  /** Creates the file if it does not exist, and closes it. */
  create(): void {
    this.#disk.open(this.#path, "write").close();
  }

  /** Creates the file if it does not exist, and keeps it open. */
  createOpen(): void {
    this.#use("write");
  }

  /** The file has lost its name, and a new one may get it. Regions and operations under way keep the old one. */
  detach(): void {
    this.close();
    this.#handle = undefined;
    this.#sentBytes = this.#allocatedBytes = 0;
    this.#isReplaced = true;
  }

  truncate(sizeBytes: number): void {
    assert(sizeBytes >= this.#sentBytes, "bytes that were sent as a region must not be truncated");
    this.#truncations++;
    this.#allocatedBytes = 0;
    this.#use().file.truncate(sizeBytes);
  }

  /** Gives the file's name to another file. Regions and operations under way keep the old one. */
  replaceWith(path: string): void {
    // If the old file were closed, the rename would block until its blocks are free.
    const old = this.#use();
    old.pin();
    try {
      this.#disk.rename(path, this.#path);
      old.close();
      this.#handle = undefined;
      this.#sentBytes = this.#allocatedBytes = 0;
      this.#isReplaced = true;
      this.#truncations++;
    } finally {
      old.unpin();
    }
  }

  size(): number {
    return this.#use().file.size();
  }

  /** Resolves when everything that was written before is on the disk. */
  datasync(): Promise<void> {
    return this.#pinned((file) => file.datasync());
  }

  datasyncNow(): void {
    this.#use().file.datasyncNow();
  }

  rename(to: string): void {
    if (this.#disk.status(this.#path) !== undefined) this.#disk.rename(this.#path, to);
    this.#path = to;
  }

  /** Closes the file after the operations under way. The next use opens it again. */
  close(): void {
    this.#handle?.close();
  }

  /** Runs an operation on the file, which stays open until it ends. */
  async #pinned<T>(run: (file: DiskFile) => Promise<T>): Promise<T> {
    const handle = this.#use();
    handle.pin();
    try {
      return await run(handle.file);
    } finally {
      handle.unpin();
    }
  }

  #use(mode: "update" | "write" = "update"): Handle {
    if (this.#handle?.isOpen === true) this.#handle.noteUse();
    else this.#handle = new Handle(this.#disk.open(this.#path, mode), this.#openFiles);
    return this.#handle;
  }
}
