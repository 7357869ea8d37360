/**
 * Charges customers for their orders. Each payment waits for a gateway, so this service is the slowest. Several instances
 * can share the partitions of `orders`.
 *
 * Processes each order exactly once: the payments and the offsets of their orders are in one transaction. After a crash
 * the transaction is aborted, consumers of `payments` never see its events, and the orders are read again. The gateway
 * recognises the orders that it has charged, and `FirstRecords` those that the log has twice.
 *
 * An order with an unknown voucher becomes a dead letter without retries. During an outage the gateway throws `RetryLater`, so orders wait.
 */
import { join } from "node:path";
import { openDatabase } from "../database.ts";
import { FirstRecords } from "../first-records.ts";
import { PaymentGateway } from "../payment-gateway.ts";
import { headersFrom, runService } from "../service.ts";
import { failedOrders, orders, payments, unreadableOrders } from "../topics.ts";

/** Orders in a transaction. The gateway charges them at the same time. */
const BATCH_MAX = 50;
const RETRY_DELAY_MAX_MS = 5000;

await runService("payments", async ({ kafka, stopping, folder, onMessage, send }) => {
  const gateway = new PaymentGateway(folder);
  const database = openDatabase(join(folder, "payments-orders.db"));
  const firstRecords = new FirstRecords(database);
  onMessage((message) => {
    if (message.kind === "gateway") gateway.state = message.state;
  });
  const worker = kafka.worker(
    orders,
    {
      group: "shop.payments",
      transactional: true,
      batch: { max: BATCH_MAX },
      // One instance must be too slow for Black Friday, so that more instances make a difference.
      concurrency: 1,
      retry: { delayMaxMs: RETRY_DELAY_MAX_MS },
      deadLetter: failedOrders,
      onDecodeError: { deadLetter: unreadableOrders.name },
      signal: stopping,
    },
    async (batch, call) => {
      const firsts = firstRecords.among(batch, ({ value }) => value.id);
      const paid = await Promise.all(
        firsts.map(async ({ value: order, headers }) => {
          const paidMs = await gateway.charge(order);
          const { id: orderId, region, item, quantity, amount } = order;
          return {
            key: orderId,
            value: { orderId, region, item, quantity, amount, paidMs },
            headers: headersFrom("payments", headers),
          };
        }),
      );
      await Promise.all(paid.map((payment) => call.send(payments, payment)));
    },
  );
  send({ kind: "ready" });
  await worker.done;
  gateway.close();
  database.close();
});
