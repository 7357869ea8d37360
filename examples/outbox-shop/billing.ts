import type { Worker } from "moldau";
import type { Shop } from "./shop.ts";
import { placedOrders, type Order } from "./topics.ts";

const GROUP = "outbox-shop.billing";

/** Writes one invoice for each order, however often its event arrives. */
export function startBilling(
  { kafka, database, outbox }: Shop,
  log: (order: Order, message: string) => void,
): Worker {
  // Without dead letters, an order waits through an outage of the database.
  return kafka.worker(placedOrders, { group: GROUP, deadLetter: false }, async (record) => {
    const order = record.value;
    const isBilled = await database.transaction(async (tx) => {
      if (!(await outbox.isNew(tx, GROUP, record))) return false;
      await tx.query("INSERT INTO outbox_shop.invoices (order_id, total_cents) VALUES ($1, $2)", [
        order.id,
        order.totalCents,
      ]);
      return true;
    });
    log(order, isBilled ? "gets an invoice" : "gets no second invoice");
  });
}
