/** What follows an error of a worker's function. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { json, RetryLater, topic } from "../../../src/index.ts";
import { kafkaError } from "../../../src/libraries/client/errors/errors.ts";
import { numbers } from "../kit-scene.fixture.ts";
import { dead, group, openShop, orders, withKeyCodec } from "../worker/shop.fixture.ts";
import { planWorker, type Changes } from "../worker/planned-worker.fixture.ts";

const FENCED = kafkaError("another process has taken over", { code: "PRODUCER_FENCED" });
const RETRIED = { group, deadLetter: dead, until: "end" } as const;

async function open(keys: string) {
  const shop = await openShop(keys);
  await shop.kafka.admin.ensure(dead);
  const plan = (options: Changes = {}) =>
    planWorker(shop.kafka, orders, { ...RETRIED, ...options });
  return {
    ...shop,
    plan,
    /** The key and the attempt of each record that the group's next member gets. */
    async rest(): Promise<string[]> {
      const seen: string[] = [];
      await using next = plan();
      await next.run(({ key, attempt }) => seen.push(`${key}${attempt}`));
      return seen.sort();
    },
  };
}

// Batches

for (const bad of [[], [0], [499], [13, 14], [77, 1_234, 2_500, 3_999, 4_321]]) {
  test(`a failed batch is halved until only its bad records fail (${bad.join()})`, async () => {
    const ids = numbers(bad.length > 2 ? 5_000 : 500);
    await using shop = await open("k".repeat(ids.length));
    const done: number[] = [];
    let calls = 0;
    await shop.plan().runBatches((batch) => {
      calls++;
      assert.ok(!batch.some(({ offset }) => bad.includes(offset)));
      done.push(...batch.map(({ offset }) => offset));
    });
    assert.deepEqual([done, await shop.letters()], [ids.filter((id) => !bad.includes(id)), bad]);
    assert.ok(calls <= ids.length / 500 + 22 * bad.length, `${calls} calls`);
  });
}

for (const policy of ["deadLetter", "another topic", "skip"] as const) {
  test(`a transactional worker commits a last record that cannot be decoded (${policy})`, async () => {
    await using shop = await open("a");
    await shop.kafka.producer().send(orders.name, { partition: 0, value: "no JSON" });
    const unreadable = topic("unreadable", { config: dead.config });
    await shop.kafka.admin.ensure(unreadable);
    const onDecodeError = {
      deadLetter: undefined,
      "another topic": { deadLetter: unreadable },
      skip: "skip",
    } as const;
    for (let run = 0; run < 2; run++)
      await shop
        .plan({ transactional: true, onDecodeError: onDecodeError[policy] })
        .run(() => undefined);
    assert.deepEqual([await shop.committed(), shop.warned(/cannot be decoded/).length], [2, 1]);
  });
}

// Attempts

test("a failure after the error that has ended the loop uses up no attempt", async () => {
  await using shop = await open("ab");
  const worker = shop.plan();
  const running = worker.run(
    async ({ key }) => {
      await shop.scene.pause(key === "a" ? 20 : 10);
      throw key === "a" ? new Error("failed") : FENCED;
    },
    { order: "key" },
  );
  await assert.rejects(running, FENCED);
  await worker.stop();
  assert.deepEqual(await shop.rest(), ["a1", "b1"]);
});

test("an error ends the loop at once, although a rate limit holds up all calls", async () => {
  await using shop = await open("ab");
  await using worker = shop.plan({ until: undefined });
  const running = worker.run(
    async ({ key }) => {
      if (key === "a") await shop.scene.pause(10);
      else await shop.fill("c").then(() => shop.scene.pause(1_000));
      if (key === "a") throw new RetryLater("too many", { afterMs: 60_000, pauseAll: true });
      throw FENCED;
    },
    { order: "key", concurrency: 2 },
  );
  const beganMs = shop.nowMs();
  await assert.rejects(running, FENCED);
  assert.ok(shop.nowMs() - beganMs < 10_000);
});

test("the back-off of a postponed record doubles, and begins anew for the next record of its batch", async () => {
  await using shop = await open("ab");
  await using worker = shop.plan();
  const calledAtMs: number[][] = [[], []];
  await worker.runBatches((batch) => {
    assert.equal(batch.length, 1);
    if (calledAtMs[batch[0]!.offset]!.push(shop.nowMs()) < 3) throw new RetryLater();
  });
  for (const [first, second, third] of calledAtMs) {
    const waits = [second! - first!, third! - second!].map((ms) => Math.round(ms / 1_000));
    assert.deepEqual(waits, [1, 2]);
  }
});

test("a postponed batch that has succeeded is no longer reported", async () => {
  await using shop = await open("abcd");
  await using worker = shop.plan({ until: undefined });
  let calls = 0;
  void worker.runBatches(
    async () => {
      if (++calls === 2) throw new RetryLater("busy", { afterMs: 5_000 });
    },
    { max: 2 },
  );
  const failing = async () => (await shop.kafka.admin.deadLetters({ group })).failing.length;
  await shop.until(() => calls === 2);
  await shop.scene.pause(3_000);
  const before = await failing();
  await shop.scene.pause(5_000);
  assert.deepEqual([before, await failing()], [1, 0]);
});

test("a batch that succeeds ends the count of letters in a row", async () => {
  await using shop = await open("XaXb");
  await using worker = shop.plan({ retry: { attempts: 2, giveUpMax: 1 }, until: undefined });
  void worker.runBatches((batch) => assert.ok(batch.every(({ key }) => key !== "X")));
  await shop.scene.pause(10_000);
  assert.deepEqual(await shop.letters(), [0, 2]);
});

for (const badAt of [0, 1]) {
  test(`the records of a failed batch are passed as they arrived, if ${badAt} came before it in its job`, async () => {
    await using shop = await open("");
    const values = ["1", "2", "3"].toSpliced(0, badAt, ...(badAt === 0 ? [] : ["no JSON"]));
    await shop.kafka.producer().sendAll(
      orders.name,
      values.map((value) => ({ key: "k", value, partition: 0 })),
    );
    await using worker = shop.plan();
    const seen: string[] = [];
    await worker.runBatches((batch) => {
      if (batch.length === 1) return seen.push(String(batch[0]!.valueBytes));
      for (const record of batch) {
        record.valueBytes?.fill("9");
        Object.assign(record, { offset: 9 });
      }
      throw new Error("failed");
    });
    assert.deepEqual([seen, await shop.committed()], [values.slice(badAt), 3]);
  });
}

// Commits and letters

test("a record that cannot be decoded, and whose letter is refused, holds only its partition and is not committed", async () => {
  await using shop = await open("");
  const anything = topic("orders", { value: json() });
  const send = (partition: number, value: string) =>
    shop.kafka.producer().send(orders.name, { partition, value });
  await send(0, "no JSON");
  await send(0, "1");
  shop.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED");
  const worker = planWorker(shop.kafka, anything, {
    ...RETRIED,
    until: undefined,
  });
  const seen: unknown[] = [];
  const running = worker.run(({ value }) => seen.push(value));
  await shop.until(() => shop.warned(/cannot be written/).length > 0);
  await send(1, "2");
  shop.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", { times: Infinity });
  await shop.scene.pause(5_000);
  await worker.stop();
  await running;
  assert.deepEqual([seen, await shop.letters(), await shop.committed()], [[2], [], 0]);
});

test("the records of a batch after one that cannot be decoded get their call", async () => {
  await using shop = await open("a");
  await shop.kafka.producer().send(orders.name, { partition: 0, value: "no JSON" });
  await shop.fill("bc");
  await using worker = shop.plan();
  const calls: string[] = [];
  await worker.runBatches((batch) => calls.push(batch.map(({ key }) => key).join("")));
  assert.deepEqual([calls, await shop.letters(), await shop.committed()], [["a", "bc"], [1], 4]);
});

test("a record whose codec meets an outage in the middle of a batch is passed later, and once", async () => {
  await using shop = await open("abc");
  let outages = 3;
  const source = withKeyCodec((key) => {
    if (key === "b" && outages-- > 0) throw new RetryLater("the key service is down");
    return key;
  });
  await using worker = planWorker(shop.kafka, source, RETRIED);
  const seen: unknown[] = [];
  await worker.runBatches((batch) => seen.push(...batch.map(({ key }) => key)));
  assert.deepEqual([seen, await shop.letters()], [["a", "b", "c"], []]);
});

for (const transactional of [false, true]) {
  test(`the next member continues the attempts of a record that failed just before a stop (transactional: ${transactional})`, async () => {
    await using shop = await open("ab");
    const stop = new AbortController();
    const worker = shop.plan({ transactional, signal: stop.signal });
    await worker.run(async (record) => {
      if (record.key === "a") return;
      if (record.attempt === 2) void shop.scene.pause(1).then(() => stop.abort());
      throw new Error("failed");
    });
    await worker.stop();
    assert.deepEqual(await shop.rest(), ["b3"]);
  });
}
