/** Sends the shop's measurements as server-sent events. */
import type { ServerResponse } from "node:http";
import { watchLive, type LiveViews } from "moldau/browser";
import type { ShopWindow } from "./measuring/shop-window.ts";
import { summaryOf } from "./measuring/summary.ts";
import type { LiveRows } from "./shop-state.ts";

const STATE_EVERY_MS = 250;
const SUMMARY_EVERY_MS = 500;

type Send = (event: string, value: unknown) => void;

export function sendStates(response: ServerResponse, window: ShopWindow): void {
  const send = startEvents(response);
  send("history", window.history);
  repeat(response, STATE_EVERY_MS, () => send("state", window.state()));
}

/** Reads the live views from the shop's own address, as a page does. */
export function sendSummaries(response: ServerResponse, window: ShopWindow, liveUrl: string): void {
  const send = startEvents(response);
  let views: LiveViews<LiveRows> = {};
  const watch = watchLive<LiveRows>(liveUrl, (changed) => (views = changed));
  response.on("close", watch.stop);
  repeat(response, SUMMARY_EVERY_MS, () => {
    const view = summaryOf(window, views);
    if (view !== undefined) send("view", view);
    send("drivers", [...(views.drivers?.rows.values() ?? [])]);
  });
}

function startEvents(response: ServerResponse): Send {
  response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
  return (event, value) => response.write(`event: ${event}\ndata: ${JSON.stringify(value)}\n\n`);
}

/** Each event replaces the one before it, so a browser that does not keep up skips some. */
function repeat(response: ServerResponse, everyMs: number, send: () => void): void {
  send();
  const timer = setInterval(() => response.writableNeedDrain || send(), everyMs);
  response.on("close", () => clearInterval(timer));
}
