import { int64, type ByteString } from "../state/byte-string.ts";
import type { Row, Store } from "../state/state.ts";
import type { Cell, ProcessSteps } from "../topology/api.ts";
import type { ListState, MapKey, MapState } from "../topology/collections.ts";
import { TIME_MS_MAX } from "../topology/windows.ts";
import { sync, UsageError } from "./callback.ts";
import {
  clearCollections,
  isGarbageSlot,
  sweepGarbage,
  type KeyScope,
} from "./cell/collection-rows.ts";
import { StoredList, StoredMap } from "./cell/collections.ts";
import { EmittedValues } from "./cell/emitted-values.ts";
import { encodeItem, isUnstorable, Item } from "./item.ts";
import type { Place } from "./operator.ts";
import type { RowCodec } from "./row-codec.ts";
import { TimedOperator } from "./timed-operator.ts";

export const WALL_TIMER_STORE = { suffix: "-wall-timers", slotBytes: 1 };

/** The slots of a key. The slot of a waiting record continues with its time and a sequence number. */
const STATE = "";
const STREAM_TIMER = "t";
const WALL_TIMER = "w";
const WAITING = "r";

/** Timers and waiting records share the index of due times, and a timer comes before the records of its time. */
const timerDue = (time: number) => 2 * time;
const recordDue = (time: number) => 2 * time + 1;

export interface ProcessSettings {
  readonly steps: ProcessSteps<unknown, unknown, unknown, unknown>;
  readonly state: RowCodec;
  readonly input: RowCodec;
  readonly hasWallTimers: boolean;
}

interface Shared extends ProcessSettings {
  readonly store: Store;
  readonly wallTimers: Store | undefined;
  readonly place: Place;
}

/**
 * Runs the callbacks of `process`. A record that is ahead of stream time waits in the store. Otherwise,
 * downstream of a repartition, it would overtake earlier records of its key and the timers that those set.
 */
export class Process extends TimedOperator {
  readonly #shared: Shared;

  constructor(place: Place, settings: ProcessSettings) {
    super(place, { graceMs: 0, slotBytes: 1 });
    const wallTimers = settings.hasWallTimers
      ? place.task.store(place.id + WALL_TIMER_STORE.suffix)
      : undefined;
    this.#shared = { ...settings, store: this.store, wallTimers, place };
  }

  get hasOnTimer(): boolean {
    return this.#shared.steps.onTimer !== undefined;
  }

  get firstDueTime(): number {
    return Math.floor((this.store.firstDue(Number.MAX_SAFE_INTEGER)?.due ?? Infinity) / 2);
  }

  get nextWallMs(): number {
    return this.#shared.wallTimers?.firstDue(TIME_MS_MAX)?.due ?? Infinity;
  }

  override receive(item: Item): void {
    if (!this.requireKey(item)) return;
    const { rawKey: key, time } = item;
    this.time.observe(time);
    if (time <= this.time.closedUpTo && this.store.firstDue(recordDue(time)) === undefined) {
      return this.#call(item, key, undefined);
    }
    const slot = this.nextSlot(key, WAITING + int64(time));
    const waitsOnlyForTimers = time <= this.time.closedUpTo;
    try {
      const stored = encodeItem(
        item,
        this.#shared.input,
        waitsOnlyForTimers && this.task.writesDeadLetters,
      );
      this.store.put(key, slot, stored, time, recordDue(time));
    } catch (thrown) {
      if (!waitsOnlyForTimers || !isUnstorable(thrown)) throw thrown;
      this.#fireUpTo(time);
      this.#call(item, key, undefined);
    }
  }

  /** A record that cannot be stored cannot wait for the due timers, so they fire in its job. */
  #fireUpTo(time: number): void {
    for (let row; (row = this.store.firstDue(recordDue(time))) !== undefined;) {
      const job = this.take(row);
      job?.run(job.item);
    }
  }

  /**
   * Only a strict sorter waits for timers. Other steps do not, because one idle partition would then stall
   * them.
   */
  override updateTime(): void {
    super.updateTime();
    if (!this.place.order.feedsStrictSorter) return;
    const due = this.store.firstDue(Number.MAX_SAFE_INTEGER)?.due ?? Number.MAX_SAFE_INTEGER;
    this.bounds.limit = Math.min(this.bounds.limit, Math.floor(due / 2));
  }

  override firstDue(): Row | undefined {
    return (
      this.store.firstDue(recordDue(this.time.closedUpTo)) ??
      this.#shared.wallTimers?.firstDue(this.task.clock.nowMs())
    );
  }

  protected itemOf(row: Row): Item | undefined {
    if (isGarbageSlot(row.slot)) return undefined;
    if (row.slot === STREAM_TIMER)
      return this.newItem(row, `${row.time}-${row.due / 2}`, null, row.due / 2);
    if (row.slot !== WALL_TIMER) return this.storedItem(row, this.#shared.input);
    // Use stream time, because a result with the wall-clock time would close all downstream windows during a
    // replay.
    return this.newItem(
      row,
      `${row.time}-w${row.due}`,
      null,
      Math.max(row.time, this.time.closedUpTo),
    );
  }

  protected override retire(row: Row): void {
    if (row.slot === WALL_TIMER) this.#shared.wallTimers?.delete(row.key, row.slot);
    else if (isGarbageSlot(row.slot)) sweepGarbage(this.store, row);
    else super.retire(row);
  }

  protected override fire(item: Item, row: Row): void {
    this.#call(item, row.key, row.slot.startsWith(WAITING) ? undefined : row);
  }

  #call(item: Item, key: ByteString, timer: Row | undefined): void {
    const { steps } = this.#shared;
    const cell = new KeyCell(this.#shared, item, key, timer);
    let emitted: EmittedValues;
    try {
      sync(timer === undefined ? steps.onRecord(item.value, cell) : steps.onTimer?.(cell));
    } finally {
      emitted = cell.end();
    }
    const results = emitted.take();
    // Downstream steps run outside the callback, so that it cannot catch their errors.
    for (let index = 0; index < results.length; index++)
      this.forward(item.branch(index, results[index]));
  }
}

class KeyCell extends Item implements Cell<unknown, unknown, unknown> {
  readonly #key: ByteString;
  readonly #firedTimer: Row | undefined;
  readonly #results = new EmittedValues();
  #scope: KeyScope | undefined;
  #shared: Shared | undefined;

  constructor(shared: Shared, item: Item, key: ByteString, firedTimer: Row | undefined) {
    super(key, item.key, item.value, item.time, item.origin);
    this.path = item.path;
    this.#shared = shared;
    this.#key = key;
    this.#firedTimer = firedTimer;
  }

  get wallTime(): number {
    return this.#use().place.task.clock.nowMs();
  }

  get(): unknown {
    const { store, state } = this.#use();
    const row = store.get(this.#key, STATE);
    return row && state.decode(row.value);
  }

  set(value: unknown): void {
    const { store, state } = this.#use();
    store.put(this.#key, STATE, state.encode(sync(value)), this.time);
  }

  map<K extends MapKey, V>(name: string): MapState<K, V> {
    return new StoredMap(this.#collections(), name);
  }

  list<V>(name: string): ListState<V> {
    return new StoredList(this.#collections(), name);
  }

  delete(): void {
    clearCollections(this.#collections());
    this.#remove(this.#use().store, STATE);
  }

  emit(value: unknown): void {
    this.#use();
    this.#results.add(sync(value));
  }

  wakeAt(time: number, clock: "stream" | "wall" = "stream"): void {
    const { store, wallTimers, steps } = this.#use();
    if (steps.onTimer === undefined)
      throw new UsageError("wakeAt was called without onTimer", "Add onTimer to the step.");
    if (clock !== "stream" && clock !== "wall")
      throw new UsageError(`there is no clock "${String(clock)}"`, 'Use "stream" or "wall".');
    if (!(time >= 0 && time <= TIME_MS_MAX))
      throw new RangeError(`wakeAt needs milliseconds since 1970, not ${time}`);
    const isWall = clock === "wall";
    const slot = isWall ? WALL_TIMER : STREAM_TIMER;
    const due = isWall ? Math.ceil(time) : timerDue(Math.ceil(time));
    if (this.#firedTimer?.slot === slot && due <= this.#firedTimer.due) {
      throw new RangeError(
        "onTimer must set a later time than that of its own timer, or it would run forever",
      );
    }
    this.cancelTimer();
    (isWall ? wallTimers : store)?.put(this.#key, slot, "", this.time, due);
  }

  cancelTimer(): void {
    const { store, wallTimers } = this.#use();
    this.#remove(store, STREAM_TIMER);
    this.#remove(wallTimers, WALL_TIMER);
  }

  end(): EmittedValues {
    this.#shared = undefined;
    return this.#results;
  }

  #collections(): KeyScope {
    this.#scope ??= { key: this.#key, time: this.time, changes: 0, store: () => this.#use().store };
    return this.#scope;
  }

  #remove(store: Store | undefined, slot: ByteString): void {
    if (store?.get(this.#key, slot) !== undefined) store.delete(this.#key, slot);
  }

  #use(): Shared {
    if (this.#shared !== undefined) return this.#shared;
    throw new UsageError(
      "a cell was used after its callback had returned",
      "Use it only within onRecord or onTimer.",
    );
  }
}
