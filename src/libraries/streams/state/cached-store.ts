import { assert } from "../../../common/core/assert.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { ByteString } from "./byte-string.ts";
import {
  CachedKey,
  Cell,
  CHANGED,
  NOT_STORED,
  sizeOfRow,
  TAKEN,
  UNWRITTEN,
  WHOLE_KEY_ROWS_MAX,
  type KeyOwner,
} from "./cached-key.ts";
import { addressOfRecord, rowOfRecord, RowRecord, tombstoneOfRow } from "./changelog-record.ts";
import { CellSet } from "./cell-set.ts";
import { DueIndex, type DueRows, type IndexedStore } from "./due-index.ts";
import { flatBytesOf } from "./flat-copy.ts";
import type { UnwrittenRow } from "./key-segment.ts";
import { NOWHERE } from "./key-table.ts";
import type { Entries } from "./load/entries.ts";
import type { Loads } from "./load/loads.ts";
import type { LoadTarget, StoreLoad } from "./load/store-load.ts";
import { PackedKeys } from "./packed-keys.ts";
import type { RowCache } from "./row-cache.ts";
import { inSlices } from "./row-order.ts";
import { scanCommitted, scanKey, withinOneKey } from "./scans.ts";
import type { Checkpoint, StoredRows } from "./state-folder.ts";
import {
  NEVER,
  type ChangelogRecord,
  type CommittedStore,
  type Load,
  type LoadRequest,
  type Row,
  type RowAddress,
  type RowRange,
  type SlotRange,
  type Store,
  type StoreSpec,
} from "./state.ts";
import type { UndoLog } from "./undo-log.ts";

/** A commit copies the map of keys only if it has fewer than this many keys per changed row. */
const MAP_COPY_RATIO = 4;

const WHOLE_KEY: SlotRange = { limit: WHOLE_KEY_ROWS_MAX + 1 };
const ALL_SLOTS: SlotRange = {};

interface Parts {
  readonly stored: StoredRows;
  readonly cache: RowCache;
  readonly undoLog: UndoLog;
  /** The size of the changed rows in all stores of the task. */
  readonly changes: { bytes: number };
  readonly nowMs: number;
}

/**
 * One store of a task: the file's rows, the committed rows above them, and the uncommitted rows on
 * top.
 */
export class CachedStore implements Store, KeyOwner, IndexedStore {
  readonly spec: StoreSpec;
  readonly #stored: StoredRows;
  readonly #cache: RowCache;
  readonly #undoLog: UndoLog;
  readonly #changes: Parts["changes"];
  readonly #rowBytesMax: number;
  /**
   * A cached key is in exactly one of `#keys` and `#packed`. It is packed only while all its rows are
   * committed.
   */
  #keys = new Map<ByteString, CachedKey>();
  #packed: PackedKeys;
  /**
   * Keys that were unpacked with unwritten rows. They are pinned, so the cache would not pack them
   * again.
   */
  #unpacked: CachedKey[] = [];
  /** The cells of `#keys` with each of the three flags. */
  #changed: Cell[] = [];
  #taken: Cell[] = [];
  #unwritten = new CellSet();
  /** The rows of `#taken` as they were sent. */
  #takenRows: (Row | undefined)[] = [];
  #dueIndex: DueIndex | undefined;
  #load: StoreLoad | undefined;
  /** Whether the file was empty at first, and no key with rows has been evicted from `#keys`. */
  #hasKeptKeys: boolean;
  /** The checkpoint in the file, and the one that the committed rows would have. */
  #written: Checkpoint;
  #progress: { -readonly [Field in keyof Checkpoint]: Checkpoint[Field] };

  constructor(spec: StoreSpec, { stored, cache, undoLog, changes, nowMs }: Parts) {
    this.spec = spec;
    this.#stored = stored;
    this.#cache = cache;
    this.#undoLog = undoLog;
    this.#changes = changes;
    this.#rowBytesMax = spec.changelog?.rowBytesMax ?? Infinity;
    this.#written = stored.checkpoint() ?? emptyCheckpoint(spec, nowMs);
    this.#progress = { clusterId: spec.changelog?.clusterId, ...this.#written };
    this.#hasKeptKeys = this.#written.rows === 0;
    this.#packed = new PackedKeys(cache);
  }

  readonly committed: CommittedStore = {
    get: (key, slot) => {
      const cached = this.#read(key);
      const cell = cached?.find(slot);
      return cell === undefined ? this.#uncachedRow(cached, slot) : cell.committed;
    },
    range: (range) => this.#committedRange(range),
    offset: (partition) => this.#progress.offsets[partition],
    leaderEpoch: (partition) => this.#progress.leaderEpochs?.[partition],
    size: () => ({ rows: this.#progress.rows, bytes: this.#progress.bytes }),
  };

  get progress(): Checkpoint {
    return this.#progress;
  }

  get load(): Load | undefined {
    return this.#load;
  }

  get hasChanges(): boolean {
    return this.#changed.length > 0;
  }

  /** Whether all keys are cached, so that a key that is not cached has no rows. */
  get #hasAllKeys(): boolean {
    return this.#hasKeptKeys && !this.#packed.hasEvicted;
  }

  get(key: ByteString, slot: ByteString): Row | undefined {
    const cached = this.#read(key);
    const cell = cached?.find(slot);
    return cell === undefined ? this.#uncachedRow(cached, slot) : cell.row;
  }

  lookUp(key: ByteString, decode: (bytes: ByteString) => unknown): unknown {
    const address = this.#packed.find(key);
    if (address !== NOWHERE) {
      const packed = this.#packed.valueAt(address);
      return packed === undefined ? undefined : decode(packed);
    }
    const cached = this.#read(key);
    if (cached === undefined) return undefined;
    if (cached.decoded) return { ...cached.decoded };
    const row = this.get(key, "");
    const value = row && decode(row.value);
    if (
      cached.decoded === null ||
      typeof value !== "object" ||
      value === null ||
      !this.#cache.hasSpare
    )
      return value;
    const bytes = flatBytesOf(value);
    cached.decoded = bytes === undefined ? null : { ...value };
    this.#cache.resize(cached, bytes ?? 0);
    return value;
  }

  scan(key: ByteString, range: SlotRange = ALL_SLOTS): Row[] {
    const cached = this.#read(key);
    return cached === undefined ? [] : scanKey(cached, this.#stored, range, "row");
  }

  put(
    key: ByteString,
    slot: ByteString,
    value: ByteString,
    time: number,
    due: number = NEVER,
  ): void {
    const { slotBytes } = this.spec;
    // Otherwise a restore would give a different row.
    assert(slotBytes === "any" || slot.length === slotBytes, "a slot must fit its store");
    assert(Number.isSafeInteger(time) && time >= 0, "the time of a row must be a timestamp");
    assert(due === NEVER || Number.isSafeInteger(due), "a due time must be a whole number");
    const bytes = key.length + slot.length + value.length;
    if (bytes > this.#rowBytesMax) throw rowTooLarge(this.spec, bytes);
    const cell = this.#cellAt(key, slot);
    this.#change(cell, { key: cell.key, slot: cell.slot, value, time, due });
  }

  delete(key: ByteString, slot: ByteString): void {
    this.#change(this.#cellAt(key, slot), undefined);
  }

  firstDue(upTo: number): Row | undefined {
    this.#dueIndex ??= new DueIndex(this, this.#stored);
    return this.#dueIndex.first(upTo);
  }

  offerDueRows(rows: DueRows, stride: number): number {
    const lists = [this.#changed, this.#taken, this.#unwritten.cells];
    // A cell can be in all three lists. It is offered only from the first list that has it.
    const earlier = [0, CHANGED, CHANGED | TAKEN];
    lists.forEach((cells, list) => {
      for (let at = 0; at < cells.length; at += stride) {
        const { row, flags } = cells[at]!;
        if (row !== undefined && (flags & earlier[list]!) === 0 && rows.wants(row.due))
          rows.take(row);
      }
    });
    this.#packed.offerDueRows(rows, stride);
    return lists.reduce((sum, { length }) => sum + length, this.#packed.size);
  }

  takeChanges(): void {
    assert(this.#taken.length === 0, "the previous changes must be committed or aborted");
    this.#taken = this.#changed;
    this.#changed = [];
    for (const cell of this.#taken) {
      cell.flags = (cell.flags & ~CHANGED) | TAKEN;
      this.#takenRows.push(cell.row);
    }
  }

  sendTaken(send: (store: string, record: ChangelogRecord) => void): void {
    const { spec } = this;
    for (const { row, committed } of this.#taken) {
      if (row === committed) continue;
      send(
        spec.name,
        row === undefined ? tombstoneOfRow(spec, committed!) : new RowRecord(spec, row),
      );
    }
  }

  commit(): void {
    const packs = this.#packsCommitted;
    for (let at = 0; at < this.#taken.length; at++) {
      const cell = this.#taken[at]!;
      this.#commitRow(cell, this.#takenRows[at]);
      if (packs) this.pack(cell.parent);
    }
    // Copy the map, because V8 links each outgrown hash table to the next. Once one is in the old generation,
    // all later ones keep their objects alive.
    if (packs && this.#keys.size < MAP_COPY_RATIO * this.#taken.length)
      this.#keys = new Map(this.#keys);
    this.#cache.uncommittedRows -= this.#taken.length;
    this.#repack();
    this.#taken = [];
    this.#takenRows = [];
  }

  abort(): void {
    for (const cell of new Set([...this.#changed, ...this.#taken])) {
      this.setRow(cell, cell.committed);
      this.#unflag(cell, CHANGED | TAKEN);
    }
    this.#cache.uncommittedRows -= this.#changed.length + this.#taken.length;
    this.#changed = [];
    this.#taken = [];
    this.#takenRows = [];
  }

  restore(record: ChangelogRecord): void {
    assert(
      this.#changed.length + this.#taken.length === 0,
      "a store must have no changes while it is restored",
    );
    if (this.#load !== undefined) {
      this.#load.add(record);
      return;
    }
    const { key, slot } = addressOfRecord(this.spec, record.key);
    const cell = this.#cellAt(key, slot);
    this.#flag(cell, TAKEN);
    this.setRow(cell, rowOfRecord(cell, record));
    this.#commitRow(cell, cell.row);
    if (this.#packsCommitted) this.pack(cell.parent);
    this.#repack();
  }

  beginLoad(loads: Loads, request: LoadRequest): void {
    const writeSlice = this.#stored.load?.bind(this.#stored);
    // The file may lack cached rows, and a warm cache is worth keeping.
    if (writeSlice === undefined || this.#keys.size + this.#packed.size > 0) return;
    const target: LoadTarget = {
      slotBytes: this.spec.slotBytes,
      size: () => this.#written,
      write: (slice, offset) => {
        const checkpoint = { ...this.#progress };
        if (offset !== undefined)
          checkpoint.offsets = { ...checkpoint.offsets, [request.partition]: offset };
        this.#written = writeSlice({ ...slice, checkpoint });
        this.#progress = { ...this.#written };
        if (this.#hasAllKeys && loads.fitIntoCache()) this.#cacheLoaded(slice.entries);
        else this.#emptyCache();
      },
      onEnded: () => (this.#load = undefined),
    };
    this.#load ??= loads.begin(target, request);
  }

  /** Applies entries that the file already has, so that the cache still has all keys. */
  #cacheLoaded(entries: Entries): void {
    let cached: CachedKey | undefined;
    for (let at = 0; at < entries.end; at = entries.after(at)) {
      const address = entries.decodeAddress(at);
      if (cached?.key !== address.key) {
        if (cached !== undefined && this.#packsCommitted) this.pack(cached);
        cached = this.#peek(address.key) ?? this.#cacheKey(address.key, []);
      }
      if (!cached.isComplete) continue;
      const old = cached.find(address.slot);
      const row = entries.decodeRow(at, address);
      const cell = row && new Cell(cached, row.slot, row);
      if (old !== undefined) cached.remove(old);
      if (cell !== undefined) cached.insert(cell);
      this.#cache.resize(cached, (cell?.memoryBytes ?? 0) - (old?.memoryBytes ?? 0));
      if (!cached.hasManyCells) continue;
      this.#forget(cached);
      cached = this.#cacheKey(address.key, []);
      cached.isComplete = false;
    }
    this.#dueIndex = undefined;
    this.#repack();
  }

  advance(partition: number, offset: number, leaderEpoch?: number): void {
    if (this.#load !== undefined) {
      this.#load.offset = offset;
      return;
    }
    const { offsets, leaderEpochs } = this.#progress;
    if (offset <= (offsets[partition] ?? -1)) return;
    this.#progress.offsets = { ...offsets, [partition]: offset };
    if (leaderEpoch !== undefined)
      this.#progress.leaderEpochs = { ...leaderEpochs, [partition]: leaderEpoch };
  }

  markCaughtUp(nowMs: number): void {
    this.#progress.caughtUpMs = nowMs;
  }

  /**
   * Writes the committed rows, and yields after each slice. The offsets are written last, with their values
   * from before the first slice. So after a crash in between, the replay of the changelog repairs every row.
   */
  *write(sliceRows: number): Generator<void> {
    const progress = this.#progress;
    const reached = { ...progress };
    const isWritten =
      reached.offsets === this.#written.offsets && reached.caughtUpMs === this.#written.caughtUpMs;
    if (isWritten && this.#unwritten.cells.length === 0 && !this.#packed.hasUnwritten) return;
    const addresses = Array.from(this.#unwrittenRows(), ({ key, slot }) => ({ key, slot }));
    // Sorted slices touch few pages of the file.
    for (const { slice, isLast } of inSlices(addresses, sliceRows)) {
      this.#writeSlice(slice, isLast ? reached : this.#written);
      yield;
      const wasClearedOrLoaded = progress !== this.#progress;
      if (wasClearedOrLoaded) return;
    }
  }

  clear(nowMs: number): void {
    this.#stored.clear();
    this.release();
    this.#written = emptyCheckpoint(this.spec, nowMs);
    this.#progress = { ...this.#written };
    this.#hasKeptKeys = true;
  }

  /** Frees the memory without writing anything. */
  release(): void {
    this.abort();
    this.#load?.close();
    this.#emptyCache();
  }

  #emptyCache(): void {
    for (const cached of this.#keys.values()) this.#cache.remove(cached);
    this.#keys.clear();
    this.#packed.release();
    this.#cache.packedKeys.delete(this.#packed);
    this.#packed = new PackedKeys(this.#cache);
    this.#unpacked = [];
    this.#unwritten = new CellSet();
    this.#dueIndex = undefined;
    this.#hasKeptKeys = false;
  }

  pack(cached: CachedKey): boolean {
    if (!cached.isCached || cached.hasManyCells) return false;
    const isNeedless = this.#hasAllKeys && cached.isComplete && cached.cells.length === 0;
    if (!isNeedless && !this.#packed.add(cached)) return false;
    if (this.#packed.size === 1) this.#cache.packedKeys.add(this.#packed);
    for (const cell of cached.cells) if (cell.flags !== 0) this.#unwritten.delete(cell);
    this.#forget(cached);
    return true;
  }

  evict(cached: CachedKey): void {
    this.#forget(cached);
    if (cached.cells.length > 0 || !cached.isComplete) this.#hasKeptKeys = false;
  }

  setRow(cell: Cell, row: Row | undefined): void {
    this.#dueIndex?.replace(cell.row, row);
    const { parent } = cell;
    const before = cell.memoryBytes + (parent.decoded ? flatBytesOf(parent.decoded)! : 0);
    cell.row = row;
    parent.decoded = undefined;
    this.#cache.resize(parent, cell.memoryBytes - before);
  }

  /**
   * Whether keys are packed right after their commit, as they are once a store has too many objects. Objects
   * that lived longer would be promoted to the old generation of the heap.
   */
  get #packsCommitted(): boolean {
    return this.#packed.size > 0 || this.#cache.hasTooManyObjects;
  }

  /**
   * Repacks keys and trims the cache. Afterwards the caller must not change a key that it got before, unless
   * that key has uncommitted rows.
   */
  #repack(): void {
    while (this.#unpacked.length > 0) this.pack(this.#unpacked.pop()!);
    this.#cache.trim();
  }

  #forget(cached: CachedKey): void {
    cached.isCached = false;
    this.#keys.delete(cached.key);
    this.#cache.remove(cached);
  }

  #committedRange(range: RowRange): Row[] {
    const slots = withinOneKey(range);
    if (slots !== undefined) {
      const cached = this.#read(slots.key);
      const rows = cached === undefined ? [] : scanKey(cached, this.#stored, slots, "committed");
      return rows.filter(({ slot }) => slot !== slots.to);
    }
    const isOutdated = ({ key, slot }: Row): boolean =>
      ((this.#peek(key)?.find(slot)?.flags ?? 0) & UNWRITTEN) !== 0;
    const unwritten = this.#unwrittenRows();
    const rows = scanCommitted({ stored: this.#stored, unwritten, isOutdated }, range);
    this.#repack();
    return rows;
  }

  *#unwrittenRows(): Generator<UnwrittenRow> {
    yield* this.#unwritten.cells;
    yield* this.#packed.unwrittenRows();
  }

  #read(key: ByteString): CachedKey | undefined {
    const cached = this.#keys.get(key);
    if (cached !== undefined) {
      cached.wasUsed = true;
      return cached;
    }
    this.#repack();
    const unpacked = this.#unpack(key);
    if (unpacked !== undefined || this.#hasAllKeys) return unpacked;
    return this.#cacheKey(key, this.#stored.scan(key, WHOLE_KEY));
  }

  /** Finds a cached key without reading the file or evicting another key. */
  #peek(key: ByteString): CachedKey | undefined {
    return this.#keys.get(key) ?? this.#unpack(key);
  }

  #unpack(key: ByteString): CachedKey | undefined {
    const address = this.#packed.find(key);
    if (address === NOWHERE) return undefined;
    const cached = new CachedKey(this, key);
    this.#packed.take(address, cached);
    for (const cell of cached.cells) {
      if (cell.flags === 0) continue;
      cached.pins++;
      this.#unwritten.add(cell);
    }
    if (cached.pins > 0) this.#unpacked.push(cached);
    return this.#add(cached);
  }

  #cacheKey(key: ByteString, rows: readonly Row[]): CachedKey {
    const cached = new CachedKey(this, key);
    cached.isComplete = rows.length <= WHOLE_KEY_ROWS_MAX;
    if (cached.isComplete) cached.cells = rows.map((row) => new Cell(cached, row.slot, row));
    return this.#add(cached);
  }

  #add(cached: CachedKey): CachedKey {
    for (const cell of cached.cells) cached.memoryBytes += cell.memoryBytes;
    this.#keys.set(cached.key, cached);
    this.#cache.add(cached);
    return cached;
  }

  #uncachedRow(cached: CachedKey | undefined, slot: ByteString): Row | undefined {
    if (cached === undefined || cached.isComplete) return undefined;
    return this.#stored.scan(cached.key, { from: slot, to: slot })[0];
  }

  #cellAt(key: ByteString, slot: ByteString): Cell {
    const cached = this.#read(key) ?? this.#cacheKey(key, []);
    const found = cached.find(slot);
    if (found !== undefined) return found;
    const cell = new Cell(cached, slot, this.#uncachedRow(cached, slot));
    cached.insert(cell);
    this.#cache.resize(cached, cell.memoryBytes);
    return cell;
  }

  #change(cell: Cell, row: Row | undefined): void {
    this.#undoLog.remember(cell);
    if (this.#flag(cell, CHANGED)) {
      this.#changed.push(cell);
      this.#cache.uncommittedRows++;
      this.#changes.bytes += cell.key.length + cell.slot.length;
    } else if (cell.row !== cell.committed) this.#changes.bytes -= cell.row?.value.length ?? 0;
    this.#changes.bytes += row?.value.length ?? 0;
    this.setRow(cell, row);
    this.#cache.trim();
  }

  #commitRow(cell: Cell, row: Row | undefined): void {
    const { committed, memoryBytes } = cell;
    this.#progress.rows += Number(row !== undefined) - Number(committed !== undefined);
    this.#progress.bytes += sizeOfRow(row) - sizeOfRow(committed);
    cell.committed = row;
    this.#cache.resize(cell.parent, cell.memoryBytes - memoryBytes);
    if (row === undefined && cell.storedBytes === NOT_STORED) {
      // A row that is created and deleted between two writes never reaches the file.
      this.#unflag(cell, TAKEN | UNWRITTEN);
      return;
    }
    if (row !== committed && this.#flag(cell, UNWRITTEN)) this.#unwritten.add(cell);
    this.#unflag(cell, TAKEN);
  }

  #writeSlice(slice: readonly RowAddress[], position: Checkpoint): void {
    const cells: Cell[] = [];
    for (const { key, slot } of slice) {
      const cell = this.#peek(key)?.find(slot);
      if (cell !== undefined && (cell.flags & UNWRITTEN) !== 0) cells.push(cell);
    }
    const puts: Row[] = [];
    const deletes: Cell[] = [];
    let { rows, bytes } = this.#written;
    for (const cell of cells) {
      if (cell.committed === undefined) deletes.push(cell);
      else puts.push(cell.committed);
      rows += Number(cell.committed !== undefined) - Number(cell.storedBytes !== NOT_STORED);
      bytes += sizeOfRow(cell.committed) - Math.max(0, cell.storedBytes);
    }
    const checkpoint = { ...position, rows, bytes };
    this.#stored.write({ puts, deletes, checkpoint });
    this.#written = checkpoint;
    for (const cell of cells) {
      cell.storedBytes = cell.committed === undefined ? NOT_STORED : sizeOfRow(cell.committed);
      if (cell.parent.hasManyCells) cell.parent.isComplete = false;
      this.#unflag(cell, UNWRITTEN);
    }
    this.#repack();
  }

  /** Returns whether the flag is new. */
  #flag(cell: Cell, flag: number): boolean {
    if ((cell.flags & flag) !== 0) return false;
    if (cell.flags === 0) this.#cache.pin(cell.parent);
    cell.flags |= flag;
    return true;
  }

  #unflag(cell: Cell, flags: number): void {
    if ((cell.flags & flags & UNWRITTEN) !== 0) this.#unwritten.delete(cell);
    cell.flags &= ~flags;
    if (cell.flags !== 0) return;
    const { parent } = cell;
    if (cell.row !== undefined) this.#dueIndex?.markStored(cell.row.due);
    if (cell.row === undefined || !parent.isComplete) {
      parent.remove(cell);
      this.#cache.resize(parent, -cell.memoryBytes);
    }
    this.#cache.unpin(parent);
  }
}

function emptyCheckpoint(spec: StoreSpec, nowMs: number): Checkpoint {
  return {
    topicId: spec.changelog?.topicId ?? "",
    clusterId: spec.changelog?.clusterId,
    offsets: {},
    caughtUpMs: nowMs,
    rows: 0,
    bytes: 0,
  };
}

function rowTooLarge({ name, changelog }: StoreSpec, bytes: number): MoldauError {
  return new MoldauError(
    `a row of the store "${name}" has ${bytes} bytes, but its changelog accepts at most ${changelog?.rowBytesMax}`,
    {
      code: "ROW_TOO_LARGE",
      remedy: `Keep less in one row, for example with the maps and lists of process, or raise max.message.bytes of the topic "${changelog?.topic}" and start the program again. The option maxMessageBytes of start raises it.`,
    },
  );
}
