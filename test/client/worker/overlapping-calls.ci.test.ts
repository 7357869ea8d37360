/** Which calls of a worker wait for each other. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable } from "../../../src/index.ts";
import { group, openShop, orders } from "./shop.fixture.ts";

for (const [order, running, waits] of [
  ["key", { topic: "orders", partition: 0, key: "a" }, true],
  ["key", { topic: "orders", partition: 0, key: "b" }, false],
  ["key", { topic: "orders", partition: 0, key: null }, false],
  ["key", { topic: "orders", partition: 1, key: "a" }, false],
  ["partition", { topic: "orders", partition: 0, key: "b" }, true],
  ["partition", { topic: "refunds", partition: 0, key: "a" }, false],
] as const) {
  test(`in the order of ${order}s, a rerun of key a in orders-0 ${waits ? "begins right after" : "does not wait for"} ${JSON.stringify(running)}`, async () => {
    await using shop = await openShop("a");
    const { topic, ...record } = running;
    await shop.kafka.producer().send(topic, { ...record, value: "slow" });
    const slowCall = Promise.withResolvers<void>();
    let reruns = 0;
    await using _ = shop.kafka.worker(["orders", "refunds"], { group, order }, async (given) => {
      if (String(given.value) === "slow") await slowCall.promise;
      else if (given.isRerun) reruns++;
      else throw new Unprocessable("no");
    });
    await shop.until(() => shop.warned(/went to the dead letter topic/).length === 1);
    await shop.scene.pause(5_000);
    await shop.kafka.admin.rerunDeadLetters(group, { all: true });
    await shop.scene.pause(2_000);
    assert.equal(reruns, waits ? 0 : 1);
    slowCall.resolve();
    await shop.scene.pause(100);
    assert.equal(reruns, 1);
  });
}

test("a rerun that waits beyond its timeout is postponed, and uses up no attempt", async () => {
  await using shop = await openShop("aa");
  const slowCall = Promise.withResolvers<void>();
  const attempts: number[] = [];
  await using _ = shop.kafka.worker(orders, { group, timeoutMs: 2_000 }, async (record) => {
    if (record.offset === 1) await slowCall.promise;
    else if (record.isRerun) attempts.push(record.attempt);
    else throw new Unprocessable("no");
  });
  await shop.scene.pause(5_000);
  await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  await shop.scene.pause(12_000);
  const { failing } = await shop.kafka.admin.deadLetters({ group });
  assert.deepEqual(failing.map(({ topic, name }) => `${topic} ${name}`).sort(), [
    "billing-dead RetryLater",
    "orders StuckCall",
  ]);
  slowCall.resolve();
  await shop.until(() => attempts.length > 0);
  assert.deepEqual(attempts, [1]);
});
