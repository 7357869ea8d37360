/**
 * The topics of the shop with the schemas of their events. Services know only these topics, not each other. Any client can
 * write to a topic, so services validate each event and skip those that do not match the schema.
 *
 * The names of topics, groups and transactional ids begin with `shop.`, so the shop can share a cluster with others.
 */
import { json, topic } from "moldau/client";
import type { WindowResult } from "moldau/streams";
import { z } from "zod";

export const regions = ["EU", "US", "Africa"] as const;
export type Region = (typeof regions)[number];

const amount = z.int().nonnegative();
const quantity = z.int().positive();
const orderId = z.string().regex(/^order-\d{1,8}$/);
/** Optional, because other programs may write events without them. */
const headers = { source: "string?", traceparent: "string?" } as const;

export const order = z.object({
  id: orderId,
  region: z.enum(regions),
  item: z.string(),
  quantity,
  /** In cents. */
  amount,
  placedMs: z.number(),
  /** The code of the voucher that pays for the order. */
  voucher: z.string().optional(),
});
/** An order from a customer. */
export type Order = z.infer<typeof order>;

/** Partitions of `orders` for each region. */
export const PARTITIONS_PER_REGION = 2;

export const orders = topic("shop.orders", {
  key: "string",
  value: json(order),
  headers,
  partitions: regions.length * PARTITIONS_PER_REGION,
});

const payment = z.object({
  orderId,
  region: z.enum(regions),
  item: z.string(),
  quantity,
  amount,
  paidMs: z.number(),
});

export const payments = topic("shop.payments", {
  key: "string",
  value: json(payment),
  headers,
  partitions: 3,
});

const shipment = z.object({
  orderId,
  item: z.string(),
  quantity,
  /** Pieces left in stock. */
  stock: z.number(),
  shippedMs: z.number(),
});
export type Shipment = z.infer<typeof shipment>;

export const inventory = topic("shop.inventory", {
  key: "string",
  value: json(shipment),
  headers,
  partitions: 3,
});

const notification = z.object({ orderId, text: z.string() });

export const notifications = topic("shop.notifications", {
  key: "string",
  value: json(notification),
  headers,
  partitions: 3,
});

const fraudAlert = z.object({ orderId, reason: z.string(), amount });
export type FraudAlert = z.infer<typeof fraudAlert>;

/** A result has the time of its order, which is old if the shop has been closed for long. */
const KEEPS_OLD_RESULTS = { "retention.ms": -1 };

export const fraudAlerts = topic("shop.fraud-alerts", {
  key: "string",
  value: json(fraudAlert),
  headers,
  partitions: 1,
  config: KEEPS_OLD_RESULTS,
});

/** Orders that were not paid in time. */
export const unpaidOrders = topic("shop.orders-unpaid", {
  key: "string",
  value: json(order),
  headers,
  partitions: 1,
  config: KEEPS_OLD_RESULTS,
});

/** Dead letter topics of `payments` and `inventory` for events that do not match the schema. */
export const unreadableOrders = topic("shop.orders-unreadable", {
  partitions: 1,
  config: { "retention.ms": -1 },
});
export const unreadablePayments = topic("shop.payments-unreadable", {
  partitions: 1,
  config: { "retention.ms": -1 },
});

/** The orders that `payments` has given up. It runs them again from this topic, so no other service sees them twice. */
export const failedOrders = topic("shop.orders-failed", {
  partitions: 1,
  config: { "retention.ms": -1 },
});

/** Sales figures of one analysis. */
export interface Sales {
  readonly orders: number;
  /** In cents. */
  readonly revenue: number;
  readonly byRegion: Readonly<
    Record<Region, { readonly orders: number; readonly revenue: number }>
  >;
  /** Orders per minute, oldest first. */
  readonly minutes: readonly { readonly startMs: number; readonly orders: number }[];
  readonly bestSellers: readonly { readonly item: string; readonly quantity: number }[];
  readonly alerts: number;
  /** The offsets after the counted events, by topic and partition: `shop.orders-3`. */
  readonly offsets: Readonly<Record<string, number>>;
  /** Of a replay: whether the live figures at the same offsets have the same totals. */
  readonly isSameAsLive?: boolean;
}

/** Sales figures by analysis: the key is `live` or the name of a replay. */
export const sales = topic("shop.sales", {
  key: "string",
  value: json<Sales>(),
  tombstones: true,
  partitions: 1,
  config: { "cleanup.policy": "compact" },
});

/** The zone in which the shop's days begin and end. */
export const TIME_ZONE = "Europe/Prague";

/** Each change of the revenue of a day, in cents. */
export const dailyRevenue = topic("shop.daily-revenue", {
  key: "string",
  value: json<WindowResult<number | null>>(),
  partitions: 1,
  config: KEEPS_OLD_RESULTS,
});

/** The sales of a day, which lasts from `start` to `end`. Amounts are in cents. */
export interface DaySales {
  readonly start: number;
  readonly end: number;
  readonly timeZone: string;
  readonly revenue: number;
  readonly byRegion: Readonly<Record<Region, number>>;
}

/** The sales of the newest day with an order, under the key `live`. */
export const dailySales = topic("shop.daily-sales", {
  key: "string",
  value: json<DaySales>(),
  tombstones: true,
  partitions: 1,
  config: { "cleanup.policy": "compact" },
});

/** Position of a driver on a map of 1000 by 400. */
export interface Location {
  readonly driver: string;
  readonly x: number;
  readonly y: number;
  readonly isBusy: boolean;
}

export const driverLocations = topic("shop.driver-locations", {
  key: "string",
  value: json<Location>(),
  partitions: 3,
  config: { "retention.ms": 600_000 },
});

export const allTopics = [
  orders,
  payments,
  inventory,
  notifications,
  fraudAlerts,
  unpaidOrders,
  unreadableOrders,
  unreadablePayments,
  failedOrders,
  sales,
  dailyRevenue,
  dailySales,
  driverLocations,
] as const;

/** The page shows names without `shop.`. */
export function shortName(name: string): string {
  return name.replace(/^shop\./, "");
}
