import { int64, type ByteString } from "../state/byte-string.ts";
import type { Row, Store } from "../state/state.ts";
import { isMissing, type Item } from "./item.ts";
import type { Place } from "./operator.ts";
import { decodeOptional, encodeOptional, type RowCodec } from "./row-codec.ts";
import { changeOf, type TableReader, type TableRow } from "./table.ts";
import { TimedOperator } from "./timed-operator.ts";

export const HISTORY_STORE = { suffix: "-history", slotBytes: 8 };
const LAST_VERSION = int64(Number.MAX_SAFE_INTEGER);

/**
 * A table in which the largest time wins (KIP-889). One store has the current rows. The other has tombstones and former
 * versions by their time, and a version is due at the time of its successor.
 */
export class VersionedTable extends TimedOperator implements TableReader {
  readonly #current: Store;
  readonly #codec: RowCodec;
  readonly #streams: { readonly limit: number }[] = [];

  constructor(place: Place, codec: RowCodec, historyMs: number) {
    const { suffix, slotBytes } = HISTORY_STORE;
    super(place, { graceMs: historyMs, slotBytes, store: place.id + suffix });
    this.#current = place.task.store(place.id);
    this.#codec = codec;
  }

  override receive(item: Item): void {
    if (!this.requireKey(item)) return;
    const { rawKey: key, value, time } = item;
    if (this.hasForgotten(time)) {
      this.task.drop("late", this, item, "it is older than the history of the table");
      return;
    }
    this.time.observe(time);
    const current = this.#current.get(key, "");
    if (current === undefined || current.time > time) {
      const [next = current] = this.store.scan(key, {
        from: int64(time + 1),
        to: LAST_VERSION,
        limit: 1,
      });
      if (next !== undefined) return this.#insertVersion(key, item, next.time);
    } else if (current.time < time) {
      this.store.put(key, int64(current.time), `1${current.value}`, current.time, time);
    }
    if (isMissing(value)) {
      this.#current.delete(key, "");
      this.store.put(key, int64(time), "0", time, time);
    } else {
      this.#current.put(key, "", this.#codec.encode(value), time);
    }
    this.forward(changeOf(this.withStoredKey(item, current), item, current, this.#codec));
  }

  read(key: ByteString, time = Infinity): TableRow | undefined {
    const current = this.#current.get(key, "");
    if (current !== undefined && current.time <= time) {
      return { value: this.#codec.decode(current.value), time: current.time };
    }
    if (time === Infinity || this.hasForgotten(time)) return undefined;
    const row = this.#versionAt(key, time);
    if (row === undefined || row.due <= time) return undefined;
    return { value: decodeOptional(this.#codec, row.value), time: row.time };
  }

  hasForgotten(time: number): boolean {
    return time < this.time.closedUpTo;
  }

  keepFor(stream: { readonly limit: number }): void {
    this.#streams.push(stream);
  }

  /** Only the records of the table move its time, and the slowest stream limits it. */
  protected override advanceTime(): void {
    let { limit } = this.bounds;
    for (const stream of this.#streams) limit = Math.min(limit, stream.limit);
    this.time.limit = limit;
    this.time.advanceTo(-1);
  }

  protected itemOf(): undefined {
    return undefined;
  }

  /** The current row stays, so later steps get no change (KIP-914). */
  #insertVersion(key: ByteString, { value, time }: Item, nextTime: number): void {
    const before = this.#versionAt(key, time);
    if (before !== undefined && before.due > time) {
      this.store.put(key, before.slot, before.value, before.time, time);
    }
    const bytes = encodeOptional(this.#codec, value ?? null);
    this.store.put(key, int64(time), bytes, time, isMissing(value) ? time : nextTime);
  }

  #versionAt(key: ByteString, time: number): Row | undefined {
    return this.store.scan(key, { to: int64(time), reverse: true, limit: 1 })[0];
  }
}
