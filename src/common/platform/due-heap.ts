export interface Due {
  dueMs: number;
  /** The index in the heap, or -1. */
  heapAt: number;
}

/** A binary heap by time, from which any item can be removed. `tinyqueue` can remove only the first. */
export class DueHeap<T extends Due> {
  readonly #items: T[] = [];

  /** The item that is due first. */
  get first(): T | undefined {
    return this.#items[0];
  }

  add(item: T): void {
    this.#settle(item, this.#items.push(item) - 1);
  }

  delete(item: T): void {
    const at = item.heapAt;
    if (at < 0) return;
    item.heapAt = -1;
    const last = this.#items.pop()!;
    if (last !== item) this.#settle(last, at);
  }

  /** Moves an item up or down from a free index to its place. */
  #settle(item: T, free: number): void {
    const items = this.#items;
    for (let at = free; ;) {
      let next = (at - 1) >> 1;
      if (at === 0 || items[next]!.dueMs <= item.dueMs) {
        next = 2 * at + 1;
        if (next + 1 < items.length && items[next + 1]!.dueMs < items[next]!.dueMs) next++;
        if (next >= items.length || items[next]!.dueMs >= item.dueMs) {
          items[at] = item;
          item.heapAt = at;
          return;
        }
      }
      items[at] = items[next]!;
      items[at]!.heapAt = at;
      at = next;
    }
  }
}
