import { byDue } from "./row-order.ts";
import type { DueEntry, StoredRows } from "./state-folder.ts";
import { NEVER, type Row, type Store } from "./state.ts";

export const DUE_PAGE_ENTRIES = 256;

/**
 * A search moves about this share of the rows into the heap, so that its amortised cost per row is constant.
 */
const SEARCH_SHARE = 1 / 8;
/** One in this many due times is sampled to find the earliest ones. */
const SAMPLE_STRIDE = 16;

/** Chooses among rows by their due times. */
export interface DueRows {
  wants(due: number): boolean;
  take(row: DueEntry): void;
}

export interface IndexedStore extends Pick<Store, "get"> {
  /** Offers each row that may differ from the file. Returns about how many rows or keys it has visited. */
  offerDueRows(rows: DueRows): number;
}

/**
 * Finds the next due row of a store. Only the earliest rows are in its heap, because most sessions and timers are
 * replaced before they are due. Each row with a due time is in one of three places:
 *
 * - in the heap. An entry whose row has changed stays there until it comes to the top;
 * - in the file, after the pages that were read;
 * - among the rows that differ from the file, with a due time above `#bound` and at least `#firstLeftOut`.
 */
export class DueIndex {
  readonly #store: IndexedStore;
  readonly #stored: StoredRows;
  #heap: DueEntry[] = [];
  #entriesMax = 2 * DUE_PAGE_ENTRIES;
  #bound = -Infinity;
  #firstLeftOut = -Infinity;
  #lastRead: DueEntry | undefined;
  #hasReadAll = false;
  /** The row that is due first, if it is known. Steps ask for it several times in each job. */
  #first: Row | undefined;

  constructor(store: IndexedStore, stored: StoredRows) {
    this.#store = store;
    this.#stored = stored;
  }

  /** Call it when a row is written or deleted. */
  replace(old: Row | undefined, row: Row | undefined): void {
    const first = this.#first;
    if (first !== undefined && (old?.due === first.due || (row?.due ?? NEVER) <= first.due))
      this.#first = undefined;
    if (row === undefined || row.due === old?.due || row.due === NEVER) return;
    if (row.due <= this.#bound && this.#heap.length >= this.#entriesMax) this.#emptyHeap();
    if (row.due <= this.#bound) this.#push(row);
    else if (row.due < this.#firstLeftOut) this.#firstLeftOut = row.due;
  }

  /** Called when a row with this due time equals the file again. */
  markStored(due: number): void {
    if (due <= this.#bound || due === NEVER) return;
    this.#readAgainFrom(due);
    // Pages that are read again add their entries again.
    if (this.#heap.length >= this.#entriesMax) this.#emptyHeap();
  }

  first(upTo: number): Row | undefined {
    if (this.#first !== undefined) return this.#first.due <= upTo ? this.#first : undefined;
    for (;;) {
      while (this.#needsPage(upTo)) this.#readPage();
      const top = this.#heap[0];
      const due = top?.due ?? NEVER;
      if (this.#firstLeftOut <= Math.min(due, upTo) && this.#firstLeftOut !== NEVER) {
        this.#search();
        continue;
      }
      if (top === undefined || due > upTo) return undefined;
      const row = this.#store.get(top.key, top.slot);
      if (row?.due === due) return (this.#first = row);
      this.#removeTop();
    }
  }

  /** Raises the bound, and adds the rows below it to the heap. */
  #search(): void {
    const above = this.#bound;
    const samples: number[] = [];
    let count = 0;
    const passed = this.#store.offerDueRows({
      wants(due) {
        if (due > above && due !== NEVER && count++ % SAMPLE_STRIDE === 0) samples.push(due);
        return false;
      },
      take() {},
    });
    const wanted = Math.max(DUE_PAGE_ENTRIES, passed * SEARCH_SHARE);
    const bound = Float64Array.from(samples).sort()[Math.floor(wanted / SAMPLE_STRIDE)] ?? NEVER;
    this.#bound = bound;
    this.#firstLeftOut = NEVER;
    this.#store.offerDueRows({
      wants: (due) => {
        if (due > bound && due < this.#firstLeftOut) this.#firstLeftOut = due;
        return due > above && due <= bound && due !== NEVER;
      },
      take: (row) => this.#push(row),
    });
    this.#entriesMax = 2 * (this.#heap.length + wanted);
  }

  #emptyHeap(): void {
    const { due } = this.#heap[0]!;
    this.#heap = [];
    this.#bound = -Infinity;
    this.#firstLeftOut = Math.min(this.#firstLeftOut, due);
    this.#readAgainFrom(due);
  }

  #readAgainFrom(due: number): void {
    this.#hasReadAll = false;
    if (this.#lastRead !== undefined && this.#lastRead.due >= due)
      this.#lastRead = { due: due - 1, key: "", slot: "" };
  }

  #push({ key, slot, due }: DueEntry): void {
    // Copy the fields, so that the entry does not keep the row's value alive.
    this.#siftUp({ key, slot, due }, this.#heap.length);
  }

  #siftUp(entry: DueEntry, at: number): void {
    const heap = this.#heap;
    while (at > 0 && byDue(entry, heap[(at - 1) >> 1]!) < 0) {
      heap[at] = heap[(at - 1) >> 1]!;
      at = (at - 1) >> 1;
    }
    heap[at] = entry;
  }

  #needsPage(upTo: number): boolean {
    if (this.#hasReadAll || (this.#lastRead?.due ?? upTo) > upTo) return false;
    const top = this.#heap[0];
    return top === undefined || this.#lastRead === undefined || byDue(top, this.#lastRead) > 0;
  }

  #readPage(): void {
    const page = this.#stored.dueAfter(this.#lastRead, DUE_PAGE_ENTRIES);
    for (const entry of page) this.#push(entry);
    this.#lastRead = page.at(-1) ?? this.#lastRead;
    this.#hasReadAll = page.length < DUE_PAGE_ENTRIES;
  }

  #removeTop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    // The last entry usually belongs near the bottom, so it is compared only on the way back up.
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && byDue(heap[child + 1]!, heap[child]!) < 0) child++;
      heap[at] = heap[child]!;
      at = child;
    }
    this.#siftUp(last, at);
  }
}
