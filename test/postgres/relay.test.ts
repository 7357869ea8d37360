import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { topic } from "../../src/libraries/client/index.ts";
import { numbers } from "../client/kit-scene.fixture.ts";
import {
  commit,
  countRows,
  database,
  expireLease,
  orders,
  openDatabase,
  OutboxScene,
  query,
} from "./outbox-scene.fixture.ts";

await openDatabase();

test("a service starts and takes orders while the brokers are down", async () => {
  await using scene = await OutboxScene.open();
  await scene.kit.broker.faults.kill();
  const { kafka, outbox } = await scene.relaying();
  const billed: string[] = [];
  kafka.worker(orders, { group: "billing" }, ({ value }) => void billed.push(value));
  await commit(outbox, ["1", "2"]);
  assert.match(
    await scene.until("an error", async () => (await outbox.status()).lastError),
    /no broker answers/,
  );
  await scene.kit.broker.faults.start();
  await scene.until("both are billed", () => billed.length === 2);
  await scene.kit.pause(1_500);
  assert.deepEqual(billed, ["1", "2"]);
  assert.deepEqual(await outbox.status(), { oldestAgeMs: 0, hasRelay: true, lastError: undefined });
  const lazy = await scene.kit.connect({ lazy: true });
  assert.equal((await lazy.admin.listGroups()).length, 2);
});

test("a relay that stalls before or after any statement, and returns after a takeover, repeats nothing", async () => {
  await using scene = await OutboxScene.open();
  const next = await scene.service();
  await next.outbox.install();
  const expected: string[] = [];
  const add = (): Promise<void> =>
    commit(next.outbox, [`${expected.push(`${expected.length + 1}`)}`]);
  for (const stallAt of numbers(22)) {
    const [stalled, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let step = 0;
    const pass = (): Promise<void> | undefined =>
      step++ === stallAt ? (stalled.resolve(), resumed.promise) : undefined;
    const zombie = await scene.service({
      async query(...call) {
        await pass();
        const rows = await query(...call);
        await pass();
        return rows;
      },
    });
    await add();
    const stop = new AbortController();
    const relays = [zombie.outbox.relay({ signal: stop.signal })];
    await stalled.promise;
    await expireLease();
    relays.push(next.outbox.relay({ signal: stop.signal }));
    await add();
    await scene.delivered();
    resumed.resolve();
    await add();
    await scene.delivered();
    stop.abort();
    await Promise.all(relays);
    assert.deepEqual(await scene.delivered(), expected, `step ${stallAt}`);
  }
  assert.doesNotMatch(scene.warnings.join(), /disagree|holds the events/);
});

test("a batch appears once, whichever answer of the brokers is lost or wrong", async () => {
  await using scene = await OutboxScene.open();
  const { outbox } = await scene.relaying();
  const { faults } = scene.kit.broker;
  const expected: string[] = ["first"];
  await commit(outbox, expected);
  await scene.delivered();
  for (const api of ["Produce", "TxnOffsetCommit", "EndTxn"] as const) {
    for (const fault of [
      () => faults.answer(api, "UNKNOWN_SERVER_ERROR"),
      () => faults.answerAfter(api, "UNKNOWN_SERVER_ERROR"),
      () => faults.loseAnswer(api, { times: 25 }),
    ]) {
      fault();
      expected.push(`${api} ${expected.length}`);
      await commit(outbox, expected.slice(-1));
      assert.deepEqual(await scene.delivered(), expected);
      faults.heal();
    }
  }
});

test("a relay recovers from a statement that never returns, and a stop does not wait for one", async () => {
  await using scene = await OutboxScene.open();
  let hangs = 1;
  const { kafka, outbox } = await scene.relaying({
    async query(db, text, values) {
      const rows = await query(db, text, values);
      return text.includes("encode(key") && hangs-- > 0 ? await new Promise(() => undefined) : rows;
    },
  });
  await commit(outbox, ["1"]);
  assert.deepEqual(await scene.delivered(), ["1"]);
  scene.assertWarned(/database or its pool did not answer/);
  hangs = Infinity;
  await commit(outbox, ["2"]);
  await scene.kit.pause(1_000);
  const beganMs = scene.kit.broker.clock.nowMs();
  await kafka.close();
  assert.ok(scene.kit.broker.clock.nowMs() - beganMs < 7_000);
});

test("a relay that cannot reach the brokers, or stops, leaves the lease to another", async () => {
  await using scene = await OutboxScene.open();
  const { outbox } = await scene.relaying({}, { clientId: "cut" });
  scene.kit.broker.faults.cut({ client: "cut" });
  await scene.kit.pause(100);
  const second = await scene.relaying({}, { clientId: "second" });
  await commit(outbox, ["1"]);
  await scene.delivered();
  await commit(outbox, ["2"]);
  await scene.kit.pause(100);
  await second.kafka.close();
  assert.deepEqual([await countRows("events"), (await outbox.status()).hasRelay], [0, false]);
  assert.deepEqual(await scene.delivered(), ["1", "2"]);
});

for (const [reason, columns, values] of [
  [/max.message.bytes/, "key, value", "'k', repeat('x', 3000)::bytea"],
  [/INVALID_RECORD/, "value", "'no key'"],
  [/INVALID_TIMESTAMP/, "key, timestamp_ms", "'k', 9e12"],
  [/partition/, "key, partition", "'k', 7"],
  [/./, "key, headers", "'k', '\\xff'"],
] as const) {
  test(`an event with (${values}) holds only its topic, until the documented statement removes it`, async () => {
    await using scene = await OutboxScene.open();
    const strict = topic("strict", {
      partitions: 1,
      config: { "cleanup.policy": "compact", "max.message.bytes": 2_000 },
    });
    const { outbox } = await scene.service({ topics: [orders, strict] });
    await outbox.install();
    await commit(outbox, ["a"]);
    await commit(outbox, ["1", "2", "3", "4"], "strict");
    const added = await database.query<{ id: string }>(
      `INSERT INTO moldau_outbox.events (topic, ${columns}) VALUES ('strict', ${values}) RETURNING id`,
    );
    await commit(outbox, ["5"], "strict");
    void outbox.relay();
    const error = await scene.until("an error", async () => (await outbox.status()).lastError);
    const removal = markedBlock("outbox-remove").trim().replace("EVENT_ID", added.rows[0]!.id);
    assert.match(error, reason);
    assert.ok(error.endsWith(removal), error);
    await commit(outbox, ["b"]);
    await scene.kit.pause(3_000);
    assert.deepEqual(
      [await countRows("events"), await scene.delivered(), scene.warnings.length],
      [2, ["a", "b"], 1],
    );
    await database.exec(removal);
    assert.deepEqual(await scene.delivered("strict"), ["1", "2", "3", "4", "5"]);
    await scene.until(
      "the error is gone",
      async () => (await outbox.status()).lastError === undefined,
    );
  });
}

test("missing and unavailable topics wait on three brokers, and the others continue", async () => {
  await using scene = await OutboxScene.open({ brokers: 3 });
  const { kafka, outbox } = await scene.relaying({
    topics: [orders, topic("single", { partitions: 1, replicationFactor: 1 })],
  });
  await commit(outbox, ["0"], "single");
  await scene.delivered("single");
  const broker = (await kafka.cluster.topic("single")).partitions[0]!.leaderId;
  await scene.kit.broker.faults.stop({ broker });
  for (const name of ["single", "missing", "NULL", "orders"])
    await commit(outbox, ["1", "2"], name);
  assert.deepEqual(await scene.delivered(), ["1", "2"]);
  await scene.kit.broker.faults.start({ broker });
  await kafka.admin.ensure([topic("missing"), topic("NULL")]);
  for (const name of ["missing", "NULL"]) assert.deepEqual(await scene.delivered(name), ["1", "2"]);
  assert.deepEqual(await scene.delivered("single"), ["0", "1", "2"]);
  assert.doesNotMatch(scene.warnings.join("\n"), /topic single.*DELETE/);
});

test("a backlog is read in batches of limited rows and bytes, without pauses", async () => {
  await using scene = await OutboxScene.open();
  const sizes: number[] = [];
  const times: number[] = [];
  const large = topic("large", { config: { "max.message.bytes": 4_000_000 } });
  const { outbox } = await scene.service({
    topics: [orders, large],
    async query(db, text, values) {
      const rows = await query(db, text, values);
      if (text.includes("encode(key") && rows.length > 0)
        times[sizes.push(rows.length) - 1] = scene.kit.broker.clock.nowMs();
      return rows;
    },
  });
  await outbox.install();
  await database.exec(`
    INSERT INTO moldau_outbox.events (topic, key, value) SELECT 'orders', 'k', n::text::bytea FROM generate_series(0, 599) n;
    INSERT INTO moldau_outbox.events (topic, value) SELECT 'large', repeat('x', 2200000)::bytea FROM generate_series(1, 3)`);
  // The size of a batch must not depend on the age of the process.
  await scene.kit.pause(60_000);
  void outbox.relay();
  assert.equal((await scene.delivered("large")).length, 3);
  assert.deepEqual([await scene.delivered(), sizes], [numbers(600).map(String), [500, 102, 1]]);
  assert.ok(times[2]! - times[0]! < 100);
});

test("a relay pauses longer after a batch than after an empty poll", async () => {
  await using scene = await OutboxScene.open();
  const polls: { readonly atMs: number; readonly events: number }[] = [];
  const { outbox } = await scene.relaying({
    async query(db, text, values) {
      const rows = await query(db, text, values);
      if (text.includes(".next_batch($"))
        polls.push({
          atMs: scene.kit.broker.clock.nowMs(),
          events: Number((rows[0] as { count: string }).count),
        });
      return rows;
    },
  });
  await commit(outbox, ["1"]);
  const batch = (): number => polls.findIndex(({ events }) => events > 0);
  await scene.until("two more polls", () => batch() >= 0 && polls.length > batch() + 2);
  const [sent, empty, next] = polls.slice(batch()).map(({ atMs }) => atMs);
  assert.ok(empty! - sent! >= 200, `${empty! - sent!} ms after a batch`);
  assert.ok(next! - empty! < 200, `${next! - empty!} ms after an empty poll`);
});

test("slow polls lengthen the pause, with a warning", async () => {
  await using scene = await OutboxScene.open();
  let polls = 0;
  await scene.relaying({
    async query(db, text, values) {
      if (text.includes(".next_batch($") && ++polls) await scene.kit.pause(200);
      return await query(db, text, values);
    },
  });
  await scene.kit.pause(15_000);
  assert.ok(polls < 25, `${polls} polls`);
  scene.assertWarned(/slowly.*old transaction/);
});

test("a second database with the same name is refused without disturbing the first, until it replaces it", async () => {
  await using scene = await OutboxScene.open();
  const first = await scene.relaying();
  await scene.kit.pause(2_000);
  const { kafka, outbox } = await scene.service({ schema: "other" });
  await outbox.install();
  await commit(outbox, ["second"]);
  await assert.rejects(outbox.relay(), {
    code: "NAME_CONFLICT",
    message: /an earlier or another database that is also named/,
    remedy: /moldau group delete shop.outbox$/,
  });
  assert.match(String((await outbox.status()).lastError), /has stopped.*\n.*moldau group delete/);
  await commit(first.outbox, ["first"]);
  assert.deepEqual([await scene.delivered(), scene.warnings], [["first"], []]);
  await first.kafka.close();
  await kafka.admin.deleteGroup("shop.outbox");
  void outbox.relay();
  assert.deepEqual(await scene.delivered("orders", "other"), ["first", "second"]);
});

test("an outbox does not take the name of a group that reads a topic of that name", async () => {
  await using scene = await OutboxScene.open();
  const { kafka, outbox } = await scene.service({ name: "orders" });
  await outbox.install();
  await kafka.admin.ensure(orders);
  await kafka.admin.alterGroupOffsets("orders", [{ topic: "orders", partition: 0, offset: 1 }]);
  await assert.rejects(outbox.relay(), { code: "NAME_CONFLICT" });
});

test("a relay waits for each permission that the manual lists, and needs no other", async () => {
  const acls = [
    ["topic", "shop.outbox", "create"],
    ["topic", "shop.outbox", "read"],
    ["group", "shop.outbox", "read"],
    ["transactionalId", "shop.outbox", "write"],
    ["topic", "orders", "write"],
    ["topic", "orders", "create"],
  ] as const;
  await using scene = await OutboxScene.open({
    users: { root: "secret", shop: { password: "secret", acls: [] } },
  });
  const { admin } = await scene.kit.logIn("root");
  const { outbox } = await scene.relaying(
    {},
    { sasl: { mechanism: "SCRAM-SHA-256", username: "shop", password: "secret" } },
  );
  await commit(outbox, ["1"]);
  for (const [resourceType, resourceName, operation] of acls) {
    await scene.kit.pause(4_000);
    assert.match(
      (await outbox.status()).lastError ?? "",
      resourceName === "orders"
        ? /holds the events of the topic orders/
        : /acl create USER .* write txn:shop.outbox$/,
    );
    await admin.createAcls([{ resourceType, resourceName, operation, principal: "User:shop" }]);
  }
  assert.deepEqual(await scene.delivered(), ["1"]);
});

test("a fenced relay does not advise a name for each instance", async () => {
  await using scene = await OutboxScene.open();
  const { kafka, outbox } = await scene.relaying();
  await commit(outbox, ["1"]);
  await scene.delivered();
  await kafka.admin.fenceProducers(["shop.outbox"]);
  await commit(outbox, ["2"]);
  assert.deepEqual(await scene.delivered(), ["1", "2"]);
  scene.assertWarned(/PRODUCER_FENCED.*another instance has taken over/);
});
