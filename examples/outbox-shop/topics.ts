import { json, topic } from "moldau";

export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly totalCents: number;
}

export const placedOrders = topic("outbox-shop.placed", {
  key: "string",
  value: json<Order>(),
  partitions: 3,
});

/** Orders that were not paid in time. */
export const overdueOrders = topic("outbox-shop.overdue", {
  key: "string",
  value: json<Order>(),
  partitions: 3,
});
