import { DueQueue } from "./due-queue.ts";
import { byDue } from "./row-order.ts";
import type { DueEntry, StoredRows } from "./state-folder.ts";
import { NEVER, type Row, type Store } from "./state.ts";

export const DUE_PAGE_ENTRIES = 256;

/**
 * A search moves about this share of the rows into the queue, so that its amortised cost per row is constant.
 */
const SEARCH_SHARE = 1 / 8;
/** One in this many rows is sampled to find the earliest ones. It is a prime, because the rows of a key repeat a pattern. */
const SAMPLE_STRIDE = 17;

/** Chooses among rows by their due times. */
export interface DueRows {
  wants(due: number): boolean;
  take(row: DueEntry): void;
}

export interface IndexedStore extends Pick<Store, "get"> {
  /** Offers one in `stride` of the rows that may differ from the file. Returns about how many rows or keys there are. */
  offerDueRows(rows: DueRows, stride: number): number;
}

/**
 * Finds the next due row of a store. Only the earliest rows are in its queue, because most sessions and timers are
 * replaced before they are due. Each row with a due time is in one of three places:
 *
 * - in the queue. An entry whose row has changed stays there until it comes to the top;
 * - in the file, after the pages that were read;
 * - among the rows that differ from the file, with a due time above `#bound` and at least `#firstLeftOut`.
 */
export class DueIndex {
  readonly #store: IndexedStore;
  readonly #stored: StoredRows;
  #queue = new DueQueue();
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
    if (row.due <= this.#bound && this.#queue.size >= this.#entriesMax) this.#emptyQueue();
    if (row.due <= this.#bound) this.#queue.add(row);
    else if (row.due < this.#firstLeftOut) this.#firstLeftOut = row.due;
  }

  /** Called when a row with this due time equals the file again. */
  markStored(due: number): void {
    if (due <= this.#bound || due === NEVER) return;
    this.#readAgainFrom(due);
    // Pages that are read again add their entries again.
    if (this.#queue.size >= this.#entriesMax) this.#emptyQueue();
  }

  first(upTo: number): Row | undefined {
    if (this.#first !== undefined) return this.#first.due <= upTo ? this.#first : undefined;
    for (;;) {
      while (this.#needsPage(upTo)) this.#readPage();
      const top = this.#queue.top;
      const due = top?.due ?? NEVER;
      if (this.#firstLeftOut <= Math.min(due, upTo) && this.#firstLeftOut !== NEVER) {
        this.#search();
        continue;
      }
      if (top === undefined || due > upTo) return undefined;
      const row = this.#store.get(top.key, top.slot);
      if (row?.due === due) return (this.#first = row);
      this.#queue.removeTop();
    }
  }

  /** Raises the bound, and adds the rows below it to the queue. */
  #search(): void {
    const above = this.#bound;
    const samples: number[] = [];
    const sampler: DueRows = {
      wants(due) {
        if (due > above && due !== NEVER) samples.push(due);
        return false;
      },
      take() {},
    };
    const passed = this.#store.offerDueRows(sampler, SAMPLE_STRIDE);
    const wanted = Math.max(DUE_PAGE_ENTRIES, passed * SEARCH_SHARE);
    const bound = Float64Array.from(samples).sort()[Math.floor(wanted / SAMPLE_STRIDE)] ?? NEVER;
    this.#bound = bound;
    this.#firstLeftOut = NEVER;
    const found: DueEntry[] = [];
    const collector: DueRows = {
      wants: (due) => {
        if (due > bound && due < this.#firstLeftOut) this.#firstLeftOut = due;
        return due > above && due <= bound && due !== NEVER;
      },
      take: (row) => found.push(row),
    };
    this.#store.offerDueRows(collector, 1);
    this.#queue.addAll(found);
    this.#entriesMax = 2 * (this.#queue.size + wanted);
  }

  #emptyQueue(): void {
    const { due } = this.#queue.top!;
    this.#queue = new DueQueue();
    this.#bound = -Infinity;
    this.#firstLeftOut = Math.min(this.#firstLeftOut, due);
    this.#readAgainFrom(due);
  }

  #readAgainFrom(due: number): void {
    this.#hasReadAll = false;
    if (this.#lastRead !== undefined && this.#lastRead.due >= due)
      this.#lastRead = { due: due - 1, key: "", slot: "" };
  }

  #needsPage(upTo: number): boolean {
    if (this.#hasReadAll || (this.#lastRead?.due ?? upTo) > upTo) return false;
    const top = this.#queue.top;
    return top === undefined || this.#lastRead === undefined || byDue(top, this.#lastRead) > 0;
  }

  #readPage(): void {
    const page = this.#stored.dueAfter(this.#lastRead, DUE_PAGE_ENTRIES);
    for (const entry of page) this.#queue.add(entry);
    this.#lastRead = page.at(-1) ?? this.#lastRead;
    this.#hasReadAll = page.length < DUE_PAGE_ENTRIES;
  }
}
