/** The status of a capture, and changes that the log does not show. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import * as otel from "@opentelemetry/api";
import { postgresForFile } from "../postgres/server.fixture.ts";
import { anyTable, CAPTURE_SERVER, CaptureScene, until } from "./capture-scene.fixture.ts";

const postgres = await postgresForFile(CAPTURE_SERVER);
const ORDERS = "CREATE TABLE orders (id int PRIMARY KEY, body text);";
const orders = anyTable("orders", ["id", "body"]);

test("a standby takes over at a stop, and the client's close stops it", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  const first = scene.start([orders]);
  assert.partialDeepStrictEqual(first.status(), { state: "waiting", isHealthy: false });
  await first.caughtUp();
  const second = scene.start([orders]);
  await until("the second is a standby", () => second.status().state === "standby");
  assert.partialDeepStrictEqual(first.status(), {
    state: "streaming",
    isHealthy: true,
    error: undefined,
  });
  assert.ok(second.status().isHealthy && second.status().retainedBytes! >= 0);
  assert.deepEqual(await scene.run("SELECT count(*)::int FROM pg_stat_replication"), [1]);
  await first.stop();
  await assert.rejects(first.caughtUp(), { code: "CLOSED" });
  await scene.run("INSERT INTO orders VALUES (1, 'a')");
  await second.caughtUp();
  assert.deepEqual(await scene.records("orders"), ['insert 1 {"id":1,"body":"a"}']);
  await scene.kafka.close();
  await Promise.all([first.done, second.done]);
  assert.deepEqual([second.status().state, scene.warnings], ["stopped", []]);
});

test("a row above the topic's limit makes the capture unhealthy until the limit is raised", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using running = scene.start([orders]);
  await running.caughtUp();
  await scene.run("INSERT INTO orders VALUES (1, repeat('x', 2000000))");
  await until("the capture has started again", async () => (await scene.report())?.error);
  assert.match(running.status().error!, /moldau topic alter orders -c max\.message\.bytes/);
  assert.equal(running.status().isHealthy, false);
  const resource = { type: "topic", name: "orders" } as const;
  await scene.kafka.admin.alterConfigs(resource, { "max.message.bytes": 3_000_000 });
  await running.caughtUp();
  assert.partialDeepStrictEqual(running.status(), { isHealthy: true, error: undefined });
  assert.deepEqual([(await scene.records("orders")).length, scene.warnings.length], [1, 1]);
});

test("an instance that has failed is still unhealthy when it takes over again", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using running = scene.start([orders]);
  await running.caughtUp();
  const other = await scene.session();
  const lock = other.query("SELECT pg_advisory_lock(hashtextextended($1, 0))", [
    `moldau_${scene.name}`,
  ]);
  await until(
    "the other instance waits",
    async () => (await scene.run("SELECT 1 FROM pg_locks WHERE NOT granted")).length,
  );
  await scene.run("INSERT INTO orders VALUES (1, repeat('x', 2000000))");
  await lock;
  await until("it is a standby", () => running.status().state === "standby");
  assert.partialDeepStrictEqual(running.status(), { isHealthy: true, error: undefined });
  await other.query("SELECT pg_advisory_unlock_all()");
  await until("it has taken over", () => running.status().state !== "standby");
  assert.equal(running.status().isHealthy, false);
});

test("a copy shows its progress, and continues behind its last key", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    `${ORDERS} INSERT INTO orders SELECT n, repeat('x', 200) FROM generate_series(1, 20000) AS n; ANALYZE;
    UPDATE orders SET body = repeat('x', 2000000) WHERE id = 20000`,
  );
  const first = scene.start([orders]);
  await until("the last row has failed", () => first.status().error);
  await until("the copy has begun again", () => first.status().copy);
  assert.partialDeepStrictEqual(first.status().copy, {
    topic: "orders",
    estimatedRows: 20_000,
    tablesLeft: 1,
  });
  await first.stop();
  await scene.run("UPDATE orders SET body = 'small' WHERE id = 20000");
  const rowsRead = async (): Promise<number> => {
    const sessions = `SELECT 1 FROM pg_stat_activity WHERE application_name = 'moldau_${scene.name}'`;
    await until("the capture has left", async () => (await scene.run(sessions)).length === 0);
    return Number(await scene.run("SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables"));
  };
  const before = await rowsRead();
  await scene.once([orders]);
  const resumed = (await rowsRead()) - before;
  assert.ok(resumed > 0 && resumed < 20_000, `the copy has read ${resumed} rows`);
  assert.equal((await scene.records("orders")).length, 20_000);
});

const large = randomBytes(10_000).toString("hex");
const PARTS = `CREATE TABLE orders (id int PRIMARY KEY, body text) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF orders DEFAULT;`;

for (const [what, before, meanwhile, expected] of [
  [
    "TRUNCATE of a table that was empty",
    ORDERS,
    "INSERT INTO orders VALUES (1, 'a'); TRUNCATE orders",
    ['insert 1 {"id":1,"body":"a"}', "copy 1 null"],
  ],
  [
    "a rewrite between two changes of a row with a large value",
    ORDERS,
    `INSERT INTO orders VALUES (1, '${large}'); ALTER TABLE orders ALTER body TYPE text USING body || '!'; UPDATE orders SET id = 2`,
    ['insert 1 {"id":1,"body":"LARGE"}', "delete 1 null", 'copy 2 {"id":2,"body":"LARGE!"}'],
  ],
  [
    "a change of a partition while it is detached",
    PARTS,
    "ALTER TABLE orders DETACH PARTITION part; INSERT INTO part VALUES (1, 'a'); ALTER TABLE orders ATTACH PARTITION part DEFAULT",
    ['copy 1 {"id":1,"body":"a"}'],
  ],
  [
    "a change while the publication has other options",
    ORDERS,
    "ALTER PUBLICATION SLOT SET (publish = 'delete'); INSERT INTO orders VALUES (1, 'a'); ALTER PUBLICATION SLOT SET (publish = 'insert, update, delete, truncate')",
    ['copy 1 {"id":1,"body":"a"}'],
  ],
  [
    "a deletion while a partition has another replica identity",
    `${PARTS} ALTER TABLE orders ALTER body SET NOT NULL; CREATE UNIQUE INDEX by_body ON part (body); INSERT INTO orders VALUES (1, 'a')`,
    "ALTER TABLE part REPLICA IDENTITY USING INDEX by_body; DELETE FROM orders; ALTER TABLE part REPLICA IDENTITY DEFAULT",
    ['copy 1 {"id":1,"body":"a"}', "copy 1 null"],
  ],
  [
    "a new label of an enum in an array",
    "CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE orders (id int PRIMARY KEY, body mood[]); INSERT INTO orders VALUES (1, '{sad}')",
    "ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'",
    ['copy 1 {"id":1,"body":["sad"]}', 'copy 1 {"id":1,"body":["blue"]}'],
  ],
] as const)
  test(`a stopped capture repairs ${what}`, async () => {
    await using scene = await CaptureScene.open(postgres, before);
    await scene.once([orders]);
    for (const sql of meanwhile.replaceAll("SLOT", `moldau_${scene.name}`).split("; "))
      await scene.run(sql);
    await scene.once([orders]);
    assert.deepEqual(
      (await scene.records("orders")).map((one) => one.replace(large, "LARGE")),
      expected,
    );
  });

test("a topic that was deleted is filled again", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    `${ORDERS} INSERT INTO orders VALUES (1, 'a')`,
  );
  await using running = scene.start([orders]);
  await running.caughtUp();
  await scene.moldau("topic delete orders");
  await running.caughtUp();
  assert.deepEqual(
    [await scene.records("orders"), scene.warnings],
    [['copy 1 {"id":1,"body":"a"}'], []],
  );
});

test("a topic that was emptied is filled again", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    `${ORDERS} INSERT INTO orders VALUES (1, 'a')`,
  );
  await scene.once([orders]);
  await scene.moldau("topic alter orders -c cleanup.policy=delete");
  await scene.moldau("topic empty orders");
  await scene.moldau("topic alter orders -c cleanup.policy=compact");
  await scene.once([orders]);
  assert.deepEqual(await scene.records("orders"), ['copy 1 {"id":1,"body":"a"}']);
});

test("the records of another producer are undone, and give no large value to an update", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    `${ORDERS} INSERT INTO orders VALUES (1, '${large}'), (2, 'b')`,
  );
  await using running = scene.start([anyTable("orders", ["id", "body"], { partitions: 1 })]);
  await running.caughtUp();
  const producer = scene.kafka.producer();
  const written = async (...records: { key: string; value: string | null }[]): Promise<number> =>
    (await producer.sendAll("orders", records), await scene.records("orders")).length;
  const since = async (count: number): Promise<string[]> => {
    await running.caughtUp();
    return (await scene.records("orders")).slice(count).map((one) => one.replace(large, "LARGE"));
  };
  const first = await written({ key: "2", value: null }, { key: "3", value: "{}" });
  assert.deepEqual(await since(first), ['copy 2 {"id":2,"body":"b"}', "copy 3 null"]);
  assert.match(scene.warnings.join(), /another producer seems to have written to orders/);
  const second = await written({ key: "1", value: '{"id":1,"body":"foreign"}' });
  await scene.run("UPDATE orders SET id = id WHERE id = 1");
  assert.deepEqual(await since(second), ['copy 1 {"id":1,"body":"LARGE"}']);
  await running.stop();
  const third = await written({ key: "2", value: "{}" });
  await scene.once([orders]);
  assert.deepEqual((await scene.records("orders")).slice(third), ['copy 2 {"id":2,"body":"b"}']);
});

test("a topic that begins to expire rows is refused, and the commands show the reason", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  const running = scene.start([orders]);
  await running.caughtUp();
  await scene.moldau("topic alter orders -c cleanup.policy=delete");
  await assert.rejects(running.caughtUp(), { code: "CAPTURE_REFUSED" });
  const shown = await scene.moldau(`group describe ${scene.name}.capture`, ["-o", "table"]);
  assert.match(shown, /failing[^]*cleanup.policy delete instead of compact/);
  assert.match(shown, /start the program again/);
});

test("a refused standby leaves the active instance and its report alone", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using running = scene.start([orders]);
  await running.caughtUp();
  await assert.rejects(scene.once([anyTable("orders", ["id", "gone"])]), /gone/);
  assert.equal((await scene.report())!.error, undefined);
  await running.caughtUp();
  assert.deepEqual(scene.warnings, []);
});

test("the metrics follow the status, and keep showing a refusal", async (t) => {
  const callbacks = new Set<otel.BatchObservableCallback>();
  const meter: otel.Meter = Object.assign(Object.create(otel.createNoopMeter()), {
    createObservableGauge: (name: string) => name,
    addBatchObservableCallback: (callback: otel.BatchObservableCallback) => callbacks.add(callback),
    removeBatchObservableCallback: (callback: otel.BatchObservableCallback) =>
      callbacks.delete(callback),
  });
  otel.metrics.setGlobalMeterProvider({ getMeter: () => meter });
  t.after(() => otel.metrics.disable());
  const collect = async (): Promise<Record<string, number>> => {
    const values: Record<string, number> = {};
    for (const report of callbacks)
      await report({ observe: (name, value) => void (values[name as unknown as string] = value) });
    return values;
  };
  await using scene = await CaptureScene.open(postgres, ORDERS);
  const running = scene.start([orders]);
  await running.caughtUp();
  const streaming = await collect();
  assert.partialDeepStrictEqual(streaming, {
    "moldau.capture.healthy": 1,
    "moldau.capture.state": 3,
  });
  assert.ok(streaming["moldau.capture.retained"]! >= 0);
  await scene.run("DROP TABLE orders");
  await assert.rejects(running.caughtUp(), /there is no table orders/);
  assert.equal((await collect())["moldau.capture.healthy"], 0);
  await running.stop();
  assert.equal((await collect())["moldau.capture.healthy"], undefined);
});
