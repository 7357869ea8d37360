import { bytesOf, int32, int32At, type ByteString } from "../state/byte-string.ts";
import type { Row, Store } from "../state/state.ts";
import { decodeItem, Item } from "./item.ts";
import { Operator, type Job, type Place } from "./operator.ts";
import type { RowCodec } from "./row-codec.ts";
import { StreamTime, type OutputBounds } from "./stream-time.ts";
import { findBypassedTimers, type TimerStep } from "./upstream-timers.ts";

/** The largest sequence number in a slot. */
export const LAST = int32(-1);
/** The length of a slot that consists of a time and a sequence number. */
export const TIMED_SLOT_BYTES = 12;

interface Timing {
  readonly graceMs: number;
  readonly slotBytes: number;
  /** The name of the store. Default: the id of the step. */
  readonly store?: string;
}

/**
 * Whether a slot holds the step's stream time. That row has the empty key, and no other slot starts with the
 * byte 255.
 */
export function isTimeSlot(slot: ByteString): boolean {
  return slot.startsWith("\xff");
}

/** An operator with a stream time, and with rows that become due as that time passes. */
export abstract class TimedOperator extends Operator {
  readonly time: StreamTime;
  /** Upstream steps whose timers must fire before this step's stream time passes them. */
  readonly bypassedTimers: readonly TimerStep[] = findBypassedTimers(this);
  protected readonly store: Store;
  readonly #stateId: string | undefined;
  readonly #timeSlot: ByteString;
  #savedTime: ByteString;

  constructor(place: Place, { graceMs, slotBytes, store = place.id }: Timing) {
    super(place);
    this.store = place.task.store(store);
    this.#stateId = place.task.stateIdOf(store);
    this.#timeSlot = "\xff".repeat(slotBytes);
    this.time = new StreamTime(graceMs, this.store.get("", this.#timeSlot)?.value);
    this.#savedTime = this.time.encode();
  }

  override updateTime(): void {
    super.updateTime();
    this.advanceTime();
  }

  override mark(): void {
    this.time.mark();
  }

  override undo(): void {
    this.time.undo();
  }

  saveTime(): void {
    const value = this.time.encode();
    if (value === this.#savedTime) return;
    this.store.put("", this.#timeSlot, value, Math.max(0, this.time.newestRecord));
    this.#savedTime = value;
  }

  firstDue(): Row | undefined {
    return this.store.firstDue(this.time.closedUpTo);
  }

  /** Removes a due row from the index before its job, so that a failed job is not repeated. */
  take(row: Row): Job | undefined {
    const item = this.itemOf(row);
    this.retire(row);
    if (item === undefined) return undefined;
    return {
      operator: this,
      item,
      run: (decoded) => this.fire(decoded, row),
      again: () => this.itemOf(row) ?? item,
    };
  }

  /**
   * Keeps the time of an operator behind the results that are still to come, so that they are not late
   * downstream.
   */
  holdBack(operator: Operator): void {
    const { place, bounds } = operator;
    operator.sourceClock = -1;
    if (!place.feedsTime && !place.order.feedsSorter) return;
    const { closedUpTo, limit, graceMs } = this.time;
    const due = this.store.firstDue(Number.MAX_SAFE_INTEGER)?.due ?? Infinity;
    const earliest = Math.max(-1, this.earliestResult(closedUpTo));
    // A finite limit tells the receivers of a repartition that results can be held back.
    const earliestNew = Math.min(this.earliestResult(limit - graceMs), Number.MAX_SAFE_INTEGER);
    bounds.limit = due === Infinity ? Math.max(earliest, earliestNew) : earliest;
    bounds.reached = earliest;
    bounds.drained = this.bounds.drained;
    if (place.order.feedsStrictSorter) this.holdWallTimers(bounds, due + graceMs);
  }

  /** A live program emits a due result within `idleMs`, so later wall-clock timers must not overtake it. */
  protected holdWallTimers(bounds: OutputBounds, dueTime: number): void {
    bounds.drained = Math.min(bounds.drained, dueTime + this.task.idleMs);
  }

  /** The smallest time of a result that can be emitted once the step is closed up to this time. */
  protected earliestResult(closedUpTo: number): number {
    return closedUpTo;
  }

  /** The result of a due row, if it has one. It has no side effects. */
  protected abstract itemOf(row: Row): Item | undefined;

  protected retire(row: Row): void {
    this.store.delete(row.key, row.slot);
  }

  protected fire(item: Item, _row: Row): void {
    this.forward(item);
  }

  /** Applies the bounds of the inputs to stream time. */
  protected advanceTime(): void {
    const { time, bounds } = this;
    time.limit = bounds.limit;
    const reached = time.reached(bounds.reached, this.sourceClock, this.task.idleMs);
    // Later steps follow this step, because they must not overtake its results.
    this.sourceClock = Math.min(this.sourceClock, time.now);
    for (const step of this.bypassedTimers) {
      const next = Math.min(Math.max(time.newestRecord, reached), bounds.limit);
      step.time.advanceTo(next - time.graceMs);
      time.limit = Math.min(time.limit, step.firstDueTime + time.graceMs);
    }
    time.advanceTo(reached);
  }

  /** Appends the next free sequence number of the key to `prefix`. */
  protected nextSlot(key: ByteString, prefix: ByteString): ByteString {
    const [last] = this.store.scan(key, {
      from: prefix,
      to: prefix + LAST,
      reverse: true,
      limit: 1,
    });
    return prefix + int32(last === undefined ? 0 : int32At(last.slot, prefix.length) + 1);
  }

  protected storedItem(row: Row, codec: RowCodec): Item {
    return decodeItem(row, this.task.decodeKey(this.place.keyCodec, row.key), codec);
  }

  /** Gives a stored record an id as a result of this step, because another state may release it with another value. */
  protected asResult(item: Item): Item {
    return this.#stateId === undefined ? item : item.branch(this.#stateId, item.value);
  }

  /** Creates an item that does not derive from a single record. */
  protected newItem(row: Row, label: () => string, value: unknown, time = row.time): Item {
    const key = this.task.decodeKey(this.place.keyCodec, row.key);
    const item = new Item(row.key, key, value, time, undefined);
    item.path = () =>
      `${this.#stateId ?? this.place.id}/${bytesOf(row.key).toString("base64url")}/${label()}`;
    return item;
  }
}
