/** The HTTP server of the shop: accepts orders and sends events to the page. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { sendLive } from "moldau/live";
import { catalog, priceOf } from "./catalog.ts";
import type { LiveViews } from "./live-views.ts";
import type { ShopWindow } from "./measuring/shop-window.ts";
import type { Action } from "./messages.ts";
import type { OrderDesk } from "./order-desk.ts";
import { servePage } from "./page-files.ts";
import { regions, type Order, type Region } from "./topics.ts";

const BODY_MAX = 10_000;
const QUANTITY_MAX = 99;

export interface ShopServerOptions {
  readonly desk: OrderDesk;
  readonly window: ShopWindow;
  readonly views: LiveViews;
  readonly sendSummaries: (response: ServerResponse) => void;
  /** Called for each action on the page. */
  readonly onAction: (action: Action) => void;
  /** Queues the dead letters of `payments`, and resolves with their number. */
  readonly rerun: () => Promise<number>;
}

export function shopServer(options: ShopServerOptions): Server {
  return createServer((request, response) => {
    answer(options, request, response).catch((thrown: unknown) => {
      const message = thrown instanceof Error ? thrown.message : String(thrown);
      if (response.headersSent) response.end();
      else reply(response, 400, { message });
    });
  });
}

async function answer(
  { desk, window, views, sendSummaries, onAction, rerun }: ShopServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { method = "GET", url = "/" } = request;
  const { pathname } = new URL(url, "http://shop");
  if (isFromOtherSite(request)) {
    return reply(response, 403, { message: "Pages of other sites cannot use the shop." });
  }
  if (method === "POST") {
    const body = await bodyOf(request);
    if (pathname === "/api/orders") {
      const { region, item, quantity } = orderOf(body);
      return reply(response, 202, desk.place(region, item, quantity));
    }
    if (pathname === "/api/poison-orders") {
      const { region, item, quantity } = orderOf(body);
      return reply(response, 202, desk.place(region, item, quantity, true));
    }
    if (pathname === "/api/rerun") return reply(response, 202, { letters: await rerun() });
    if (pathname === "/api/actions") {
      onAction(actionOf(body));
      return reply(response, 202, {});
    }
  }
  if (pathname === "/api/catalog") return reply(response, 200, { catalog, regions });
  if (pathname === "/api/state") return reply(response, 200, window.state());
  if (pathname === "/api/history") return reply(response, 200, window.history);
  if (pathname === "/api/live") return sendLive(response, views);
  if (pathname === "/api/events") return sendSummaries(response);
  return servePage(pathname, response);
}

/** Whether another site sent the request, or used another host name. Links to the page are allowed. */
function isFromOtherSite({ headers, method, url }: IncomingMessage): boolean {
  const { host = "", origin } = headers;
  if (!/^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d+)?$/.test(host)) return true;
  if (origin !== undefined && origin !== `http://${host}`) return true;
  const site = headers["sec-fetch-site"];
  const isNavigation = method === "GET" && url === "/" && headers["sec-fetch-mode"] === "navigate";
  return site !== undefined && site !== "same-origin" && site !== "none" && !isNavigation;
}

const switches: ReadonlySet<string> = new Set([
  "stop-payments",
  "start-payments",
  "add-payments",
  "remove-payments",
  "register-vouchers",
  "replay",
  "kill-brokers",
]);

function actionOf(body: object): Action {
  const { kind, isOn, perSecond, id } = body as Readonly<Record<string, unknown>>;
  if (typeof kind === "string" && switches.has(kind)) return { kind } as Action;
  const isToggle = kind === "slow-gateway" || kind === "gateway-outage" || kind === "black-friday";
  if (isToggle && typeof isOn === "boolean") return { kind, isOn };
  if (kind === "kill-broker" && Number.isInteger(id)) return { kind, id: Number(id) };
  if (kind === "traffic" && Number.isFinite(perSecond)) {
    return { kind, perSecond: Number(perSecond) };
  }
  throw new Error("unknown action");
}

function orderOf(body: object): { region: Region; item: string; quantity: number } {
  const { region, item, quantity } = body as Partial<Record<keyof Order, unknown>>;
  const known = regions.find((one) => one === region);
  if (known === undefined) throw new Error(`unknown region; use one of ${regions.join(", ")}`);
  if (typeof item !== "string" || priceOf(item) === undefined) {
    throw new Error("unknown item");
  }
  if (!Number.isInteger(quantity) || Number(quantity) < 1 || Number(quantity) > QUANTITY_MAX) {
    throw new Error(`the quantity must be a whole number from 1 to ${QUANTITY_MAX}`);
  }
  return { region: known, item, quantity: Number(quantity) };
}

async function bodyOf(request: IncomingMessage): Promise<object> {
  let text = "";
  for await (const chunk of request) {
    text += String(chunk);
    if (text.length > BODY_MAX) throw new Error("the request is too large");
  }
  const value: unknown = JSON.parse(text);
  if (typeof value !== "object" || value === null)
    throw new Error("the request must be a JSON object");
  return value;
}

function reply(response: ServerResponse, status: number, value: unknown): void {
  response.writeHead(status, { "content-type": "application/json", "cache-control": "no-store" });
  response.end(JSON.stringify(value));
}
