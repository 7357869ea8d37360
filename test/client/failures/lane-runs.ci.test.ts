/** Which records the calls of a worker get, and what is committed between them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { RecordDecodeError, RetryLater } from "../../../src/index.ts";
import { dead, group, openShop, orders, withKeyCodec } from "../worker/shop.fixture.ts";
import { planWorker } from "../worker/planned-worker.fixture.ts";

const JOB = { group, until: "end", deadLetter: false } as const;
const RETRIED = { ...JOB, deadLetter: dead } as const;

async function open(keys: string) {
  const shop = await openShop(keys);
  await shop.kafka.admin.ensure(dead);
  return shop;
}

for (const way of ["partition", "key", "batch"] as const) {
  for (const hasLetters of [true, false]) {
    test(`a record that cannot be decoded ${hasLetters ? "becomes a letter" : "ends the worker"}, and never reaches the function (${way})`, async () => {
      await using shop = await open("abXc");
      const source = withKeyCodec((key) => (assert.notEqual(key, "X"), key));
      const worker = planWorker(shop.kafka, source, hasLetters ? RETRIED : JOB);
      const seen: number[] = [];
      const work = (given: { offset: number } | { offset: number }[]) =>
        shop.scene.pause(1).then(() => seen.push(...[given].flat().map(({ offset }) => offset)));
      const running = way === "batch" ? worker.runBatches(work) : worker.run(work, { order: way });
      await (hasLetters ? running : assert.rejects(running, RecordDecodeError));
      await worker.stop();
      assert.deepEqual(
        [seen, await shop.letters(), await shop.committed()],
        hasLetters ? [[0, 1, 3], [2], 4] : [[0, 1], [], 2],
      );
    });
  }
}

for (const way of ["records", "a failed batch"] as const) {
  test(`after a crash, each of ${way === "records" ? "the records" : "a failed batch's records"} is committed while the next one runs`, async () => {
    await using shop = await open("abc");
    const metadata = '{"moldauCrashes":{"count":1,"suspects":[]}}';
    const commit = { topic: orders.name, partition: 0, offset: 0, metadata };
    await shop.kafka.admin.alterGroupOffsets(group, [commit]);
    await using worker = planWorker(shop.kafka, orders, RETRIED);
    const seen: unknown[] = [];
    const work = async (): Promise<void> => {
      await shop.scene.pause(100);
      seen.push((await shop.committed()) ?? 0);
    };
    if (way === "records") await worker.run(work);
    else await worker.runBatches((batch) => (assert.equal(batch.length, 1), work()));
    assert.deepEqual(seen, [0, 1, 2]);
  });
}

test("the transaction for one record of a failed batch commits only that record", async () => {
  await using shop = await open("abc");
  await using worker = planWorker(shop.kafka, orders, { ...RETRIED, transactional: true });
  const seen: unknown[] = [];
  await worker.runBatches(async (batch) => {
    assert.equal(batch.length, 1);
    seen.push((await shop.committed()) ?? 0);
  });
  assert.deepEqual([...seen, await shop.committed()], [0, 1, 2, 3]);
});

test("the next member passes a record that has failed singly, and the others in batches", async () => {
  await using shop = await open("abXcd");
  const stop = new AbortController();
  const first = planWorker(shop.kafka, orders, { ...RETRIED, signal: stop.signal });
  await first.run(({ key }) => {
    if (key !== "X") return;
    void shop.scene.pause(1).then(() => stop.abort());
    throw new Error("failed");
  });
  await first.stop();
  await using next = planWorker(shop.kafka, orders, RETRIED);
  const calls: string[] = [];
  await next.runBatches((batch) => calls.push(batch.map(({ key }) => key).join("")));
  assert.deepEqual(calls, ["X", "cd"]);
});

for (const transactional of [false, true]) {
  test(`a batch that returns early because of its timeout runs again (transactional: ${transactional})`, async () => {
    await using shop = await open("abcde");
    const done = new Set<number>();
    const options = { ...RETRIED, timeoutMs: 1_000, transactional };
    await planWorker(shop.kafka, orders, options).runBatches(async (batch, { signal }) => {
      for (const { offset } of batch) {
        if (signal.aborted) return;
        await shop.scene.pause(offset === 4 ? 1_500 : 400);
        done.add(offset);
      }
    });
    assert.deepEqual([done.size, await shop.letters(), await shop.committed()], [5, [4], 5]);
  });
}

test("a shutdown starts no record behind one that it has given up, because that would run again", async () => {
  await using shop = await open("aabbc");
  const stop = new AbortController();
  const started: number[] = [];
  const worker = planWorker(shop.kafka, orders, { ...RETRIED, signal: stop.signal });
  await worker.run(
    async ({ offset }) => {
      started.push(offset);
      await shop.scene.pause([10, 0, 1_000][offset] ?? 0);
      if (offset !== 1) return;
      void shop.scene.pause(1).then(() => stop.abort());
      throw new Error("failed");
    },
    { order: "key" },
  );
  await worker.stop();
  assert.deepEqual([started, await shop.committed()], [[0, 2, 4, 1], 1]);
});

test("after a shutdown only the unfinished records run, also after a retry and a wait for a key", async () => {
  await using shop = await open("xabab");
  const stop = new AbortController();
  const worker = planWorker(shop.kafka, orders, { ...RETRIED, signal: stop.signal });
  await worker.run(
    async ({ offset, attempt }) => {
      assert.ok(offset > 0 || attempt > 1);
      await shop.scene.pause(offset === 1 ? 3_000 : 10);
      if (offset === 1) void shop.scene.pause(1).then(() => stop.abort());
      await shop.scene.pause(10);
    },
    { order: "key" },
  );
  await worker.stop();
  assert.equal(await shop.committed(), 3);
  const again: number[] = [];
  await planWorker(shop.kafka, orders, RETRIED).run(({ offset }) => again.push(offset), {
    order: "key",
  });
  assert.deepEqual([again, await shop.committed()], [[3], 5]);
});

test("records that cannot be decoded do not raise the number of calls at a time", async () => {
  await using shop = await open("aXaXaa");
  await shop.fill("aXaXaa", 1);
  const source = withKeyCodec((key) => (assert.notEqual(key, "X"), key));
  await using worker = planWorker(shop.kafka, source, RETRIED);
  let running = 0;
  const counts = new Set<number>();
  await worker.run(async () => {
    counts.add(++running);
    await shop.scene.pause(100);
    running--;
  });
  assert.deepEqual([...counts], [1]);
});

test("a rate limit that a codec meets before the first call does not cost the membership", async () => {
  await using shop = await open("a");
  const endMs = shop.nowMs() + 20_000;
  const source = withKeyCodec((key) => {
    if (key === "a" && shop.nowMs() < endMs) throw new RetryLater("busy", { afterMs: 30_000 });
    return key;
  });
  const options = { ...RETRIED, until: undefined, maxPollIntervalMs: 8_000 };
  await using worker = planWorker(shop.kafka, source, options);
  void worker.run(() => undefined);
  await shop.scene.pause(3_000);
  await shop.fill("b", 1);
  await shop.scene.pause(15_000);
  assert.equal((await shop.kafka.admin.describeGroup(group)).members.length, 1);
});

test("a retry gets its record as it arrived, whatever the first call has done to it", async () => {
  await using shop = await open("ab");
  await using worker = planWorker(shop.kafka, orders, RETRIED);
  let seen = "";
  await worker.run((record) => {
    seen += `${String(record.keyBytes)}${record.value.id}`;
    record.keyBytes?.fill("X");
    record.value.id = 9;
    assert.ok(seen.length % 4 === 0);
  });
  assert.equal(seen, "a0a0b1b1");
});

test("an error of a codec ends a worker without a dead letter topic, even if a second try would succeed", async () => {
  await using shop = await open("ab");
  const failures = new Set(["b"]);
  const source = withKeyCodec((key) => (assert.ok(!failures.delete(key)), key));
  await using worker = planWorker(shop.kafka, source, JOB);
  await assert.rejects(
    worker.run(() => shop.scene.pause(1)),
    RecordDecodeError,
  );
});
