/** Records with expired timestamps stay by default, and are refused where a retention that is set would delete them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { streams } from "../../src/libraries/streams/index.ts";
import { topic as declare } from "../../src/libraries/client/index.ts";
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

  test(`by default an import ${where} does not expire with its first unexpired record`, async () => {
    await using scene = await open({ tier });
    for (const days of [10, 8, 6.9]) await scene.kafka.producer().send(topic, scene.aged(days));
    await scene.kafka.close();
    assert.deepEqual(await valuesAfter(scene.broker, 6.9), ["10", "8", "6.9"]);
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

const MONTH = { "retention.ms": 30 * DAY_MS };
const TOO_SHORT = { code: "RETENTION_TOO_SHORT" };

for (const days of [
  [90, 40, 20, 1],
  [20, 90],
]) {
  test(`an import of records of ${days.join(", ")} days is written whole or not at all`, async () => {
    await using scene = await open({}, MONTH);
    const { kafka, broker } = scene;
    await kafka.admin.createPartitions(topic, 2);
    const records = days.map((one, index) => ({ ...scene.aged(one), partition: index % 2 }));
    await assert.rejects(kafka.producer().sendAll(topic, records), TOO_SHORT);
    await assert.rejects(
      kafka.producer().send(topic, { ...scene.aged(90), partition: 0 }),
      TOO_SHORT,
    );
    assert.deepEqual(await broker.topic(topic).records(), []);
    await kafka.admin.alterConfigs({ type: "topic", name: topic }, { "retention.ms": -1 });
    await kafka.producer().sendAll(topic, records);
    assert.equal((await valuesAfter(broker, 0)).length, days.length);
  });
}

test("an old record is judged by the partition that it goes to", async () => {
  await using scene = await open({}, MONTH);
  const { kafka, aged } = scene;
  await kafka.admin.createPartitions(topic, 2);
  const producer = kafka.producer();
  await producer.sendAll(topic, [
    { value: "0", partition: 0 },
    { ...aged(90), partition: 0 },
  ]);
  await producer.send(topic, { ...aged(80), partition: 0 });
  for (const key of ["a", "d"]) {
    await assert.rejects(producer.send(topic, { ...aged(70), key, partition: 1 }), TOO_SHORT);
    const own = kafka.producer({ partitioner: () => 1 });
    await assert.rejects(own.send(topic, { ...aged(70), key }), TOO_SHORT);
  }
  assert.deepEqual(await valuesAfter(scene.broker, 0), ["0", "90", "80"]);
});

test("a copy of old records that their source keeps behind a recent one is refused", async () => {
  await using scene = await open({}, MONTH);
  const { kafka, aged, broker } = scene;
  await kafka.producer().sendAll(topic, [aged(0), aged(300), aged(1)]);
  await kafka.admin.createTopic({ name: "copy", partitions: 1, config: MONTH });
  const records = await kafka.consume(topic, { until: "end" }).poll(5_000);
  await assert.rejects(kafka.producer().sendAll("copy", records.slice(1)), TOO_SHORT);
  assert.deepEqual(await broker.topic("copy").records(), []);
});

test("old results stay in a sink that gets its retention while the program runs", async () => {
  await using scene = await open();
  const { kafka, aged, broker } = scene;
  const input = declare("in", { key: "string", value: "string" });
  await kafka.admin.ensure(input);
  const app = streams("app");
  app.stream(input).to(declare(topic, { key: "string", value: "string" }));
  const running = await app.start(kafka);
  await kafka.admin.alterConfigs({ type: "topic", name: topic }, MONTH);
  await kafka.producer().sendAll(
    input,
    [300, 200, 100].map((days) => ({ ...aged(days), key: "k" })),
  );
  await broker.clock.advance(60_000);
  await running.close();
  assert.deepEqual(await valuesAfter(broker, 0), ["300", "200", "100"]);
});
