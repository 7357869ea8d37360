import type { Worker } from "moldau";
import type { Shop } from "./shop.ts";
import { overdueOrders, type Order } from "./topics.ts";

/** Reminds the customers who have not paid in time. A real shop would send an e-mail. */
export function startReminders(
  { kafka }: Shop,
  log: (order: Order, message: string) => void,
): Worker {
  return kafka.worker(overdueOrders, { group: "outbox-shop.reminders" }, ({ value }) =>
    log(value, "gets a reminder"),
  );
}
