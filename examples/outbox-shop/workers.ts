import type { Worker } from "moldau";
import type { Shop } from "./shop.ts";
import { overdueOrders, placedOrders, type Order } from "./topics.ts";

export const BILLING = "outbox-shop.billing";

export function startWorkers(
  { kafka, outbox }: Shop,
  log: (order: Order, message: string) => void,
): Worker[] {
  return [
    // Each order gets one invoice, however often its event arrives. This worker also starts the relay.
    outbox.worker(placedOrders, { group: BILLING, from: "earliest" }, async ({ value }, { tx }) => {
      await tx.query("INSERT INTO outbox_shop.invoices (order_id, total_cents) VALUES ($1, $2)", [
        value.id,
        value.totalCents,
      ]);
      log(value, "gets an invoice");
    }),
    // A real shop would send an e-mail, which needs no transaction.
    kafka.worker(overdueOrders, { group: "outbox-shop.reminders", from: "earliest" }, ({ value }) =>
      log(value, "gets a reminder"),
    ),
  ];
}
