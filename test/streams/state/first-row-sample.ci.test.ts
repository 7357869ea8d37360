import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../../src/libraries/streams/state/state.fixture.ts";
import {
  customers,
  orders,
  prices,
  program,
  results,
  SAMPLES,
} from "./first-row-sample.fixture.ts";
import { openBroker, START_MS, unpack } from "./sample-files.fixture.ts";

for (const sample of readdirSync(SAMPLES)) {
  test(`each table keeps the orFirstRow with which it began in ${sample}`, async (t) => {
    const folder = temporaryFolder(t);
    unpack(join(SAMPLES, sample), folder, /./);
    await using broker = await openBroker(folder, START_MS + 120_000);
    const kafka = await broker.connect();
    const timestamp = START_MS + 60_000;
    await kafka.producer().sendAll(orders, [
      { key: "new", value: "before the rows", timestamp },
      { key: "k", value: "after the rows", timestamp },
    ]);
    await kafka.producer().send(customers, { key: "new", value: "Bob" });
    await kafka.producer().send(prices, { key: "new", value: "8" });
    await using _running = await program().start(kafka);
    await broker.clock.advance(10_000);
    assert.deepEqual(
      (await broker.topic(results).records()).map(({ value }) => value),
      ["before the rows Bob undefined", "after the rows Ada 7"],
    );
  });
}
