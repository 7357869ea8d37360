import type { ByteString } from "./byte-string.ts";
import { NEVER, type Row, type RowAddress } from "./state.ts";

/** The overhead in V8, including the entries in maps, lists and the index of due times. */
const KEY_BYTES = 230;
const CELL_BYTES = 130;
const ROW_BYTES = 116;
const DUE_BYTES = 72;

/** The flags of a cell. This one means that it was written since the changes were last taken. */
export const CHANGED = 1;
/** The cell is part of the transaction that is being committed. */
export const TAKEN = 2;
/** The committed row is not in the file yet. */
export const UNWRITTEN = 4;

const FEW_CELLS = 8;
/** The cache keeps all rows of a key up to this number, and otherwise only the unwritten rows. */
export const WHOLE_KEY_ROWS_MAX = 32;
/** An insertion or removal moves at most this many cells. */
export const CHUNK_CELLS_MAX = 256;

export const NOT_STORED = -1;

/** The store to which a cached key belongs. */
export interface KeyOwner {
  /** Replaces the key's objects with bytes, if that is possible. */
  pack(cached: CachedKey): boolean;
  evict(cached: CachedKey): void;
  setRow(cell: Cell, row: Row | undefined): void;
}

export function sizeOfRow(row: Row | undefined): number {
  return row === undefined ? 0 : row.key.length + row.slot.length + row.value.length;
}

/** The versions of the row at one address. A cell without flags equals the file. */
export class Cell implements RowAddress {
  readonly parent: CachedKey;
  readonly slot: ByteString;
  row: Row | undefined;
  committed: Row | undefined;
  /** The size of the row in the file. */
  storedBytes: number;
  flags = 0;
  /** The cell's index in a `CellSet`. */
  place = 0;

  constructor(parent: CachedKey, slot: ByteString, stored: Row | undefined) {
    this.parent = parent;
    this.slot = slot;
    this.row = stored;
    this.committed = stored;
    this.storedBytes = stored === undefined ? NOT_STORED : sizeOfRow(stored);
  }

  get key(): ByteString {
    return this.parent.key;
  }

  get memoryBytes(): number {
    const { row, committed } = this;
    let bytes = CELL_BYTES + this.slot.length;
    if (row !== undefined)
      bytes += ROW_BYTES + row.value.length + (row.due === NEVER ? 0 : DUE_BYTES);
    if (committed !== undefined && committed !== row) bytes += ROW_BYTES + committed.value.length;
    return bytes;
  }
}

/** The cached rows of one key. Keys are cached whole, so that a scan or a miss reads no file. */
export class CachedKey {
  readonly owner: KeyOwner;
  readonly key: ByteString;
  /** The first chunk of cells, ordered by slot. Unless `hasManyCells`, there is no other chunk. */
  cells: Cell[] = [];
  /** The further chunks. If there are any, no chunk is empty. */
  #laterChunks: Cell[][] | undefined = undefined;
  /** Whether all rows of the key are cached. If it has too many, the file has rows without a cell. */
  isComplete = true;
  /** The number of cells with flags. While there is one, the key cannot be evicted. */
  pins = 0;
  memoryBytes: number;
  wasUsed = false;
  /** The decoded row of a table, which lookups copy; `null` if it cannot be copied. */
  decoded: object | null | undefined = undefined;
  /** The key's neighbours in the cache's queue. */
  previous: CachedKey | undefined = undefined;
  next: CachedKey | undefined = undefined;
  /** Whether the key is still in the cache as objects, and not packed or evicted. */
  isCached = true;
  /** Avoids a read of `cells`, which is a CPU cache miss if the store has many keys. */
  #lastFound: Cell | undefined = undefined;

  constructor(owner: KeyOwner, key: ByteString) {
    this.owner = owner;
    this.key = key;
    this.memoryBytes = KEY_BYTES + key.length;
  }

  get hasManyCells(): boolean {
    return this.cells.length > WHOLE_KEY_ROWS_MAX || this.#laterChunks !== undefined;
  }

  get lastChunk(): number {
    return this.#laterChunks?.length ?? 0;
  }

  chunk(index: number): Cell[] {
    return index === 0 ? this.cells : this.#laterChunks![index - 1]!;
  }

  /** The index of the chunk in which a slot belongs. */
  chunkIndex(slot: ByteString): number {
    let low = 0;
    let high = this.lastChunk;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.chunk(middle)[0]!.slot <= slot) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  find(slot: ByteString): Cell | undefined {
    if (this.#lastFound?.slot === slot) return this.#lastFound;
    return (this.#lastFound = findCell(this.chunk(this.chunkIndex(slot)), slot));
  }

  insert(cell: Cell): void {
    const index = this.chunkIndex(cell.slot);
    const cells = this.chunk(index);
    const at = indexFrom(cells, cell.slot);
    // An array that grows in place reserves 16 more elements, and most keys have one or two rows.
    if (index === 0 && cells.length < FEW_CELLS) this.cells = cells.toSpliced(at, 0, cell);
    else cells.splice(at, 0, cell);
    if (cells.length > CHUNK_CELLS_MAX)
      (this.#laterChunks ??= []).splice(index, 0, cells.splice(CHUNK_CELLS_MAX / 2));
  }

  remove(cell: Cell): void {
    this.#lastFound = undefined;
    const index = this.chunkIndex(cell.slot);
    const cells = this.chunk(index);
    if (cells[0] === cell) cells.shift();
    else cells.splice(cells.indexOf(cell), 1);
    const later = this.#laterChunks;
    if (later === undefined || cells.length > 0) return;
    if (index === 0) this.cells = later.shift()!;
    else later.splice(index - 1, 1);
    if (later.length === 0) this.#laterChunks = undefined;
  }
}

/** The index of the first cell at or after `slot`. */
export function indexFrom(cells: readonly Cell[], slot: ByteString): number {
  let low = 0;
  let high = cells.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (cells[middle]!.slot < slot) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The index of the first cell after `slot`. */
export function indexAfter(cells: readonly Cell[], slot: ByteString): number {
  const at = indexFrom(cells, slot);
  return cells[at]?.slot === slot ? at + 1 : at;
}

function findCell(cells: readonly Cell[], slot: ByteString): Cell | undefined {
  if (cells.length < FEW_CELLS) {
    // Most calls pass the same string instance that the cell has, so no characters are compared.
    for (const cell of cells) if (cell.slot === slot) return cell;
    return undefined;
  }
  const cell = cells[indexFrom(cells, slot)];
  return cell?.slot === slot ? cell : undefined;
}
