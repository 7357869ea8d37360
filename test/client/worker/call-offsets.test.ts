/** Which offsets are committed when a call, or the letter of its record, ends. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable } from "../../../src/index.ts";
import { brokerError } from "../../../src/libraries/client/errors.ts";
import { ErrorCode } from "../../../src/common/protocol/error-code.ts";
import { forever, group, openShop, orders, refunds } from "./shop.fixture.ts";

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
    let calls = 0;
    const work = async (): Promise<void> => {
      if (++calls === 2) await shop.kafka.transaction("t", (one) => one.commitOffsets(consumer));
    };
    if (way === "batches") await consumer.forEachBatch(work);
    else await consumer.forEach(work, { concurrency: way === "partitions" ? "partition" : 1 });
    const committed = await shop.kafka.admin.groupOffsets(group);
    assert.equal(committed.filter(({ offset }) => offset === 1).length, partitions);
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
