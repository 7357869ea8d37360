import { createHash } from "node:crypto";
import { invalidArgument } from "../client/options/options.ts";
import { sharedByCopies } from "../../common/core/package-copies.ts";
import type { Clock, Timer } from "../../common/platform/clock.ts";
import { inNextTurn } from "../../common/platform/next-turn.ts";
import type { Random } from "../../common/platform/random.ts";
import type { Feeds } from "./feeds.ts";
import { helloFrame } from "./frames.ts";
import type { LiveSelection, LiveSelections } from "./selection.ts";
import { SLICE_LENGTH, Subscription } from "./subscription.ts";

/** A viewer whose socket stays full this long is disconnected. */
const STALL_MS = 30_000;
/** A stream ends earlier by up to this share of its time, so that pages which came together do not return together. */
const LIFE_JITTER = 0.2;

/** The view and the rows that a {@link LiveSelection} stands for. They are kept apart, so that a selection which is sent as JSON shows nothing. */
export interface Selected {
  /** The result of {@link identityOf}. */
  readonly view: string;
  readonly id: string;
  readonly feeds: Feeds;
  readonly random: Random;
}

/** A bundler may give a route another copy of this module than the one that has created the view. */
const selected = sharedByCopies("live-selections", new WeakMap<object, Selected>());

export function newSelection(kind: LiveSelection["kind"], what: Selected): LiveSelection {
  const selection = { kind };
  selected.set(selection, what);
  return selection;
}

/** The selections of a page, by name. */
export type Page = readonly (readonly [name: string, selected: Selected])[];

export function pageOf(selections: LiveSelections): Page {
  const remedy = "Name each view and choose its rows, as in { sales: sales.all() }.";
  // A view or a promise has no entries, and would silently select nothing.
  if (Object.getPrototypeOf(Object.getPrototypeOf(selections) ?? Object.prototype) !== null)
    throw invalidArgument({ message: "the selections must be a plain object", remedy });
  return Object.entries(selections)
    .filter(([, selection]) => selection !== undefined)
    .map(([name, selection]) => {
      const found = selected.get(selection!);
      if (found !== undefined) return [name, found] as const;
      const message = `"${name}" is not the result of a view's all(), key() or channel()`;
      throw invalidArgument({ message, remedy });
    });
}

export function isClosed(page: Page): boolean {
  return page.some(([, { feeds }]) => feeds.isClosed);
}

/** The body of a response. */
export interface Sink {
  /** Returns false if nothing more should be written before {@link Viewer.drained}. */
  write(frame: Buffer): boolean;
  /** Destroys the response if it has unsent bytes, because a stalled browser would keep it, and so the server, open. */
  end(): void;
  readonly isServerClosing: () => boolean;
}

/** The stream of a page that has at least one view. */
export class Viewer {
  isFull = false;
  writtenMs = 0;
  unsentBytes = 0;
  readonly isServerClosing: () => boolean;
  readonly #sink: Sink;
  readonly #clock: Clock;
  /** The list is empty after the stream has ended. */
  #subscriptions: Subscription[] = [];
  #life: Timer | undefined;
  #stall: Timer | undefined;
  #isAwake = false;
  #turn = 0;

  constructor(sink: Sink, page: Page, lifeMs: number) {
    const { feeds, random } = page[0]![1];
    this.#sink = sink;
    this.isServerClosing = sink.isServerClosing;
    this.#clock = feeds.clock;
    if (isClosed(page)) {
      sink.end();
      return;
    }
    const earlyMs = random.below(Math.ceil(lifeMs * LIFE_JITTER));
    this.#life = this.#clock.setTimer(lifeMs - earlyMs, () => this.end());
    this.#subscriptions = page.map(([name, what]) => new Subscription(this, name, what));
    for (const one of this.#subscriptions) one.feeds.add(one);
    this.write(helloFrame(this.#clock.monotonicMs(), digestsOf(page)));
  }

  write(frame: Buffer): void {
    if (this.isFull || this.#subscriptions.length === 0) return;
    this.writtenMs = this.#clock.monotonicMs();
    if (this.#sink.write(frame)) return;
    this.isFull = true;
    this.unsentBytes = Math.max(0, frame.length - SLICE_LENGTH);
    this.#stall = this.#clock.setTimer(STALL_MS, () => this.end());
  }

  drained(): void {
    if (!this.isFull) return;
    this.isFull = false;
    this.#stall?.cancel();
    this.wake();
  }

  /** Sends one slice in each turn of the event loop, of each view in turn, until the page has caught up. */
  wake(): void {
    if (this.#isAwake || this.isFull || !this.#subscriptions.some((one) => one.isBehind)) return;
    this.#isAwake = true;
    inNextTurn(this.#clock, () => {
      this.#isAwake = false;
      const behind = this.#subscriptions.filter((one) => one.isBehind);
      if (this.isFull || behind.length === 0) return;
      this.write(behind[this.#turn++ % behind.length]!.nextFrame());
      this.wake();
    });
  }

  end(): void {
    if (this.#subscriptions.length === 0) return;
    this.left();
    this.#sink.end();
  }

  /** The connection was closed. */
  left(): void {
    this.#life?.cancel();
    this.#stall?.cancel();
    for (const one of this.#subscriptions) one.feeds.delete(one);
    this.#subscriptions = [];
  }
}

const viewCounts = sharedByCopies("live-view-counts", new Map<string, number>());

/** Tells the views of a topic apart by the code of their callbacks, and those with equal code by the order of their creation. */
export function identityOf(topic: string, callbacks: readonly unknown[]): string {
  const code = JSON.stringify([topic, ...callbacks.map(String)]);
  viewCounts.set(code, (viewCounts.get(code) ?? 0) + 1);
  return `${code} ${viewCounts.get(code)}`;
}

/** A digest is the same on all instances. A page that gets another digest after a reconnect drops its rows at once. */
function digestsOf(page: Page): [name: string, digest: string][] {
  return page.map(([name, { view, id }]) => [name, digestOf(`${view} ${id}`)]);
}

/** One digest of all views and selections of a page. */
export function digestOfPage(page: Page): string {
  return digestOf(JSON.stringify(digestsOf(page)));
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, 22);
}
