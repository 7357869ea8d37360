/** The page's two connections: the state of the demo, and the live views of the sales and the drivers. */
import { watchLive, type LiveRows as View, type LiveViews } from "moldau/browser";
import type { LiveRows, Sample, ShopState } from "../shop-state.ts";
import { STALE_MS, type Moment, type Rows } from "./moment.ts";
import { duration } from "./words.ts";

const HISTORY_MS = 120_000;
const RECONNECT_MS = 1000;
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
  followState(redraw);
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

function followState(onChange: () => void): void {
  const events = new EventSource("/api/state");
  events.addEventListener("history", ({ data }) => {
    history = JSON.parse(data) as Sample[];
  });
  events.addEventListener("state", ({ data }) => {
    state = JSON.parse(data) as ShopState;
    receivedMs = performance.now();
    isOpen = true;
    const { sample, atMs } = state;
    if (sample !== null && sample.atMs > (history.at(-1)?.atMs ?? 0)) {
      history = [...history.filter((old) => old.atMs > atMs - HISTORY_MS), sample];
    }
    onChange();
  });
  // EventSource would give up for good after an answer with an error.
  events.addEventListener("error", () => {
    events.close();
    isOpen = false;
    onChange();
    setTimeout(() => followState(onChange), RECONNECT_MS);
  });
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
