/** Writes an alert for each unusually large order. */
import { streams } from "moldau/streams";
import { runStreams } from "../service.ts";
import { fraudAlerts, orders, type Order } from "../topics.ts";

/** In cents. */
const LARGE_AMOUNT = 40_000;

const app = streams("shop.fraud", { onDecodeError: "skip" });
app
  .stream(orders)
  .flatMap((order) => {
    const reason = suspicion(order);
    return reason === undefined ? [] : [{ orderId: order.id, reason, amount: order.amount }];
  })
  .to(fraudAlerts, { headers: () => ({ source: "fraud" }) });

function suspicion({ amount, quantity }: Order): string | undefined {
  if (amount >= LARGE_AMOUNT) return `unusually large: €${(amount / 100).toFixed(2)}`;
  return quantity >= 9 ? `${quantity} of the same` : undefined;
}

await runStreams("fraud", app);
