import TinyQueue from "tinyqueue";

/** Finds the item with the smallest load. An item that is taken has more load afterwards. */
export class LeastLoaded<T> {
  readonly #items: TinyQueue<T>;

  constructor(items: Iterable<T>, loadOf: (item: T) => number) {
    const byLoad = (a: T, b: T): number => loadOf(a) - loadOf(b);
    this.#items = new TinyQueue([...items].sort(byLoad), byLoad);
  }

  /** Calls `use` with the item of the smallest load that is accepted. Returns whether there is one. */
  take(accepts: (item: T) => boolean, use: (item: T) => void): boolean {
    const refused: T[] = [];
    let found = false;
    while (!found && this.#items.length > 0) {
      const item = this.#items.pop()!;
      found = accepts(item);
      if (found) use(item);
      refused.push(item);
    }
    for (const item of refused) this.#items.push(item);
    return found;
  }
}
