import type { Item } from "./item.ts";
import { sortTimeOf } from "./sort-time.ts";
import { StoredTable } from "./table.ts";

/**
 * The table of a stream that several tasks or an outer join send. The largest time wins even if a
 * record comes too late to be sorted, so that live input gives the same rows as a backlog.
 */
export class NewestTable extends StoredTable {
  override receive(item: Item, side: number): void {
    const row = item.rawKey === null ? undefined : this.store.get(item.rawKey, "");
    if (row === undefined || row.time <= Math.max(item.time, sortTimeOf(item)))
      super.receive(item, side);
    else this.task.drop("late", this, item, "the table has a newer row for its key");
  }
}
