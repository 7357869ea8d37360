import type { Cursor, Entries } from "./entries.ts";

/** The sort yields after it has moved about this many entries, which takes a few milliseconds. */
const STEP_ENTRIES = 65_536;
/** The memory that the sort needs for an entry. */
export const SORT_BYTES = 8;

/** A merge sort that yields now and then. The last entry of an address counts as its newest. */
export function* sortEntries(entries: Entries, count: number): Generator<void, Cursor> {
  let from = positionsOf(entries, count);
  let to: Int32Array = new Int32Array(count);
  let moved = 0;
  for (let width = 1; width < count; width *= 2) {
    mergeParts(entries, { from, to }, width);
    [from, to] = [to, from];
    moved += count;
    if (moved < STEP_ENTRIES) continue;
    moved = 0;
    yield;
  }
  return new SortedEntries(entries, from);
}

function positionsOf(entries: Entries, count: number): Int32Array {
  const positions = new Int32Array(count);
  for (let index = 1; index < count; index++)
    positions[index] = entries.after(positions[index - 1]!);
  return positions;
}

/** Merges each pair of sorted parts of this width. Equal entries keep their order. */
function mergeParts(
  entries: Entries,
  { from, to }: Record<"from" | "to", Int32Array>,
  width: number,
): void {
  for (let out = 0; out < from.length;) {
    const middle = Math.min(out + width, from.length);
    const end = Math.min(middle + width, from.length);
    let left = out;
    let right = middle;
    while (left < middle && right < end)
      to[out++] =
        from[entries.compare(from[left]!, entries, from[right]!) <= 0 ? left++ : right++]!;
    while (left < middle) to[out++] = from[left++]!;
    while (right < end) to[out++] = from[right++]!;
  }
}

class SortedEntries implements Cursor {
  readonly entries: Entries;
  readonly total: number;
  at = 0;
  passed = 0;
  readonly #order: Int32Array;

  constructor(entries: Entries, order: Int32Array) {
    this.entries = entries;
    this.total = order.length;
    this.#order = order;
  }

  next(): boolean {
    const { entries, total } = this;
    const order = this.#order;
    if (this.passed === total) return false;
    do this.at = order[this.passed++]!;
    while (this.passed < total && entries.compare(this.at, entries, order[this.passed]!) === 0);
    return true;
  }
}
