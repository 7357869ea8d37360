/** Keeps the live sales figures. After a restart it continues with its stored state. */
import { calendar, streams } from "moldau/streams";
import { addToSales, noSales, salesEvent } from "../sales-figures.ts";
import { runStreams } from "../service.ts";
import { dailyRevenue, dailySales, fraudAlerts, orders, sales, TIME_ZONE } from "../topics.ts";

const app = streams("shop.live-analytics", {
  onDecodeError: "skip",
  // This step is newer than the others, so with an existing state it first reads the orders that it has missed.
  startFrom: { "daily-sales": "history" },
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
  .aggregate("daily-sales", {
    start: () => ({ EU: 0, US: 0, Africa: 0 }),
    add: (sums, { region, amount }) => ({ ...sums, [region]: sums[region] + amount }),
  })
  .updates({ coalesce: true })
  .to(dailySales);

await runStreams("analytics", app);
