/** The rows of one watch, and the calls of the page's function. */
import { report } from "./page.ts";
import type { Frame } from "./parse-frame.ts";
import type { LiveRowKey, LiveRows, LiveViews } from "./types.ts";

/** A view is stale if its newest frame left the server this long ago. */
const STALE_MS = 10_000;

interface View {
  readonly digest: string;
  rows?: Map<LiveRowKey, unknown>;
  /** A snapshot that is not complete yet. */
  loading?: Map<LiveRowKey, unknown> | undefined;
  /** The time at which the rows become stale, by the page's clock. */
  staleAtMs: number;
  /** The object that the page has got. Its rows are copied before they change. */
  shown?: LiveRows;
  /** Whether the current stream has sent a whole snapshot. */
  isLoaded?: boolean;
}

export class Views {
  readonly #onChange: (views: LiveViews) => unknown;
  #views = new Map<string, View>();

  constructor(onChange: (views: LiveViews) => unknown) {
    this.#onChange = onChange;
  }

  get isEmpty(): boolean {
    return this.#views.size === 0;
  }

  /** Whether a snapshot has begun and is not complete. */
  get isLoading(): boolean {
    return [...this.#views.values()].some((view) => view.loading);
  }

  /** Whether the current stream has sent all its snapshots. */
  get isLoaded(): boolean {
    return [...this.#views.values()].every((view) => view.isLoaded);
  }

  /** `clockOffsetMs` turns the time of a frame into that of the page's clock. Returns whether the frame has left a view complete. */
  apply(frame: Frame, clockOffsetMs: number): boolean {
    const view = frame.view === undefined ? undefined : this.#views.get(frame.view);
    if (view === undefined) return false;
    if (frame.reset === true) view.loading = new Map();
    let rows = view.loading ?? view.rows;
    if (rows === undefined) return false;
    if (rows === view.shown?.rows && (frame.set ?? frame.delete) !== undefined)
      rows = new Map(rows);
    for (const [key, value] of frame.set ?? []) rows.set(key, value);
    for (const key of frame.delete ?? []) rows.delete(key);
    if (frame.more === true) return false;
    view.rows = view.loading && view.rows ? reuse(view.rows, rows) : rows;
    view.loading = undefined;
    view.isLoaded = true;
    view.staleAtMs = frame.stale === true ? -Infinity : frame.time + clockOffsetMs + STALE_MS;
    return true;
  }

  /**
   * Keeps only the rows whose selection is the same as before, because another user may have logged in. Each other view
   * is empty before it is missing, because a page that skips missing views would leave their rows on the screen.
   */
  select(selected: readonly [name: string, digest: string][]): void {
    const digests = new Map(selected);
    const kept = new Map<string, View>();
    for (const [name, view] of this.#views) {
      view.loading = undefined;
      view.isLoaded = false;
      if (digests.get(name) === view.digest) kept.set(name, view);
      else if (view.rows !== undefined) Object.assign(view, { rows: new Map(), staleAtMs: -1 });
    }
    const hasDropped = [...this.#views].some(([name, { rows }]) => rows && !kept.has(name));
    this.show();
    this.#views = new Map(
      selected.map(([name, digest]) => [name, kept.get(name) ?? { digest, staleAtMs: -1 }]),
    );
    this.show(hasDropped);
  }

  show(hasChanged = false): void {
    const shown: [string, LiveRows][] = [];
    for (const [name, view] of this.#views) {
      const { rows } = view;
      if (rows === undefined) continue;
      const stale = performance.now() >= view.staleAtMs;
      if (view.shown?.rows !== rows || view.shown.stale !== stale) {
        view.shown = { rows, stale };
        hasChanged = true;
      }
      shown.push([name, view.shown]);
    }
    if (!hasChanged) return;
    try {
      this.#onChange(Object.fromEntries(shown));
    } catch (error) {
      // As after an error in an event listener, the page gets the next change.
      report(error);
    }
  }
}

/** Puts the former values into a snapshot where they are equal, and returns the former rows if all are. */
function reuse<Key>(former: Map<Key, unknown>, snapshot: Map<Key, unknown>): Map<Key, unknown> {
  let isSame = former.size === snapshot.size;
  for (const [key, value] of snapshot) {
    if (isEqual(former.get(key), value)) snapshot.set(key, former.get(key));
    else isSame = false;
  }
  return isSame ? former : snapshot;
}

function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== "object" || typeof b !== "object" || !a || !b) return a === b;
  const [ofA, ofB] = [Object.entries(a), Object.entries(b)];
  if (Array.isArray(a) !== Array.isArray(b) || ofA.length !== ofB.length) return false;
  return ofA.every(([name, value], at) => name === ofB[at]![0] && isEqual(value, ofB[at]![1]));
}
