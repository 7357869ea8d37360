import type { ByteString } from "../../state/byte-string.ts";
import type { HoppingWindows } from "../../topology/windows.ts";
import { folded } from "../callback.ts";
import type { KeyedItem } from "../item.ts";
import { aggregateIn } from "../table.ts";
import { windowSlot, WindowOperator } from "./window.ts";

/** Tumbling and hopping windows. */
export class HoppingWindow extends WindowOperator<HoppingWindows> {
  /** The slots of the windows from `#firstStart` on, cached because most records have the windows of the previous one. */
  #slots: ByteString[] = [];
  #firstStart = -1;

  protected add(item: KeyedItem, closedUpTo: number): boolean {
    const { windows, fold } = this;
    const first = firstWindowEndingAfter(windows, Math.max(item.time, closedUpTo));
    const isLate = first > item.time;
    if (isLate) return false;
    if (first !== this.#firstStart) {
      this.#firstStart = first;
      this.#slots = [];
    }
    for (let start = first, at = 0; start <= item.time; start += windows.everyMs, at++) {
      const end = start + windows.sizeMs;
      const slot = (this.#slots[at] ??= windowSlot(windows, start, end));
      const row = this.store.get(item.rawKey, slot);
      // The fold or a later step may change the value, which the next window still needs.
      const needsCopy = start + windows.everyMs <= item.time && fold.ignoresValues !== true;
      const added = needsCopy ? this.copy(item.value) : item.value;
      const value = folded(fold.add(aggregateIn(fold, row), added, item));
      this.write(item, slot, end, value, Math.max(item.time, row?.time ?? 0));
    }
    return true;
  }

  protected closingTime(end: number): number {
    return end;
  }

  protected override earliestResult(closedUpTo: number): number {
    return firstWindowEndingAfter(this.windows, closedUpTo);
  }
}

function firstWindowEndingAfter({ sizeMs, everyMs }: HoppingWindows, time: number): number {
  return Math.max(0, (Math.floor((time - sizeMs) / everyMs) + 1) * everyMs);
}
