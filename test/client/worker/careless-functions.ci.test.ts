/** Workers with functions that change their records, fail or hang. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable, type ConsumerRecord } from "../../../src/index.ts";
import { numbers } from "../kit-scene.fixture.ts";
import { dead, forever, group, openShop, orders, refunds } from "./shop.fixture.ts";
import { planWorker } from "./planned-worker.fixture.ts";

const RETRIED = { group, deadLetter: dead, until: "end" } as const;

async function open(keys: Iterable<string | number>) {
  const shop = await openShop(keys);
  await shop.kafka.admin.ensure(dead);
  return shop;
}

test("each attempt and the letter get the record as it arrived", async () => {
  await using shop = await open("");
  const sent = { key: "k", value: { id: 7 }, headers: { trace: "t" }, partition: 0 };
  // Batches that follow each other, a compressed one, and one after the marker of a transaction.
  await shop.kafka.producer().sendAll(orders, [sent, sent]);
  await shop.kafka.transaction("t", (one) => one.send(orders, sent));
  await shop.kafka.producer().send(orders, sent);
  await shop.kafka.producer({ compression: "gzip" }).sendAll(orders, [sent, sent]);
  const seen = new Set<string>();
  const note = ({ keyBytes, valueBytes, headers }: ConsumerRecord<unknown, unknown>): unknown =>
    seen.add([keyBytes, valueBytes, headers.get("trace")].join());
  const spoil = (record: ConsumerRecord<unknown, unknown>): void => {
    note(record);
    if (!Buffer.isBuffer(record.value)) seen.add(`k,${JSON.stringify(record.value)},t`);
    Object.assign(record.value ?? {}, { id: 0 });
    for (const bytes of [record.keyBytes, record.valueBytes, record.headers.get("trace")])
      bytes?.fill(0);
  };
  for (const source of [orders, orders.name]) {
    for (const way of ["partition", "key", "batch"] as const) {
      await using worker = planWorker(shop.kafka, source, {
        ...RETRIED,
        group: `${typeof source}-${way}`,
        retry: { attempts: 3, giveUpMax: 6 },
      });
      if (way === "batch")
        await worker.runBatches((batch) => (batch.forEach(spoil), assert.fail()));
      else await worker.run((record) => (spoil(record), assert.fail()), { order: way });
    }
  }
  for await (const letter of shop.kafka.consume(dead, { until: "end" })) note(letter);
  assert.deepEqual([[...seen], (await shop.letters()).length], [['k,{"id":7},t'], 36]);
});

for (const [keys, failureMs] of [
  [100, 0],
  [100, 500],
  [7, 0],
  [7, 500],
] as const) {
  test(`scattered bad records among ${keys} keys that fail after ${failureMs} ms all become letters`, async () => {
    await using shop = await open(numbers(100).map((id) => id % keys));
    const work = async ({ offset }: { offset: number }): Promise<void> => {
      if (offset % 10 !== 9) return;
      if (failureMs > 0) await shop.scene.pause(failureMs);
      throw new TypeError("bad");
    };
    await planWorker(shop.kafka, orders, RETRIED).run(work, { order: "key", maxAtWork: 60 });
    assert.deepEqual(
      await shop.letters(),
      numbers(10).map((n) => n * 10 + 9),
    );
  });
}

for (const [keys, letters] of [
  ["abcdefghij", [1, 2, 3]],
  ["aaaaaaaaaz", [1, 2, 3]],
] as const) {
  test(`an outage makes letters of the first three offsets only (${keys})`, async () => {
    await using shop = await open(keys);
    const worker = planWorker(shop.kafka, orders, RETRIED);
    const running = worker.run(
      async ({ offset, key }) => {
        if (offset === 0) await shop.scene.pause(10);
        else if (key !== "z") throw new Error("down");
      },
      { order: "key" },
    );
    await shop.scene.pause(120_000);
    await worker.stop();
    await running;
    assert.deepEqual(await shop.letters(), letters);
    assert.match(String(shop.warned(/giveUpMax/)[0]?.["remedy"]), /Unprocessable/);
  });
}

for (const order of ["partition", "key"] as const) {
  test(`a call that hangs is reported once with order ${order}`, async () => {
    await using shop = await open("abc");
    const worker = planWorker(shop.kafka, orders, { group, timeoutMs: 8_000 });
    void worker.run(({ offset }) => offset === 1 && forever(), { order });
    await shop.scene.pause(30_000);
    assert.deepEqual(
      shop.warned(/has not returned/).map(({ offset }) => offset),
      [1],
    );
  });
}

test("a function that turns slow keeps its member in the group", async () => {
  await using shop = await open(numbers(30));
  const consumer = shop.kafka.consume(orders, { group, until: "end", maxPollIntervalMs: 8_000 });
  await consumer.forEach(() => shop.scene.pause(1_000));
  assert.deepEqual(shop.warned(/./), []);
});

for (const [keys, committed] of [
  ["ab".repeat(200), 2],
  [`aaab${"a".repeat(200)}`, 1],
  [`${"a".repeat(200)}b`, 1],
] as const) {
  test(`a shutdown starts no record, and the next start repeats none (${keys.slice(0, 6)}…)`, async () => {
    await using shop = await open(keys);
    const stop = new AbortController();
    let count = 0;
    const running = planWorker(shop.kafka, orders, { group, signal: stop.signal }).run(
      () => (count++, shop.scene.pause(3_800)),
      { order: "key" },
    );
    await shop.until(() => count === 2);
    stop.abort();
    await running;
    assert.deepEqual([count, await shop.committed()], [2, committed]);
    await shop.kafka.worker(orders, { group, order: "key", until: "end" }, () => count++).done;
    assert.deepEqual([count, shop.warned(/./)], [keys.length, []]);
  });
}

test("a rerun has the name of its first topic", async () => {
  await using shop = await open("a");
  const topics: string[] = [];
  const run = () =>
    shop.kafka.worker([orders, refunds], RETRIED, ({ isRerun, topic }) =>
      isRerun ? topics.push(topic) : Promise.reject(new Unprocessable()),
    ).done;
  await run();
  await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  await run();
  assert.deepEqual(topics, ["orders"]);
});
