import { byDue } from "./row-order.ts";
import type { DueEntry } from "./state-folder.ts";

/**
 * Entries in the order of their due times and addresses. The windows of all keys close at one time, and a large heap
 * would miss the CPU cache at each level. So entries that come together are sorted, and only single ones enter a heap.
 */
export class DueQueue {
  readonly #heap: DueEntry[] = [];
  /** The first entry is at the end. */
  #sorted: DueEntry[] = [];

  get size(): number {
    return this.#heap.length + this.#sorted.length;
  }

  get top(): DueEntry | undefined {
    const single = this.#heap[0];
    const sorted = this.#sorted.at(-1);
    if (single === undefined || sorted === undefined) return single ?? sorted;
    return byDue(single, sorted) < 0 ? single : sorted;
  }

  add(row: DueEntry): void {
    this.#siftUp(entryOf(row), this.#heap.length);
  }

  addAll(rows: readonly DueEntry[]): void {
    this.#sorted = this.#sorted.concat(rows.map(entryOf)).sort((a, b) => byDue(b, a));
  }

  removeTop(): void {
    if (this.top === this.#sorted.at(-1)) return void this.#sorted.pop();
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

  #siftUp(entry: DueEntry, at: number): void {
    const heap = this.#heap;
    while (at > 0 && byDue(entry, heap[(at - 1) >> 1]!) < 0) {
      heap[at] = heap[(at - 1) >> 1]!;
      at = (at - 1) >> 1;
    }
    heap[at] = entry;
  }
}

/** A copy does not keep the row's value alive. */
function entryOf({ key, slot, due }: DueEntry): DueEntry {
  return { key, slot, due };
}
