import { int32, int64, int64At, type ByteString } from "../../state/byte-string.ts";
import type { Row } from "../../state/state.ts";
import type { Windows } from "../../topology/windows.ts";
import type { Item, KeyedItem } from "../item.ts";
import { Operator, type Edge, type Place } from "../operator.ts";
import { Sink } from "../sink.ts";
import { SENDER_TIME_HEADER, timeInHeader } from "../sort-time.ts";
import type { Folding } from "../table.ts";
import { TIMED_SLOT_BYTES, TimedOperator } from "../timed-operator.ts";

export interface Extent {
  readonly start: number;
  readonly end: number;
}

export interface WindowSettings<W extends Windows> {
  readonly windows: W;
  readonly fold: Folding;
  readonly keepMs: number;
}

/** The kinds of windows in which a record can miss one window and count in another. */
const OVERLAPPING = new Set(["hopping", "sliding", "session"]);
const FIRST = int32(0);

export function windowSlotBytes({ kind }: Windows): number {
  return kind === "session" || kind === "calendar" ? 16 : TIMED_SLOT_BYTES;
}

/** The slot of a window has the same format as in the changelogs of Kafka Streams. */
export function windowSlot({ kind }: Windows, start: number, end: number): ByteString {
  // The end is stored, so that a window still closes if the rules of its time zone change.
  if (kind === "calendar") return int64(start) + int64(end);
  return kind === "session" ? int64(end) + int64(start) : int64(start) + FIRST;
}

export function windowExtent(windows: Windows, slot: ByteString): Extent {
  const first = int64At(slot, 0);
  if (windows.kind === "calendar") return { start: first, end: int64At(slot, 8) };
  return windows.kind === "session"
    ? { start: int64At(slot, 8), end: first }
    : { start: first, end: first + windows.sizeMs };
}

/** The earliest start of a window to which no record before `completeFrom` can belong. */
export function firstCompleteStart(windows: Windows, completeFrom = -Infinity): number {
  return completeFrom + (windows.kind === "session" ? windows.gapMs : 0);
}

/** Passes on the closed windows of its input. */
export class FinalResults extends Operator {
  override updateTime(): void {
    const window = this.place.inputs[0];
    if (window instanceof TimedOperator) window.holdBack(this);
  }
}

/**
 * The base class of windows. The row of an open window is due when the window closes. A closed window that is
 * kept for queries is due later.
 */
export abstract class WindowOperator<W extends Windows> extends TimedOperator {
  protected readonly windows: W;
  protected readonly fold: Folding;
  /** Whether a window of the current record already had a newer one. */
  #isOvertaken = false;
  /** The window of the last update, cached because most updates are in the same window as the previous one. */
  #updatedSlot = "";
  #updatedExtent: Extent = { start: 0, end: 0 };
  readonly #keepMs: number;
  /** Earlier windows are withheld. They are stored all the same, because sessions and sliding windows build on them. */
  readonly #firstStart: number;
  readonly #finalEdges: Edge[] = [];
  readonly #lateEdges: Edge[] = [];

  constructor(place: Place, { windows, fold, keepMs }: WindowSettings<W>) {
    super(place, { graceMs: windows.graceMs, slotBytes: windowSlotBytes(windows) });
    this.windows = windows;
    this.fold = fold;
    this.#keepMs = keepMs;
    this.#firstStart = firstCompleteStart(windows, place.completeFrom);
  }

  override connect(edge: Edge): void {
    if (edge.operator instanceof FinalResults) this.#finalEdges.push(edge);
    else if (edge.operator instanceof Sink) this.#lateEdges.push(edge);
    else super.connect(edge);
  }

  override receive(item: Item): void {
    if (!this.requireKey(item) || !this.requireValue(item)) return;
    const { time, windows } = this;
    const { order } = this.place;
    time.observe(item.clock);
    this.#isOvertaken = false;
    if (!this.add(item, this.#closedFor(item))) {
      this.countDropped(item, "its window has closed", this.#lateEdges.length > 0);
      this.forward(item, this.#lateEdges);
    } else if (item.time < time.closedUpTo && time.followsOthers && OVERLAPPING.has(windows.kind)) {
      this.task.drop("late", this, item, "it counts only in the windows that are still open");
    } else if (this.#isOvertaken && (order.goesByTime || order.followsMerge)) {
      this.countReordered(item);
    }
  }

  /** A record that is late in its source partition is late here too, however far other tasks have come. */
  #closedFor(item: Item): number {
    const { closedUpTo, graceMs, limit } = this.time;
    if (limit === Infinity || this.place.order.lateAfterMs === Infinity) return closedUpTo;
    return Math.max(closedUpTo, (timeInHeader(item, SENDER_TIME_HEADER) ?? -1) - graceMs);
  }

  /** Adds a record to its windows that close after `closedUpTo`. Returns false if there is none. */
  protected abstract add(item: KeyedItem, closedUpTo: number): boolean;

  /** The value of `closedUpTo` at which a window with this end closes. */
  protected abstract closingTime(end: number): number;

  protected awaitsClosing(row: Row): boolean {
    return row.due === this.closingTime(windowExtent(this.windows, row.slot).end);
  }

  protected write(
    item: KeyedItem,
    slot: ByteString,
    end: number,
    value: unknown,
    time: number,
  ): void {
    this.#isOvertaken ||= time > item.time;
    this.store.put(item.rawKey, slot, this.fold.codec.encode(value), time, this.closingTime(end));
    this.emitUpdate(item, slot, value, time);
  }

  protected emitUpdate(item: Item, slot: ByteString, value: unknown, time: number): void {
    if (this.edges.length === 0) return;
    if (slot !== this.#updatedSlot) {
      this.#updatedSlot = slot;
      this.#updatedExtent = windowExtent(this.windows, slot);
    }
    const { start, end } = this.#updatedExtent;
    if (start < this.#firstStart) return;
    const distance = item.time - start;
    const update = item.branch(
      value === null ? `${distance}x` : distance,
      { start, end, value },
      time,
    );
    update.slot = slot;
    // The time of the window may come from an earlier record with a wrong clock.
    if (item.clock < time) update.at(this.time.newestRecord);
    this.forward(update);
  }

  protected itemOf(row: Row): Item | undefined {
    if (this.#finalEdges.length === 0 || !this.awaitsClosing(row)) return undefined;
    const { start, end } = windowExtent(this.windows, row.slot);
    if (start < this.#firstStart) return undefined;
    return this.newItem(row, () => `${start}-${end}`, {
      start,
      end,
      value: this.fold.codec.decode(row.value),
    });
  }

  protected override retire(row: Row): void {
    const until = row.due + this.#keepMs;
    if (until > this.time.closedUpTo && this.awaitsClosing(row))
      this.store.put(row.key, row.slot, row.value, row.time, until);
    else super.retire(row);
  }

  protected override fire(item: Item): void {
    this.forward(item, this.#finalEdges);
  }
}
