import type { ByteString } from "./byte-string.ts";
import { UNWRITTEN, type CachedKey } from "./cached-key.ts";
import type { DueRows } from "./due-index.ts";
import { entryBytesOf, KeySegment, REMOVED, USED, type UnwrittenRow } from "./key-segment.ts";
import { seededKeyHash, KeyTable, NOWHERE, TABLE_ENTRY_BYTES } from "./key-table.ts";

/** An address is the id of a segment and a position in it, with 16 bits each. */
export const SEGMENT_BYTES_MAX = 2 ** 16;
const SEGMENTS_MAX = 60_000;
/**
 * This bounds the unused space at the end of a segment. A larger key gains little from being
 * packed.
 */
const ENTRIES_PER_SEGMENT_MIN = 16;
/** Removed entries may take this share of the memory while the cache has room. */
const REMOVED_SHARE_MAX = 1 / 3;
/** Minimum share of the memory that is worth freeing. For a smaller share, too much would have to be copied. */
const FREEABLE_SHARE_MIN = 1 / 8;

/** The settings and counters that the packed keys of all stores share. */
export interface PackedMemory {
  readonly segmentBytes: number;
  readonly hashSeed: number;
  packedBytes: number;
  /** The part of `packedBytes` that only a write to the file can free. */
  pinnedPackedBytes: number;
}

/**
 * Keys of one store with their committed rows, as bytes outside of the heap. They take a sixth of
 * the memory of objects, and the garbage collector never visits them. New entries are appended, and
 * memory is freed from the oldest segment on.
 */
export class PackedKeys {
  /** Whether a key was evicted, so that the file may have rows of keys that are not cached. */
  hasEvicted = false;
  readonly #memory: PackedMemory;
  readonly #table = new KeyTable((address, key) =>
    this.#segmentOf(address).isKeyAt(entryPosition(address), key),
  );
  /** The segments by id. Id 0 is not used, so that no address is `NOWHERE`. */
  readonly #byId: (KeySegment | undefined)[] = [undefined];
  readonly #freeIds: number[] = [];
  /** The segments, oldest first. */
  readonly #segments: KeySegment[] = [];
  #spare: KeySegment | undefined;
  #bytes = 0;
  #removedBytes = 0;
  #unwrittenBytes = 0;

  constructor(memory: PackedMemory) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#table.size;
  }

  get hasUnwritten(): boolean {
    return this.#unwrittenBytes > 0;
  }

  /** The bytes that `shrink` can free, or 0 if that is not worth the cost. */
  get freeableBytes(): number {
    const freeable = this.#bytes - this.#unwrittenBytes;
    return freeable > this.#bytes * FREEABLE_SHARE_MIN ? freeable : 0;
  }

  /** Adds a key that is not packed yet. Returns false if the key is too large, or has uncommitted rows. */
  add(cached: CachedKey): boolean {
    const size = entryBytesOf(cached);
    if (size > this.#memory.segmentBytes / ENTRIES_PER_SEGMENT_MIN) return false;
    if (this.#segments.length >= SEGMENTS_MAX) return false;
    if (this.#segments.length > 1 && this.#removedBytes > this.#bytes * REMOVED_SHARE_MAX)
      this.#freeOldest(false);
    const hash = seededKeyHash(cached.key, this.#memory.hashSeed);
    const segment = this.#segmentFor(size);
    this.#table.add(hash, entryAddress(segment, segment.append(cached, hash)));
    this.#count(size + TABLE_ENTRY_BYTES);
    if (cached.pins > 0) this.#countUnwritten(size + TABLE_ENTRY_BYTES);
    return true;
  }

  /** The address of a key, or `NOWHERE`. It is valid until the next change. */
  find(key: ByteString): number {
    return this.size === 0
      ? NOWHERE
      : this.#table.find(seededKeyHash(key, this.#memory.hashSeed), key);
  }

  /** Moves the rows at an address into `cached`. */
  take(address: number, cached: CachedKey): void {
    const [segment, entry] = [this.#segmentOf(address), entryPosition(address)];
    const size = segment.sizeAt(entry);
    cached.cells = segment.cellsAt(entry, cached);
    if (segment.has(entry, UNWRITTEN)) this.#countUnwritten(-size - TABLE_ENTRY_BYTES);
    this.#remove(segment, entry);
  }

  /** The value of a table's row. */
  valueAt(address: number): ByteString | undefined {
    const segment = this.#segmentOf(address);
    segment.set(entryPosition(address), USED, true);
    return segment.tableValueAt(entryPosition(address));
  }

  /** The keys must not change until the iteration has ended. */
  *unwrittenRows(): Generator<UnwrittenRow> {
    if (this.hasUnwritten) for (const segment of this.#segments) yield* segment.unwrittenRows();
  }

  /** Offers the rows that the file lacks, of one in `stride` keys. */
  offerDueRows(rows: DueRows, stride: number): void {
    if (this.hasUnwritten) for (const segment of this.#segments) segment.offerDueRows(rows, stride);
  }

  /** Frees the oldest segment. Keys are evicted only if there are too few removed entries. */
  shrink(): void {
    this.#freeOldest(this.#removedBytes <= this.#bytes * FREEABLE_SHARE_MIN);
  }

  /** Releases the memory. The keys must not be used afterwards. */
  release(): void {
    this.#count(-this.#bytes);
    this.#countUnwritten(-this.#unwrittenBytes);
  }

  #freeOldest(evicts: boolean): void {
    const oldest = this.#segments.shift()!;
    for (let entry = 0; entry < oldest.end; entry += oldest.sizeAt(entry)) {
      if (evicts && !oldest.has(entry, REMOVED | UNWRITTEN | USED)) {
        this.#remove(oldest, entry);
        this.hasEvicted = true;
      }
      const size = oldest.sizeAt(entry);
      if (oldest.has(entry, REMOVED)) {
        this.#removedBytes -= size;
        this.#count(-size);
        continue;
      }
      if (evicts) oldest.set(entry, USED, false);
      const newest = this.#segmentFor(size);
      const to = entryAddress(newest, newest.appendCopy(oldest, entry));
      this.#table.move(oldest.hashAt(entry), { from: entryAddress(oldest, entry), to });
    }
    this.#retire(oldest);
  }

  /** One segment is kept for reuse, because only a full garbage collection would free it. */
  #retire(segment: KeySegment): void {
    segment.end = 0;
    this.#spare ??= segment;
    if (this.#spare === segment) return;
    this.#byId[segment.id] = undefined;
    this.#freeIds.push(segment.id);
  }

  #remove(segment: KeySegment, entry: number): void {
    this.#table.remove(segment.hashAt(entry), entryAddress(segment, entry));
    segment.set(entry, REMOVED, true);
    this.#removedBytes += segment.sizeAt(entry);
    this.#count(-TABLE_ENTRY_BYTES);
  }

  #segmentFor(size: number): KeySegment {
    const { segmentBytes } = this.#memory;
    const newest = this.#segments.at(-1);
    if (newest !== undefined && newest.end + size <= segmentBytes) return newest;
    const segment =
      this.#spare ?? new KeySegment(this.#freeIds.pop() ?? this.#byId.length, segmentBytes);
    this.#spare = undefined;
    this.#byId[segment.id] = segment;
    this.#segments.push(segment);
    return segment;
  }

  #segmentOf(address: number): KeySegment {
    return this.#byId[address >>> 16]!;
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    this.#memory.packedBytes += bytes;
  }

  #countUnwritten(bytes: number): void {
    const before = this.#unwrittenBytes;
    this.#unwrittenBytes += bytes;
    this.#memory.pinnedPackedBytes += pinnedBytesFor(this.#unwrittenBytes) - pinnedBytesFor(before);
  }
}

/** The share that is not worth freeing counts as pinned too. */
function pinnedBytesFor(unwrittenBytes: number): number {
  return Math.ceil(unwrittenBytes / (1 - FREEABLE_SHARE_MIN));
}

function entryAddress({ id }: KeySegment, entry: number): number {
  return id * SEGMENT_BYTES_MAX + entry;
}

function entryPosition(address: number): number {
  return address & (SEGMENT_BYTES_MAX - 1);
}
