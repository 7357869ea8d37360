/** Records with expired timestamps stay by default, and are refused where a retention that is set would delete them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker, type TestBroker, type TestBrokerOptions } from "../../src/testing/index.ts";

const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;
const topic = "history";

async function open(options: TestBrokerOptions = {}, config = {}) {
  const broker = await testBroker({ clock: "virtual", seed: 1, ...options });
  const kafka = await broker.connect();
  await kafka.admin.createTopic({ name: topic, partitions: 1, config });
  const aged = (days: number) => ({
    value: `${days}`,
    timestamp: Math.floor(broker.clock.nowMs() - days * DAY_MS),
  });
  return { broker, kafka, aged, [Symbol.asyncDispose]: () => broker[Symbol.asyncDispose]() };
}

/** The node is stopped meanwhile, because days of its timers would take long. */
async function valuesAfter(broker: TestBroker, days: number): Promise<string[]> {
  await broker.clock.advance(60_000);
  await broker.faults.stop();
  await broker.clock.advance(days * DAY_MS);
  await broker.faults.start();
  await broker.clock.advance(120_000);
  await using kafka = await broker.connect();
  const values: string[] = [];
  for await (const { value } of kafka.consume(topic, { from: "earliest", until: "end" }))
    values.push(String(value));
  return values;
}

for (const tier of [false, true]) {
  const where = tier ? "in a bucket" : "on the disk";
  test(`by default an import stays ${where} for the retention, and then expires`, async () => {
    await using scene = await open({ tier });
    for (const days of [400, 90, 8]) await scene.kafka.producer().send(topic, scene.aged(days));
    await scene.kafka.close();
    assert.deepEqual(await valuesAfter(scene.broker, 6.9), ["400", "90", "8"]);
    assert.deepEqual(await valuesAfter(scene.broker, 0.2), []);
  });

  test(`by default a record ${where} that was written in time expires by its timestamp`, async () => {
    await using scene = await open({ tier });
    await scene.kafka.producer().send(topic, scene.aged(5));
    await scene.kafka.close();
    assert.deepEqual(await valuesAfter(scene.broker, 2.1), []);
  });
}

for (const [name, settings, config] of [
  ["retention.ms", {}, { "retention.ms": WEEK_MS }],
  ["log.retention.ms", { "log.retention.ms": WEEK_MS }, {}],
  ["log.retention.minutes", { "log.retention.minutes": 7 * 1440 }, {}],
  ["log.retention.hours", { "log.retention.hours": 168 }, {}],
] as const) {
  test(`with ${name} an expired record is refused, because it would be deleted as in Kafka`, async () => {
    await using scene = await open({ settings }, config);
    const { kafka, aged } = scene;
    await assert.rejects(kafka.producer().send(topic, aged(8)), { code: "RETENTION_TOO_SHORT" });
    await kafka.producer({ checkRetention: false }).send(topic, aged(8));
    assert.deepEqual(await valuesAfter(scene.broker, 0), []);
  });
}

test("a topic describes only Kafka's settings unless the request names another", async () => {
  await using scene = await open();
  const entries = await scene.kafka.admin.describeConfigs({ type: "topic", name: topic });
  assert.deepEqual(
    entries.filter(({ name }) => name.startsWith("moldau.")),
    [],
  );
});
