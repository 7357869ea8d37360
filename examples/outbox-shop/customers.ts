/** Plays three customers, and prints what happens to their orders. */
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { PAY_WITHIN_MS, payOrder, placeOrder } from "./orders.ts";
import type { Shop } from "./shop.ts";
import { overdueOrders, placedOrders, type Order } from "./topics.ts";
import { BILLING, startWorkers } from "./workers.ts";

const ada: Order = { id: randomUUID(), customer: "Ada", totalCents: 1_200 };
const linus: Order = { id: randomUUID(), customer: "Linus", totalCents: 900_000 };
const grace: Order = { id: randomUUID(), customer: "Grace", totalCents: 3_400 };
const logged = new EventEmitter();

function log(order: Order, message: string): void {
  console.log(`  ${order.customer} ${message}.`);
  logged.emit(`${order.id} ${message}`);
}

function untilLogged(order: Order, message: string): Promise<unknown> {
  return once(logged, `${order.id} ${message}`);
}

export async function takeOrders(shop: Shop): Promise<void> {
  console.log(`The shop takes orders. Each must be paid within ${PAY_WITHIN_MS / 1_000} seconds.`);
  await placeOrder(shop, ada);
  const isInTime = await payOrder(shop, ada.id);
  log(ada, isInTime ? "orders and pays, which cancels her reminder" : "orders and pays too late");
  await placeOrder(shop, linus).catch((error: unknown) => {
    if (!String(error).includes("credit_limit")) throw error;
    log(linus, "exceeds the credit limit, so his order and its events are rolled back");
  });
  await placeOrder(shop, grace);
  log(grace, "orders, and does not pay");
}

export async function processOrders(shop: Shop): Promise<void> {
  for (const topic of [placedOrders, overdueOrders]) await shop.kafka.admin.ensure(topic);
  console.log("The workers read the events.");
  const workers = startWorkers(shop, log);
  await Promise.race([followOrders(shop), ...workers.map(({ done }) => done)]);
}

async function followOrders({ kafka }: Shop): Promise<void> {
  await Promise.all([
    untilLogged(ada, "gets an invoice"),
    untilLogged(grace, "gets an invoice"),
    untilLogged(grace, "gets a reminder"),
  ]);
  console.log("Ada's event arrives again, as it can after a crash of the worker.");
  for await (const { key, value, headers } of kafka.consume(placedOrders)) {
    if (key !== ada.id) continue;
    await kafka.producer().send(placedOrders, { key, value, headers });
    break;
  }
  while (await isBillingBehind(kafka)) await setTimeout(100);
  console.log("  The worker skips it.");
}

async function isBillingBehind({ admin }: Shop["kafka"]): Promise<boolean> {
  const { partitions } = await admin.groupLag(BILLING);
  return partitions.some(({ committed, end }) => (committed ?? 0) < (end ?? 0));
}

export async function printOrders({ database }: Shop): Promise<void> {
  const { rows } = await database.pool.query(
    `SELECT customer, is_paid AS paid, count(number)::integer AS invoices
    FROM outbox_shop.orders LEFT JOIN outbox_shop.invoices ON order_id = id
    WHERE id = ANY ($1) GROUP BY id ORDER BY customer`,
    [[ada.id, linus.id, grace.id]],
  );
  console.table(rows);
}
