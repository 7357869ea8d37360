import assert from "node:assert/strict";
import { test } from "node:test";
import { streams } from "../../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../../src/libraries/streams/state/memory-folder.ts";
import { numbers } from "../../client/kit-scene.fixture.ts";
import { allow } from "../../client/pairs/pair-scene.fixture.ts";
import { counting, input, numbersIn, output, rolesOf, Scene } from "./scene.fixture.ts";

test("instances share tasks and standbys, and go on while brokers and instances fail", async () => {
  await using scene = await Scene.open(2, { brokers: 3 });
  const options = { standbys: 1, cacheBytes: 1 };
  const both = [
    await scene.start("a", counting(), options),
    await scene.start("b", counting(), options),
  ];
  await scene.until("each has a task and a standby", () =>
    both.every((one) => rolesOf(one).join() === "active,standby"),
  );
  await scene.feed();
  await scene.faults.kill({ broker: 1 });
  await scene.feed();
  await scene.untilCounted();
  await scene.kill("a");
  await scene.feed();
  await scene.untilCounted();
});

test("a killed instance takes its tasks back without waiting for its session or its transaction", async () => {
  await using scene = await Scene.open(2);
  const folder = new MemoryFolder("one");
  const timeouts = { sessionTimeoutMs: 600_000, transactionTimeoutMs: 600_000 };
  await scene.start("a", counting(), { ...timeouts, folder: folder.open() });
  await scene.feed();
  await scene.untilCounted();
  scene.faults.answer("EndTxn", "COORDINATOR_LOAD_IN_PROGRESS", { client: "a", times: Infinity });
  await scene.feed();
  await scene.kit.pause(500);
  folder.crash();
  await scene.kill("a");
  await Promise.all([
    scene.start("b", counting(), { ...timeouts, folder: folder.open() }),
    scene.untilCounted(),
  ]);
});

test("a restore reads the commits behind an open transaction", async () => {
  await using scene = await Scene.open(1);
  const first = await scene.start("a", counting());
  const open = await scene.kafka.transactionalProducer("open").begin();
  await open.send("app-counts-changelog", { key: "k0", value: "99" });
  await scene.feed();
  await scene.untilCounted();
  await first.close();
  await scene.feed();
  await Promise.all([
    scene.start("b", counting()),
    scene.kit.pause(2_000).then(() => open.abort()),
  ]);
  await scene.untilCounted();
});

test("lost offsets are recovered after a close; changed offsets and deleted input are refused", async () => {
  await using scene = await Scene.open(1);
  const { admin } = scene.kafka;
  const run = async (acceptOffsets = false): Promise<void> => {
    await using _running = await scene.start("a", counting(), { acceptOffsets });
    await scene.feed();
    await scene.untilCounted();
  };
  await run();
  await admin.deleteGroups(["app"]);
  await run();
  await admin.alterGroupOffsets("app", [{ topic: "in", partition: 0, offset: 0 }]);
  await assert.rejects(run(), {
    code: "OFFSETS_CHANGED",
    message: /set to 0 .* offset 12$/,
    remedy: /moldau streams reset app/,
  });
  await admin.alterGroupOffsets("app", [{ topic: "in", partition: 0, offset: 12 }]);
  await scene.kafka.producer().send(input, { key: "lost", value: 1 });
  await admin.deleteRecords([{ topic: "in", partition: 0, before: "end" }]);
  await assert.rejects(run(), { code: "INPUT_LOST" });
  await run(true);

  await scene.start("a", counting());
  await scene.feed();
  await scene.untilCounted();
  await scene.kill("a");
  await admin.removeMembers("app", "all");
  await admin.deleteGroups(["app"]);
  await assert.rejects(run(), { code: "OFFSETS_CHANGED", message: /expired/ });
});

test("input that is deleted before a running instance has read it stops the instance", async () => {
  await using scene = await Scene.open(1);
  const running = await scene.start("a", counting());
  scene.faults.answer("Fetch", "KAFKA_STORAGE_ERROR", { client: "a", times: Infinity });
  await scene.kit.pause(500);
  await scene.feed();
  await scene.kafka.admin.deleteRecords([{ topic: "in", partition: 0, before: "end" }]);
  scene.faults.heal();
  await assert.rejects(running.ended, { code: "INPUT_LOST" });
});

test("a stage without state reads partitions that are added", async () => {
  await using scene = await Scene.open(1);
  const app = streams("app");
  app.stream(input).to(output);
  await Promise.all([scene.start("a", app), scene.start("b", app)]);
  await scene.kafka.admin.createPartitions("in", 3);
  await scene.kafka.producer().sendAll(
    input,
    numbers(3).map((partition) => ({ value: 1, partition })),
  );
  await scene.until("all are copied", async () => (await scene.results()).length === 3);
});

test("a global table is loaded at the start and follows its topic, with only the right to read", async () => {
  const reader = { password: "secret", acls: allow("topic", "in", "read") };
  await using scene = await Scene.open(2, { users: { admin: "secret", reader } });
  await scene.feed();
  const app = streams("app");
  const table = app.globalTable(input);
  await using running = await app.start(await scene.kit.logIn("reader"));
  assert.equal(await running.get(table, "k5"), 1);
  await scene.kafka.admin.createPartitions("in", 3);
  await scene.kafka.producer().send(input, { key: "new", value: 7, partition: 2 });
  await scene.until("it has the new row", async () => (await running.get(table, "new")) === 7);
});

test("a global table whose offset was deleted is loaded again before a task looks into it", async () => {
  await using scene = await Scene.open(1);
  const rates = numbersIn("rates");
  await scene.kafka.admin.createTopic({ name: "rates", partitions: 1 });
  const app = streams("app");
  const table = app.globalTable(rates);
  app
    .stream(input)
    .lookup(table, { by: () => "kept" })
    .map(([, rate]) => rate ?? -1)
    .to(output);
  const folder = new MemoryFolder("one");
  await scene.kafka.producer().send(rates, { key: "gone", value: 5 });
  await (await scene.start("a", app, { folder: folder.open() })).close();
  await scene.kafka.producer().sendAll("rates", [
    { key: "gone", value: null },
    { key: "kept", value: "1" },
  ]);
  await scene.kafka.admin.deleteRecords([{ topic: "rates", partition: 0, before: 2 }]);
  await scene.feed();
  const running = await scene.start("a", app, { folder: folder.open() });
  assert.equal(await running.get(table, "gone"), undefined);
  await scene.untilCounted();
});

test("a commit that is not authorized stops the instance", async () => {
  await using scene = await Scene.open(1);
  const running = await scene.start("a", counting());
  scene.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", { client: "a", times: Infinity });
  await scene.feed();
  await assert.rejects(running.ended, {
    code: "TOPIC_AUTHORIZATION_FAILED",
    remedy: /write 'txn:app-\*'$/,
  });
});

test("a signal cancels a start that waits, and releases the folder", async () => {
  await using scene = await Scene.open(1);
  const folder = new MemoryFolder("one");
  const stop = new AbortController();
  scene.faults.answer("JoinGroup", "COORDINATOR_LOAD_IN_PROGRESS", { times: Infinity });
  scene.kit.clock.setTimer(3_000, () => stop.abort());
  await assert.rejects(
    scene.start("a", counting(), { folder: folder.open(), signal: stop.signal }),
    { code: "CANCELLED" },
  );
  folder.open();
});

test("every instance refuses to query a key that has rows in two partitions", async () => {
  await using scene = await Scene.open(2);
  const app = streams("app");
  const table = app.stream(input).count("n");
  // A custom partitioner keeps the program from repartitioning its source.
  await scene.kafka.producer().sendAll(
    input,
    numbers(40).map((at) => ({ key: `k${at}`, value: 1, partition: 1 })),
  );
  const first = await scene.start("a", app);
  await scene.untilRead();
  assert.equal(await first.get(table, "k0"), 1);
  await scene.kafka.producer().sendAll(
    input,
    numbers(2).map((partition) => ({ key: "k0", value: 2, partition })),
  );
  await scene.untilRead();
  await first.close();
  const start = (host: string) =>
    scene.start(host, app, { endpoint: { host, secret: "0123456789abcdef" } });
  const both = [await start("a"), await start("b")];
  await scene.until("each has a task", () => both.every((one) => rolesOf(one).join() === "active"));
  for (const one of both) {
    await assert.rejects(one.get(table, "k0"), { code: "KEYS_MISPLACED", remedy: /Use all/ });
    assert.equal(await one.get(table, "k1"), 1);
  }
});

test("a commit with more records than a batch of its topic may hold is written whole", async () => {
  await using scene = await Scene.open(1, { settings: { "message.max.bytes": 10_000 } });
  const app = streams("app");
  app
    .stream(input)
    .flatMap(() => numbers(500))
    .to(output);
  await scene.feed();
  await scene.start("a", app);
  await scene.until("all are written", async () => (await scene.results()).length === 3_000);
  assert.deepEqual(
    scene.warnings.filter((line) => line.includes("commit failed")),
    [],
  );
});

test("of two instances with one id, one stops, and nothing counts twice", async () => {
  await using scene = await Scene.open(1);
  const errors: unknown[] = [];
  for (const name of ["a", "b"]) {
    const folder = new MemoryFolder("same").open();
    void scene
      .start(name, counting(), { folder })
      .then(({ ended }) => ended)
      .catch((error: unknown) => errors.push(error));
  }
  await scene.until("one has stopped", async () => {
    await scene.feed();
    return errors.length > 0;
  });
  await scene.untilCounted();
  assert.equal(errors.length, 1);
  assert.match(String(errors[0]), /another instance of app has the id same/);
});

test("the file of a task is deleted ten minutes after the task has moved away, and no other file is", async () => {
  await using scene = await Scene.open(2);
  const app = counting();
  app.globalTable(output);
  const folder = new MemoryFolder("one").open();
  const running = await scene.start("a", app, { folder });
  await scene.start("b", app);
  await scene.until("a task has moved", () => running.status().tasks.length === 1);
  await scene.kit.pause(540_000);
  assert.equal(folder.tasks().length, 3);
  await scene.kit.pause(130_000);
  assert.equal(folder.tasks().length, 2);
  await scene.feed();
  await scene.untilCounted();
});
