/** Which calls of a worker wait for each other. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable } from "../../../src/index.ts";
import { group, openShop, orders, refunds } from "./shop.fixture.ts";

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

for (const former of ["a rerun", "a call from before a rebalance"] as const) {
  test(`a record waits for ${former} of its partition, also after calls of another partition`, async () => {
    await using shop = await openShop("a");
    const options = {
      group,
      groupProtocol: "classic",
      assignors: ["range"],
      rebalanceTimeoutMs: 8_000,
      timeoutMs: 600_000,
    } as const;
    const slowCall = Promise.withResolvers<void>();
    const events: string[] = [];
    await using _ = shop.kafka.worker(orders, options, async ({ key, isRerun }) => {
      if (former === "a rerun" && key === "a" && !isRerun) throw new Unprocessable("no");
      if (events.push(key!) === 1) await slowCall.promise;
    });
    await shop.scene.pause(3_000);
    await using _other =
      former === "a rerun" ? undefined : shop.kafka.worker(refunds, options, () => undefined);
    if (former === "a rerun") await shop.kafka.admin.rerunDeadLetters(group, { all: true });
    await shop.scene.pause(15_000);
    for (const [key, partition] of [
      ["x", 1],
      ["y", 1],
      ["b", 0],
    ] as const) {
      await shop.fill(key, partition);
      await shop.scene.pause(500);
    }
    events.push("-");
    slowCall.resolve();
    await shop.scene.pause(500);
    assert.equal(events.join(""), former === "a rerun" ? "axy-b" : "axy-ab");
  });
}

test("the timeout of a rerun begins when its wait ends", async () => {
  await using shop = await openShop("aa");
  const aborted: boolean[] = [];
  const options = { group, timeoutMs: 10_000 };
  await using _ = shop.kafka.worker(orders, options, async ({ offset, isRerun }, { signal }) => {
    if (offset === 0 && !isRerun) throw new Unprocessable("no");
    await shop.scene.pause(9_000);
    aborted.push(signal.aborted);
  });
  await shop.scene.pause(2_000);
  await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  await shop.until(() => aborted.length === 2);
  assert.deepEqual(aborted, [false, false]);
});

test("a rerun counts its attempts", async () => {
  await using shop = await openShop("a");
  const attempts: number[] = [];
  await using _ = shop.kafka.worker(orders, { group }, ({ isRerun, attempt }) => {
    if (!isRerun) throw new Unprocessable("no");
    assert.equal(attempts.push(attempt), 2);
  });
  await shop.scene.pause(2_000);
  await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  await shop.until(() => attempts.length === 2);
  assert.deepEqual(attempts, [1, 2]);
});

test("in the order of keys, a record without a key does not wait for a rerun", async () => {
  await using shop = await openShop("a");
  const events: unknown[] = [];
  await using _ = shop.kafka.worker(orders, { group, order: "key" }, async (record) => {
    if (record.key === "a" && !record.isRerun) throw new Unprocessable("no");
    if (record.isRerun) await shop.scene.pause(5_000);
    events.push([record.key, record.attempt]);
  });
  await shop.scene.pause(2_000);
  await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  await shop.scene.pause(2_000);
  await shop.kafka.producer().send(orders.name, { partition: 0, value: "{}" });
  await shop.until(() => events.length === 2);
  assert.deepEqual(events, [
    [null, 1],
    ["a", 1],
  ]);
});

for (const first of [0, 1]) {
  test(`when two partitions return after a rebalance, each waits for its earlier call (${first} ends first)`, async () => {
    await using shop = await openShop("a");
    await shop.fill("b", 1);
    const options = {
      group,
      groupProtocol: "classic",
      assignors: ["range"],
      rebalanceTimeoutMs: 8_000,
      timeoutMs: 600_000,
    } as const;
    const slowCalls = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const called: number[] = [];
    await using _ = shop.kafka.worker(orders, options, async ({ partition }) => {
      if (called.push(partition) <= 2) await slowCalls[partition]!.promise;
    });
    await shop.until(() => called.length === 2);
    await using _other = shop.kafka.worker(refunds, options, () => undefined);
    await shop.scene.pause(15_000);
    const seen = [called.slice(2)];
    for (const partition of [first, 1 - first]) {
      slowCalls[partition]!.resolve();
      await shop.scene.pause(500);
      seen.push(called.slice(2));
    }
    assert.deepEqual(seen, [[], [first], [first, 1 - first]]);
  });
}
