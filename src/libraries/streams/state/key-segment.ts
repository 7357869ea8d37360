import { byteStringAt, writeByteString, type ByteString } from "./byte-string.ts";
import { Cell, UNWRITTEN, type CachedKey } from "./cached-key.ts";
import type { DueRows } from "./due-index.ts";
import { NEVER, type Row } from "./state.ts";

/**
 * The head of an entry: its size (2 bytes), its flags (2), the hash of its key (4) and the length
 * of its key (2).
 */
const FLAGS_AT = 2;
const HASH_AT = 4;
const KEY_LENGTH_AT = 8;
const KEY_AT = 10;

/**
 * The cells follow the key. Each has its size (2), its flags (1), the length of its slot (1), its
 * size in the file (4) and its slot. Unless the row is deleted, its time (8), its due time (8, if
 * it has one) and its value follow.
 */
const SLOT_LENGTH_AT = 3;
const STORED_AT = 4;
const SLOT_AT = 8;
const SLOT_BYTES_MAX = 255;
const TIME_BYTES = 8;

/** The flags of a cell, besides `UNWRITTEN`. */
const HAS_ROW = 8;
const HAS_DUE = 16;

/** The flags of an entry, besides `UNWRITTEN`. */
export const REMOVED = 8;
export const USED = 16;

/**
 * A row that is not in the file yet. If `committed` is `undefined`, the file still has a row that was
 * deleted.
 */
export type UnwrittenRow = Pick<Cell, "key" | "slot" | "committed">;

/** The size of a key's entry, or `Infinity` if an entry cannot hold the key. */
export function entryBytesOf({ key, cells, isComplete }: CachedKey): number {
  if (!isComplete) return Infinity;
  let bytes = KEY_AT + key.length;
  for (const { slot, row, flags } of cells) {
    if ((flags & ~UNWRITTEN) !== 0 || slot.length > SLOT_BYTES_MAX) return Infinity;
    bytes += SLOT_AT + slot.length;
    if (row !== undefined) bytes += (row.due === NEVER ? 1 : 2) * TIME_BYTES + row.value.length;
  }
  return bytes;
}

/** Up to 64 KiB of entries, one after the other. An entry is a key with all its committed rows. */
export class KeySegment {
  readonly id: number;
  end = 0;
  readonly #bytes: Buffer;
  readonly #view: DataView;

  constructor(id: number, sizeBytes: number) {
    const memory = new ArrayBuffer(sizeBytes);
    this.id = id;
    this.#bytes = Buffer.from(memory);
    this.#view = new DataView(memory);
  }

  sizeAt(entry: number): number {
    return this.#view.getUint16(entry, true);
  }

  hashAt(entry: number): number {
    return this.#view.getUint32(entry + HASH_AT, true);
  }

  has(entry: number, flag: number): boolean {
    return (this.#bytes[entry + FLAGS_AT]! & flag) !== 0;
  }

  set(entry: number, flag: number, isSet: boolean): void {
    const flags = this.#bytes[entry + FLAGS_AT]!;
    this.#bytes[entry + FLAGS_AT] = isSet ? flags | flag : flags & ~flag;
  }

  isKeyAt(entry: number, key: ByteString): boolean {
    if (this.#view.getUint16(entry + KEY_LENGTH_AT, true) !== key.length) return false;
    for (let at = 0; at < key.length; at++)
      if (this.#bytes[entry + KEY_AT + at] !== key.charCodeAt(at)) return false;
    return true;
  }

  /** Returns the start of the new entry. */
  append({ key, cells, pins }: CachedKey, hash: number): number {
    const entry = this.end;
    let end = writeByteString(this.#bytes, entry + KEY_AT, key);
    for (const cell of cells) end = this.#writeCell(end, cell);
    this.#view.setUint16(entry, end - entry, true);
    this.#bytes[entry + FLAGS_AT] = pins > 0 ? UNWRITTEN : 0;
    this.#view.setUint32(entry + HASH_AT, hash, true);
    this.#view.setUint16(entry + KEY_LENGTH_AT, key.length, true);
    this.end = end;
    return entry;
  }

  /** Returns the start of the copy. */
  appendCopy(source: KeySegment, entry: number): number {
    const start = this.end;
    this.end += source.#bytes.copy(this.#bytes, start, entry, entry + source.sizeAt(entry));
    return start;
  }

  cellsAt(entry: number, parent: CachedKey): Cell[] {
    let cells: Cell[] = [];
    const end = entry + this.sizeAt(entry);
    for (let at = this.#firstCell(entry); at < end; at += this.sizeAt(at)) {
      const slot = this.#slotAt(at);
      const cell = new Cell(parent, slot, this.#rowAt(at, parent.key, slot));
      cell.storedBytes = this.#view.getInt32(at + STORED_AT, true);
      cell.flags = this.has(at, UNWRITTEN) ? UNWRITTEN : 0;
      // An empty array that grows reserves 16 more elements, and most keys have one row.
      if (cells.length === 0) cells = [cell];
      else cells.push(cell);
    }
    return cells;
  }

  /** The value of the row with the empty slot. */
  tableValueAt(entry: number): ByteString | undefined {
    const at = this.#firstCell(entry);
    if (at === entry + this.sizeAt(entry) || this.#bytes[at + SLOT_LENGTH_AT] !== 0)
      return undefined;
    return this.has(at, HAS_ROW) ? this.#valueAt(at) : undefined;
  }

  unwrittenRows(): UnwrittenRow[] {
    const rows: UnwrittenRow[] = [];
    this.#forEachUnwritten(1, (entry, at) => {
      const [key, slot] = [this.#keyAt(entry), this.#slotAt(at)];
      rows.push({ key, slot, committed: this.#rowAt(at, key, slot) });
    });
    return rows;
  }

  offerDueRows(rows: DueRows, stride: number): void {
    this.#forEachUnwritten(stride, (entry, at) => {
      const due = this.#dueAt(at);
      if (rows.wants(due)) rows.take({ key: this.#keyAt(entry), slot: this.#slotAt(at), due });
    });
  }

  #forEachUnwritten(stride: number, visit: (entry: number, cell: number) => void): void {
    for (let entry = 0, end = 0, count = 0; entry < this.end; entry = end) {
      end = entry + this.sizeAt(entry);
      if (this.has(entry, REMOVED) || !this.has(entry, UNWRITTEN) || count++ % stride !== 0)
        continue;
      for (let at = this.#firstCell(entry); at < end; at += this.sizeAt(at))
        if (this.has(at, UNWRITTEN)) visit(entry, at);
    }
  }

  #writeCell(at: number, { slot, row, storedBytes, flags }: Cell): number {
    const view = this.#view;
    let end = writeByteString(this.#bytes, at + SLOT_AT, slot);
    if (row !== undefined) {
      flags |= HAS_ROW;
      view.setFloat64(end, row.time, true);
      end += TIME_BYTES;
      if (row.due !== NEVER) {
        flags |= HAS_DUE;
        view.setFloat64(end, row.due, true);
        end += TIME_BYTES;
      }
      end = writeByteString(this.#bytes, end, row.value);
    }
    view.setUint16(at, end - at, true);
    this.#bytes[at + FLAGS_AT] = flags;
    this.#bytes[at + SLOT_LENGTH_AT] = slot.length;
    view.setInt32(at + STORED_AT, storedBytes, true);
    return end;
  }

  #firstCell(entry: number): number {
    return entry + KEY_AT + this.#view.getUint16(entry + KEY_LENGTH_AT, true);
  }

  #keyAt(entry: number): ByteString {
    return byteStringAt(this.#bytes, entry + KEY_AT, this.#firstCell(entry));
  }

  #slotEnd(cell: number): number {
    return cell + SLOT_AT + this.#bytes[cell + SLOT_LENGTH_AT]!;
  }

  #slotAt(cell: number): ByteString {
    return byteStringAt(this.#bytes, cell + SLOT_AT, this.#slotEnd(cell));
  }

  #dueAt(cell: number): number {
    if (!this.has(cell, HAS_DUE)) return NEVER;
    return this.#view.getFloat64(this.#slotEnd(cell) + TIME_BYTES, true);
  }

  #valueAt(cell: number): ByteString {
    const start = this.#slotEnd(cell) + (this.has(cell, HAS_DUE) ? 2 : 1) * TIME_BYTES;
    return byteStringAt(this.#bytes, start, cell + this.sizeAt(cell));
  }

  #rowAt(cell: number, key: ByteString, slot: ByteString): Row | undefined {
    if (!this.has(cell, HAS_ROW)) return undefined;
    const time = this.#view.getFloat64(this.#slotEnd(cell), true);
    return { key, slot, value: this.#valueAt(cell), time, due: this.#dueAt(cell) };
  }
}
