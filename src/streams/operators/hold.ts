import { int64, type ByteString } from "../state/byte-string.ts";
import type { Row } from "../state/state.ts";
import { encodeItem, type Item } from "./item.ts";
import type { Place } from "./operator.ts";
import type { RowCodec } from "./row-codec.ts";
import { TIMED_SLOT_BYTES, TimedOperator } from "./timed-operator.ts";

const ONLY_SLOT = "\0".repeat(TIMED_SLOT_BYTES);

/** Keeps records in a store until stream time is `holdMs` past them. */
abstract class Holder extends TimedOperator {
  protected readonly codec: RowCodec;

  constructor(place: Place, codec: RowCodec, holdMs: number) {
    super(place, { graceMs: holdMs, slotBytes: TIMED_SLOT_BYTES });
    this.codec = codec;
  }

  override updateTime(): void {
    super.updateTime();
    this.holdBack(this);
  }

  protected itemOf(row: Row): Item {
    return this.storedItem(row, this.codec).at(Math.max(this.time.now, this.time.newestRecord));
  }
}

/** Implements `holdMs`. The first update of a key starts the wait, and later updates replace its value. */
export class HoldUpdates extends Holder {
  override receive(item: Item): void {
    if (!this.requireKey(item)) return;
    this.time.observe(item.clock);
    const since = this.store.get(item.rawKey, ONLY_SLOT)?.due ?? item.clock;
    this.store.put(item.rawKey, ONLY_SLOT, encodeItem(item, this.codec), item.time, since);
  }
}

/** The grace period of a lookup (KIP-923). */
export class Delay extends Holder {
  onArrival: ((item: Item) => void) | undefined;

  isWaiting(key: ByteString, { from, before }: { from: number; before: number }): boolean {
    return this.store.scan(key, { from: int64(from), to: int64(before), limit: 1 }).length > 0;
  }

  override receive(item: Item): void {
    if (!this.requireValue(item)) return;
    const { rawKey, time } = item;
    if (rawKey === null) return this.forward(item);
    this.onArrival?.(item);
    this.time.observe(item.clock);
    this.store.put(
      rawKey,
      this.nextSlot(rawKey, int64(time)),
      encodeItem(item, this.codec),
      time,
      time,
    );
  }
}
