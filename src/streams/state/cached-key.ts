import type { ByteString } from "./byte-string.ts";
import { NEVER, type Row, type RowAddress } from "./state.ts";

/** What V8 needs besides the characters, with the entries in maps, lists and the index of due times. */
const KEY_BYTES = 222;
const CELL_BYTES = 130;
const ROW_BYTES = 116;
const DUE_BYTES = 72;

/** The flags of a cell. Written since the changes were last taken. */
export const CHANGED = 1;
/** Part of the transaction that is being committed. */
export const TAKEN = 2;
/** The committed row is not in the file yet. */
export const UNWRITTEN = 4;

const FEW_CELLS = 8;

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
  /** Its index in a `CellSet`. */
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

/** The cached rows of one key. Keys are cached whole, so that a scan or the look for a new window needs no file. */
export class CachedKey {
  readonly owner: KeyOwner;
  readonly key: ByteString;
  /** Ordered by slot. */
  cells: Cell[] = [];
  /** False if the key has too many rows, so that the file has rows without a cell. */
  isComplete = true;
  /** The number of cells with flags. While there is one, the key cannot be evicted. */
  pins = 0;
  memoryBytes: number;
  wasUsed = false;
  /** The decoded row of a table, which lookups copy; `null` if it cannot be copied. */
  decoded: object | null | undefined = undefined;
  /** Its neighbours in the cache's queue. */
  previous: CachedKey | undefined = undefined;
  next: CachedKey | undefined = undefined;
  /** False once it is packed or evicted. */
  isCached = true;
  /** Saves the way through `cells`, which with many keys is not in the processor's cache. */
  #lastFound: Cell | undefined = undefined;

  constructor(owner: KeyOwner, key: ByteString) {
    this.owner = owner;
    this.key = key;
    this.memoryBytes = KEY_BYTES + key.length;
  }

  /** The index of the first cell at or behind `slot`. */
  indexOf(slot: ByteString): number {
    let low = 0;
    let high = this.cells.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const found = this.cells[middle]!.slot;
      if (found === slot) return middle;
      if (found < slot) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The index of the first cell behind `slot`. */
  indexAfter(slot: ByteString): number {
    const at = this.indexOf(slot);
    return this.cells[at]?.slot === slot ? at + 1 : at;
  }

  find(slot: ByteString): Cell | undefined {
    if (this.#lastFound?.slot === slot) return this.#lastFound;
    return (this.#lastFound = this.#search(slot));
  }

  #search(slot: ByteString): Cell | undefined {
    if (this.cells.length < FEW_CELLS) {
      // Most calls pass the very string that the cell has, so that no characters are compared.
      for (let at = this.cells.length - 1; at >= 0; at--)
        if (this.cells[at]!.slot === slot) return this.cells[at];
      return undefined;
    }
    const cell = this.cells[this.indexOf(slot)];
    return cell?.slot === slot ? cell : undefined;
  }

  insert(cell: Cell): void {
    const at = this.indexOf(cell.slot);
    // An array that grows in place reserves 16 more elements, and most keys have one or two rows.
    if (this.cells.length < FEW_CELLS) this.cells = this.cells.toSpliced(at, 0, cell);
    else this.cells.splice(at, 0, cell);
  }

  remove(cell: Cell): void {
    this.#lastFound = undefined;
    if (this.cells[0] === cell) this.cells.shift();
    else this.cells.splice(this.indexOf(cell.slot), 1);
  }
}
