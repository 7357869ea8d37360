import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import type { LogPosition } from "../../src/common/core/topic-partition.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { Masks } from "../../src/tools/console/messages/masks.ts";
import { avro, selectRecords, topic } from "../../src/index.ts";
import { parseComparisons } from "../../src/tools/selection/comparison.ts";
import {
  countRecords,
  COUNT_ROWS_MAX,
  type CountRequest,
} from "../../src/tools/selection/count-records.ts";
import { parseField } from "../../src/tools/selection/field.ts";
import {
  followRecord,
  parseTraceId,
  TRAIL_RECORDS_MAX,
  type Trail,
  type TrailMarks,
} from "../../src/tools/selection/follow-record.ts";
import type { RecordCount } from "../../src/tools/selection/record-count.ts";
import { RecordDecoder } from "../../src/tools/selection/record-decoder.ts";
import { LATE_OFFSETS_MAX } from "../../src/tools/selection/partition-ranges.ts";
import { KitScene, numbers } from "../client/kit-scene.fixture.ts";

const ALL = { from: { kind: "earliest" }, until: { kind: "latest" } } as const;
const TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";

function at(timeMs: number): LogPosition {
  return { kind: "time", timeMs };
}

function decoderWith(masks: readonly string[]): RecordDecoder {
  return new RecordDecoder(undefined, masks.length === 0 ? undefined : new Masks(masks));
}

function count(
  kafka: Kafka,
  request: Partial<CountRequest>,
  masks: string[] = [],
): Promise<RecordCount> {
  const decoder = decoderWith(masks);
  return countRecords(kafka.cluster, { topics: ["orders"], ...ALL, ...request }, { decoder });
}

function follow(kafka: Kafka, marks: TrailMarks, masks: string[] = []): Promise<Trail<string>> {
  const decoder = decoderWith(masks);
  return followRecord(
    kafka.cluster,
    { ...marks, ...ALL },
    { decoder, show: ({ value }) => String(value) },
  );
}

async function withOrders(scene: KitScene, partitions = 3): Promise<Kafka> {
  const kafka = await scene.connect();
  await kafka.admin.createTopic({ name: "orders", partitions });
  return kafka;
}

test("counts, sums and their charts equal SQLite's, with late, early and aborted records", async () => {
  await using scene = await KitScene.open();
  const kafka = await withOrders(scene);
  using database = new DatabaseSync(":memory:");
  database.exec("CREATE TABLE orders (region, cents, time)");
  const insert = database.prepare("INSERT INTO orders VALUES (?, ?, ?)");
  const startMs = kafka.cluster.platform.clock.nowMs() - 7_200_000;
  const orders = numbers(900).map((n) => ({
    region: n % 11 === 0 ? null : `r${(n * n) % 7}`,
    cents: ((n * 7919) % 30_000) - 1000,
    time: startMs + (n % 13 === 0 ? (n * 104_729) % 7_000_000 : n * 7000),
  }));
  const records = orders.map(({ region, cents, time }, n) => ({
    value: JSON.stringify({ region: region ?? undefined, total: cents / 100 }),
    timestamp: time,
    partition: n % 3,
  }));
  await assert.rejects(
    kafka.transaction("t", async (transaction) => {
      await transaction.sendAll("orders", records);
      throw new Error("abort");
    }),
  );
  await kafka.transaction("t", (transaction) => transaction.sendAll("orders", records));
  await kafka.transaction("t", () => undefined);
  for (const { region, cents, time } of orders) insert.run(region, cents, time);
  const [fromMs, untilMs] = [startMs + 1_000_000, startMs + 4_600_000];
  const answer = await scene.until("the transaction has its markers", async () => {
    const found = await count(kafka, {
      from: at(fromMs),
      until: at(untilMs),
      where: parseComparisons("value.total <= 250.5"),
      by: parseField("value.region"),
      sum: parseField("value.total"),
    });
    return found.notes.length === 0 ? found : undefined;
  });
  const chosen = `FROM orders WHERE cents <= 25050 AND time >= ${fromMs} AND time < ${untilMs}`;
  const rows = database
    .prepare(
      `SELECT region, count(*) AS n, sum(cents) AS cents ${chosen} GROUP BY 1 ORDER BY 3 DESC`,
    )
    .all();
  assert.deepEqual(
    answer.rows.map((row) => [row.value, row.count, row.sum]),
    rows.map(({ region, n, cents }) => [region, n, String(Number(cents) / 100)]),
  );
  const bucket = database.prepare(
    `SELECT total(cents) AS cents ${chosen} AND region IS ? AND time BETWEEN ? AND ?`,
  );
  assert.ok(answer.stepMs <= 60_000 && answer.fromMs <= fromMs);
  for (const { value, series } of answer.rows) {
    assert.ok(answer.fromMs + series.length * answer.stepMs >= untilMs);
    const expected = series.map((_, index) => {
      const firstMs = answer.fromMs + index * answer.stepMs;
      return Number(bucket.get(value, firstMs, firstMs + answer.stepMs - 1)?.["cents"]) / 100;
    });
    assert.deepEqual(series, expected);
  }
  const whole = await count(kafka, {});
  assert.equal(
    whole.rows[0]?.series.reduce((sum, one) => sum + one),
    orders.length,
  );
});

test("a count fails at an open transaction, and says that an unavailable partition or a stop has cut it short", async () => {
  await using scene = await KitScene.open({ brokers: 3 });
  const kafka = await scene.connect();
  await kafka.admin.createTopic({ name: "orders", partitions: 3, replicationFactor: 1 });
  await kafka.producer().sendAll(
    "orders",
    numbers(6).map((n) => ({ value: "{}", partition: n % 3 })),
  );
  const transaction = await kafka
    .transactionalProducer("t", { transactionTimeoutMs: 900_000 })
    .begin();
  await transaction.send("orders", { value: "{}", partition: 1 });
  await kafka.producer().send("orders", { value: "{}", partition: 1 });
  await assert.rejects(count(kafka, {}), { code: "TRANSACTION_OPEN", message: /orders-1/ });
  await transaction.abort();

  const stop = new AbortController();
  stop.abort();
  const options = { decoder: new RecordDecoder(), signal: stop.signal };
  const stopped = await countRecords(kafka.cluster, { topics: ["orders"], ...ALL }, options);
  assert.deepEqual(stopped.notes, ["The search was stopped before its end."]);

  const { partitions } = await kafka.admin.describeTopic("orders");
  await scene.broker.faults.stop({ broker: partitions[2]?.leader ?? -1 });
  const partial = await count(kafka, {});
  assert.deepEqual(
    [partial.count, partial.notes],
    [5, ["The answer lacks records of partitions that are unavailable: orders-2."]],
  );
});

test("a count finds a late record, or says that it has not read far enough", async () => {
  await using scene = await KitScene.open();
  const kafka = await withOrders(scene, 2);
  const nowMs = kafka.cluster.platform.clock.nowMs();
  for (const partition of [0, 1]) {
    const current = numbers(LATE_OFFSETS_MAX - 1 + partition).map(() => ({ value: "", partition }));
    await kafka
      .producer()
      .sendAll("orders", [...current, { value: "", partition, timestamp: nowMs - 2000 }]);
  }
  const answer = await count(kafka, { until: at(nowMs - 1000) });
  assert.equal(answer.count, 1);
  assert.match(answer.notes.join(" "), /has not read orders-1 to the end/);
});

test("a hidden field is neither compared nor counted, and a trail names the topics that hide their keys", async () => {
  await using scene = await KitScene.open();
  const kafka = await withOrders(scene);
  const value = JSON.stringify({ user: { email: "a@b", age: 3 }, total: 1 });
  await kafka.producer().send("orders", { key: "k", value, headers: { pin: "1" } });
  const hiding = {
    "value.user.email": "value.user",
    "value.user.age": "value.*.age",
    key: "key",
    "headers.pin": "headers",
  };
  for (const [name, mask] of Object.entries(hiding)) {
    const field = parseField(name);
    for (const request of [
      { by: field },
      { sum: field },
      { where: parseComparisons(`${name} != 1`) },
    ])
      await assert.rejects(count(kafka, request, [mask]), /is hidden in orders/, name);
  }
  const whole = await count(kafka, { by: parseField("value.user") }, ["value.user.email"]);
  assert.equal(whole.rows[0]?.value, '{"email":"***","age":3}');
  const { steps, notes } = await follow(kafka, { key: Buffer.from("k") }, ["key"]);
  assert.deepEqual(
    [steps, notes],
    [[], ["The answer may lack records whose key is hidden, in orders."]],
  );
});

test("a count and a trail are refused only beyond their limits", async () => {
  await using scene = await KitScene.open();
  const kafka = await withOrders(scene);
  const send = (values: number[]): Promise<unknown> =>
    kafka.producer().sendAll(
      "orders",
      values.map((n) => ({ key: "k", value: String(n) })),
    );
  const [byValue, key] = [{ by: parseField("value") }, Buffer.from("k")];
  await send(numbers(COUNT_ROWS_MAX));
  assert.equal((await count(kafka, byValue)).rows.length, COUNT_ROWS_MAX);
  assert.equal((await follow(kafka, { key })).steps.length, TRAIL_RECORDS_MAX);
  await send([-1]);
  await kafka.producer().send("orders", { value: "x".repeat(1001) });
  await assert.rejects(count(kafka, byValue), /more than 1000 characters/);
  await assert.rejects(follow(kafka, { key }), /more than 1000 records/);
});

test("a count with too little memory keeps the hot key, and marks the rows that may lack records", async () => {
  await using scene = await KitScene.open();
  const kafka = await withOrders(scene, 1);
  const keys = numbers(4000).map((n) => (n % 100 === 0 ? "early" : n > 3900 ? "late" : `k${n}`));
  const values = ['{"n":12.5}', '{"n":12.50,"id":9007199254740993}'];
  await kafka.producer().sendAll(
    "orders",
    keys.map((key, n) => ({ key, value: values[n % 2]! })),
  );
  const answer = await count(kafka, { by: parseField("key"), memoryBytes: 300_000 });
  assert.deepEqual(answer.rows.slice(0, 2), [
    { value: "late", count: 99, isPartial: true, series: [] },
    { value: "early", count: 40, series: [] },
  ]);
  assert.deepEqual([answer.count, answer.series?.reduce((sum, one) => sum + one)], [4000, 4000]);
  assert.match(answer.notes.join(" "), /not all figures are exact.* may lack up to [12] record/);
  assert.equal((await count(kafka, { by: parseField("value.n") })).rows.length, 1);
});

test("a trail has the records of a key or trace in order, with dead letters and the groups that are behind", async () => {
  await using scene = await KitScene.open();
  const kafka = await withOrders(scene);
  await kafka.admin.createTopic({ name: "mails", partitions: 1 });
  await kafka.admin.createTopic({ name: "failed", partitions: 1 });
  const producer = kafka.producer();
  const timestamp = kafka.cluster.platform.clock.nowMs() - 60_000;
  const headers = { traceparent: `00-${TRACE}-00f067aa0ba902b7-01` };
  const letter = {
    "kafka_dlt-original-topic": "orders",
    "kafka_dlt-exception-message": "no stock",
  };
  await producer.send("mails", {
    key: "ada",
    value: "mailed",
    timestamp: timestamp + 250,
    headers,
  });
  await producer.send("mails", { key: "k2", value: "other" });
  await producer.send("failed", { key: "k", value: "letter", timestamp, headers: letter });
  await producer.send("orders", { key: "k", value: "placed", timestamp, partition: 2 });
  await producer.send("orders", {
    key: "k",
    value: "paid",
    timestamp: timestamp + 1000,
    partition: 0,
  });
  await kafka.admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 2, offset: 1 }]);
  await kafka.admin.alterGroupOffsets("audit", [{ topic: "mails", partition: 0, offset: 0 }]);
  const { steps, notes } = await follow(kafka, {
    key: Buffer.from("k"),
    traceId: parseTraceId(TRACE.toUpperCase()),
  });
  assert.deepEqual(notes, []);
  assert.deepEqual(
    steps.map((step) => [
      step.record,
      step.foundBy,
      step.afterMs,
      step.letter?.message,
      step.waitingGroups,
    ]),
    [
      ["placed", "key", undefined, undefined, []],
      ["letter", "key", 0, "no stock", []],
      ["mailed", "trace", 250, undefined, ["audit"]],
      ["paid", "key", 750, undefined, ["billing"]],
    ],
  );
});

test("selectRecords compares keys and fields that have a schema", async () => {
  await using scene = await KitScene.open({ schemaRegistry: true });
  const kafka = await withOrders(scene);
  const registry = scene.broker.schemaRegistry.url;
  const schema = {
    type: "record",
    name: "Order",
    fields: [{ name: "total", type: ["null", "int"] }],
  };
  const orders = topic("orders", {
    key: avro({ registry, schema: '"string"' }),
    value: avro({ registry, schema }),
  });
  await kafka.producer().sendAll(
    orders,
    numbers(6).map((total) => ({ key: `k${total % 2}`, value: { total } })),
  );
  const options = { registry, key: "k1", where: "value.total > 1", text: "TOTAL" };
  const found: string[] = [];
  for await (const { key, value } of selectRecords(kafka, "orders", options))
    found.push(`${key} ${value}`);
  assert.match((await follow(kafka, { key: Buffer.from("k1") })).notes.join(" "), /--registry/);
  assert.deepEqual(found, ['k1 {"total":3}', 'k1 {"total":5}']);
});

test("selectRecords applies its conditions to uncommitted records and to new ones", async () => {
  await using scene = await KitScene.open({});
  const kafka = await withOrders(scene);
  const value = String.raw`{"region": "Z\u00fcrich"}`;
  const transaction = await kafka.transactionalProducer("open").begin();
  await transaction.sendAll(
    "orders",
    [{ value: "{}" }, { value }].map((one) => ({ ...one, partition: 0 })),
  );
  const options = { text: "zürich", isolation: "read_uncommitted" } as const;
  const found: number[] = [];
  for await (const { offset } of selectRecords(kafka, "orders", options)) found.push(offset);
  assert.deepEqual(found, [1]);
  const live = selectRecords(kafka, "orders", { ...options, until: "never" });
  assert.equal((await live.next()).value?.offset, 1);
  const next = live.next();
  await transaction.send("orders", { value, partition: 0 });
  assert.equal((await next).value?.offset, 2);
  await live.return();
  await transaction.abort();
});
