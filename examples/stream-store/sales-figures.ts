/** Calculates sales figures from events. The live analysis and replays use the same code. */
import type { Meta, WindowResult } from "moldau/streams";
import { TIME_ZONE, type DaySales, type FraudAlert, type Order, type Sales } from "./topics.ts";

const MINUTE_MS = 60_000;
const MINUTES_MAX = 30;
/** The catalog has fewer items, but other programs may write orders too. */
const ITEMS_MAX = 100;

/** An order, or else a fraud alert. */
export interface SalesEvent {
  /** The shop may send an order twice. The repeated event has the same id. */
  readonly id: string;
  readonly order: Order | null;
  /** The topic and partition, as a key of `Sales.offsets`. */
  readonly place: string;
  readonly offset: number;
}

export function salesEvent(
  value: Order | FraudAlert,
  { topic, partition, offset = 0 }: Pick<Meta<unknown>, "topic" | "partition" | "offset">,
): SalesEvent {
  const place = `${topic}-${partition}`;
  if ("id" in value) return { id: value.id, order: value, place, offset };
  return { id: `alert-${value.orderId}`, order: null, place, offset };
}

export function noSales(): Sales {
  const none = { orders: 0, revenue: 0 };
  const byRegion = { EU: none, US: none, Africa: none };
  return { ...none, byRegion, minutes: [], bestSellers: [], alerts: 0, offsets: {} };
}

export function addToSales(sales: Sales, { order, place, offset }: SalesEvent): Sales {
  const offsets = { ...sales.offsets, [place]: Math.max(sales.offsets[place] ?? 0, offset + 1) };
  if (order === null) return { ...sales, alerts: sales.alerts + 1, offsets };
  const { region, item, amount, quantity } = order;
  const { orders, revenue } = sales.byRegion[region];
  const startMs = Math.floor(order.placedMs / MINUTE_MS) * MINUTE_MS;
  const minute = sales.minutes.find((one) => one.startMs === startMs);
  const seller = sales.bestSellers.find((one) => one.item === item);
  return {
    orders: sales.orders + 1,
    revenue: sales.revenue + amount,
    byRegion: { ...sales.byRegion, [region]: { orders: orders + 1, revenue: revenue + amount } },
    minutes: sales.minutes
      .filter((one) => one !== minute)
      .concat({ startMs, orders: (minute?.orders ?? 0) + 1 })
      .sort((a, b) => a.startMs - b.startMs)
      .slice(-MINUTES_MAX),
    bestSellers: sales.bestSellers
      .filter((one) => one !== seller)
      .concat({ item, quantity: (seller?.quantity ?? 0) + quantity })
      .sort((a, b) => b.quantity - a.quantity || a.item.localeCompare(b.item))
      .slice(0, ITEMS_MAX),
    alerts: sales.alerts,
    offsets,
  };
}

type Revenue = DaySales["byRegion"];

export function noRevenue(): Revenue {
  return { EU: 0, US: 0, Africa: 0 };
}

export function addToRevenue(revenue: Revenue, { region, amount }: Order): Revenue {
  return { ...revenue, [region]: revenue[region] + amount };
}

export function noDay(): DaySales {
  return { start: 0, end: 0, timeZone: TIME_ZONE, revenue: 0, byRegion: noRevenue() };
}

/** A late order of yesterday must not replace the sales of today. */
export function newerDay(day: DaySales, update: WindowResult<Revenue | null>): DaySales {
  const { start, end, value: byRegion } = update;
  if (start < day.start || byRegion === null) return day;
  const revenue = Object.values(byRegion).reduce((sum, amount) => sum + amount);
  return { start, end, timeZone: TIME_ZONE, revenue, byRegion };
}
