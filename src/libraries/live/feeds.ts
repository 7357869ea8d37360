import type { Clock, Timer } from "../../common/platform/clock.ts";
import { rowsFrame, waitingFrame, type RowsFrame } from "./frames.ts";
import { MissedKeys } from "./missed-keys.ts";
import { Rows, type Row } from "./rows.ts";
import { ALL } from "./selection.ts";
import type { Subscription } from "./subscription.ts";

const FLUSH_MS = 100;
const HEARTBEAT_MS = 5_000;
/** A view is stale if it is not current as of this long ago. A new viewer waits as long for a current snapshot. */
const STALE_MS = 5_000;
/** Larger changes are sent in slices, because each stalled viewer keeps its last frame in memory. */
const SHARED_FRAME_BYTES_MAX = 256 * 1024;
/** Missed keys may take this share of the memory that the rows leave. */
const MISSED_SHARE = 1 / 8;
/** A socket that was full for a shorter time may belong to a quick viewer. */
const FULL_MS_MIN = 1_000;

/** The viewers of one selection. They share the bytes of each frame. */
interface Feed {
  readonly selection: string;
  readonly subscriptions: Set<Subscription>;
  /** The keys that have changed, entered or left since the last frame. No other key is ever in a frame of changes. */
  readonly changed: Set<string>;
  readonly missed: MissedKeys;
  sentMs: number;
}

/** The rows that a view serves, and the viewers of each selection. */
export class Feeds {
  readonly clock: Clock;
  rows = new Rows();
  isLoaded = false;
  isClosed = false;
  /** The rows have everything that was committed before this monotonic time. */
  currentAsOfMs = -Infinity;
  viewers = 0;
  readonly #maxBytes: number;
  readonly #probeSoon: () => void;
  readonly #feeds = new Map<string, Feed>();
  readonly #changed = new Set<Feed>();
  /** The viewers without a snapshot, in the order of their requests. */
  readonly #waiting = new Set<Subscription>();
  #missedBytes = 0;
  #wasStale = true;
  #flush: Timer | undefined;

  constructor(clock: Clock, maxBytes: number, probeSoon: () => void) {
    this.clock = clock;
    this.#maxBytes = maxBytes;
    this.#probeSoon = probeSoon;
  }

  get isStale(): boolean {
    return this.clock.monotonicMs() - this.currentAsOfMs >= STALE_MS;
  }

  add(subscription: Subscription): void {
    this.viewers++;
    this.#waiting.add(subscription);
    this.#probeSoon();
  }

  delete(subscription: Subscription): void {
    this.viewers--;
    if (this.#waiting.delete(subscription)) return;
    const feed = this.#feeds.get(subscription.selection)!;
    feed.subscriptions.delete(subscription);
    if (feed.subscriptions.size > 0) return;
    this.#feeds.delete(feed.selection);
    this.#missedBytes -= feed.missed.bytes;
  }

  /** Gives up the served rows if those of a new reading need their memory. Pages keep theirs, and wait for the next snapshot. */
  makeRoomFor(rows: Rows): void {
    if (rows === this.rows || this.rows.bytes === 0) return;
    if (rows.bytes + rows.deletionBytes + this.rows.deletionBytes <= this.#freeBytes) return;
    for (const { viewer } of this.#admitted()) viewer.end();
    this.rows = new Rows();
    this.isLoaded = false;
  }

  /** Serves these rows from now on. If they are of a new reading, all viewers get new snapshots. */
  serve(rows: Rows, currentAsOfMs: number): void {
    this.currentAsOfMs = currentAsOfMs;
    this.isLoaded = true;
    if (rows !== this.rows) {
      this.rows = rows;
      rows.onChange = (id, before, after) => this.#noteChange(id, before, after);
      for (const feed of this.#feeds.values()) {
        feed.changed.clear();
        for (const subscription of feed.subscriptions) subscription.sendSnapshot(feed.missed);
      }
    }
    if (this.isStale !== this.#wasStale) this.tick();
    else this.#admit();
  }

  /** Call this once a second. */
  tick(): void {
    const nowMs = this.clock.monotonicMs();
    const { isStale } = this;
    const isNews = isStale !== this.#wasStale;
    this.#wasStale = isStale;
    for (const feed of this.#feeds.values())
      if (isNews || nowMs - feed.sentMs >= HEARTBEAT_MS) this.#send(feed);
    this.#admit();
    for (const { viewer } of this.#waiting)
      if (nowMs - viewer.writtenMs >= HEARTBEAT_MS) viewer.write(waitingFrame(nowMs));
    for (const { viewer } of [...this.#waiting, ...this.#admitted()])
      if (viewer.isServerClosing()) viewer.end();
    this.#limitUnsent(nowMs);
  }

  close(): void {
    this.isClosed = true;
    this.#flush?.cancel();
    for (const { viewer } of [...this.#waiting, ...this.#admitted()]) viewer.end();
    this.rows = new Rows();
    this.currentAsOfMs = -Infinity;
  }

  get #freeBytes(): number {
    return Math.max(0, this.#maxBytes - this.rows.bytes);
  }

  #admitted(): Subscription[] {
    return [...this.#feeds.values()].flatMap((feed) => [...feed.subscriptions]);
  }

  /** Disconnects the viewers that have been stalled longest, if their last frames do not fit. */
  #limitUnsent(nowMs: number): void {
    const stalled = this.#admitted()
      .map(({ viewer }) => viewer)
      .filter((viewer) => viewer.isFull && nowMs - viewer.writtenMs >= FULL_MS_MIN)
      .sort((a, b) => b.writtenMs - a.writtenMs);
    let leftBytes = this.#freeBytes - this.rows.deletionBytes - this.#missedBytes;
    for (const viewer of new Set(stalled)) {
      leftBytes -= viewer.unsentBytes;
      if (leftBytes < 0 && viewer.unsentBytes > 0) viewer.end();
    }
  }

  /** Deletes the oldest missed keys, so the viewers that are furthest behind get a snapshot. */
  #limitMissed(): void {
    const maxBytes = this.#freeBytes * MISSED_SHARE;
    while (this.#missedBytes > maxBytes) {
      const { missed } = this.#feeds
        .values()
        .reduce((a, b) => (b.missed.bytes > a.missed.bytes ? b : a));
      this.#missedBytes -= missed.bytes;
      missed.deleteBefore(Math.ceil((missed.first + missed.end) / 2));
      this.#missedBytes += missed.bytes;
    }
  }

  /** A snapshot waits for a probe that began after its request, so that users see their own writes. */
  #admit(): void {
    if (!this.isLoaded) return;
    const nowMs = this.clock.monotonicMs();
    for (const subscription of this.#waiting) {
      const { selection, requestedMs } = subscription;
      if (requestedMs >= this.currentAsOfMs && nowMs - requestedMs < STALE_MS) return;
      // Pending deletions may name keys that left the selection before this viewer came.
      const shared = this.#feeds.get(selection);
      if (shared !== undefined && shared.changed.size > 0) this.#send(shared);
      const feed = this.#feeds.get(selection) ?? {
        selection,
        subscriptions: new Set(),
        changed: new Set(),
        missed: new MissedKeys(),
        sentMs: nowMs,
      };
      this.#feeds.set(selection, feed);
      this.#waiting.delete(subscription);
      feed.subscriptions.add(subscription);
      subscription.sendSnapshot(feed.missed);
    }
  }

  #noteChange(id: string, before: Row | undefined, after: Row | undefined): void {
    this.#note(ALL, id);
    this.#note(id, id);
    if (before?.channel !== undefined) this.#note(before.channel, id);
    if (after?.channel !== undefined) this.#note(after.channel, id);
  }

  #note(selection: string, id: string): void {
    const feed = this.#feeds.get(selection);
    if (feed === undefined) return;
    feed.changed.add(id);
    this.#changed.add(feed);
    this.#flush ??= this.clock.setTimer(FLUSH_MS - (this.clock.monotonicMs() % FLUSH_MS), () => {
      this.#flush = undefined;
      for (const one of this.#changed) if (one.changed.size > 0) this.#send(one);
      this.#changed.clear();
    });
  }

  /** Without changes the frame is a heartbeat. */
  #send(feed: Feed): void {
    const set: string[] = [];
    const deleted: string[] = [];
    let frameBytes = 0;
    for (const id of feed.changed) {
      const json = this.rows.get(id, feed.selection)?.json;
      if (json === undefined) deleted.push(id);
      else set.push(json);
      frameBytes += (json ?? id).length;
    }
    feed.sentMs = this.clock.monotonicMs();
    const frame: RowsFrame = { timeMs: feed.sentMs, stale: this.isStale, set, deleted };
    // Routes may give one selection different names.
    const byName = new Map<string, Buffer>();
    let firstMissed = Infinity;
    for (const subscription of feed.subscriptions) {
      if (!subscription.isInStep || frameBytes > SHARED_FRAME_BYTES_MAX) {
        firstMissed = Math.min(firstMissed, subscription.miss() ?? Infinity);
        continue;
      }
      let bytes = byName.get(subscription.name);
      if (bytes === undefined)
        byName.set(subscription.name, (bytes = rowsFrame(subscription.name, frame)));
      subscription.sendShared(bytes, frame);
    }
    this.#keepMissed(feed, firstMissed);
    feed.changed.clear();
  }

  #keepMissed({ missed, changed, subscriptions }: Feed, first: number): void {
    // A write may have ended the last stream, and so the feed.
    if (subscriptions.size === 0) return;
    this.#missedBytes -= missed.bytes;
    missed.deleteBefore(Math.min(first, missed.end));
    if (first < Infinity) missed.add(changed);
    this.#missedBytes += missed.bytes;
    this.#limitMissed();
  }
}
