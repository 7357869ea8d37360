/** The memory of an entry besides the text of its key. */
const ENTRY_BYTES = 100;

/**
 * The keys of one selection that have changed while viewers were behind, in the order of their changes. All these viewers
 * share it, and each has only a position.
 */
export class MissedKeys {
  /** The position of the oldest entry. A viewer that is further behind needs a snapshot. */
  first = 0;
  bytes = 0;
  readonly #ids: string[] = [];
  /** For each entry, the position of the previous one with the same key, or -1. */
  readonly #previous: number[] = [];
  readonly #lastPositions = new Map<string, number>();

  get end(): number {
    return this.first + this.#ids.length;
  }

  /** An upper bound of the number of different keys from this position on. */
  countFrom(position: number): number {
    return Math.min(this.end - position, this.#lastPositions.size);
  }

  add(ids: Iterable<string>): void {
    for (const id of ids) {
      this.#previous.push(this.#lastPositions.get(id) ?? -1);
      this.#lastPositions.set(id, this.end);
      this.#ids.push(id);
      this.bytes += bytesOf(id);
    }
  }

  /** Yields each key of these positions once. They must not be deleted meanwhile. */
  *between(from: number, end: number): Generator<string, void, undefined> {
    for (let position = from; position < end; position++)
      if (this.#previous[position - this.first]! < from) yield this.#ids[position - this.first]!;
  }

  deleteBefore(position: number): void {
    if (position <= this.first) return;
    this.#previous.splice(0, position - this.first);
    for (const id of this.#ids.splice(0, position - this.first)) {
      if (this.#lastPositions.get(id) === this.first++) this.#lastPositions.delete(id);
      this.bytes -= bytesOf(id);
    }
  }
}

function bytesOf(id: string): number {
  return ENTRY_BYTES + 2 * id.length;
}
