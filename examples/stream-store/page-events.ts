/** Sends the shop's measurements as server-sent events. */
import type { ServerResponse } from "node:http";
import type { Kafka } from "moldau/client";
import type { ShopWindow } from "./measuring/shop-window.ts";
import { summaryOf } from "./measuring/summary.ts";
import { dailyRevenue, driverLocations, sales, type Location, type Sales } from "./topics.ts";

const STATE_EVERY_MS = 250;
const SUMMARY_EVERY_MS = 500;

type Send = (event: string, value: unknown) => void;

export function sendStates(response: ServerResponse, window: ShopWindow): void {
  const send = startEvents(response);
  send("history", window.history);
  repeat(response, STATE_EVERY_MS, () => send("state", window.state()));
}

export async function sendSummaries(
  response: ServerResponse,
  window: ShopWindow,
  kafka: Kafka,
): Promise<void> {
  const send = startEvents(response);
  const closed = new AbortController();
  response.on("close", () => closed.abort());
  const figures = new Map<string, Sales>();
  const drivers = new Map<string, Location>();
  let today: Parameters<typeof summaryOf>[2];
  repeat(response, SUMMARY_EVERY_MS, () => {
    const view = summaryOf(window, figures, today);
    if (view !== undefined) send("view", view);
    send("drivers", [...drivers.values()]);
  });
  const options = { from: { last: 1000 }, onDecodeError: "skip", signal: closed.signal } as const;
  for await (const record of kafka.consume([sales, dailyRevenue, driverLocations], options)) {
    if (record.topic === "shop.driver-locations") drivers.set(record.value.driver, record.value);
    else if (record.topic === "shop.daily-revenue")
      today = { ...record.value, revenue: record.value.value ?? 0 };
    else if (record.value !== null) figures.set(record.key ?? "", record.value);
  }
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
