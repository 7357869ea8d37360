import type { Subscription } from "./shop.ts";

/** The application's own database, which no restore changes. */
export class Database {
  /** The last price of each key, as the group of the cache has read it. */
  readonly prices = new Map<string, string>();
  readonly #tables = new Map<string, Map<string, { isCommitted: boolean }>>();

  /** The rows of a group by the value of their record, which serves as its id. */
  table({ group, topic }: Subscription): Map<string, { isCommitted: boolean }> {
    const table =
      this.#tables.get(`${group} ${topic}`) ?? new Map<string, { isCommitted: boolean }>();
    this.#tables.set(`${group} ${topic}`, table);
    return table;
  }

  /** Returns a function that notes the group's commit. Until then the cluster cannot know of the row. */
  insert(subscription: Subscription, value: string): () => void {
    const table = this.table(subscription);
    const row = table.get(value) ?? { isCommitted: false };
    table.set(value, row);
    return () => void (row.isCommitted = true);
  }
}
