/** The order service. It talks only to the database, and the outbox's relay sends its events. */
import type { Shop } from "./shop.ts";
import { overdueOrders, placedOrders, type Order } from "./topics.ts";

export const PAY_WITHIN_MS = 3_000;

/** Stores the order, its event and its reminder, or none of them. */
export function placeOrder({ outbox }: Shop, order: Order): Promise<void> {
  const event = { key: order.id, value: order };
  return outbox.transaction(async ({ tx, send, schedule }) => {
    await send(placedOrders, event);
    await schedule(overdueOrders, event, { name: `remind:${order.id}`, inMs: PAY_WITHIN_MS });
    await tx.query(
      "INSERT INTO outbox_shop.orders (id, customer, total_cents) VALUES ($1, $2, $3)",
      [order.id, order.customer, order.totalCents],
    );
  });
}

/** Resolves with whether the payment has cancelled the reminder. */
export function payOrder({ outbox }: Shop, id: string): Promise<boolean> {
  return outbox.transaction(async ({ tx, cancel }) => {
    await tx.query("UPDATE outbox_shop.orders SET is_paid = true WHERE id = $1", [id]);
    return await cancel(`remind:${id}`);
  });
}
