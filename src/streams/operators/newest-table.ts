import { isMissing, type Item } from "./item.ts";
import { OrderWatch } from "./order-watch.ts";
import { sortTimeOf } from "./sort-time.ts";
import { StoredTable } from "./table.ts";

/**
 * The table of a stream that comes from several tasks or an outer join. The largest time wins even if a
 * record arrives too late to be sorted, so that live input gives the same rows as a backlog.
 */
export class NewestTable extends StoredTable {
  /** The largest time of a deletion. It is the only trace that a deleted row leaves. */
  changeTime = 0;
  readonly #order = new OrderWatch(this.place, "table");

  override receive(item: Item, side: number): void {
    const row = item.rawKey === null ? undefined : this.store.get(item.rawKey, "");
    if (row !== undefined && row.time > Math.max(item.time, sortTimeOf(item)))
      return this.task.drop("late", this, item, "the table has a newer row for its key");
    if (isMissing(item.value)) this.changeTime = Math.max(this.changeTime, item.time);
    else if (row === undefined) this.#order.check(item, this.changeTime);
    super.receive(item, side);
  }
}
