/** Which offsets are committed when a call, or the letter of its record, ends. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable } from "../../../src/index.ts";
import { brokerError } from "../../../src/libraries/client/errors.ts";
import { ErrorCode } from "../../../src/common/protocol/error-code.ts";
import { dead, forever, group, openShop, orders, refunds, withKeyCodec } from "./shop.fixture.ts";

const MANUAL = { group, commit: "manual", until: "end" } as const;

for (const [way, partitions] of [
  ["one record at a time", 2],
  ["retries", 1],
  ["partitions", 1],
  ["batches", 1],
] as const) {
  test(`in a loop with ${way}, the transaction of a call commits ${partitions} of two partitions`, async () => {
    await using shop = await openShop("a");
    await shop.fill("b", 1);
    const retry = way === "retries" ? {} : undefined;
    await using consumer = shop.kafka.consume(orders, { ...MANUAL, retry });
    const called: number[] = [];
    const work = async (given: { partition: number } | { partition: number }[]): Promise<void> => {
      if (called.push([given].flat()[0]!.partition) === 2)
        await shop.kafka.transaction("t", (one) => one.commitOffsets(consumer));
    };
    if (way === "batches") await consumer.forEachBatch(work);
    else await consumer.forEach(work, { concurrency: way === "partitions" ? "partition" : 1 });
    const committed = await shop.kafka.admin.groupOffsets(group);
    const done = committed.filter(({ offset }) => offset === 1).map(({ partition }) => partition);
    assert.deepEqual([done.length, done.includes(called[1]!)], [partitions, true]);
  });
}

test("a call of one consumer commits the offsets of another one for that one's group", async () => {
  await using shop = await openShop("ab");
  await shop.kafka.producer().send(refunds, { value: "r" });
  await using other = shop.kafka.consume(orders, { group, commit: "manual", retry: {} });
  let calls = 0;
  void other.forEach(() => calls++);
  await shop.until(() => calls === 2);
  await shop.kafka
    .consume(refunds, { ...MANUAL, group: "refunding" })
    .forEach(() => shop.kafka.transaction("t", (one) => one.commitOffsets(other)));
  assert.equal(await shop.committed(), 2);
});

for (const concurrency of [2, "key"] as const) {
  for (const retry of [undefined, {}]) {
    test(`a transaction ${retry ? "ends" : "continues"} a loop with concurrency ${concurrency} ${retry ? "and" : "but no"} retries`, async () => {
      await using shop = await openShop("a");
      await using consumer = shop.kafka.consume(orders, { ...MANUAL, retry });
      const running = consumer.forEach(
        () => shop.kafka.transaction("t", (one) => one.commitOffsets(consumer)).catch(() => 0),
        { concurrency },
      );
      const message = new RegExp(`with concurrency ${JSON.stringify(concurrency)}$`);
      await (retry ? assert.rejects(running, { message }) : running);
      assert.equal(shop.warned(/leave out records/).length, retry ? 0 : 1);
    });
  }
}

test("a stop waits for a letter that is being written, commits its record, and then ends at once", async () => {
  await using shop = await openShop("ab");
  let beganMs = 0;
  const onDeadLetter = (): Promise<void> => ((beganMs = shop.nowMs()), shop.scene.pause(3_000));
  const worker = shop.kafka.worker(orders, { group, onDeadLetter }, () => {
    throw new Unprocessable("invalid");
  });
  await shop.until(() => beganMs > 0);
  await worker.stop();
  assert.deepEqual(
    [Math.round((shop.nowMs() - beganMs) / 1_000), await shop.letters(), await shop.committed()],
    [3, [0], 1],
  );
});

test("a worker whose loop has failed reports it while another call still hangs", async () => {
  await using shop = await openShop("ab");
  const worker = shop.kafka.worker(orders, { group, order: "key" }, async ({ key }) => {
    await (key === "a" ? forever() : shop.scene.pause(1_000));
    throw brokerError(ErrorCode.FENCED_INSTANCE_ID, {}, "fenced");
  });
  const failed = assert.rejects(worker.done, { code: "FENCED_INSTANCE_ID" });
  await shop.until(() => worker.status().ready);
  await shop.scene.pause(2_000);
  assert.equal(worker.status().alive, false);
  await failed;
});

test("no commit passes a record that its codec is still decoding, and a worker reports it", async () => {
  await using shop = await openShop("abc");
  const source = withKeyCodec((key) =>
    key === "b" ? shop.scene.pause(60_000).then(() => key) : key,
  );
  await using worker = shop.kafka.worker(source, { group }, () => undefined);
  await shop.scene.pause(50_000);
  assert.deepEqual([await shop.committed(), worker.status().stuck], [1, true]);
});

for (const [way, expected] of [
  ["worker", ["a", "b"]],
  ["forEachBatch", ["ab"]],
] as const) {
  test(`reruns reach the batches of ${way} as ${expected.join(" and ")}`, async () => {
    await using shop = await openShop("ab");
    const job = { group, until: "end", deadLetter: dead } as const;
    await shop.kafka.worker(orders, job, () => Promise.reject(new Unprocessable("invalid"))).done;
    await shop.kafka.admin.rerunDeadLetters(group, { all: true });
    const batches: string[] = [];
    const work = (batch: { key: unknown }[]): number =>
      batches.push(batch.map(({ key }) => String(key)).join(""));
    if (way === "worker") await shop.kafka.worker(orders, { ...job, batch: true }, work).done;
    else await shop.kafka.consume(orders, job).forEachBatch(work);
    assert.deepEqual(batches, expected);
  });
}

test("a success from before an outage does not let more than giveUpMax letters through", async () => {
  await using shop = await openShop("aaaaaaab");
  const retry = { attempts: 2, delayMs: 10, giveUpMax: 2 };
  await using _ = shop.kafka.worker(orders, { group, order: "key", retry }, async ({ offset }) => {
    await shop.scene.pause(offset === 0 ? 100 : 1);
    if (offset !== 0 && offset !== 7) throw new Error("down");
  });
  await shop.scene.pause(5_000);
  assert.deepEqual(await shop.letters(), [1, 2]);
});

test("after a seek back, the transaction of an earlier call does not replace a retry", async () => {
  await using shop = await openShop("ab");
  await using consumer = shop.kafka.consume(orders, { ...MANUAL, retry: { delayMs: 10 } });
  const called: number[] = [];
  await consumer.forEach(async ({ offset }) => {
    if (called.push(offset) === 3) throw new Error("failed");
    await shop.kafka.transaction("t", (one) => one.commitOffsets(consumer));
    if (called.length === 2) consumer.seek({ topic: orders.name, partition: 0 }, 0);
  });
  assert.deepEqual(called, [0, 1, 0, 0, 1]);
});

for (const end of ["close", "failure"] as const) {
  test(`a record that its codec returns after a ${end} gets no call, and is not committed`, async () => {
    await using shop = await openShop("ab");
    const source = withKeyCodec((key) =>
      key === "b" ? shop.scene.pause(2_000).then(() => key) : key,
    );
    const consumer = shop.kafka.consume(source, { group });
    const called: number[] = [];
    const work = async ({ offset }: { offset: number }): Promise<void> => {
      called.push(offset);
      await shop.scene.pause(end === "close" ? 3_000 : 1_000);
      if (end === "failure") throw new Error("failed");
    };
    const running = consumer.forEach(work, { concurrency: 2 });
    if (end === "failure") await assert.rejects(running, /failed/);
    else await shop.until(() => called.length > 0);
    await consumer.close();
    assert.deepEqual([called, (await shop.committed()) ?? 0], [[0], end === "close" ? 1 : 0]);
  });
}

test("a rebalance waits for letters that are being written, and no longer", async () => {
  await using shop = await openShop("a");
  await shop.fill("b", 1);
  const options = { group, groupProtocol: "classic", heartbeatIntervalMs: 100 } as const;
  let letters = 0;
  const onDeadLetter = (): Promise<void> => (letters++, shop.scene.pause(3_300));
  await using _ = shop.kafka.worker(orders, { ...options, onDeadLetter }, () => {
    throw new Unprocessable("invalid");
  });
  await shop.until(() => letters === 2);
  const beganMs = shop.nowMs();
  await using other = shop.kafka.consume(orders, options);
  void other.forEach(() => undefined);
  await shop.until(() => other.assignment.length > 0);
  const waitedMs = shop.nowMs() - beganMs;
  assert.ok(waitedMs > 3_000 && waitedMs < 3_800, `${waitedMs} ms`);
});
