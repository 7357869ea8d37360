/** Each sample has the tables of one version, after a relay had committed a batch and crashed before deleting it. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { topic } from "../../src/client/index.ts";
import { outboxSql } from "../../src/postgres/index.ts";
import { TABLES_VERSION } from "../../src/postgres/tables/outbox-sql.ts";
import { commit, database, orders, openDatabase, OutboxScene } from "./outbox-scene.fixture.ts";

await openDatabase();

function sampleOf(version: number): string {
  return readFileSync(
    new URL(`../fixtures/outbox/version-${version}.sql`, import.meta.url),
    "utf8",
  );
}

test("the tables change only together with their version", () => {
  assert.ok(sampleOf(TABLES_VERSION).startsWith(outboxSql));
});

test("the events, ids and batch of version 1 are continued", async () => {
  await using scene = await OutboxScene.open();
  await database.exec(sampleOf(1));
  const { kafka, outbox } = await scene.service();
  const metadata = /^-- note: (.*)$/m.exec(sampleOf(1))![1];
  await kafka.admin.ensure(topic("shop.outbox"));
  await kafka.admin.alterGroupOffsets("shop.outbox", [
    { topic: "shop.outbox", partition: 0, offset: 0, metadata },
  ]);
  await outbox.install();
  await commit(outbox, ["new"]);
  const answers = await database.transaction(async (tx) => [
    await outbox.isNew(tx, "billing", "seen"),
    await outbox.cancel(tx, "pay:1"),
  ]);
  void outbox.relay();
  assert.deepEqual(
    [answers, await scene.delivered(), scene.warnings],
    [[false, true], ["waiting", "new", "due"], []],
  );
  const [waiting] = await scene.kit.broker.topic(orders).records();
  assert.deepEqual(
    [waiting?.key, waiting?.timestamp, waiting?.headers.getAll("h")],
    ["k", 7, [Buffer.from("ž"), null]],
  );
  assert.ok(sampleOf(1).includes(waiting!.headers.text("id")!));
});
