/** The page's two sources: the state of the demo, and the live views of the sales and the drivers. */
import { watchLive, type LiveRows as View, type LiveViews } from "moldau/browser";
import type { LiveRows, Sample, ShopState } from "../shop-state.ts";
import { STALE_MS, type Moment, type Rows } from "./moment.ts";
import { duration } from "./words.ts";

const HISTORY_MS = 120_000;
const STATE_EVERY_MS = 250;
/** After this time without a state, the page may have missed a sample. */
const GAP_MS = 2000;
const RECONNECT_MS = 1000;
const REQUEST_TIMEOUT_MS = 30_000;
/** Without news, the page is drawn this often, so that ages advance. */
const TICK_MS = 500;

let state: ShopState | undefined;
let history: Sample[] = [];
let receivedMs = 0;
let isOpen = false;
let views: LiveViews<LiveRows> = {};
/** When the rows of each view arrived. A view that only turns stale keeps its rows. */
const arrivedMs = new WeakMap<object, number>();

/** Calls `draw` with each state, and `drawDrivers` as soon as the live views change. */
export function connect(
  draw: (moment: Moment) => void,
  drawDrivers: (drivers: Rows<LiveRows["drivers"]>["rows"]) => void,
): void {
  const redraw = (): void => {
    if (state !== undefined && !document.hidden) draw(momentOf(state));
  };
  void followState(redraw);
  void watchLive<LiveRows>("/api/live", (received) => {
    views = received;
    for (const { rows } of Object.values(received)) {
      if (!arrivedMs.has(rows)) arrivedMs.set(rows, performance.now());
    }
    if (received.drivers !== undefined) drawDrivers(received.drivers.rows);
  });
  setInterval(() => {
    if (performance.now() - receivedMs >= TICK_MS) redraw();
  }, TICK_MS);
}

/** A stream of its own would take one of the browser's six connections in each tab, so the page asks again and again. */
async function followState(onChange: () => void): Promise<never> {
  for (;;) {
    const askedMs = performance.now();
    if (!document.hidden) {
      isOpen = await readState().then(
        () => true,
        () => false,
      );
      onChange();
    }
    const pauseMs = askedMs + (isOpen ? STATE_EVERY_MS : RECONNECT_MS) - performance.now();
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

async function readState(): Promise<void> {
  const newest = await get<ShopState>("/api/state");
  const hasGap = !isOpen || performance.now() - receivedMs >= GAP_MS;
  if (hasGap) history = await get<Sample[]>("/api/history");
  state = newest;
  receivedMs = performance.now();
  const { sample, atMs } = state;
  if (sample !== null && sample.atMs > (history.at(-1)?.atMs ?? 0)) {
    history = [...history.filter((old) => old.atMs > atMs - HISTORY_MS), sample];
  }
}

async function get<T>(path: string): Promise<T> {
  const response = await fetch(path, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
  if (!response.ok) throw new Error(`${path} has answered with status ${response.status}`);
  return (await response.json()) as T;
}

function momentOf(newest: ShopState): Moment {
  const silentMs = performance.now() - receivedMs;
  const isConnected = isOpen && silentMs < STALE_MS;
  const rowsOf = <Value>(view: View<Value> | undefined): Rows<Value> | undefined => {
    if (view === undefined) return undefined;
    if (!view.stale && isConnected) return { rows: view.rows, age: undefined };
    return {
      rows: view.rows,
      age: `${duration(performance.now() - (arrivedMs.get(view.rows) ?? 0))} ago`,
    };
  };
  const live = {
    sales: rowsOf(views.sales),
    today: rowsOf(views.today),
    drivers: rowsOf(views.drivers),
  };
  return { state: newest, history, live, nowMs: newest.atMs + silentMs, isConnected };
}
