/** Keeps the live sales figures. After a restart it continues with its stored state. */
import { calendar, streams } from "moldau/streams";
import { addToSales, noSales, salesEvent } from "../sales-figures.ts";
import { runStreams } from "../service.ts";
import { dailyRevenue, fraudAlerts, orders, sales, TIME_ZONE } from "../topics.ts";

const app = streams("shop.live-analytics", { onDecodeError: "skip" });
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
  .window(calendar({ unit: "day", timeZone: TIME_ZONE, graceMs: 3_600_000 }))
  .aggregate("daily-revenue", { start: () => 0, add: (sum, amount) => sum + amount })
  .updates({ coalesce: true })
  .to(dailyRevenue);

await runStreams("analytics", app);
