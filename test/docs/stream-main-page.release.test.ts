/** Runs the larger program of docs/develop/streams.md, and follows the page's advice for changes. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import * as library from "../../src/libraries/streams/index.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { runWith } from "../client/documented-program.fixture.ts";
import { ConsoleCluster } from "../console/console.fixture.ts";
import { jsonTopic, runRecipe } from "./stream-recipes/recipe.fixture.ts";

const HOUR_MS = 3_600_000;
const topics = {
  orders: jsonTopic("orders"),
  phoneOrders: jsonTopic("phone-orders"),
  payments: jsonTopic("payments"),
  customers: jsonTopic("customers"),
  hourlyRevenue: jsonTopic("hourly-revenue"),
};
const customer = { key: "ada", value: { region: "EU" } };
const sale = (timestamp: number) => ({
  key: `order-${timestamp}`,
  value: { customerId: "ada", amount: 10 },
  timestamp,
});

test("a producer whose clock is 45 seconds ahead makes no payment late, and the last hour closes", async () => {
  const driver = library.testStreams(await runRecipe("streams-paid-revenue", topics));
  await driver.send(topics.customers, { ...customer, timestamp: 0 });
  for (const seconds of [-3, -2, 43, -1])
    for (const topic of [topics.orders, topics.payments])
      await driver.send(topic, sale(HOUR_MS + seconds * 1_000));
  await driver.advance(2 * HOUR_MS);
  assert.deepEqual(
    (await driver.read(topics.hourlyRevenue)).map(({ key, value }) => [key, value]),
    [
      ["EU", { start: 0, end: HOUR_MS, value: 30 }],
      ["EU", { start: HOUR_MS, end: 2 * HOUR_MS, value: 10 }],
    ],
  );
});

test("the query is right on a backlog with a newly loaded table, and after each advised change", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka } = cluster;
  for (const topic of Object.values(topics)) await kafka.admin.ensure(topic);
  const startMs = (Math.floor(kafka.cluster.platform.clock.nowMs() / HOUR_MS) - 3) * HOUR_MS;
  const sales = [0, 40, 70].map((minutes) => sale(startMs + minutes * 60_000));
  for (const topic of [topics.orders, topics.payments])
    await kafka.producer().sendAll(topic, sales);
  await kafka.producer().send(topics.customers, customer);
  let code = markedBlock("streams-paid-revenue");
  const deploy = async (changes: Record<string, string>): Promise<number[]> => {
    for (const [from, to] of Object.entries(changes)) {
      assert.ok(code.includes(from), from);
      code = code.replace(from, to);
    }
    const declared = await runWith({ ...library, ...topics }, `${code}\nreturn [app, revenue];`);
    const [app, revenue] = declared as [library.App, unknown];
    await using running = await app.start(kafka);
    await cluster.broker.clock.advance(3_000);
    return await runRecipe<number[]>(
      "streams-paid-query",
      { running, revenue },
      "hours.map((hour) => hour.value)",
    );
  };
  const reset = (step: string): Promise<string> => {
    const line = markedBlock("streams-paid-reset").trim().replace("moldau ", "");
    return commandsOf({ cluster }).ok(`${line.replace("--step revenue", `--step ${step}`)} --yes`);
  };
  assert.deepEqual(await deploy({}), [20, 10]);
  const options = `dropped: ["revenue"], startFrom: { doubled: "history" }, idleMs`;
  assert.deepEqual(
    await deploy({ '"revenue"': '"doubled"', "+ sale": "+ 2 * sale", idleMs: options }),
    [40, 20],
  );
  await reset("doubled");
  assert.deepEqual(await deploy({ "sizeMs: 3_600_000": "sizeMs: 1_800_000" }), [20, 20, 20]);
  await reset("by-region");
  assert.deepEqual(await deploy({ "customer?.region": '"US"' }), []);
  await reset("paid");
  assert.deepEqual(await deploy({ "900_000": "600_000", '"US"': '"EU"' }), [20, 20, 20]);
  await kafka.producer().send(topics.phoneOrders, sales[0]!);
  await reset("paid");
  const merged = ".stream(orders).merge(app.stream(phoneOrders))";
  assert.deepEqual(await deploy({ ".stream(orders)": merged }), [40, 20, 20]);
  // Another program begins after a part of the first hour was deleted, and follows the remedy of its refusal.
  await kafka.admin.deleteRecords([{ topic: "payments", partition: 0, before: 1 }]);
  code = markedBlock("streams-paid-revenue");
  const refusal: unknown = await deploy({ "shop.paid-revenue": "later" }).catch(
    (thrown: unknown) => thrown,
  );
  assert.ok(refusal instanceof library.ProgramRefused);
  const [, option] = /`(startFrom: .*?)`/.exec(refusal.remedy!)!;
  assert.deepEqual(await deploy({ idleMs: `${option}, idleMs` }), [10]);
});
