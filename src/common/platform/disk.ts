import { dirname } from "node:path";
import { MoldauError } from "../core/errors.ts";
import type { FileRegions } from "./file-region.ts";

/**
 * Why a disk operation failed: `full` also for quotas, `open-files` for the limits of open files, `busy` if
 * another program has the file open, `failed` for errors after which the device cannot be trusted, among them every failed sync. `diskProblemOf` has the
 * consequences.
 */
export type DiskErrorKind =
  | "not-found"
  | "exists"
  | "full"
  | "open-files"
  | "busy"
  | "read-only"
  | "failed"
  | "denied"
  | "other";

/** A disk operation failed; it may have been carried out in part. */
export class DiskError extends MoldauError {
  override readonly name = "DiskError";
  readonly kind: DiskErrorKind;
  readonly operation: string;
  readonly path: string;

  constructor(kind: DiskErrorKind, operation: string, path: string, cause?: unknown) {
    const reason = cause instanceof Error ? `: ${cause.message}` : "";
    super(`${operation} ${path} (${kind})${reason}`, {
      code: `DISK_${kind.toUpperCase().replace("-", "_")}`,
      cause,
    });
    this.kind = kind;
    this.operation = operation;
    this.path = path;
  }
}

export interface FileStatus {
  readonly kind: "file" | "directory" | "other";
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}

/**
 * An open file. `read` and `write` are synchronous: they use the page cache, where a system call is faster than
 * a thread pool. Syncing is asynchronous.
 */
export interface DiskFile {
  readonly path: string;
  /** Without them the file's bytes are always copied into responses. */
  readonly regions?: FileRegions | undefined;
  /** Current size in bytes. */
  size(): number;
  /** Reads up to `length` bytes at `position`; returns their number. */
  read(target: Uint8Array, targetOffset: number, length: number, position: number): number;
  /** Like {@link read}, without blocking the event loop, for data that is probably not in the page cache. */
  readAsync(
    target: Uint8Array,
    targetOffset: number,
    length: number,
    position: number,
  ): Promise<number>;
  /** Writes `bytes[offset, offset + length)` at `position`. If it throws, a part may be written. */
  write(bytes: Uint8Array, offset: number, length: number, position: number): void;
  /** False during a sync of any file, because {@link allocate} may have to read from the device, behind all queued writes. */
  readonly canAllocate?: boolean;
  /** Takes blocks for later writes, if the system can. The size stays. */
  allocate?(position: number, length: number): void;
  /** Gives back the blocks behind the end, also those that an earlier process has taken. */
  freeUnusedBlocks?(): void;
  /** Cuts the file, or extends it with zeros. */
  truncate(sizeBytes: number): void;
  /**
   * Resolves when data and size are on the device. If it rejects, always with the kind `failed`, unsynced data
   * may be lost: never retry.
   */
  datasync(): Promise<void>;
  /** The same, blocking. */
  datasyncNow(): void;
  close(): void;
  /** Closes on another thread and ignores errors. Closing a large deleted file takes long. */
  closeInBackground?(): void;
}

export interface RemoveOptions {
  /**
   * The space of the file that loses its name may be freed a little later, on another thread. Freeing even one block can wait
   * behind all queued writes of the device, for example if the file system discards it at once.
   */
  readonly freesLater?: boolean;
}

export interface RenameOptions extends RemoveOptions {
  /** The caller tries again later, so the rename waits only briefly, and then fails with the kind `busy`. */
  readonly isRepeated?: boolean;
}

/** A rename on another thread. Nothing else may use its two names until it is done, or until {@link wait} has returned. */
export interface StartedRename {
  readonly done: Promise<void>;
  /** Blocks until the file has its new name. Throws if the rename fails. */
  wait(): void;
}

/** A lock against other processes, also Apache Kafka, until it is released or the process ends. */
export interface DiskLock {
  release(): void;
}

/**
 * The interface to files. Paths are absolute or relative to the process, with `/` as separator (on Windows
 * also `\`). All errors of the disk are a {@link DiskError}.
 */
export interface Disk {
  open(path: string, mode: OpenMode): DiskFile;
  /** Reads a whole file. */
  readFile(path: string): Buffer;
  /** Reads past the page cache; resolves with `undefined` if that is not possible. Use {@link readFromDevice}. */
  readDirect?(
    path: string,
    target: Uint8Array,
    length: number,
    position: number,
  ): Promise<number | undefined>;
  /** Names in a directory, sorted. */
  list(path: string): string[];
  /** `undefined` if the path does not exist. */
  status(path: string): FileStatus | undefined;
  /** Creates a directory and its parents, unless it exists. Other users cannot enter them. */
  makeDirectory(path: string): void;
  /** Atomic; replaces a file at `to`. On Windows it waits while another program has one of the files open. */
  rename(from: string, to: string, options?: RenameOptions): void;
  /** Renames a file without blocking the event loop, because a busy file system can make a rename wait. Not on Windows. */
  readonly startRename?: ((from: string, to: string) => StartedRename) | undefined;
  /** Removes a file, if it exists. */
  remove(path: string, options?: RemoveOptions): void;
  /** Removes a file without blocking the event loop, because large ones take long. */
  removeAsync(path: string): Promise<void>;
  /** Removes a directory and its content, if it exists. */
  removeTree(path: string): void;
  /**
   * Makes the names in a directory durable, after creating, renaming or removing a file. It works at the limit of open files too,
   * because the process keeps a descriptor for it.
   */
  syncDirectory(path: string): void;
  /** The same without blocking the event loop. After an error of the kind `open-files` nothing is lost, so it may be repeated. */
  syncDirectoryAsync(path: string): Promise<void>;
  /** Sets the modification time of a file. */
  setModified(path: string, modifiedMs: number): void;
  /** Sets the permissions of a file, such as 0o400. */
  setPermissions(path: string, mode: number): void;
  /** Creates `path` if absent and locks it (POSIX record lock); `undefined` if another process has the lock. */
  lock(path: string): DiskLock | undefined;
  /** Free space and size of the volume of `path`. */
  space(path: string): { readonly freeBytes: number; readonly totalBytes: number };
  /** Limit of open files and connections of this process; Infinity if unknown. */
  openFilesMax(): number;
  /** Changes when the machine starts, and so names its page cache; `undefined` if unknown. */
  bootId?(): string | undefined;
}

/** With `read` and `update` the file must exist, and with `create` it must not. `write` creates a missing file. All modes can read. */
export type OpenMode = "read" | "update" | "write" | "create";

/** Reads a file that usually exists, without a call that asks first. */
export function readFileIfExists(disk: Disk, path: string): Buffer | undefined {
  try {
    return disk.readFile(path);
  } catch (error) {
    if (error instanceof DiskError && error.kind === "not-found") return undefined;
    throw error;
  }
}

/** The part of a disk that is needed to read the files that a user names. */
export type UserFiles = Pick<Disk, "readFile" | "status" | "list">;

/**
 * Replaces a file durably: writes `<path>.tmp`, syncs it, renames it to `path` and syncs the directory. After a
 * crash the file is either the old or the new one.
 */
export function writeFileAtomically(disk: Disk, path: string, content: Uint8Array): void {
  const temporary = `${path}.tmp`;
  overwriteFile(disk, temporary, content);
  disk.rename(temporary, path);
  disk.syncDirectory(parentOf(path));
}

/** Replaces the content of a file in place, and syncs it. A crash may leave the file empty. */
export function overwriteFile(disk: Disk, path: string, content: Uint8Array): void {
  const file = disk.open(path, "write");
  try {
    file.truncate(0);
    file.write(content, 0, content.length, 0);
    file.datasyncNow();
  } finally {
    file.close();
  }
}

/** Like {@link writeFileAtomically}, without blocking the event loop. Only one call at a time for a path. */
export async function writeFileAtomicallyAsync(
  disk: Disk,
  path: string,
  content: Uint8Array,
): Promise<void> {
  const temporary = `${path}.tmp`;
  await syncFile(disk, temporary, content);
  disk.rename(temporary, path);
  await disk.syncDirectoryAsync(parentOf(path));
}

/** Resolves when the file is on the disk. With `content`, it gets that first. */
export async function syncFile(disk: Disk, path: string, content?: Uint8Array): Promise<void> {
  const file = disk.open(path, "write");
  try {
    if (content !== undefined) {
      file.truncate(0);
      file.write(content, 0, content.length, 0);
    }
    await file.datasync();
  } finally {
    file.close();
  }
}

/** Reads from the device and leaves the page cache as it is, or else reads as usual. Fewer bytes mean that the file ends. */
export async function readFromDevice(
  disk: Disk,
  path: string,
  target: Uint8Array,
  length: number,
  position: number,
): Promise<number> {
  const direct = await disk.readDirect?.(path, target, length, position);
  if (direct !== undefined) return direct;
  const file = disk.open(path, "read");
  try {
    let done = 0;
    while (done < length) {
      const count = await file.readAsync(target, done, length - done, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  } finally {
    file.close();
  }
}

/** The parent directory of `path`. */
export function parentOf(path: string): string {
  return dirname(path);
}
