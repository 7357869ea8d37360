import {
  int16At,
  int64At,
  putInt16,
  putInt64,
  UnsafeIntegerError,
} from "../../../common/core/bytes.ts";
import { type Disk, type DiskFile, syncFile } from "../../../common/platform/disk.ts";
import { isTemporaryDiskError } from "../../../common/platform/disk-problem.ts";
import { DamagedFileError, indicatesDamage } from "../storage-error.ts";
import { fileAt, readNow, type FileReads } from "../reading/file-reads.ts";
import { crc32c } from "../../../common/core/crc32c.ts";

/** An entry of `.txnindex`: version 0 (2), then four 64-bit numbers. */
export const ENTRY_BYTES = 34;
const VERSION = 0;
const PRODUCER_ID = 2;
const FIRST_OFFSET = 10;
export const LAST_OFFSET = 18;
const LAST_STABLE_OFFSET = 26;
/** Entries in one read. */
const READ_ENTRIES = 128;

/** An aborted transaction. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** The offset of its marker. */
  readonly lastOffset: number;
  /** The last stable offset when the marker was written. */
  readonly lastStableOffset: number;
}

/** The aborted transactions of a segment, by rising last offset. Without any there is no file. */
export class TransactionIndex {
  readonly #disk: Disk;
  #path: string;
  /** For each entry in the file, the CRC-32C of the file up to its end. A wrong entry would show aborted records as committed. */
  #checksums: number[] = [];
  /** The file was damaged when it was loaded, and is not rebuilt yet. */
  #isUnusable = false;
  /** Entries that could not be written to a full disk. They follow those in the file. */
  #pending: AbortedTransaction[] = [];

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  get path(): string {
    return this.#path;
  }

  get count(): number {
    return this.writtenCount + this.#pending.length;
  }

  /** The number of entries in the file. */
  get writtenCount(): number {
    return this.#checksums.length;
  }

  get checksum(): number {
    return this.#checksums.at(-1) ?? 0;
  }

  get isUsable(): boolean {
    return !this.#isUnusable;
  }

  /**
   * Loads the file. Returns false if its entries cannot belong to a segment with this base offset, or if it does not begin with
   * the `synced` ones. If it `mayHaveGrown`, the entries after those are cut, because recovery finds them again.
   */
  load(
    baseOffset: number,
    synced?: { readonly count: number; readonly checksum: number; readonly mayHaveGrown: boolean },
  ): boolean {
    this.#checksums = [];
    try {
      this.#isUnusable = !this.#load(baseOffset, synced);
    } catch (error) {
      if (!indicatesDamage(error) && !(error instanceof UnsafeIntegerError)) throw error;
      this.#isUnusable = true;
    }
    return this.isUsable;
  }

  #load(baseOffset: number, synced: Parameters<TransactionIndex["load"]>[1]): boolean {
    if (this.#disk.status(this.#path) === undefined) return (synced?.count ?? 0) === 0;
    const all = this.#disk.readFile(this.#path);
    const bytes = all.subarray(
      0,
      synced?.mayHaveGrown === true ? synced.count * ENTRY_BYTES : all.length,
    );
    this.#written(bytes);
    if (bytes.length < all.length) this.#withFile((file) => file.truncate(bytes.length));
    if (synced !== undefined)
      return this.writtenCount === synced.count && this.checksum === synced.checksum;
    return (
      bytes.length % ENTRY_BYTES === 0 &&
      this.#checksums.every((_, n) => this.#decode(bytes, n * ENTRY_BYTES).lastOffset >= baseOffset)
    );
  }

  #written(bytes: Buffer): void {
    for (let at = 0; at + ENTRY_BYTES <= bytes.length; at += ENTRY_BYTES)
      this.#checksums.push(crc32c(bytes, at, at + ENTRY_BYTES, this.checksum));
  }

  /** Reads all entries. Throws {@link DamagedFileError}. */
  *verify(): FileReads<void> {
    if (this.#isUnusable) throw new DamagedFileError(this.#path, "entries are wrong or missing");
    yield* this.collect(-Infinity, Infinity, []);
  }

  replaceAll(transactions: readonly AbortedTransaction[]): void {
    this.reset();
    this.#pending = [...transactions];
    this.#tryWrite();
  }

  /** Adds an entry. On a full disk it stays in memory for {@link writePending}. */
  append(transaction: AbortedTransaction): void {
    this.#pending.push(transaction);
    this.#tryWrite();
  }

  #tryWrite(): void {
    try {
      this.writePending();
    } catch (error) {
      if (!isTemporaryDiskError(error) && !indicatesDamage(error)) throw error;
    }
  }

  /** Writes the entries that are in memory. */
  writePending(): void {
    if (this.#pending.length === 0) return;
    const bytes = Buffer.concat(this.#pending.map(encode));
    this.#withFile((file) => file.write(bytes, 0, bytes.length, this.writtenCount * ENTRY_BYTES));
    this.#written(bytes);
    this.#pending = [];
  }

  entries(): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    readNow(this.collect(-Infinity, Infinity, found));
    return found;
  }

  /**
   * Adds the transactions with records in `[fromOffset, upToOffset)` to `found`. Returns true when
   * later segments cannot have more.
   */
  *collect(
    fromOffset: number,
    upToOffset: number,
    found: AbortedTransaction[],
  ): FileReads<boolean> {
    for (let next = yield* this.#skipBelow(fromOffset); next < this.count;) {
      const entries = yield* this.#read(next, READ_ENTRIES);
      for (const entry of entries) {
        if (entry.lastOffset >= fromOffset && entry.firstOffset < upToOffset) found.push(entry);
        if (entry.lastStableOffset >= upToOffset) return true;
      }
      next += entries.length;
    }
    return false;
  }

  /** The file of a segment that ends before `offset`. */
  *bytesBelow(offset: number): FileReads<Buffer> {
    const parts: Buffer[] = [];
    for (let next = 0; next < this.count;) {
      const entries = yield* this.#read(next, READ_ENTRIES);
      const below = entries.filter(({ lastOffset }) => lastOffset < offset);
      parts.push(Buffer.concat(below.map(encode)));
      next = below.length < entries.length ? Infinity : next + entries.length;
    }
    return Buffer.concat(parts);
  }

  /** Removes transactions that ended at `offset` or above. */
  truncateTo(offset: number): void {
    this.#pending = this.#pending.filter((entry) => entry.lastOffset < offset);
    if (this.writtenCount === 0) return;
    const kept = this.entries().findIndex((entry) => entry.lastOffset >= offset);
    if (kept < 0 || kept >= this.writtenCount) return;
    this.#checksums = this.#checksums.slice(0, kept);
    this.#withFile((file) => file.truncate(kept * ENTRY_BYTES));
  }

  /** Removes all entries, and the file. */
  reset(): void {
    this.#disk.remove(this.#path);
    this.#checksums = [];
    this.#isUnusable = false;
    this.#pending = [];
  }

  /** Resolves when the written entries are on the disk. */
  async datasync(): Promise<void> {
    if (this.writtenCount === 0) return;
    await syncFile(this.#disk, this.#path);
  }

  rename(to: string): void {
    if (this.#disk.status(this.#path) !== undefined) this.#disk.rename(this.#path, to);
    this.#path = to;
  }

  /** A number of entries that all end below `offset`. One read from there reaches the first that does not. */
  *#skipBelow(offset: number): FileReads<number> {
    let low = 0;
    for (let high = this.writtenCount; high - low >= READ_ENTRIES;) {
      const middle = (low + high) >>> 1;
      const [entry] = yield* this.#read(middle, 1);
      if (entry !== undefined && entry.lastOffset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  *#read(first: number, countMax: number): FileReads<AbortedTransaction[]> {
    if (first >= this.writtenCount) return this.#pending.slice(first - this.writtenCount);
    const count = Math.min(countMax, this.writtenCount - first);
    const target = Buffer.allocUnsafe(count * ENTRY_BYTES);
    const file = fileAt(this.#disk, this.#path);
    const length = yield { file, target, length: target.length, position: first * ENTRY_BYTES };
    if (length < target.length) throw new DamagedFileError(this.#path, "entries are missing");
    const checksum = crc32c(target, 0, length, this.#checksums[first - 1] ?? 0);
    if (checksum !== this.#checksums[first + count - 1])
      throw new DamagedFileError(this.#path, "the entries do not match their checksum");
    return Array.from({ length: count }, (_, n) => this.#decode(target, n * ENTRY_BYTES));
  }

  #decode(bytes: Buffer, at: number): AbortedTransaction {
    const entry = abortedTransactionAt(bytes, at);
    if (entry !== undefined) return entry;
    throw new DamagedFileError(this.#path, `unknown version ${int16At(bytes, at)}`);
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

/** `undefined` for an entry of an unknown version. */
export function abortedTransactionAt(bytes: Buffer, at: number): AbortedTransaction | undefined {
  if (int16At(bytes, at) !== VERSION) return undefined;
  return {
    producerId: int64At(bytes, at + PRODUCER_ID),
    firstOffset: int64At(bytes, at + FIRST_OFFSET),
    lastOffset: int64At(bytes, at + LAST_OFFSET),
    lastStableOffset: int64At(bytes, at + LAST_STABLE_OFFSET),
  };
}

function encode(transaction: AbortedTransaction): Buffer {
  const bytes = Buffer.allocUnsafe(ENTRY_BYTES);
  putInt16(bytes, 0, VERSION);
  putInt64(bytes, PRODUCER_ID, transaction.producerId);
  putInt64(bytes, FIRST_OFFSET, transaction.firstOffset);
  putInt64(bytes, LAST_OFFSET, transaction.lastOffset);
  putInt64(bytes, LAST_STABLE_OFFSET, transaction.lastStableOffset);
  return bytes;
}
