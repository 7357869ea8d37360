import assert from "node:assert/strict";
import { test } from "node:test";
import { liveView } from "../../src/libraries/live/index.ts";
import { testBroker } from "../../src/testing/index.ts";
import { Scene, START_MS } from "./scene.fixture.ts";

const ON_TOPIC = { resourceType: "topic", resourceName: "t" } as const;

test("a page follows changes and undeclared tombstones, and a healthy view logs no warning", async () => {
  await using scene = await Scene.open();
  const view = liveView(scene.kafka, "t");
  await scene.create("t", 2);
  await view.ready();
  const page = scene.page(view.all());
  await scene.shows(page, {}, 300);
  await scene.write("t", "a", "1");
  await scene.write("t", "b", "2");
  await scene.shows(page, { a: 1, b: 2 }, 300);
  await scene.write("t", "a", null);
  await scene.shows(page, { b: 2 }, 300);
  const { bytes, ...status } = view.status();
  const expected = { state: "running", stale: false, rows: 1, viewers: 1, badRecords: 0 };
  assert.deepEqual(status, { ...expected, error: undefined });
  assert.ok(bytes > 0);
  assert.deepEqual(scene.warnings, []);
});

test("the first snapshot has the transaction that was committed just before the request", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const view = liveView(scene.kafka, "t");
  await view.ready();
  scene.broker.faults.delay({ client: "web", ms: 200 });
  for (let value = 0; value < 3; value++) {
    await scene.writer.transaction("id", (one) => one.send("t", { key: "a", value: `${value}` }));
    const page = scene.page(view.all());
    const first = await new Promise((resolve) => {
      page.onChange = (views) => views["view"] && resolve(views);
    });
    assert.deepEqual(first, { view: { rows: new Map([["a", value]]), stale: false } });
  }
});

test("an open transaction hides later commits, so the view loads after it and is stale during it", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  await using producer = scene.writer.transactionalProducer("id");
  const first = await producer.begin();
  await first.send("t", { key: "aborted", value: "0" });
  await scene.write("t", "a", "1");
  const view = liveView(scene.kafka, "t");
  const page = scene.page(view.all());
  await scene.pause(25_000);
  assert.deepEqual([view.status().state, page.views], ["loading", {}]);
  assert.equal(page.connections.length, 1, "heartbeats keep a waiting stream open");
  await first.abort();
  await scene.shows(page, { a: 1 });

  const second = await producer.begin();
  await second.send("t", { key: "b", value: "2" });
  const late = scene.page(view.all());
  await scene.pause(4_900);
  assert.deepEqual(late.views, {});
  await scene.pause(1_200);
  assert.deepEqual([late.rows(), late.isStale()], [new Map([["a", 1]]), true]);
  assert.equal(page.isStale(), true);
  await second.commit();
  for (const one of [page, late]) await scene.shows(one, { a: 1, b: 2 }, 500);
});

test("a page is stale while the broker is down, and continues afterwards", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  await scene.write("t", "a", "1");
  const view = liveView(scene.kafka, "t");
  const page = scene.page(view.all());
  await scene.shows(page, { a: 1 });
  await scene.broker.faults.kill();
  await scene.until("the page is stale", () => page.isStale(), 6_100);
  await scene.until("the status has the error", () => view.status().error);
  await scene.broker.faults.start();
  await scene.write("t", "b", "2");
  await scene.shows(page, { a: 1, b: 2 });
  assert.equal(view.status().error, undefined);
});

test("a re-created topic replaces all rows, also if it is empty or longer than the old one", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const page = scene.page(liveView(scene.kafka, "t").all());
  for (const keys of [["a"], [], ["b"], ["c", "d", "e"]]) {
    await scene.writer.admin.deleteTopic("t");
    await scene.create("t");
    for (const key of keys) await scene.write("t", key, "1");
    await scene.shows(page, new Map(keys.map((key) => [key, 1])));
  }
});

test("rows that a power failure has removed from the log disappear", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const page = scene.page(liveView(scene.kafka, "t").all());
  await using producer = scene.writer.producer({ acks: 1, idempotent: false });
  for (let key = 0; key < 20; key++) await producer.send("t", { key: `${key}`, value: "1" });
  await scene.until("the page has all rows", () => page.rows()?.size === 20);
  await scene.broker.faults.losePower();
  await scene.broker.faults.start();
  const left = await scene.broker.topic("t").records();
  assert.ok(left.length < 20, "the failure must lose records");
  await scene.shows(page, new Map(left.map(({ key }) => [String(key), 1])));
});

test("of a key in several partitions the later timestamp wins, as in a fresh read", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const page = scene.page(liveView(scene.kafka, "t").all());
  await scene.write("t", "a", "1", { partition: 0, timestamp: START_MS + 10 });
  await scene.shows(page, { a: 1 });
  await scene.writer.admin.createPartitions("t", 3);
  const steps = [
    { partition: 1, afterMs: 20, value: "2", shown: { a: 2 } },
    { partition: 2, afterMs: 15, value: "3", shown: { a: 2 } },
    { partition: 1, afterMs: 5, value: "4", shown: { a: 3 } },
    { partition: 0, afterMs: 30, value: null, shown: {} },
    { partition: 2, afterMs: 25, value: "5", shown: {} },
  ];
  for (const { partition, afterMs, value, shown } of steps) {
    await scene.write("t", "a", value, { partition, timestamp: START_MS + afterMs });
    await using fresh = liveView(scene.kafka, "t");
    await scene.shows(scene.page(fresh.all()), shown);
    await scene.pause(200);
    await scene.shows(page, shown);
  }
  await scene.writer.admin.deleteRecords([{ topic: "t", partition: 0, before: "end" }]);
  await scene.shows(page, { a: 5 });
});

test("keepMs deletes each row at its own time, also while the broker is down", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const nowMs = Math.floor(scene.clock.nowMs());
  await scene.write("t", "bad", "not read", { timestamp: nowMs - 20_000 });
  for (const [key, ageMs] of Object.entries({ new: 0, expired: 11_000, old: 7_000, reborn: 0 }))
    await scene.write("t", key, "1", { timestamp: nowMs - ageMs });
  await scene.write("t", "reborn", "2", { timestamp: nowMs - 11_000 });
  const view = liveView(scene.kafka, "t", { keepMs: 10_000 });
  const page = scene.page(view.all());
  await scene.shows(page, { new: 1, old: 1 }, 1_000);
  await scene.shows(page, { new: 1 }, 4_200);
  await scene.broker.faults.stop();
  await scene.until("the last row has expired", () => page.rows()?.size === 0, 8_200);
  assert.deepEqual([view.status().bytes, view.status().badRecords], [0, 0]);
});

test("a view that exceeds maxBytes stops, is stale and names keepMs", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const large = JSON.stringify("x".repeat(600));
  await scene.write("t", "a", large);
  const view = liveView(scene.kafka, "t", { maxBytes: 1_000 });
  const page = scene.page(view.all());
  await scene.write("t", "a", large);
  await scene.shows(page, { a: "x".repeat(600) });
  await scene.write("t", "b", large);
  await scene.until("the page is stale", () => page.isStale(), 500);
  assert.equal(view.status().state, "stopped");
  assert.match(scene.warnings.join(), /keepMs/);
  const neverLoaded = liveView(scene.kafka, "t", { maxBytes: 1_000 });
  for (const one of [view, neverLoaded])
    await assert.rejects(one.ready(), { code: "VIEW_TOO_LARGE", remedy: /keepMs/ });
  const empty = scene.page(neverLoaded.all());
  await scene.until("the page knows that it is stale", () => empty.isStale());
  assert.equal(empty.rows()?.size, 0);
});

test("maxBytes counts bytes, and not characters", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  await scene.write("t", "a", JSON.stringify("ж".repeat(600)));
  await assert.rejects(liveView(scene.kafka, "t", { maxBytes: 1_000 }).ready(), {
    code: "VIEW_TOO_LARGE",
  });
});

for (const maxBytes of [1_000, 2_000]) {
  test(`a new reading and the former rows share a maxBytes of ${maxBytes}, and pages keep their rows`, async () => {
    await using scene = await Scene.open();
    await scene.create("t");
    const large = "x".repeat(600);
    await scene.write("t", "a", JSON.stringify(large));
    const page = scene.page(liveView(scene.kafka, "t", { maxBytes }).all());
    await scene.shows(page, { a: large });
    const sizes = new Set<number | undefined>();
    page.onChange = () => sizes.add(page.rows()?.size);
    await scene.writer.admin.createPartitions("t", 2);
    await scene.write("t", "a", JSON.stringify(`${large}y`), { partition: 0 });
    await scene.pause(3_000);
    await scene.shows(page, { a: `${large}y` });
    assert.deepEqual([page.connections.length, ...sizes], [maxBytes === 1_000 ? 2 : 1, 1]);
  });
}

test("ready() rejects for a missing topic, and the view keeps trying", async () => {
  await using scene = await Scene.open();
  const view = liveView(scene.kafka, "t");
  await assert.rejects(view.ready(), { code: "UNKNOWN_TOPIC_OR_PARTITION", remedy: /create/ });
  await scene.pause(10_000);
  assert.equal(scene.warnings.length, 1);
  await scene.create("t");
  await view.ready();
});

for (const operations of [[], ["describe"]] as const) {
  test(`ready() names the missing permission of a user who may ${operations[0] ?? "do nothing"}`, async () => {
    const acls = operations.map((operation) => ({ ...ON_TOPIC, operation }));
    const users = { admin: "secret", web: { password: "secret", acls } };
    await using broker = await testBroker({ clock: "virtual", users });
    const connect = (username: string) =>
      broker.connect({
        logger: "silent",
        sasl: { mechanism: "PLAIN", username, password: "secret" },
      });
    const { admin } = await connect("admin");
    await admin.createTopic({ name: "t" });
    await broker.topic("t").produce({ key: "a", value: "1" });
    await using view = liveView(await connect("web"), "t");
    await assert.rejects(view.ready(), { code: "TOPIC_AUTHORIZATION_FAILED", remedy: /acl/i });
    await admin.createAcls([{ ...ON_TOPIC, principal: "User:web", operation: "read" }]);
    await view.ready();
    assert.equal(view.status().rows, 1);
  });
}

test("closing the client closes its views, and a view of a closed client closes itself", async () => {
  await using scene = await Scene.open();
  const view = liveView(scene.kafka, "t");
  const refused = assert.rejects(view.ready(), { code: "CLOSED" });
  const page = scene.page(view.all());
  await scene.pause(10);
  await scene.kafka.close();
  await refused;
  assert.deepEqual([view.status().state, page.connection.writableEnded], ["closed", true]);
  await assert.rejects(liveView(scene.kafka, "t").ready(), { code: "CLOSED" });
});
