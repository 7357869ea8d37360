import type { Item } from "./item.ts";
import type { Place } from "./operator.ts";

const REMEDIES = {
  fold: "This is harmless if the fold does not depend on order, as a sum. Otherwise put a `process` that emits its input before the fold. If producers delay records, let `add` compare the `time` in its third argument.",
  lookup:
    "If the record needs the row of its own time, give the lookup inOrder: true. If producers delay records, use a table with historyMs.",
  table:
    "The record may have brought back a deleted row. Mark rows as deleted instead of giving null, and filter the table.",
};

/** Warns once if a step gets a record that no sorter could put in order. */
export class OrderWatch {
  isActive: boolean;
  readonly #place: Place;
  readonly #remedy: string;

  constructor(place: Place, kind: keyof typeof REMEDIES) {
    this.isActive = place.order.goesByTime;
    this.#place = place;
    this.#remedy = REMEDIES[kind];
  }

  check(item: Item, rowTime: number): void {
    if (!this.isActive || rowTime <= item.time) return;
    this.isActive = false;
    this.#place.task.warn?.("a step got a record out of order", {
      step: this.#place.id,
      reason: `the record ${item.id} is ${rowTime - item.time} ms older than a record that the step has already seen`,
      remedy: this.#remedy,
    });
  }
}

/**
 * Warns at the start of a task if a lookup's table gets rows late, because the lookup cannot know which rows
 * are still to come.
 */
export function warnOfDelayedTable({ task, id, order }: Place): void {
  if (!order.hasDelayedTable) return;
  task.warn?.("a lookup may come before its row", {
    step: id,
    reason:
      "its table gets rows only when windows close or timers fire, and records do not wait for that",
    remedy:
      "This is harmless if the latest available row is enough. If a record needs the row of its own time, give the lookup inOrder: true.",
  });
}
