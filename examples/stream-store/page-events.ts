/** Sends the shop's measurements as server-sent events. */
import type { ServerResponse } from "node:http";
import { watchLive, type LiveViews, type LiveWatch } from "moldau/browser";
import type { ShopWindow } from "./measuring/shop-window.ts";
import { summaryOf } from "./measuring/summary.ts";
import type { LiveRows } from "./shop-state.ts";

const SUMMARY_EVERY_MS = 500;

type Send = (event: string, value: unknown) => void;

/**
 * Returns the route for summaries. From its first request on, it watches the live views as a page does. All requests share
 * that watch, because a new one would wait for its rows while the brokers are down.
 */
export function summaryRoute(
  window: ShopWindow,
  stopping: AbortSignal,
): (response: ServerResponse) => void {
  let views: LiveViews<LiveRows> = {};
  let watch: LiveWatch | undefined;
  return (response) => {
    const url = `http://127.0.0.1:${response.req.socket.localPort}/api/live`;
    watch ??= watchLive<LiveRows>(url, (changed) => (views = changed), { signal: stopping });
    const send = startEvents(response);
    repeat(response, SUMMARY_EVERY_MS, () => {
      const view = summaryOf(window, views);
      if (view !== undefined) send("view", view);
      send("drivers", [...(views.drivers?.rows.values() ?? [])]);
    });
  };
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
