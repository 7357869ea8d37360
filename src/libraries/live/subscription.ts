import type { Clock } from "../../common/platform/clock.ts";
import { rowsFrame, utf8Of, type RowsFrame } from "./frames.ts";
import type { MissedKeys } from "./missed-keys.ts";
import type { Rows } from "./rows.ts";

/** The size at which a frame of a snapshot or of missed rows ends. */
export const SLICE_LENGTH = 64 * 1024;
/** A viewer that has missed this many more keys than the view has rows gets a snapshot instead. */
const MISSED_EXTRA_MAX = 1_000;

/** The parts of its view that a subscription needs. */
interface Feeds {
  readonly clock: Clock;
  readonly rows: Rows;
  readonly isStale: boolean;
  add(subscription: Subscription): void;
  delete(subscription: Subscription): void;
}

/** The parts of its stream that a subscription needs. */
interface Stream {
  readonly isFull: boolean;
  readonly writtenMs: number;
  /** The bytes by which the frame that has filled the socket exceeds a slice, which each connection may buffer. */
  readonly unsentBytes: number;
  readonly isServerClosing: () => boolean;
  write(frame: Buffer): void;
  /** Asks for calls of `nextFrame`. */
  wake(): void;
  end(): void;
}

/** One pass over a selection, or over the keys that a viewer has missed. It reads each row when it sends it. */
interface Pass extends Pick<RowsFrame, "timeMs" | "stale"> {
  readonly ids: Iterator<string>;
  /** Later rows are left to the next pass, so that a pass ends even if keys arrive faster than the viewer reads. */
  idsLeft: number;
  /** The position of the first missed key. A snapshot has none. */
  readonly from: number | undefined;
  isBegun: boolean;
}

/** One view on one page. If it cannot take the shared frames, it remembers a position in the missed keys. */
export class Subscription {
  readonly viewer: Stream;
  readonly feeds: Feeds;
  /** The JSON of the view's name. */
  readonly name: string;
  readonly selection: string;
  readonly requestedMs: number;
  #needsSnapshot = false;
  /** The missed keys of the selection, which are set when the viewer is admitted. */
  #missed!: MissedKeys;
  /** The position of the first missed key that no pass has taken yet. */
  #missedFrom: number | undefined;
  #pass: Pass | undefined;
  /** The time and the state of the last frame that has left the page complete. */
  #timeMs = 0;
  #stale = true;

  constructor(viewer: Stream, name: string, { feeds, id }: { feeds: Feeds; id: string }) {
    this.viewer = viewer;
    this.feeds = feeds;
    this.name = utf8Of(JSON.stringify(name));
    this.selection = id;
    this.requestedMs = feeds.clock.monotonicMs();
  }

  /** Whether the viewer needs frames of its own. */
  get isBehind(): boolean {
    return this.#needsSnapshot || this.#missedFrom !== undefined || this.#pass !== undefined;
  }

  get isInStep(): boolean {
    return !this.viewer.isFull && !this.isBehind;
  }

  sendShared(bytes: Buffer, { timeMs, stale }: RowsFrame): void {
    this.#timeMs = timeMs;
    this.#stale = stale;
    this.viewer.write(bytes);
  }

  sendSnapshot(missed: MissedKeys): void {
    this.#missed = missed;
    this.#needsSnapshot = true;
    this.#missedFrom = undefined;
    this.#pass = undefined;
    this.viewer.wake();
  }

  /** The viewer misses the keys that are added next. Returns the first position that it needs, if a snapshot is not due anyway. */
  miss(): number | undefined {
    this.#checkMissed();
    if (!this.#needsSnapshot) this.#missedFrom ??= this.#missed.end;
    this.viewer.wake();
    return this.#pass?.from ?? this.#missedFrom;
  }

  /** The next slice for a viewer that is behind. */
  nextFrame(): Buffer {
    this.#checkMissed();
    const pass = (this.#pass ??= this.#beginPass());
    const isSnapshot = pass.from === undefined;
    const set: string[] = [];
    const deleted: string[] = [];
    for (let length = 0; length < SLICE_LENGTH;) {
      const next = pass.ids.next();
      if (next.done === true || pass.idsLeft-- === 0) {
        this.#pass = undefined;
        this.#timeMs = pass.timeMs;
        this.#stale = pass.stale;
        break;
      }
      const json = this.feeds.rows.get(next.value, this.selection)?.json;
      if (json !== undefined) set.push(json);
      else if (!isSnapshot) deleted.push(next.value);
      length += (json ?? next.value).length;
    }
    const reset = isSnapshot && !pass.isBegun;
    const more = isSnapshot && this.#pass !== undefined;
    pass.isBegun = true;
    const frame = { timeMs: this.#timeMs, stale: this.#stale, reset, more, set, deleted };
    return rowsFrame(this.name, frame);
  }

  /** A snapshot replaces missed keys that were deleted for lack of memory. */
  #checkMissed(): void {
    if ((this.#pass?.from ?? this.#missedFrom ?? Infinity) >= this.#missed.first) return;
    this.#needsSnapshot = true;
    this.#missedFrom = undefined;
    if (this.#pass?.from !== undefined) this.#pass = undefined;
  }

  #beginPass(): Pass {
    const { rows, clock, isStale: stale } = this.feeds;
    const [missed, from] = [this.#missed, this.#missedFrom];
    this.#missedFrom = undefined;
    this.#needsSnapshot = false;
    const begun = { isBegun: false, timeMs: clock.monotonicMs(), stale };
    if (from !== undefined && missed.countFrom(from) <= rows.size + MISSED_EXTRA_MAX)
      return { ...begun, from, ids: missed.between(from, missed.end), idsLeft: Infinity };
    const ids = rows.ids(this.selection);
    return { ...begun, from: undefined, ids: ids.keys(), idsLeft: ids.size };
  }
}
