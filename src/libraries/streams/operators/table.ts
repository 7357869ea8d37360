import { assert } from "../../../common/core/assert.ts";
import type { ByteString } from "../state/byte-string.ts";
import type { Row, Store } from "../state/state.ts";
import { folded, sync, type RowCallback } from "./callback.ts";
import { isMissing, type Item, type KeyedItem } from "./item.ts";
import { Operator, type Place } from "./operator.ts";
import { decodePlainData } from "./plain-data.ts";
import { plainCodec, type Pair, type RowCodec } from "./row-codec.ts";

export interface TableRow {
  readonly value: unknown;
  readonly time: number;
}

/** A stream that looks up rows in a table. */
export interface HistoryReader {
  /** Records from this time on may still arrive. */
  readonly limit: number;
  /** Whether the table keeps the versions for waiting records beyond its history. */
  readonly keepsRows: boolean;
  /** Whether a record of the key waits for its grace period, with a time in this range. */
  isWaiting(key: ByteString, range: { from: number; before: number }): boolean;
  /** Counts a change as late if a newer record has already looked up its key, or if it applies before its time. */
  checkChange(item: KeyedItem, time: number, appliesAtOnce?: boolean): void;
}

/** An operator whose output is the changes of a table. */
export interface TableReader {
  /** The largest time of a change since the task started. A versioned table does not need it. */
  readonly newestChange?: number;
  /**
   * The current row, or in a versioned table the row that was valid at `time`. Changes that wait in a sorter
   * count up to `sortTime`.
   */
  read(key: ByteString, time?: number, sortTime?: number): TableRow | undefined;
  /** The same value as `read` returns, for tables that have a faster path. */
  lookUp?(key: ByteString): unknown;
  /** Whether versions that were valid at this time may have been deleted. */
  hasForgotten?(time: number): boolean;
  /** Whether a versioned table has a row or a tombstone of the key with a later time. */
  hasVersionAfter?(key: ByteString, time: number): boolean;
  /** Tells `stream` of changes, and keeps the versions for the records that have not reached it yet. */
  keepFor?(stream: HistoryReader): void;
}

/** Applies `filter` or `map` to the value of a row. Null stands for no row. */
export type View = RowCallback;

/** `add`, `remove` or `merge`. The item is the record that changes the aggregate. */
export type FoldStep = (all: unknown, value: unknown, item: Item) => unknown;

export interface Folding {
  readonly codec: RowCodec;
  readonly start: () => unknown;
  readonly add: FoldStep;
  /** Whether `add` does not look at the record, as in a count. */
  readonly ignoresValues?: boolean;
  readonly remove?: FoldStep | undefined;
  readonly merge?: FoldStep | undefined;
}

/** The aggregate in a row, or a new one. */
export function aggregateIn(fold: Folding, row: Row | undefined): unknown {
  return row === undefined ? sync(fold.start()) : fold.codec.decode(row.value);
}

/** The value of a key in the store of a table, or `undefined`. */
export function valueIn(store: Store, key: ByteString, codec: RowCodec): unknown {
  if (codec === plainCodec) return store.lookUp(key, decodePlainData);
  const row = store.get(key, "");
  return row && codec.decode(row.value);
}

export function tableAt({ inputs }: Place, side: number): TableReader {
  const input = inputs[side];
  assert(input !== undefined && isTable(input), "the input must be a table");
  return input;
}

function isTable(operator: Operator): operator is Operator & TableReader {
  return "read" in operator;
}

export function createTableChange(
  item: Item,
  next: TableRow,
  old: Row | undefined,
  codec: RowCodec,
): Item {
  const change = item.with(next.value ?? null, next.time);
  change.old = () => (old === undefined ? null : codec.decode(old.value));
  return change;
}

/** A table in a store. The base class keeps the last value of each key. */
export class StoredTable extends Operator implements TableReader {
  newestChange = -1;
  /** The largest time of a deletion. It is the only trace that a deleted row leaves. */
  changeTime = 0;
  protected readonly store: Store;
  readonly #codec: RowCodec;
  readonly #streams: HistoryReader[] = [];

  constructor(place: Place, codec: RowCodec) {
    super(place);
    this.store = place.task.store(place.id);
    this.#codec = codec;
  }

  override receive(item: Item, _side: number): void {
    if (!this.requireKey(item)) return;
    if (this.place.order.followsMerge)
      this.checkOrder(
        item,
        this.store.get(item.rawKey, "")?.time ?? this.changeTime,
        "the row that it replaces",
      );
    this.write(item, item.value, item.time);
  }

  keepFor(stream: HistoryReader): void {
    this.#streams.push(stream);
  }

  read(key: ByteString): TableRow | undefined {
    const row = this.store.get(key, "");
    return row && { value: this.#codec.decode(row.value), time: row.time };
  }

  lookUp(key: ByteString): unknown {
    return valueIn(this.store, key, this.#codec);
  }

  protected write(item: KeyedItem, value: unknown, time: number): void {
    if (item.clock > this.newestChange) this.newestChange = item.clock;
    if (isMissing(value)) this.changeTime = Math.max(this.changeTime, item.clock);
    for (const stream of this.#streams) stream.checkChange(item, time, true);
    const isFollowed = this.edges.length > 0;
    const old = isFollowed ? this.store.get(item.rawKey, "") : undefined;
    if (isMissing(value)) this.store.delete(item.rawKey, "");
    else this.store.put(item.rawKey, "", this.#codec.encode(value), time);
    if (!isFollowed) return;
    const change = createTableChange(
      this.withStoredKey(item, old),
      { value, time },
      old,
      this.#codec,
    );
    this.forward(change.at(Math.max(change.clock, this.newestChange)));
  }
}

export class Aggregate extends StoredTable {
  protected readonly fold: Folding;

  constructor(place: Place, fold: Folding) {
    super(place, fold.codec);
    this.fold = fold;
  }

  override receive(item: Item): void {
    if (!this.requireKey(item) || !this.requireValue(item)) return;
    const row = this.store.get(item.rawKey, "");
    this.checkAppliedOrder(
      item,
      row?.time ?? 0,
      "the last record of its key, and is added after it",
    );
    this.write(item, this.next(row, item), Math.max(item.time, row?.time ?? 0));
  }

  protected next(row: Row | undefined, item: Item): unknown {
    return folded(this.fold.add(aggregateIn(this.fold, row), item.value, item));
  }
}

/** Aggregates the pairs that `GroupChanges` sends. */
export class Regroup extends Aggregate {
  protected override next(row: Row | undefined, item: Item): unknown {
    const [removed, added] = item.value as Pair;
    const { fold } = this;
    let all = row === undefined ? null : fold.codec.decode(row.value);
    if (all !== null && removed !== undefined) all = folded(fold.remove?.(all, removed, item));
    return added === undefined ? all : folded(fold.add(all ?? sync(fold.start()), added, item));
  }
}

/** `filter` and `map` of a table. They store nothing. */
export class TableView extends Operator implements TableReader {
  readonly #table: TableReader;
  readonly #view: View;

  constructor(place: Place, view: View) {
    super(place);
    this.#table = tableAt(place, 0);
    this.#view = view;
  }

  get newestChange(): number {
    return this.#table.newestChange ?? -1;
  }

  override receive(item: Item): void {
    const readKey = (): unknown => item.key;
    const change = item.with(this.#view(item.value, readKey));
    change.old = () => this.#view(item.old?.() ?? null, readKey);
    this.forward(change);
  }

  read(key: ByteString, time?: number): TableRow | undefined {
    const row = this.#table.read(key, time);
    if (row === undefined) return undefined;
    const value = this.#view(row.value, () => this.task.decodeKey(this.place.keyCodec, key));
    return value === null ? undefined : { value, time: row.time };
  }

  hasForgotten(time: number): boolean {
    return this.#table.hasForgotten?.(time) ?? false;
  }

  keepFor(stream: HistoryReader): void {
    this.#table.keepFor?.(stream);
  }
}
