/**
 * A program that has begun with `orFirstRow` in one table and without it in another. To add a sample, run
 * `node test/streams/state/first-row-sample.fixture.ts NAME`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { topic } from "../../../src/libraries/client/index.ts";
import { streams, type App } from "../../../src/libraries/streams/index.ts";
import { openBroker, pack, START_MS } from "./sample-files.fixture.ts";

export const SAMPLES = join(import.meta.dirname, "..", "..", "fixtures", "stream-first-rows");

const declare = (name: string, config = {}) =>
  topic(name, { key: "string", value: "string", partitions: 1, config });
export const orders = declare("orders");
export const results = declare("results");
export const customers = declare("customers", { "cleanup.policy": "compact" });
export const prices = declare("prices", { "cleanup.policy": "compact" });

export function program(ofPrices?: { readonly orFirstRow: boolean }): App {
  const app = streams("sample");
  app
    .stream(orders)
    .lookup(app.table(customers))
    .lookup(app.table(prices), ofPrices)
    .map(([[order, customer], price]) => `${order} ${customer} ${price}`)
    .to(results);
  return app;
}

async function runFirstHalf(folder: string): Promise<void> {
  await using broker = await openBroker(folder, START_MS);
  const kafka = await broker.connect();
  await kafka.admin.ensure([orders, results, customers, prices]);
  await kafka.producer().send(customers, { key: "k", value: "Ada" });
  await kafka.producer().send(prices, { key: "k", value: "7" });
  await using _running = await program({ orFirstRow: false }).start(kafka);
  await broker.clock.advance(3_000);
}

if (import.meta.main) {
  const folder = mkdtempSync(join(tmpdir(), "moldau-sample-"));
  await runFirstHalf(folder);
  pack(folder, join(SAMPLES, process.argv[2]!));
  rmSync(folder, { recursive: true });
}
