import { randomUUID } from "node:crypto";
import {
  type FileHandle,
  mkdir,
  open,
  readdir,
  rename,
  rmdir,
  stat,
  unlink,
} from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { bucketUrl, type FolderLocation } from "../../../core/bucket-location.ts";
import type { Clock } from "../../clock.ts";
import type { ComputeThreads } from "../../compute-threads.ts";
import {
  bufferFor,
  type CallOptions,
  checkGetSize,
  checkKey,
  checkPrefix,
  type GetOptions,
  type ListOptions,
  missingError,
  type ObjectPage,
  type ObjectSource,
  type ObjectStore,
  sourceOf,
} from "../../object-store.ts";
import { nodeCodeOf } from "../network-error.ts";
import { type Call, Calls } from "./calls.ts";
import {
  FILE_MODE,
  FOLDER_MODE,
  MARKER,
  syncFolder,
  unlessMissing,
  UPLOADS,
} from "./folder-files.ts";
import { FolderListing } from "./folder-listing.ts";
import { FolderMount } from "./folder-mount.ts";
import { FolderThread } from "./folder-thread.ts";
import { SMALL_FILE_BYTES } from "./small-file-jobs.ts";
import { SmallFiles } from "./small-files.ts";

const PIECE_BYTES = 1024 * 1024;
/** The buffer of such a range is allocated without asking for the size of the file. */
const SMALL_READ_BYTES = 64 * 1024;
/** This limit keeps each sync short, whatever the size of the object. */
const UNSYNCED_BYTES_MAX = 32 * PIECE_BYTES;
/** An unfinished upload that was not written to for this long belongs to a process that has ended. */
const UPLOAD_IDLE_MS_MAX = 3_600_000;
const RENAME_ATTEMPTS_MAX = 10;
const WHOLE_FILE = { position: 0, length: Infinity };

/** Objects as files, laid out as by the folder backend of Aiven's plugin. Several processes may share the folder. */
export class FolderStore implements ObjectStore {
  readonly url: string;
  readonly #root: string;
  readonly #prefix: string;
  readonly #clock: Clock;
  readonly #calls = new Calls();
  readonly #mount: FolderMount;
  readonly #listing: FolderListing;
  readonly #reads: FolderThread;
  readonly #writes: FolderThread;
  readonly #smallFiles: SmallFiles;
  #sweptAtMs = -Infinity;

  constructor(location: FolderLocation, clock: Clock, threads: Pick<ComputeThreads, "start">) {
    const folder = { ...location, root: resolve(location.root) };
    this.url = bucketUrl(location);
    this.#root = folder.root;
    this.#prefix = folder.prefix;
    this.#clock = clock;
    this.#mount = new FolderMount(folder);
    this.#listing = new FolderListing(folder);
    this.#reads = new FolderThread(clock);
    this.#writes = new FolderThread(clock);
    this.#smallFiles = new SmallFiles(clock, threads);
  }

  async put(
    key: string,
    content: Uint8Array | ObjectSource,
    options: CallOptions = {},
  ): Promise<void> {
    const path = this.#pathOf(key);
    const source = sourceOf(content);
    await this.#calls.run(`write ${path}`, options, async (call) => {
      await this.#writes.share(call, UPLOADS, () => this.#prepareUploads(call));
      if (source.sizeBytes > SMALL_FILE_BYTES) await this.#write(call, path, source);
      else await this.#writeSmall(call, path, source);
      await this.#writes.share(call, dirname(path), () => this.#syncFolders(call, path));
    });
  }

  async get(key: string, options: GetOptions = {}): Promise<Buffer> {
    const path = this.#pathOf(key);
    return this.#calls.run(`read ${path}`, options, async (call) => {
      const checkMount = async (): Promise<void> => {
        await this.#mount.check(call.what);
      };
      const small = await this.#readSmall(call, path, options);
      if (small !== undefined) return this.#reads.share(call, MARKER, checkMount).then(() => small);
      const reading = this.#reads.run(call, async () => {
        const bytes = await unlessMissing(readRange(call, path, options));
        if (bytes !== undefined) return bytes;
        // Only a check right after the read shows that the object is missing, and not the volume.
        await checkMount();
        throw missingError(call.what);
      });
      const checking = this.#reads.share(call, MARKER, checkMount);
      // A failed check waits for the read, which may still be filling the caller's buffer.
      await Promise.allSettled([reading, checking]);
      await checking;
      return reading;
    });
  }

  async delete(key: string, options: CallOptions = {}): Promise<void> {
    const path = this.#pathOf(key);
    await this.#calls.run(`delete ${path}`, options, (call) =>
      this.#writes.run(call, async () => {
        await unlessMissing(removeObject(path));
        await this.#mount.check(call.what);
        try {
          for (const folder of this.#foldersOf(path)) await rmdir(folder);
        } catch {
          // The folder has other objects.
        }
      }),
    );
  }

  async list(prefix: string, options: ListOptions = {}): Promise<ObjectPage> {
    checkPrefix(prefix);
    return this.#calls.run(`list ${join(this.#root, this.#prefix + prefix)}`, options, (call) =>
      this.#reads.run(call, async () => {
        // The volume can come back or go away while it is listed.
        await this.#mount.check(call.what);
        const page = await this.#listing.page(prefix, options);
        await this.#mount.check(call.what);
        return page;
      }),
    );
  }

  close(): void {
    this.#calls.close();
    this.#smallFiles.close();
  }

  #pathOf(key: string): string {
    checkKey(key);
    return join(this.#root, this.#prefix + key);
  }

  /** The folders between a file and the root, the innermost first. */
  *#foldersOf(path: string): Generator<string> {
    for (let folder = dirname(path); folder !== this.#root; folder = dirname(folder)) yield folder;
  }

  async #readSmall(call: Call, path: string, { range }: GetOptions): Promise<Buffer | undefined> {
    if ((range?.length ?? 0) > SMALL_FILE_BYTES) return undefined;
    const { position, length } = range ?? WHOLE_FILE;
    const bytes = await this.#smallFiles.read(this.#reads, call, { path, position, length });
    return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  async #prepareUploads(call: Call): Promise<void> {
    await this.#mount.prepare(call.what);
    const uploads = join(this.#root, UPLOADS);
    await mkdir(uploads, { recursive: true, mode: FOLDER_MODE });
    if (this.#clock.monotonicMs() - this.#sweptAtMs > UPLOAD_IDLE_MS_MAX) {
      this.#sweptAtMs = this.#clock.monotonicMs();
      await removeOlder(uploads, this.#clock.nowMs() - UPLOAD_IDLE_MS_MAX);
    }
  }

  #newUpload(): string {
    return join(this.#root, UPLOADS, randomUUID());
  }

  async #writeSmall(call: Call, path: string, source: ObjectSource): Promise<void> {
    const bytes = Buffer.allocUnsafeSlow(source.sizeBytes);
    if (bytes.length > 0) await source.read(bytes, 0);
    const file = { path, upload: this.#newUpload(), bytes };
    if (!(await this.#smallFiles.write(this.#writes, call, file)))
      await this.#write(call, path, sourceOf(bytes));
  }

  async #write(call: Call, path: string, source: ObjectSource): Promise<void> {
    const upload = this.#newUpload();
    let opening: Promise<FileHandle> | undefined;
    try {
      const file = await this.#writes.run(call, () => (opening = this.#create(call, upload)));
      await this.#fill(call, file, source);
      await this.#writes.run(call, async () => {
        await file.datasync();
        await file.close();
      });
      // A rename changes the folder of the uploads, which some file systems would write with each sync.
      await this.#writes.run(call, () => this.#publish(call, { upload, path }));
    } catch (thrown) {
      if (opening !== undefined) {
        this.#writes.cleanUp(async () => {
          await (await opening)?.close();
          await unlink(upload);
        });
      }
      throw thrown;
    }
  }

  async #create(call: Call, upload: string): Promise<FileHandle> {
    try {
      return await open(upload, "wx", FILE_MODE);
    } catch (thrown) {
      await this.#mount.check(call.what);
      throw thrown;
    }
  }

  async #fill(call: Call, file: FileHandle, source: ObjectSource): Promise<void> {
    const buffer = Buffer.allocUnsafe(Math.min(PIECE_BYTES, source.sizeBytes));
    for (let position = 0; position < source.sizeBytes; position += PIECE_BYTES) {
      const piece = buffer.subarray(0, source.sizeBytes - position);
      await source.read(piece, position);
      await this.#writes.run(call, async () => {
        for (let at = 0; at < piece.length;) at += (await file.write(piece, at)).bytesWritten;
        if ((position + piece.length) % UNSYNCED_BYTES_MAX === 0) await file.datasync();
      });
    }
  }

  async #publish(
    call: Call,
    { upload, path }: { readonly upload: string; readonly path: string },
  ): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        if (attempt > 1) await mkdir(dirname(path), { recursive: true, mode: FOLDER_MODE });
        return await rename(upload, path);
      } catch (thrown) {
        // The folder is new, or another process has deleted its last object, and the folder with it.
        if (nodeCodeOf(thrown) !== "ENOENT" || attempt === RENAME_ATTEMPTS_MAX) throw thrown;
      }
      await this.#mount.check(call.what);
    }
  }

  /**
   * Syncs all folders above a file, because another process may have made one without having synced it yet.
   * A folder is missing if the object has been deleted again, or if the volume is gone.
   */
  async #syncFolders(call: Call, path: string): Promise<void> {
    for (const folder of [...this.#foldersOf(path), this.#root])
      await unlessMissing(syncFolder(folder));
    await this.#mount.check(call.what);
  }
}

/** Resolves with `undefined`, or fails with `EISDIR`, if the path is a folder. */
async function readRange(
  call: Call,
  path: string,
  { range, into }: GetOptions,
): Promise<Buffer | undefined> {
  const { position, length } = range ?? WHOLE_FILE;
  const file = await open(path, "r");
  try {
    // Each call waits for a turn of the event loop, and so would one for the size.
    const hasRoom = length <= (into?.length ?? SMALL_READ_BYTES);
    const stats = hasRoom ? undefined : await file.stat();
    if (stats?.isDirectory() === true) return undefined;
    const sizeBytes =
      stats === undefined ? length : Math.max(0, Math.min(length, stats.size - position));
    checkGetSize(call.what, sizeBytes);
    const bytes = bufferFor(sizeBytes, into);
    for (let at = 0; at < sizeBytes;) {
      const { bytesRead } = await file.read(bytes, at, sizeBytes - at, position + at);
      if (bytesRead === 0 && hasRoom) return bytes.subarray(0, at);
      if (bytesRead === 0) throw new Error("the file became shorter while it was read");
      at += bytesRead;
    }
    return bytes;
  } finally {
    await file.close();
  }
}

async function removeObject(path: string): Promise<void> {
  try {
    await unlink(path);
  } catch (thrown) {
    // A folder is not an object. Linux reports one with EISDIR, but macOS and Windows with EPERM.
    if ((await stat(path)).isDirectory()) return;
    throw thrown;
  }
  await syncFolder(dirname(path));
}

async function removeOlder(folder: string, limitMs: number): Promise<void> {
  for (const name of await readdir(folder)) {
    const path = join(folder, name);
    const file = await unlessMissing(stat(path));
    if (file !== undefined && file.mtimeMs < limitMs) await unlessMissing(unlink(path));
  }
}
