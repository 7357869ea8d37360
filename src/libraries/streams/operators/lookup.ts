import type { ByteString } from "../state/byte-string.ts";
import type { TableTimes } from "../task/contract.ts";
import { sync } from "./callback.ts";
import { Delay } from "./hold.ts";
import { isMissing, type Item, type KeyedItem } from "./item.ts";
import { KeyTimes } from "./key-times.ts";
import { LaterRows, type FirstRowSource } from "./later-rows.ts";
import { Operator, type Place } from "./operator.ts";
import type { AnyCodec, RowCodec } from "./row-codec.ts";
import { isTriggered, writtenTimeOf } from "./sort-time.ts";
import { SortedStream, type Sorter } from "./sorter.ts";
import type { Callback } from "./stateless.ts";
import { tableAt, valueIn, type HistoryReader, type TableReader, type TableRow } from "./table.ts";

const TOO_OLD = "it is older than the history of the table, and continues without a row";
const CHANGED =
  "a change of the table, and continues with the current row. For the row of its own time, use app.table with a historyMs that covers this delay";
const WAITING_REMEDY =
  ". If the table ran ahead while the record waited, give the lookup keepRows: true";

interface LookupSettings {
  readonly keepsRows: boolean;
  /** Whether the rows come from a topic that may have been compacted or loaded later. */
  readonly countsEarly: boolean;
  readonly firstRows: FirstRowSource | undefined;
}

/** Joins a stream with a table. Only the stream produces results and passes on its time. */
export class Lookup extends Operator implements HistoryReader {
  limit = -1;
  /** The `changeTime` of the last commit before the task started. */
  #committedChange = 0;
  /** The largest clock of a record that has been looked up. */
  newestLookup = 0;
  readonly keepsRows: boolean;
  readonly #lookupTimes = new KeyTimes(this.place);
  readonly #table: TableReader;
  readonly #laterRows: LaterRows;
  readonly #countsEarly: boolean;
  readonly #firstRows: FirstRowSource | undefined;
  readonly #sorter: Sorter | undefined;
  readonly #delay: Delay | undefined;

  constructor(place: Place, { keepsRows, countsEarly, firstRows }: LookupSettings) {
    super({ ...place, inputs: place.inputs.slice(0, 1) });
    const [input] = place.inputs;
    this.#sorter = input instanceof SortedStream ? input.sorter : undefined;
    const stream = this.#sorter?.place.inputs[0] ?? input;
    this.#delay = stream instanceof Delay ? stream : undefined;
    this.#table = tableAt(place, 1);
    this.#laterRows = new LaterRows(place, this.#sorter);
    this.#countsEarly = countsEarly;
    this.#firstRows = place.hasFirstRows === true ? firstRows : undefined;
    if (place.order.hasDelayedTable) {
      this.task.warn?.("a lookup may come before its row", {
        step: place.id,
        reason:
          "its table gets rows only when windows close or timers fire, and records do not wait for that",
        remedy:
          "If a record needs the row of its own time, set inOrder: true, and idleMs so that a quiet partition does not stall it. If the latest available row is enough, give the lookup inOrder: false.",
      });
    }
    this.keepsRows = keepsRows;
    if (keepsRows && this.#delay) this.#delay.onArrival = (item) => this.#checkArrival(item);
    this.#table.keepFor?.(this);
  }

  /** The largest time of a change of the table. It is the only trace that a deleted row leaves. */
  get changeTime(): number {
    return Math.max(this.#committedChange, this.#table.newestChange ?? 0);
  }

  set changeTime(time: number) {
    this.#committedChange = time;
  }

  /** Runs only after the upstream steps have released their due records, which need old versions. */
  override updateTime(): void {
    super.updateTime();
    // An idle stream must not block the expiry of the whole history, so `isWaiting` covers the grace period.
    const limit = this.#delay?.time.limit ?? this.bounds.limit;
    this.limit = Math.min(limit, this.#sorter?.oldestWaiting ?? Infinity);
  }

  isWaiting(key: ByteString, range: { from: number; before: number }): boolean {
    return this.keepsRows && this.#delay?.isWaiting(key, range) === true;
  }

  /** The keys of earlier lookups are not stored, so their largest time counts for all keys. */
  resumeLookups(time: number): void {
    this.newestLookup = Math.max(this.newestLookup, time);
    this.#lookupTimes.setAll(this.newestLookup);
  }

  /** A lookup that is added to an existing table has not seen the changes up to this time, except those that still wait. */
  assumeChangesUpTo(time: number): void {
    const applied = Math.min(time, this.#sorter?.oldestWaiting ?? Infinity);
    this.#committedChange = Math.max(this.#committedChange, applied);
  }

  checkChange(item: KeyedItem, time: number, appliesAtOnce = false): void {
    this.#countEarly(this.#laterRows.noteChange(item.rawKey));
    if (!this.place.order.goesByTime) return;
    if (time < this.#lookupTimes.get(item.rawKey))
      this.task.drop(
        "late",
        this,
        item,
        "it changes the table, but newer records may already have looked up its key",
      );
    else if (appliesAtOnce) this.checkConfirmed(item);
  }

  override receive(item: Item): void {
    if (!this.requireValue(item)) return;
    const time = item.clock < item.time && isTriggered(item) ? item.time : item.clock;
    this.#lookupTimes.raise(item.rawKey ?? "", time);
    if (time > this.newestLookup) this.newestLookup = time;
    const sortTime = time > item.clock ? time : undefined;
    if (sortTime !== undefined) this.#checkWaitingChange(item);
    if (this.place.order.goesByTime) this.checkConfirmed(item);
    this.forward(item.with([item.value, this.#find(item, sortTime)]));
  }

  #find(item: Item, sortTime: number | undefined): unknown {
    const { rawKey: key, time } = item;
    if (key === null) return this.#checkHistory(item);
    const mayBeLate = time < this.changeTime;
    let row: TableRow | undefined;
    if (this.#table.lookUp === undefined || mayBeLate) row = this.#table.read(key, time, sortTime);
    else {
      const value = this.#table.lookUp(key);
      if (value !== undefined) return value;
    }
    // Without the time of a row, any later change may have deleted or replaced it.
    const changeTime = row !== undefined && row.time > 0 ? row.time : this.changeTime;
    if (row !== undefined && changeTime <= time) return row.value;
    const first = this.#firstRow(key, time, row);
    if (first !== undefined) return first.value;
    this.checkOrder(item, changeTime, CHANGED);
    if (row !== undefined) return row.value;
    this.#checkHistory(item);
    if (this.#countsEarly) this.#countEarly(this.#laterRows.noteMiss(key, time));
    return undefined;
  }

  #firstRow(key: ByteString, time: number, found?: TableRow): TableRow | undefined {
    return this.#firstRows && this.#laterRows.firstRow(this.#firstRows, key, time, found);
  }

  #countEarly(count: number): void {
    if (count > 0) this.counters.early = (this.counters.early ?? 0) + count;
  }

  #checkHistory(item: Item): undefined {
    if (this.keepsRows || this.#table.hasForgotten?.(item.time) !== true) return;
    const remedy = this.#delay === undefined ? "" : WAITING_REMEDY;
    this.task.drop("late", this, item, TOO_OLD + remedy);
  }

  /** The result of a wall-clock timer is sorted by its clock, so changes before its time may still wait. */
  #checkWaitingChange(item: Item): void {
    const change =
      item.rawKey === null ? undefined : this.#sorter?.firstChange(item.rawKey, 1, item.time);
    if (change !== undefined && change.time <= item.time)
      this.task.drop("late", this, item, `its timer has fired before ${CHANGED}`);
  }

  /** With `keepRows`, a record is late only if its row was gone before it began to wait. */
  #checkArrival(item: Item): void {
    if (this.#table.hasForgotten?.(item.time) !== true) return;
    const key = item.rawKey!;
    if ((this.#table.read(key, item.time) ?? this.#firstRow(key, item.time)) === undefined)
      this.task.drop("late", this, item, TOO_OLD);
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
  #times: TableTimes | undefined;

  constructor(place: Place, settings: GlobalLookupSettings) {
    super(place);
    this.#settings = settings;
  }

  override receive(item: Item): void {
    if (!this.requireValue(item)) return;
    const { store, key, value, by } = this.#settings;
    const wanted = sync(by(item.value, item));
    if (isMissing(wanted)) return this.forward(item.with([item.value, undefined]));
    const rows = this.task.globalStore(store);
    const rawKey = this.task.encodeKey(key, wanted);
    const times = (this.#times ??= this.task.globalTimes(store));
    // A live program has looked the record up when it was written, even if its own time is later.
    const time = Math.min(item.time, writtenTimeOf(item) || Infinity);
    this.checkOrder(item, rows.get(rawKey, "")?.time ?? times?.changeTime ?? 0, CHANGED, time);
    this.forward(item.with([item.value, valueIn(rows, rawKey, value)]));
  }
}
