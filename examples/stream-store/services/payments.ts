/**
 * Charges customers for their orders. Each payment waits for a gateway, so this service is the slowest. Several instances
 * can share the partitions of `orders`.
 *
 * Processes each order exactly once: the payments and the offsets of their orders are in one transaction. After a crash
 * the transaction is aborted, consumers of `payments` never see its events, and the orders are read again. The gateway
 * recognises the orders that it has charged.
 *
 * An order with an unknown voucher becomes a dead letter at once. Any other error counts as an outage, and is retried without a limit.
 */
import { PaymentGateway, UnknownVoucher } from "../payment-gateway.ts";
import { headersFrom, runService } from "../service.ts";
import { failedOrders, orders, payments, unreadableOrders } from "../topics.ts";

/** Orders in a transaction. The gateway charges them at the same time. */
const BATCH_MAX = 50;
const RETRY_DELAY_MAX_MS = 5000;

await runService("payments", async ({ kafka, name, stopping, folder, onMessage, send }) => {
  const gateway = new PaymentGateway(folder);
  onMessage((message) => {
    if (message.kind === "gateway") gateway.state = message.state;
  });
  // Each instance has its own id. Its first use aborts a transaction that a crash has left open, for which the consumer would wait.
  const transactionalId = `shop.${name}`;
  await kafka.transaction(transactionalId, () => undefined);
  const consumer = kafka.consume(orders, {
    group: "shop.payments",
    commit: "manual",
    retry: {
      attempts: (error) => (error instanceof UnknownVoucher ? 1 : Infinity),
      delayMaxMs: RETRY_DELAY_MAX_MS,
    },
    deadLetter: failedOrders,
    onDecodeError: { deadLetter: unreadableOrders.name },
    signal: stopping,
  });
  send({ kind: "ready" });
  await consumer.forEachBatch(
    async (batch) => {
      const paid = await Promise.all(
        batch.map(async ({ value: order, headers }) => {
          const paidMs = await gateway.charge(order);
          const { id: orderId, region, item, quantity, amount } = order;
          return {
            key: orderId,
            value: { orderId, region, item, quantity, amount, paidMs },
            headers: headersFrom("payments", headers),
          };
        }),
      );
      await kafka.transaction(transactionalId, async (transaction) => {
        await transaction.sendAll(payments, paid);
        await transaction.commitOffsets(consumer);
      });
    },
    { max: BATCH_MAX },
  );
  await consumer.close();
  gateway.close();
});
