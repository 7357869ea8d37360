import { sync } from "./callback.ts";
import { Delay } from "./hold.ts";
import { isMissing, type Item } from "./item.ts";
import { Operator, type Place } from "./operator.ts";
import type { AnyCodec, RowCodec } from "./row-codec.ts";
import type { Callback } from "./stateless.ts";
import { tableAt, valueIn } from "./table.ts";

/** Its inputs are a stream and a table. Only the stream has results, and only its time is passed on. */
export class Lookup extends Operator {
  readonly #table;
  readonly #stream = { limit: -1 };

  constructor(place: Place) {
    super({ ...place, inputs: place.inputs.slice(0, 1) });
    this.#table = tableAt(place, 1);
    this.#table.keepFor?.(this.#stream);
  }

  /** Time gets here only after the earlier steps have released their due records, which still need the old versions. */
  override updateTime(): void {
    super.updateTime();
    const input = this.place.inputs[0];
    // The history is longer than the grace period, so it covers the records that still wait there.
    this.#stream.limit = input instanceof Delay ? input.time.limit : this.bounds.limit;
  }

  override receive(item: Item): void {
    if (!this.requireValue(item)) return;
    if (item.rawKey !== null && this.#table.lookUp !== undefined)
      return this.forward(item.with([item.value, this.#table.lookUp(item.rawKey)]));
    const row = item.rawKey === null ? undefined : this.#table.read(item.rawKey, item.time);
    if (row === undefined && this.#table.hasForgotten?.(item.time) === true) {
      this.task.drop(
        "late",
        this,
        item,
        "it is older than the history of the table, and goes on without a row",
      );
    }
    this.forward(item.with([item.value, row?.value]));
  }
}

interface GlobalLookupSettings {
  readonly store: string;
  readonly key: AnyCodec;
  readonly value: RowCodec;
  readonly by: Callback;
}

export class GlobalLookup extends Operator {
  readonly #settings: GlobalLookupSettings;

  constructor(place: Place, settings: GlobalLookupSettings) {
    super(place);
    this.#settings = settings;
  }

  override receive(item: Item): void {
    if (!this.requireValue(item)) return;
    const { store, key, value, by } = this.#settings;
    const wanted = sync(by(item.value, item));
    const found = isMissing(wanted)
      ? undefined
      : valueIn(this.task.globalStore(store), this.task.encodeKey(key, wanted), value);
    this.forward(item.with([item.value, found]));
  }
}
