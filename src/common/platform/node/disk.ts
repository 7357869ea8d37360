import * as fs from "node:fs";
import { createRequire } from "node:module";
import { emitWarning } from "../../core/standard-error.ts";
import { MoldauError, messageOf } from "../../core/errors.ts";
import { Semaphore } from "../../core/semaphore.ts";
import {
  DiskError,
  parentOf,
  type Disk,
  type DiskErrorKind,
  type DiskFile,
  type DiskLock,
  type FileStatus,
  type RemoveOptions,
  type StartedRename,
} from "../disk.ts";
import type { FileRegions } from "../file-region.ts";
import { readDirect } from "./direct-reads.ts";
import { DirectorySyncs, SpareDescriptor } from "./directory-syncs.ts";
import { readThreads, syncThreads } from "./disk-threads.ts";
import { NodeFileRegions } from "./file-regions.ts";
import { nativeFunction, SYSTEM_CALLS, type NativeFunction } from "./libc.ts";
import { nodeCodeOf } from "./network-error.ts";
import { openFilesMax } from "./open-files.ts";
import { spaceOf } from "./volume-space.ts";
import { blockFor, windowsDisk } from "./windows-disk.ts";

const isWindows = process.platform === "win32";

/** The most removed files that wait to be closed. They count as briefly open files in `fileBudget`. */
export const UNFREED_FILES_MAX = 16;

const PRIVATE = 0o700;
const GROUP_BITS = 0o070;
const SET_GROUP_ID = 0o2000;

const FALLOC_FL_KEEP_SIZE = 1;
let runningSyncs = 0;
let fallocate: NativeFunction | null | undefined;
/** The last block and the file system's own lists need less. */
const UNUSED_BYTES_MAX = 128 * 1024;

const RENAME_POLL_MS = 0.2;
const RENAME_WAIT_MS_MAX = 30_000;

/** The directories that are being synced count as briefly open files too. */
const openDirectories = new Semaphore(16);
const spareDescriptor = new SpareDescriptor();

const openFlags = {
  read: fs.constants.O_RDONLY,
  update: fs.constants.O_RDWR,
  write: fs.constants.O_RDWR | fs.constants.O_CREAT,
  create: fs.constants.O_RDWR | fs.constants.O_CREAT | fs.constants.O_EXCL,
} as const;

const kindOfCode: Readonly<Record<string, DiskErrorKind>> = {
  ENOENT: "not-found",
  ENOTDIR: "not-found",
  EEXIST: "exists",
  ENOSPC: "full",
  EDQUOT: "full",
  EMFILE: "open-files",
  ENFILE: "open-files",
  EIO: "failed",
  EROFS: "read-only",
  EACCES: "denied",
  EPERM: "denied",
  // Windows answers so if another program has the file open.
  EBUSY: isWindows ? "denied" : "other",
};

function diskError(operation: string, path: string, thrown: unknown): DiskError {
  if (thrown instanceof DiskError) return thrown;
  return new DiskError(kindOfCode[nodeCodeOf(thrown)] ?? "other", operation, path, thrown);
}

/** After any failed sync, also on a full disk, the kernel may have dropped written data. */
function syncError(path: string, thrown: unknown): DiskError {
  return new DiskError("failed", "fsync", path, thrown);
}

function guarded<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (thrown) {
    throw diskError(operation, path, thrown);
  }
}

class NodeDiskFile implements DiskFile {
  readonly path: string;
  readonly #fd: number;

  constructor(path: string, fd: number) {
    this.path = path;
    this.#fd = fd;
  }

  get regions(): FileRegions {
    return new NodeFileRegions(this.#fd);
  }

  size(): number {
    return guarded("stat", this.path, () => fs.fstatSync(this.#fd).size);
  }

  read(target: Uint8Array, targetOffset: number, length: number, position: number): number {
    try {
      let done = 0;
      while (done < length) {
        const count = fs.readSync(
          this.#fd,
          target,
          targetOffset + done,
          length - done,
          position + done,
        );
        if (count === 0) break;
        done += count;
      }
      return done;
    } catch (thrown) {
      throw diskError("read", this.path, thrown);
    }
  }

  readAsync(
    target: Uint8Array,
    targetOffset: number,
    length: number,
    position: number,
  ): Promise<number> {
    return readThreads.run(
      () =>
        new Promise<number>((resolve, reject) => {
          fs.read(this.#fd, target, targetOffset, length, position, (error, count) => {
            if (error === null) resolve(count);
            else reject(diskError("read", this.path, error));
          });
        }),
    );
  }

  write(bytes: Uint8Array, offset: number, length: number, position: number): void {
    try {
      let done = 0;
      while (done < length) {
        done += fs.writeSync(this.#fd, bytes, offset + done, length - done, position + done);
      }
    } catch (thrown) {
      throw diskError("write", this.path, thrown);
    }
  }

  get canAllocate(): boolean {
    return runningSyncs === 0 && process.platform === "linux";
  }

  allocate(position: number, length: number): void {
    if (fallocate === undefined) fallocate = nativeFunction(SYSTEM_CALLS.fallocate) ?? null;
    // A write reports the errors.
    fallocate?.(this.#fd, FALLOC_FL_KEEP_SIZE, position, length);
  }

  freeUnusedBlocks(): void {
    const { size, blocks } = guarded("stat", this.path, () => fs.fstatSync(this.#fd));
    if (blocks * 512 > size + UNUSED_BYTES_MAX) this.truncate(size);
  }

  truncate(sizeBytes: number): void {
    guarded("truncate", this.path, () => fs.ftruncateSync(this.#fd, sizeBytes));
  }

  datasync(): Promise<void> {
    return syncThreads.run(
      () =>
        new Promise<void>((resolve, reject) => {
          runningSyncs++;
          fs.fdatasync(this.#fd, (error) => {
            runningSyncs--;
            if (error === null) resolve();
            else reject(syncError(this.path, error));
          });
        }),
    );
  }

  datasyncNow(): void {
    try {
      fs.fdatasyncSync(this.#fd);
    } catch (thrown) {
      throw syncError(this.path, thrown);
    }
  }

  close(): void {
    guarded("close", this.path, () => fs.closeSync(this.#fd));
  }

  closeInBackground(): void {
    fs.close(this.#fd, () => undefined);
  }
}

/**
 * Creates a directory and its parents. Node's `recursive` option loops forever if a parent exists and creating
 * the child fails with ENOENT, as in the proc file system.
 *
 * The directories hold records and credentials, so they are private even in a parent that everybody can read. A parent with
 * the set-group-ID bit is shared with its group on purpose, as a volume is by Kubernetes' `fsGroup`.
 */
function makeDirectories(path: string): void {
  if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return;
  const parent = parentOf(path);
  if (parent !== path && fs.statSync(parent, { throwIfNoEntry: false }) === undefined) {
    makeDirectories(parent);
  }
  const { mode } = fs.statSync(parent);
  fs.mkdirSync(path, (mode & SET_GROUP_ID) === 0 ? PRIVATE : PRIVATE | (mode & GROUP_BITS));
}

const freeingThread = new Semaphore(1);
let unfreedFiles = 0;

/** Runs `unlink`, which takes its name from the file at `path`. A file that is open meanwhile is freed only when it is closed. */
function unlinkFile(path: string, options: RemoveOptions | undefined, unlink: () => void): void {
  if (options?.freesLater !== true || unfreedFiles >= UNFREED_FILES_MAX) return unlink();
  let fd = -1;
  try {
    fd = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
    unlink();
  } catch (thrown) {
    if (fd >= 0) fs.closeSync(fd);
    if (nodeCodeOf(thrown) === "EIO" && fd >= 0) throw thrown;
    // The file may not exist, and shared folders of Windows refuse to replace an open file.
    return unlink();
  }
  unfreedFiles++;
  void freeingThread
    .run(() => new Promise((resolve) => fs.close(fd, resolve)))
    .then(() => unfreedFiles--);
}

/**
 * Node cannot block on its thread pool, so `wait` watches the old name. While it blocks, a failure looks like a slow rename, so it
 * has a time limit. The rename takes no permit of `syncThreads`, because only the event loop could hand one on.
 */
function startRename(from: string, to: string): StartedRename {
  let failure: DiskError | undefined;
  const done = new Promise<void>((resolve, reject) => {
    fs.rename(from, to, (error) => {
      if (error === null) resolve();
      else reject((failure = diskError("rename", from, error)));
    });
  });
  const wait = (): void => {
    const untilMs = performance.now() + RENAME_WAIT_MS_MAX;
    while (failure === undefined && posixDisk.status(from) !== undefined) {
      if (performance.now() < untilMs) blockFor(RENAME_POLL_MS);
      else failure = new DiskError("failed", "rename", from, new Error("timed out"));
    }
    if (failure !== undefined) throw failure;
  };
  return { done, wait };
}

interface FsNativeExtensions {
  /** Takes an exclusive record lock of the open file description; false if another process has it. */
  readonly tryLock: (fd: number) => boolean;
  readonly unlock: (fd: number) => void;
}

/** The native function; `length` 0 means up to the end. */
interface LockBinary {
  /** Throws `EAGAIN`, on Windows `EBUSY`, if another process has the lock. */
  readonly tryLock: (fd: number, offset: number, length: number, isExclusive: boolean) => void;
  readonly unlock: (fd: number, offset: number, length: number) => void;
}

/**
 * Node has no fcntl locks. Those of fs-native-extensions exclude Java's FileLock, which flock(2) would not. The
 * package takes 6 ms to search for its binary, so the usual path is tried first.
 */
function loadLocks(): FsNativeExtensions {
  const require = createRequire(import.meta.url);
  const place = `prebuilds/${process.platform}-${process.arch}/fs-native-extensions.node`;
  let binary: LockBinary;
  try {
    binary = require(`fs-native-extensions/${place}`) as LockBinary;
  } catch {
    try {
      return require("fs-native-extensions") as FsNativeExtensions;
    } catch (thrown) {
      throw lockAddonError(thrown);
    }
  }
  return {
    tryLock(fd) {
      try {
        binary.tryLock(fd, 0, 0, true);
        return true;
      } catch (error) {
        if (["EAGAIN", "EBUSY"].includes(nodeCodeOf(error))) return false;
        throw error;
      }
    },
    unlock: (fd) => binary.unlock(fd, 0, 0),
  };
}

/** This is no `DiskError`, because neither the disk nor its permissions are at fault. */
function lockAddonError(cause: unknown): MoldauError {
  // The following lines list every path that was searched.
  const [reason] = messageOf(cause).split("\n");
  const system = `${process.platform}-${process.arch}`;
  return new MoldauError(`the addon that locks files cannot be loaded on ${system}: ${reason}`, {
    code: "LOCK_ADDON_UNAVAILABLE",
    cause,
    remedy:
      "Install Moldau again with the .node files of the package fs-native-extensions, which exist for Linux, macOS and Windows, on x64 and arm64.",
  });
}

function lockFile(path: string, { tryLock, unlock }: FsNativeExtensions): DiskLock | undefined {
  const fd = fs.openSync(path, openFlags.write, 0o644);
  if (!tryLock(fd)) {
    fs.closeSync(fd);
    return undefined;
  }
  return {
    release() {
      unlock(fd);
      fs.closeSync(fd);
    },
  };
}

/** Bun and Deno end the process without a useful message when they call the addon for locks. */
function refuseOtherRuntimes(): void {
  const runtime = ["Bun", "Deno"].find((name) => name.toLowerCase() in process.versions);
  if (runtime === undefined) return;
  throw new MoldauError(
    `a broker cannot lock its data under ${runtime}, so run it with Node 26 or newer`,
    {
      code: "RUNTIME_UNSUPPORTED",
    },
  );
}

const directorySyncs = new DirectorySyncs(emitWarning);

const posixDisk: Disk = {
  open: (path, mode) =>
    guarded("open", path, () => new NodeDiskFile(path, fs.openSync(path, openFlags[mode], 0o644))),
  readFile: (path) => guarded("read", path, () => fs.readFileSync(path)),
  readDirect,
  list: (path) => guarded("list", path, () => fs.readdirSync(path).sort()),
  status(path): FileStatus | undefined {
    const stats = guarded("stat", path, () => fs.statSync(path, { throwIfNoEntry: false }));
    if (stats === undefined) return undefined;
    const kind = stats.isFile() ? "file" : stats.isDirectory() ? "directory" : "other";
    return { kind, sizeBytes: stats.size, modifiedMs: stats.mtimeMs };
  },
  makeDirectory(path) {
    guarded("mkdir", path, () => makeDirectories(path));
  },
  rename: (from, to, options) =>
    guarded("rename", from, () => unlinkFile(to, options, () => fs.renameSync(from, to))),
  startRename,
  remove: (path, options) =>
    guarded("remove", path, () =>
      unlinkFile(path, options, () => fs.rmSync(path, { force: true })),
    ),
  removeAsync: (path) =>
    new Promise((resolve, reject) => {
      fs.unlink(path, (error) => {
        if (error === null || error.code === "ENOENT") resolve();
        else reject(diskError("remove", path, error));
      });
    }),
  removeTree: (path) =>
    guarded("remove", path, () => fs.rmSync(path, { force: true, recursive: true })),
  syncDirectory(path) {
    const fd = guarded("open", path, () => spareDescriptor.open(path));
    try {
      fs.fsyncSync(fd);
      directorySyncs.worked();
    } catch (thrown) {
      if (directorySyncs.isFailure(path, nodeCodeOf(thrown))) throw syncError(path, thrown);
    } finally {
      fs.closeSync(fd);
      spareDescriptor.keep();
    }
  },
  syncDirectoryAsync: (path) =>
    openDirectories.run(() =>
      syncThreads.run(
        () =>
          new Promise<void>((resolve, reject) => {
            fs.open(path, "r", (openError, fd) => {
              if (openError !== null) {
                reject(diskError("open", path, openError));
                return;
              }
              fs.fsync(fd, (error) => {
                fs.close(fd, () => {
                  spareDescriptor.keep();
                  if (error === null) directorySyncs.worked();
                  if (error === null || !directorySyncs.isFailure(path, nodeCodeOf(error)))
                    resolve();
                  else reject(syncError(path, error));
                });
              });
            });
          }),
      ),
    ),
  setModified: (path, modifiedMs) =>
    guarded("utimes", path, () => fs.utimesSync(path, modifiedMs / 1000, modifiedMs / 1000)),
  setPermissions: (path, mode) => guarded("chmod", path, () => fs.chmodSync(path, mode)),
  lock(path) {
    refuseOtherRuntimes();
    const locks = loadLocks();
    return guarded("lock", path, () => lockFile(path, locks));
  },
  space: (path) => spaceOf(guarded("statfs", path, () => fs.statfsSync(path))),
  openFilesMax,
  bootId() {
    try {
      return fs.readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
    } catch {
      return undefined;
    }
  },
};

/** The machine's files. */
export const nodeDisk: Disk = isWindows ? windowsDisk(posixDisk) : posixDisk;
