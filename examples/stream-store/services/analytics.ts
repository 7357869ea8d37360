/** Keeps the live sales figures. After a restart it continues with its stored state. */
import { calendar, streams } from "moldau/streams";
import {
  addToRevenue,
  addToSales,
  newerDay,
  noDay,
  noRevenue,
  noSales,
  salesEvent,
} from "../sales-figures.ts";
import { runStreams } from "../service.ts";
import { dailyRevenue, dailySales, fraudAlerts, orders, sales, TIME_ZONE } from "../topics.ts";

const app = streams("shop.live-analytics", {
  onDecodeError: "skip",
  // These steps are newer than the others, so with an existing state they first read the orders that they have missed.
  startFrom: { "daily-sales": "history", "newest-day": "history" },
});
const day = calendar({ unit: "day", timeZone: TIME_ZONE, graceMs: 3_600_000 });
const events = app
  .stream(orders)
  .merge(app.stream(fraudAlerts))
  .map(salesEvent)
  // One partition keeps the events in order, so the figures can name the offsets that they have reached.
  .keyBy("by-id", (event) => event.id, { partitions: 1 })
  .distinct("seen")
  .keyBy("all", () => "live", { partitions: 1 });
events.aggregate("figures", { start: noSales, add: addToSales }).to(sales);
events
  .flatMap(({ order }) => (order === null ? [] : [order.amount]))
  .window(day)
  .aggregate("daily-revenue", { start: () => 0, add: (sum, amount) => sum + amount })
  .updates({ coalesce: true })
  .to(dailyRevenue);
events
  .flatMap(({ order }) => (order === null ? [] : [order]))
  .window(day)
  .aggregate("daily-sales", { start: noRevenue, add: addToRevenue })
  .updates()
  .aggregate("newest-day", { start: noDay, add: newerDay })
  .to(dailySales);

await runStreams("analytics", app);
