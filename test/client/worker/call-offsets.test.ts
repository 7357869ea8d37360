/** Which offsets are committed when a call, or the letter of its record, ends. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable } from "../../../src/index.ts";
import { brokerError } from "../../../src/libraries/client/errors/errors.ts";
import { ErrorCode } from "../../../src/common/protocol/error-code.ts";
import { dead, forever, group, openShop, orders, withKeyCodec } from "./shop.fixture.ts";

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

test("reruns reach a batch function singly", async () => {
  await using shop = await openShop("ab");
  const job = { group, until: "end", deadLetter: dead } as const;
  await shop.kafka.worker(orders, job, () => Promise.reject(new Unprocessable("invalid"))).done;
  await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  const batches: string[] = [];
  await shop.kafka.worker(orders, { ...job, batch: true }, (batch) =>
    batches.push(batch.map(({ key }) => key).join("")),
  ).done;
  assert.deepEqual(batches, ["a", "b"]);
});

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

for (const end of ["close", "failure"] as const) {
  test(`a record that its codec returns after a ${end} gets no call, and is not committed`, async () => {
    await using shop = await openShop("ab");
    const source = withKeyCodec((key) =>
      key === "b" ? shop.scene.pause(2_000).then(() => key) : key,
    );
    const called: number[] = [];
    const work = async ({ offset }: { offset: number }): Promise<void> => {
      called.push(offset);
      await shop.scene.pause(end === "close" ? 3_000 : 1_000);
      if (end === "failure") throw brokerError(ErrorCode.FENCED_INSTANCE_ID, {}, "failed");
    };
    const worker = shop.kafka.worker(source, { group, order: "key" }, work);
    if (end === "failure") await assert.rejects(worker.done, /failed/);
    else await shop.until(() => called.length > 0);
    await worker.stop();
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
