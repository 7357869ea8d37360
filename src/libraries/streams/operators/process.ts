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
import { encodeItem, isMoved, isUnstorable, Item, type KeyedItem } from "./item.ts";
import type { Job, Place } from "./operator.ts";
import { plainCodec, type RowCodec } from "./row-codec.ts";
import { writtenTimeOf } from "./sort-time.ts";
import { TimedOperator } from "./timed-operator.ts";

export const WALL_TIMER_STORE = { suffix: "-wall-timers", slotBytes: 1 };

/** The slots of a key. The slot of a waiting record continues with its time and a sequence number. */
const STATE = "";
const STREAM_TIMER = "t";
const WALL_TIMER = "w";
const WAITING = "r";
/** The value of a wall-clock timer whose record was written after its time, as in imported history. */
const IMPORTED = "i";
/** Ends the value of a wall-clock timer that was set without `wallTime`, so that its time is the same in each run. */
const EVENT_TIME = "e";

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
  /** The stream time that later steps have seen. */
  protected passedTime: number;
  /** The time of the last wall-clock timer that has fired. */
  #firedWallMs = 0;

  constructor(place: Place, settings: ProcessSettings) {
    super(place, { graceMs: 0, slotBytes: 1 });
    const wallTimers = settings.hasWallTimers
      ? place.task.store(place.id + WALL_TIMER_STORE.suffix)
      : undefined;
    this.#shared = { ...settings, store: this.store, wallTimers, place };
    this.passedTime = Math.min(this.time.closedUpTo, this.firstDueTime);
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
    const { rawKey: key, clock: time } = item;
    this.time.observe(time);
    if (item.time < this.time.closedUpTo) this.checkDelayed(item);
    if (this.hasOnTimer) this.#advanceWallTimer(key, item);
    const { followsMerge, followsRepartition } = this.place.order;
    if (this.hasOnTimer || followsMerge || followsRepartition) this.checkConfirmed(item);
    if (time <= this.time.closedUpTo && this.#firstDueUpTo(time) === undefined) {
      return this.call(item, key, undefined);
    }
    const slot = this.nextSlot(key, WAITING + int64(time));
    const waitsOnlyForTimers = time <= this.time.closedUpTo;
    try {
      const stored = encodeItem(
        item,
        this.#shared.input,
        this.task.writesDeadLetters && (waitsOnlyForTimers || isMoved(item.origin)),
      );
      this.store.put(key, slot, stored, item.time, recordDue(time));
    } catch (thrown) {
      if (!waitsOnlyForTimers || !isUnstorable(thrown)) throw thrown;
      this.#fireUpTo(time);
      this.call(item, key, undefined);
    }
  }

  /** Makes the key's wall-clock timer due if a record with an earlier time was written after it. */
  #advanceWallTimer(key: ByteString, item: Item): boolean {
    const writtenMs = writtenTimeOf(item);
    const { wallTimers } = this.#shared;
    const timer = writtenMs > item.time ? wallTimers?.get(key, WALL_TIMER) : undefined;
    if ((timer?.value !== "" && timer?.value !== EVENT_TIME) || timer.due <= item.clock)
      return false;
    if (timer.due > Math.min(writtenMs, this.task.clock.nowMs())) return false;
    wallTimers?.put(key, WALL_TIMER, `${timer.due}${timer.value}`, timer.time, item.clock);
    return true;
  }

  /** An earlier record may have set a wall-clock timer while this one was waiting. */
  override take(row: Row): Job | undefined {
    const hasTimer =
      row.slot.startsWith(WAITING) && this.#shared.wallTimers?.get(row.key, WALL_TIMER);
    if (hasTimer && this.#advanceWallTimer(row.key, this.itemOf(row)!)) return undefined;
    return super.take(row);
  }

  protected checkDelayed(item: KeyedItem): void {
    const { followsOthers, limit } = this.time;
    if (!followsOthers || (!this.hasOnTimer && limit === Infinity)) {
      if (!this.place.order.followsMerge) return;
      const changed = this.store.get(item.rawKey, STATE)?.time ?? this.passedTime;
      const effect = "a record that was processed before it";
      if (this.hasOnTimer) this.checkOrder(item, changed, effect);
      else this.checkAppliedOrder(item, changed, effect);
    } else if (this.hasOnTimer) {
      this.task.drop("late", this, item, "it is processed after newer records or timers");
    } else {
      this.countReordered(item);
    }
  }

  /** A record that cannot be stored cannot wait for the due timers, so they fire in its job. */
  #fireUpTo(time: number): void {
    for (let row; (row = this.#firstDueUpTo(time)) !== undefined;) {
      const job = this.take(row);
      job?.run(job.item);
    }
  }

  /** Later steps wait for timers only with `inOrder`, because a quiet partition could stall them. */
  override updateTime(): void {
    super.updateTime();
    if (!this.place.order.feedsStrictSorter) return;
    // The expiry of `distinct` has no result to wait for.
    if (!this.hasOnTimer && this.firstDueTime > this.time.closedUpTo) return;
    const due = this.store.firstDue(Number.MAX_SAFE_INTEGER)?.due ?? Number.MAX_SAFE_INTEGER;
    this.bounds.limit = Math.min(this.bounds.limit, Math.floor(due / 2));
    this.holdWallTimers(this.bounds, this.firstDueTime);
  }

  override firstDue(): Row | undefined {
    const row = this.#firstDueUpTo(this.time.closedUpTo);
    if (row === undefined) this.passedTime = this.time.closedUpTo;
    return row;
  }

  /** A wall-clock timer must not overtake input that was written before its time, and could cancel it. */
  #firstDueUpTo(time: number): Row | undefined {
    const { task, store } = this;
    const row = store.firstDue(recordDue(time));
    const readUpTo = Math.max(
      time,
      Math.min(task.readUpToWallMs, this.place.inputs[0]!.bounds.drained),
    );
    const timer = this.#shared.wallTimers?.firstDue(readUpTo);
    if (timer === undefined || timer.due > task.clock.nowMs()) return row;
    if (row !== undefined && row.due < timerDue(timer.due)) return row;
    const earlier = { from: WAITING, to: WAITING + int64(timer.due), limit: 1 };
    return store.scan(timer.key, earlier).length > 0 ? row : timer;
  }

  protected itemOf(row: Row): Item | undefined {
    if (isGarbageSlot(row.slot)) return undefined;
    if (row.slot === STREAM_TIMER)
      return this.newItem(row, () => `${row.time}-${row.due / 2}`, null, row.due / 2);
    if (row.slot !== WALL_TIMER) return this.storedItem(row, this.#shared.input).at(row.due / 2);
    const due = Number.parseInt(row.value) || row.due;
    const time = Math.max(row.time, this.passedTime, row.value.endsWith(EVENT_TIME) ? due : 0);
    // The clock stays at stream time, because the wall clock would close the windows of records that lag.
    const clock = Math.max(0, this.passedTime, Math.min(row.due, this.time.closedUpTo));
    return this.newItem(row, () => `${row.time}-w${due}`, null, time).at(clock);
  }

  protected override retire(row: Row): void {
    if (row.slot === WALL_TIMER) this.#shared.wallTimers?.delete(row.key, row.slot);
    else if (isGarbageSlot(row.slot)) sweepGarbage(this.store, row);
    else super.retire(row);
  }

  protected override fire(item: Item, row: Row): void {
    this.call(item, row.key, row.slot.startsWith(WAITING) ? undefined : row);
  }

  protected call(item: Item, key: ByteString, timer: Row | undefined): void {
    this.passedTime = Math.max(this.passedTime, item.clock);
    if (timer?.slot === WALL_TIMER) this.#firedWallMs = timer.due;
    else if (
      this.#firedWallMs > 0 &&
      (writtenTimeOf(item) || Infinity) < Math.min(item.time, this.#firedWallMs)
    )
      this.task.drop(
        "late",
        this,
        item,
        "its clock is ahead, so it follows a timer that was not due when it was written",
      );
    const { steps } = this.#shared;
    const cell = new KeyCell(this.#shared, item, key, timer);
    let emitted: EmittedValues;
    try {
      sync(timer === undefined ? steps.onRecord(item.value, cell) : steps.onTimer?.(cell));
    } finally {
      emitted = cell.end();
    }
    const { timerTime } = cell;
    if (
      timer === undefined &&
      timerTime > item.time &&
      timerTime <= this.passedTime &&
      !this.time.followsOthers
    )
      this.task.drop("late", this, item, "stream time has passed its timer, which fires at once");
    const results = emitted.take();
    // Downstream steps run outside the callback, so that it cannot catch their errors.
    for (let index = 0; index < results.length; index++)
      this.forward(item.branch(index, results[index]));
  }
}

/** Passes the first record of each key. Its rows are those of a `process` with a value and a timer. */
export class Distinct extends Process {
  readonly #withinMs: number;
  /** A record before this time may be the duplicate of a forgotten one. */
  #forgottenUpTo: number;

  constructor(place: Place, input: RowCodec, withinMs = Infinity) {
    super(place, { steps: { onRecord() {} }, state: plainCodec, input, hasWallTimers: false });
    this.#withinMs = withinMs;
    this.#forgottenUpTo = withinMs === Infinity ? -1 : this.passedTime;
  }

  protected override checkDelayed(item: KeyedItem): void {
    const seen = this.store.get(item.rawKey, STATE);
    const { closedUpTo, followsOthers, limit } = this.time;
    const { followsMerge } = this.place.order;
    const isOvertaken = (followsOthers || followsMerge) && item.time < this.#forgottenUpTo;
    if (seen === undefined && (isOvertaken || item.time + this.#withinMs <= closedUpTo))
      this.task.drop(
        "late",
        this,
        item,
        "it passes, but may be the duplicate of a record that has expired",
      );
    else if (seen !== undefined && seen.time > item.time && (limit < Infinity || followsMerge))
      this.task.drop("late", this, item, "a newer record of its key has already passed");
  }

  protected override call(item: Item, key: ByteString, timer: Row | undefined): void {
    const { store } = this;
    if (timer !== undefined) {
      this.#forgottenUpTo = Math.max(this.#forgottenUpTo, timer.time + this.#withinMs);
      return store.delete(key, STATE);
    }
    const seen = store.get(key, STATE);
    if (seen !== undefined && item.time < seen.time + this.#withinMs) return;
    store.put(key, STATE, plainCodec.encode(true), item.time);
    // The expiry starts at stream time, or the row of a delayed record would be gone before its duplicate.
    const expiry = Math.max(item.time, this.passedTime) + this.#withinMs;
    if (expiry <= TIME_MS_MAX) store.put(key, STREAM_TIMER, "", item.time, timerDue(expiry));
    this.forward(item.branch(0, item.value));
  }
}

class KeyCell extends Item implements Cell<unknown, unknown, unknown> {
  /** The time of the timer that the callback has set. */
  timerTime = Infinity;
  readonly #key: ByteString;
  readonly #firedTimer: Row | undefined;
  readonly #results = new EmittedValues();
  #dependsOnWallTime: boolean;
  #scope: KeyScope | undefined;
  #shared: Shared | undefined;

  constructor(shared: Shared, item: Item, key: ByteString, firedTimer: Row | undefined) {
    super(key, item.key, item.value, item.time, item.origin);
    this.path = item.path;
    this.#shared = shared;
    this.#key = key;
    this.#firedTimer = firedTimer;
    this.#dependsOnWallTime =
      firedTimer?.slot === WALL_TIMER && !firedTimer.value.endsWith(EVENT_TIME);
  }

  get wallTime(): number {
    this.#dependsOnWallTime = true;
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
    const { store, wallTimers, steps, place } = this.#use();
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
    if (!isWall || due <= place.task.clock.nowMs()) this.timerTime = time;
    // Input that was written since the last check may still cancel a timer that is set in the past.
    if (isWall && this.#firedTimer === undefined && due <= place.task.readUpToWallMs)
      place.task.readUpToWallMs = -1;
    const value = isWall ? this.#wallTimerValue(due) : "";
    (isWall ? wallTimers : store)?.put(this.#key, slot, value, this.time, due);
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

  #wallTimerValue(due: number): ByteString {
    return (this.#isImported(due) ? IMPORTED : "") + (this.#dependsOnWallTime ? "" : EVENT_TIME);
  }

  /** In doubt a timer counts as imported, because the rest of an import would otherwise fire it too early. */
  #isImported(due: number): boolean {
    const wallMs = this.#use().place.task.clock.nowMs();
    if (this.#firedTimer !== undefined)
      return this.#firedTimer.value.startsWith(IMPORTED) && due <= wallMs;
    return due <= (writtenTimeOf(this) || wallMs);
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
