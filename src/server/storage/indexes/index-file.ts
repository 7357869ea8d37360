import { assert } from "../../../common/core/assert.ts";
import { putInt32, int32At } from "../../../common/core/bytes.ts";
import { type Disk, type DiskFile, syncFile } from "../../../common/platform/disk.ts";
import { fileAt, readNow, type FileReads } from "../reading/file-reads.ts";
import { DamagedFileError } from "../storage-error.ts";
import { crc32c } from "../../../common/core/crc32c.ts";
import { UNKNOWN } from "../segments/segment-summary.ts";

/** Entries that are kept in memory before {@link IndexFile.isWriteDue} asks for a write. */
const PENDING_ENTRIES_MAX = 512;
const PENDING_ENTRIES_FIRST = 16;
/** A binary search reads the last entries in one read of this many. */
const SEARCH_WINDOW_ENTRIES = 2048;
/** Entries in one read when all are checked. */
const PAIR_WINDOW_ENTRIES = 4096;

/** Entry `n`, which begins at `at` in `bytes`. If there is none, `n` is −1. */
interface FoundEntry {
  readonly n: number;
  readonly bytes: Buffer;
  readonly at: number;
}

const NO_ENTRY: FoundEntry = { n: -1, bytes: Buffer.alloc(0), at: 0 };

/**
 * A file of fixed-size entries in rising order, for both indexes of a segment. New entries stay in
 * memory and are written in groups: after a crash an index is rebuilt from its segment, so it must
 * be complete on disk only when the recovery point passes the segment. Nothing else stays in
 * memory, and no file stays open.
 *
 * The index of the active segment has its full size, as a sparse file. {@link trim} cuts it to its
 * entries.
 */
export class IndexFile {
  readonly #disk: Disk;
  readonly #entryBytes: number;
  #path: string;
  #maxBytes: number;
  #count = 0;
  #pendingFrom = 0;
  #pending: Buffer | undefined;
  /** The present size of the file. */
  #fileBytes = 0;
  #checksum = 0;
  #isVerified = true;
  /** Counts the removals of written entries. */
  #cuts = 0;

  constructor(disk: Disk, path: string, entryBytes: number, maxBytes: number) {
    this.#disk = disk;
    this.#path = path;
    this.#entryBytes = entryBytes;
    this.#maxBytes = maxBytes;
  }

  get path(): string {
    return this.#path;
  }

  get count(): number {
    return this.#count;
  }

  /** The number of entries in the file. */
  get writtenCount(): number {
    return this.#pendingFrom;
  }

  /** The CRC-32C of the entries in the file, or {@link UNKNOWN}. */
  get checksum(): number {
    return this.#checksum;
  }

  /** Whether this process has written or verified all entries. */
  get isVerified(): boolean {
    return this.#isVerified;
  }

  /** Takes only the first `count` entries of a loaded file, which must have this checksum. False if it has another number. */
  expect(count: number, checksum: number): boolean {
    const isSame = count === this.#count;
    this.#count = count;
    this.#pendingFrom = count;
    this.#checksum = checksum;
    this.#isVerified = count === 0;
    return isSame;
  }

  /** Compares the file with its checksum, or learns an unknown one. Throws {@link DamagedFileError}. */
  *verify(): FileReads<void> {
    const [count, expected, cuts] = [this.#pendingFrom, this.#checksum, this.#cuts];
    const checksum = crc32c(yield* this.bytesOf(count));
    if (cuts !== this.#cuts) return;
    if (expected !== UNKNOWN && checksum !== expected)
      throw new DamagedFileError(this.#path, "the entries do not match their checksum");
    if (count === this.#pendingFrom) this.#checksum = checksum;
    this.#isVerified = true;
  }

  /** Entries that the file can have. */
  get capacity(): number {
    return Math.floor(this.#maxBytes / this.#entryBytes);
  }

  /** The greatest size of the file for new entries. */
  set maxBytes(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Creates the file of a new segment with its full size. `isFresh` promises that it does not
   * exist.
   */
  create(isFresh = false): void {
    this.#forget();
    this.#withFile((file) => {
      if (!isFresh) this.#resize(file, 0);
      this.#allocate(file);
    });
  }

  /** Loads a file that consists of entries only. Returns whether its size is possible. */
  load(): boolean {
    this.#forget();
    const status = this.#disk.status(this.#path);
    if (status === undefined) return false;
    this.#fileBytes = status.sizeBytes;
    this.#count = Math.floor(status.sizeBytes / this.#entryBytes);
    this.expect(this.#count, this.#count === 0 ? 0 : UNKNOWN);
    return status.sizeBytes % this.#entryBytes === 0;
  }

  /** Removes all entries, in the file too. */
  reset(): void {
    this.#forget();
    this.#withFile((file) => this.#resize(file, 0));
  }

  /** Adds an entry, which the caller fills in at once, at `at` in `bytes`. */
  extend(): { readonly bytes: Buffer; readonly at: number } {
    const used = (this.#count - this.#pendingFrom) * this.#entryBytes;
    let bytes = this.#pending;
    if (bytes === undefined || used >= bytes.length) {
      const larger = Buffer.alloc(
        bytes === undefined ? PENDING_ENTRIES_FIRST * this.#entryBytes : 2 * bytes.length,
      );
      bytes?.copy(larger);
      this.#pending = larger;
      bytes = larger;
    }
    this.#count++;
    return { bytes, at: used };
  }

  /** Keeps the first `count` entries. */
  truncateToCount(count: number): void {
    assert(count <= this.#count, "an index must not be truncated to more entries than it has", {
      count,
    });
    if (count === this.#count) return;
    if (count < this.#pendingFrom) {
      if (this.#checksum !== UNKNOWN) readNow(this.verify());
      this.#checksum = crc32c(readNow(this.bytesOf(count)));
      this.#cuts++;
      this.#pendingFrom = count;
      this.#pending = undefined;
      // Behind the entries a full-size file must have zeroes, and no old entries.
      this.#withFile((file) => this.#resize(file, count * this.#entryBytes));
    }
    this.#count = count;
  }

  /** Entry `n`, which begins at `at` in `bytes`. */
  entry(n: number): { readonly bytes: Buffer; readonly at: number } {
    assert(n >= 0 && n < this.#count, "the entry must be within the index", {
      n,
      count: this.#count,
    });
    if (n >= this.#pendingFrom && this.#pending !== undefined) {
      return { bytes: this.#pending, at: (n - this.#pendingFrom) * this.#entryBytes };
    }
    const bytes = Buffer.alloc(this.#entryBytes);
    this.#withFile((file) => file.read(bytes, 0, this.#entryBytes, n * this.#entryBytes));
    return { bytes, at: 0 };
  }

  /**
   * The last entry for which `isAbove` is false, or −1. `isAbove` must be false for the first
   * entries and true for all after them.
   */
  findLast(isAbove: (bytes: Buffer, at: number) => boolean): number {
    return readNow(this.search(isAbove)).n;
  }

  /** Like {@link findLast}, but yields its reads. */
  *search(isAbove: (bytes: Buffer, at: number) => boolean): FileReads<FoundEntry> {
    const pending = this.#pending;
    if (pending !== undefined && this.#count > this.#pendingFrom && !isAbove(pending, 0)) {
      return this.#findInBytes(pending, this.#pendingFrom, this.#count, isAbove);
    }
    if (this.#pendingFrom === 0) return NO_ENTRY;
    return yield* this.#findInFile(isAbove);
  }

  /** `count` entries from entry `first` on, including the entries in memory. */
  *bytesOf(count: number, first = 0): FileReads<Buffer> {
    const target = Buffer.allocUnsafe(count * this.#entryBytes);
    const written = this.#pendingFrom - first;
    const length = Math.max(0, Math.min(count, written)) * this.#entryBytes;
    if (length < target.length) {
      this.#pending?.copy(target, length, Math.max(0, -written) * this.#entryBytes);
    }
    if (length === 0) return target;
    const position = first * this.#entryBytes;
    const read = yield { file: fileAt(this.#disk, this.#path), target, length, position };
    if (read < length) throw new DamagedFileError(this.#path, "entries are missing");
    return target;
  }

  /** Whether enough entries are in memory to be worth a write. */
  get isWriteDue(): boolean {
    return this.#count - this.#pendingFrom >= PENDING_ENTRIES_MAX;
  }

  /** Whether `isBelow` is true for every two successive entries. */
  everyPair(isBelow: (bytes: Buffer, at: number, nextAt: number) => boolean): boolean {
    this.writePending();
    return this.#withFile((file) => {
      const window = Buffer.alloc(PAIR_WINDOW_ENTRIES * this.#entryBytes);
      for (let first = 0; first < this.#count; first += PAIR_WINDOW_ENTRIES - 1) {
        const entries = Math.min(PAIR_WINDOW_ENTRIES, this.#count - first);
        file.read(window, 0, entries * this.#entryBytes, first * this.#entryBytes);
        for (let at = 0; at < (entries - 1) * this.#entryBytes; at += this.#entryBytes) {
          if (!isBelow(window, at, at + this.#entryBytes)) return false;
        }
      }
      return true;
    });
  }

  /** Writes the entries that are in memory. A failure changes nothing. */
  writePending(): void {
    const length = (this.#count - this.#pendingFrom) * this.#entryBytes;
    if (length === 0) return;
    const pending = this.#pending;
    assert(pending !== undefined, "the unwritten entries of an index must be in memory", {
      path: this.#path,
    });
    this.#withFile((file) => {
      this.#allocate(file);
      file.write(pending, 0, length, this.#pendingFrom * this.#entryBytes);
    });
    if (this.#checksum !== UNKNOWN) this.#checksum = crc32c(pending, 0, length, this.#checksum);
    this.#pendingFrom = this.#count;
    if (pending.length > PENDING_ENTRIES_FIRST * this.#entryBytes) this.#pending = undefined;
  }

  /** Writes the entries that are in memory, and cuts the file to its entries. */
  trim(): void {
    this.writePending();
    this.#pending = undefined;
    const sizeBytes = this.#count * this.#entryBytes;
    if (this.#fileBytes !== sizeBytes) this.#withFile((file) => this.#resize(file, sizeBytes));
  }

  /** Resolves when the written entries are on the disk. */
  async datasync(): Promise<void> {
    await syncFile(this.#disk, this.#path);
  }

  rename(to: string): void {
    if (this.#disk.status(this.#path) !== undefined) this.#disk.rename(this.#path, to);
    this.#path = to;
  }

  #forget(): void {
    this.#checksum = 0;
    this.#isVerified = true;
    this.#cuts++;
    this.#count = 0;
    this.#pendingFrom = 0;
    this.#pending = undefined;
  }

  /** Gives the file its full size. */
  #allocate(file: DiskFile): void {
    const sizeBytes = Math.max(this.capacity, this.#count) * this.#entryBytes;
    if (this.#fileBytes < sizeBytes) this.#resize(file, sizeBytes);
  }

  #resize(file: DiskFile, sizeBytes: number): void {
    file.truncate(sizeBytes);
    this.#fileBytes = sizeBytes;
  }

  *#findInFile(isAbove: (bytes: Buffer, at: number) => boolean): FileReads<FoundEntry> {
    const file = fileAt(this.#disk, this.#path);
    const one = Buffer.alloc(this.#entryBytes);
    let low = 0;
    let high = this.#pendingFrom;
    while (high - low > SEARCH_WINDOW_ENTRIES) {
      const middle = (low + high) >>> 1;
      yield { file, target: one, length: one.length, position: middle * this.#entryBytes };
      if (isAbove(one, 0)) high = middle;
      else low = middle;
    }
    const window = Buffer.alloc((high - low) * this.#entryBytes);
    yield { file, target: window, length: window.length, position: low * this.#entryBytes };
    return this.#findInBytes(window, low, high, isAbove);
  }

  /** Searches in `bytes`, which has the entries from `first` to before `end`. */
  #findInBytes(
    bytes: Buffer,
    first: number,
    end: number,
    isAbove: (bytes: Buffer, at: number) => boolean,
  ): FoundEntry {
    let low = first - 1;
    let high = end;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (isAbove(bytes, (middle - first) * this.#entryBytes)) high = middle;
      else low = middle;
    }
    return low < first ? NO_ENTRY : { n: low, bytes, at: (low - first) * this.#entryBytes };
  }

  #withFile<T>(run: (file: DiskFile) => T): T {
    const file = this.#disk.open(this.#path, "write");
    try {
      return run(file);
    } finally {
      file.close();
    }
  }
}

/** The offset relative to its segment's base offset, as the 32 bits of an index entry. */
export function putRelativeOffset(
  bytes: Buffer,
  at: number,
  offset: number,
  baseOffset: number,
): void {
  const relative = offset - baseOffset;
  assert(
    relative >= 0 && relative <= 0x7fffffff,
    "an offset must be at most 2^31 - 1 above its segment's base offset, and not below it",
    { relative },
  );
  putInt32(bytes, at, relative);
}

export function relativeOffsetAt(bytes: Buffer, at: number): number {
  return int32At(bytes, at);
}
