/** The programs of docs/streams.md, with the names that they leave to the reader. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../scripts/marked-blocks.ts";
import { json, topic } from "../../src/index.ts";
import {
  streams,
  testStreams,
  tumbling,
  type App,
  type StreamsTest,
} from "../../src/streams/index.ts";
import { runWith } from "../client/documented-program.ts";
import { startTarget } from "../client/target.ts";

const declare = (name: string) => topic(name, { key: "string", value: json(), partitions: 1 });
const [orders, payments, results] = [declare("orders"), declare("payments"), declare("results")];
const names = {
  assert,
  streams,
  testStreams,
  tumbling,
  orders,
  payments,
  cardPayments: payments,
  fraudAlerts: results,
  revenuePerMinute: results,
  unpaidOrders: results,
  scoredPayments: results,
  visits: orders,
  pageStatistics: results,
  recentVisits: results,
  score: (payment: object) => Promise.resolve({ ...payment, isScored: true }),
};

async function driverOf(block: string): Promise<StreamsTest> {
  return testStreams((await runWith(names, `${markedBlock(block)}\nreturn app;`)) as App);
}

async function resultsOf(driver: StreamsTest): Promise<unknown[]> {
  return (await driver.read(results)).map(({ key, value }) => [key, value]);
}

function order(id: string, placedMs: number, amount = 100) {
  return { key: id, timestamp: placedMs, value: { id, region: "EU", amount, placedMs } };
}

test("the documented test passes for the first program", async () => {
  const code = `${markedBlock("streams-fraud")}\n${markedBlock("streams-test")}\nreturn alert.value.amount;`;
  assert.equal(await runWith({ ...names, order: order("a", 0).value }, code), 50_000);
});

test("the first program starts, and writes alerts for large orders only", async () => {
  await using target = await startTarget();
  await using kafka = await target.connect();
  for (const one of [orders, results]) await kafka.admin.ensure(one);
  await kafka.producer().sendAll(
    orders,
    [order("small", 0), order("large", 1, 40_000)].map(({ key, value }) => ({ key, value })),
  );
  const code = `${markedBlock("streams-fraud")}\n${markedBlock("streams-start")}
for await (const { key } of kafka.consume(fraudAlerts, { from: "earliest" })) {
  await running.close();
  return key;
}`;
  assert.equal(await runWith({ ...names, kafka, folder: undefined }, code), "large");
});

test("the revenue counts a repeated order once, and its window closes on a quiet topic", async () => {
  const driver = await driverOf("streams-sales");
  await driver.send(orders, order("a", 1000), order("a", 1000), order("b", 2000, 50));
  assert.deepEqual(await resultsOf(driver), []);
  await driver.advance(70_000);
  assert.deepEqual(await resultsOf(driver), [["EU", { start: 0, end: 60_000, value: 150 }]]);
});

test("an order is unpaid if its payment is missing or comes too late", async () => {
  const driver = await driverOf("streams-unpaid");
  const unpaid = [order("late", 1001), order("never", 1002)];
  await driver.send(orders, order("paid", 1000), ...unpaid);
  await driver.send(
    payments,
    { key: "paid", value: {}, timestamp: 16_000 },
    { key: "late", value: {}, timestamp: 16_002 },
  );
  await driver.advance(10_000);
  assert.deepEqual(
    await resultsOf(driver),
    unpaid.map(({ key, value }) => [key, value]),
  );
});

test("a large payment is suspicious only within a minute after a tiny one", async () => {
  const driver = await driverOf("streams-process");
  const pay = (key: string, timestamp: number, amount: number) => ({
    key,
    timestamp,
    value: { amount },
  });
  await driver.send(
    payments,
    pay("a", 0, 1),
    pay("b", 0, 1),
    pay("a", 59_000, 60_000),
    pay("c", 59_000, 60_000),
  );
  await driver.restart();
  await driver.send(payments, pay("b", 61_000, 60_000));
  assert.deepEqual(await resultsOf(driver), [["a", { amount: 60_000, isScored: true }]]);
});

test("a page counts each visitor once, and keeps its three longest visits", async () => {
  const driver = await driverOf("streams-maps");
  for (const [at, seconds] of [9, 10, 1, 10, 2].entries())
    await driver.send(orders, { key: "home", value: { visitor: "abcbd"[at], seconds } });
  const expected = { visitors: 4, longest: ["b", "b", "a"] };
  assert.deepEqual((await resultsOf(driver)).at(-1), ["home", expected]);
});

test("a list counts the visits in the minute that ends at each visit", async () => {
  const driver = await driverOf("streams-lists");
  for (const timestamp of [0, 60_000, 60_001, 60_001, 200_000])
    await driver.send(orders, { key: "home", value: {}, timestamp });
  const counts = (await driver.read(results)).map(({ value }) => value);
  assert.deepEqual(counts, [1, 2, 2, 3, 1]);
});

test("three lines load a compacted topic", async () => {
  await using target = await startTarget();
  await using kafka = await target.connect();
  const prices = topic("prices", {
    key: "string",
    value: json(),
    config: { "cleanup.policy": "compact" },
  });
  await kafka.admin.ensure(prices);
  await kafka.producer().sendAll(
    prices,
    [10, 12].map((value) => ({ key: "Kettle", value })),
  );
  const code = `${markedBlock("streams-table")}\nreturn running.get(table, "Kettle").finally(() => running.close());`;
  assert.equal(await runWith({ streams, kafka, prices }, code), 12);
});
