/** The ways in which a call of a transactional worker ends, other than a success in time. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Kafka } from "../../../src/index.ts";
import { dead, group, invoices, openShop, orders, refunds, untilAbort } from "./shop.fixture.ts";

const WORKER = {
  group,
  transactional: true,
  groupProtocol: "classic",
  assignors: ["range"],
  rebalanceTimeoutMs: 8_000,
} as const;
const JOB = { ...WORKER, until: "end" } as const;

/** Writes the two results of each record that is left. */
function finish(kafka: Kafka): Promise<void> {
  return kafka.worker(orders, JOB, async (_, { send }) => {
    for (const value of [1, 2]) await send(invoices, { value });
  }).done;
}

for (const ending of ["a stop", "a revocation"] as const) {
  test(`a function that returns early because of ${ending} commits none of its results`, async () => {
    await using shop = await openShop("a");
    let calls = 0;
    const worker = shop.kafka.worker(orders, WORKER, async (_, { send, signal }) => {
      const isFirst = ++calls === 1;
      await send(invoices, { value: 1 });
      if (isFirst) await untilAbort(signal).catch(() => undefined);
      if (!signal.aborted) await send(invoices, { value: 2 });
    });
    await shop.until(() => calls === 1);
    if (ending === "a revocation") {
      await using _ = shop.kafka.worker(refunds, WORKER, () => undefined);
      await shop.until(() => calls === 2);
    }
    await worker.stop();
    await finish(shop.kafka);
    assert.deepEqual([await shop.invoiced(), await shop.letters()], [[1, 2], []]);
  });
}

test("results that reach the broker only after a stop has given their record back are not committed", async () => {
  await using shop = await openShop("a");
  let calls = 0;
  const worker = shop.kafka.worker(orders, WORKER, (_, { send }) => {
    calls++;
    shop.broker.faults.answer("Produce", "NOT_ENOUGH_REPLICAS", { times: Infinity });
    for (const value of [1, 2]) void send(invoices, { value });
  });
  await shop.until(() => calls === 1);
  const stopping = worker.stop({ drainMs: 1_000 });
  await shop.scene.pause(1_001);
  shop.broker.faults.heal();
  await stopping;
  await finish(shop.kafka);
  assert.deepEqual(await shop.invoiced(), [1, 2]);
});

test("a function that returns after its timeout commits none of its results", async () => {
  await using shop = await openShop("a");
  await shop.kafka.worker(orders, { ...JOB, timeoutMs: 2_000 }, async ({ attempt }, { send }) => {
    await shop.scene.pause(attempt === 1 ? 3_000 : 0);
    await send(invoices, { value: attempt });
  }).done;
  assert.deepEqual([await shop.invoiced(), await shop.letters()], [[2], []]);
});

test("a function that hangs after its send is reported as stuck, and the brokers are not blamed", async () => {
  await using shop = await openShop("a");
  await using worker = shop.kafka.worker(orders, JOB, async (_, { send }) => {
    await send(invoices, { value: 1 });
    await shop.scene.pause(45_000);
  });
  await shop.scene.pause(40_000);
  assert.deepEqual([worker.status().stuck, shop.warned(/waiting for the brokers/)], [true, []]);
});

test("the letter of a record whose result was refused names that refusal, although nothing awaits it", async () => {
  await using shop = await openShop("a");
  await shop.kafka.worker(orders, { ...JOB, retry: { attempts: 1 } }, (_, { send }) => {
    void send(invoices, { value: 1, headers: { pad: "x".repeat(2e6) } });
  }).done;
  const [letter] = await shop.broker.topic(dead.name).records();
  assert.match(letter?.headers.text("moldau.deadletter.error") ?? "", /bytes/);
});

for (const [timeoutMs, transactionMs] of [
  [5_000, 35_000],
  [Infinity, 900_000],
] as const) {
  test(`with a timeoutMs of ${timeoutMs}, a worker needs brokers that allow transactions of ${transactionMs} ms`, async () => {
    for (const limitMs of [transactionMs, transactionMs - 1]) {
      const settings = { "transaction.max.timeout.ms": limitMs };
      await using shop = await openShop("a", { settings });
      const { done } = shop.kafka.worker(orders, { ...JOB, timeoutMs }, () => undefined);
      if (limitMs === transactionMs) await done;
      else await assert.rejects(done, { code: "INVALID_TRANSACTION_TIMEOUT" });
      assert.equal(await shop.committed(), limitMs === transactionMs ? 1 : 0);
    }
  });
}

test("a call that a stop has aborted is not committed, although its member is still in the group", async () => {
  await using shop = await openShop("a");
  let hasSent = false;
  const options = { ...WORKER, retry: { delayMs: 1 } };
  const worker = shop.kafka.worker(orders, options, async ({ attempt }, { send, signal }) => {
    if (attempt === 1) throw new Error("the first attempt fails");
    await send(invoices, { value: 1 });
    hasSent = true;
    await untilAbort(signal).catch(() => undefined);
  });
  await shop.until(() => hasSent);
  // The stop tries to store the note of the failure before it leaves, so the group would accept the offset meanwhile.
  shop.broker.faults.answer("OffsetFetch", "COORDINATOR_LOAD_IN_PROGRESS", { times: Infinity });
  await worker.stop({ drainMs: 1 });
  shop.broker.faults.heal();
  await finish(shop.kafka);
  assert.deepEqual(await shop.invoiced(), [1, 2]);
});

test("a function is not called if its transaction has begun only after the timeout", async () => {
  await using shop = await openShop("a");
  shop.broker.faults.answer("InitProducerId", "COORDINATOR_NOT_AVAILABLE", { times: Infinity });
  const calls: unknown[] = [];
  const options = { ...JOB, timeoutMs: 2_000 };
  const worker = shop.kafka.worker(orders, options, ({ attempt }, { signal }) => {
    calls.push([attempt, signal.aborted]);
  });
  await shop.until(() => shop.warned(/still waiting for the brokers/).length > 0);
  shop.broker.faults.heal();
  await worker.done;
  assert.deepEqual(calls, [[1, false]]);
});
