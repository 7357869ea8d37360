/**
 * A replay: reads all orders once in its own group and publishes the sales figures. Orders keep coming, so it stops at the
 * offsets of the newest live figures. At the same offsets both must have the same totals.
 */
import type { Kafka } from "moldau/client";
import { pause, runService } from "../service.ts";
import { addToSales, noSales, salesEvent } from "../sales-figures.ts";
import { fraudAlerts, orders, sales, type Sales } from "../topics.ts";

/** Among so many offsets of `sales` there are live figures: a replay adds only one record. */
const NEWEST_SALES = 1000;
/** At full speed a replay ends before the page can show it. So it takes about 40 steps, with a pause and a commit after each. */
const STEPS = 40;
const STEP_MS = 100;

await runService("batch-analytics", async ({ kafka, name, stopping, send }) => {
  const live = await newestLiveSales(kafka);
  const seen = new Set<string>();
  let figures = noSales();
  const consumer = kafka.consume([orders, fraudAlerts], {
    group: `shop.${name}`,
    until: "end",
    commit: { everyMs: STEP_MS },
    onDecodeError: "skip",
    signal: stopping,
  });
  send({ kind: "ready" });
  const perStep = Math.ceil((live.orders + 1) / STEPS);
  for await (const record of consumer) {
    const event = salesEvent(record.value, record);
    if (event.offset >= (live.offsets[event.place] ?? 0) || seen.has(event.id)) continue;
    seen.add(event.id);
    figures = addToSales(figures, event);
    if (seen.size % perStep === 0) await pause(STEP_MS);
  }
  // A replay that was stopped has only a part of the figures.
  if (stopping.aborted) return;
  const isSame = figures.orders === live.orders && figures.revenue === live.revenue;
  const producer = kafka.producer();
  await producer.send(sales, { key: name, value: { ...figures, isSameAsLive: isSame } });
  await producer.close();
});

async function newestLiveSales(kafka: Kafka): Promise<Sales> {
  let newest = noSales();
  const records = kafka.consume(sales, { from: { last: NEWEST_SALES }, until: "end" });
  for await (const { key, value } of records) if (key === "live") newest = value ?? noSales();
  return newest;
}
