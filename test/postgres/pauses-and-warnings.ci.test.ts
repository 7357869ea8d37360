import assert from "node:assert/strict";
import { test } from "node:test";
import { topic } from "../../src/libraries/client/index.ts";
import { Outbox } from "../../src/libraries/postgres/index.ts";
import { SMALL_RESULT_BYTES } from "../../src/libraries/postgres/relay/batch.ts";
import { numbers, sorted } from "../client/kit-scene.fixture.ts";
import {
  commit,
  countRows,
  database,
  openDatabase,
  orders,
  OutboxScene,
  query,
} from "./outbox-scene.fixture.ts";

await openDatabase();

test("with pollEveryMs 10, the median wait at 50 events a second is below 15 ms", async () => {
  await using scene = await OutboxScene.open();
  const { kafka, outbox } = await scene.relaying({ pollEveryMs: 10 });
  const { clock } = scene.kit.broker;
  await commit(outbox, ["first"]);
  await scene.delivered();
  const delaysMs: number[] = [];
  void kafka.consume(orders, { from: "earliest" }).forEach(({ value }) => {
    if (value !== "first") delaysMs.push(clock.nowMs() - Number(value));
  });
  for (const number of numbers(30)) {
    await scene.kit.pause(7 + ((number * 11) % 27));
    await commit(outbox, [`${clock.nowMs()}`]);
  }
  await scene.until("all have arrived", () => delaysMs.length === 30);
  assert.ok(sorted(delaysMs)[15]! < 15, delaysMs.join());
  await assert.rejects(scene.service({ pollEveryMs: 0 }), { code: "INVALID_ARGUMENT" });
});

test("a steady flow takes one statement for each batch, which never returns a large result", async () => {
  await using scene = await OutboxScene.open();
  let reads = 0;
  const resultBytes: number[] = [];
  const { outbox } = await scene.relaying({
    async query(db, text, values) {
      const rows = await query(db, text, values);
      if (text.includes("SELECT batch_numbers")) reads++;
      if (text.includes(".next_batch($"))
        resultBytes.push(rows.flatMap((row) => Object.values(row as object)).join().length);
      return rows;
    },
  });
  const expected: string[] = [];
  const flow = async (batches: number, values: readonly string[] = ["small"]): Promise<void> => {
    for (const _ of numbers(batches)) {
      const batch = values.map((value) => `${expected.length} ${value}`);
      expected.push(...batch);
      await commit(outbox, batch);
      for (const polls = resultBytes.length; resultBytes.length === polls;)
        await scene.kit.pause(50);
    }
  };
  await flow(8);
  assert.equal(reads, 2);
  for (const large of [["x".repeat(9_000)], numbers(140).map(String)]) {
    await flow(1, large);
    await flow(3);
  }
  assert.deepEqual(await scene.delivered(), expected);
  assert.equal(reads, 2 + 2 * 3 + 1);
  assert.ok(resultBytes.every((bytes) => bytes <= SMALL_RESULT_BYTES));
});

for (const call of ["send", "schedule"] as const) {
  test(`${call} without any relay causes one warning a minute, and two reads for it`, async () => {
    await using scene = await OutboxScene.open();
    let reads = 0;
    const { outbox } = await scene.service({
      query: (db, text, values) => (
        (reads += Number(text.includes("AS leased"))),
        query(db, text, values)
      ),
    });
    await outbox.install();
    for (const _ of numbers(10)) {
      await database.transaction((tx) =>
        outbox[call](tx, orders, { value: "v" }, { inMs: 3_600_000 }),
      );
      await scene.kit.pause(6_000);
    }
    assert.deepEqual([scene.warnings.length, reads], [1, 2]);
    scene.assertWarned(/no relay sends them.*Call outbox.relay\(\)/);
  });
}

test("there is no warning if another instance relays, also after a handover, or if nothing was committed", async () => {
  await using scene = await OutboxScene.open();
  const [writer, other] = [await scene.service(), await scene.service()];
  await writer.outbox.install();
  await database.transaction(async (tx) => {
    await other.outbox.send(tx, orders, { value: "rolled back" });
    await tx.rollback();
  });
  await scene.kit.pause(12_000);
  await commit(writer.outbox, ["1"]);
  await scene.kit.pause(7_000);
  void other.outbox.relay();
  await scene.kit.pause(5_000);
  assert.deepEqual([await scene.delivered(), scene.warnings], [["1"], []]);
});

test("a relay holds a topic that expires records against its declaration, also a re-created one, and loses no event", async () => {
  await using scene = await OutboxScene.open();
  const positions = topic("positions", { config: { "cleanup.policy": "compact" } });
  await scene.kit.broker.topic("positions").create();
  const { kafka, outbox } = await scene.relaying({ topics: [orders, positions] });
  for (const other of ["a", "b"]) {
    await commit(outbox, ["1", "2"], "positions");
    await commit(outbox, [other]);
    const error = await scene.until("an error", async () => (await outbox.status()).lastError);
    assert.match(error, /Run: moldau topic alter positions -c cleanup.policy=compact$/);
    await scene.kit.pause(30_000);
    assert.deepEqual(await scene.kit.broker.topic("positions").records(), []);
    assert.equal(await countRows("events"), 2);
    await kafka.admin.ensure(positions, { alter: true });
    assert.deepEqual(await scene.delivered("positions"), ["1", "2"]);
    await scene.until("no error", async () => (await outbox.status()).lastError === undefined);
    await kafka.admin.deleteTopics(["positions"]);
    await scene.kit.broker.topic("positions").create();
  }
  assert.deepEqual(await scene.delivered(), ["a", "b"]);
});

test("a scheduled event replaces one of another topic only after a cancel", async () => {
  await using scene = await OutboxScene.open();
  const { outbox } = await scene.relaying();
  await database.transaction(async (tx) => {
    const schedule = (to: string, name: string): Promise<string> =>
      outbox.schedule(tx, to, { value: "v" }, { name, inMs: 3_600_000 });
    for (const name of ["7", "8"]) {
      await schedule("reminders", name);
      await schedule("reminders", name);
      await assert.rejects(schedule("reviews", name), { remedy: /cancel it first/ });
    }
    await outbox.cancel(tx, "8");
    await schedule("reviews", "8");
  });
  const stored = "SELECT topic FROM moldau_outbox.scheduled ORDER BY name";
  assert.deepEqual(await query(database, stored, []), [
    { topic: "reminders" },
    { topic: "reviews" },
  ]);
});

test("the class Outbox is a token for injection, and says how to create one", async () => {
  await using scene = await OutboxScene.open();
  const { kafka, outbox } = await scene.service();
  assert.ok(outbox instanceof Outbox);
  for (const given of [[], [kafka, { name: "shop.outbox", database, query }]])
    assert.throws(() => Reflect.construct(Outbox, given), { remedy: /postgresOutbox.*useFactory/ });
});
