/** Notifies customers about payments and shipments. The worker is transactional, so no notification is written twice. */
import { headersFrom, runService } from "../service.ts";
import { inventory, notifications, payments } from "../topics.ts";

await runService("notifications", async ({ kafka, stopping, send }) => {
  const worker = kafka.worker(
    [payments, inventory],
    {
      group: "shop.notifications",
      transactional: true,
      // A transaction for each event would keep the brokers busy.
      batch: { max: 500, withinMs: 1000 },
      // Only the brokers can fail here, so no event is given up.
      deadLetter: false,
      onDecodeError: "skip",
      signal: stopping,
    },
    async (batch, call) => {
      const events = batch.map(({ topic, value: { orderId }, headers }) => {
        const text =
          topic === payments.name
            ? `Thank you: order ${orderId} is paid.`
            : `Order ${orderId} is on its way.`;
        return {
          key: orderId,
          value: { orderId, text },
          headers: headersFrom("notifications", headers),
        };
      });
      await Promise.all(events.map((event) => call.send(notifications, event)));
    },
  );
  send({ kind: "ready" });
  await worker.done;
});
